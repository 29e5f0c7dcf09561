/** Conformance scenarios for CPU quotas and full disks. */
import { it, type TestContext } from 'vitest';
import type { Cluster } from '../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { UnavailableError } from '../../../util/errors.ts';
import type { ClusterFixture } from './cluster-fixture.testkit.ts';
import { MS, PAIR, planOf, type RunScenario } from './plans.testkit.ts';

const WINDOW = { atMs: 500, untilMs: 4000 };
/** A fault is assumed to be in effect this long after it was requested. */
const SETTLE_MS = 500;

export function resourceConformance(runScenario: RunScenario): void {
  it('throttles a member to its CPU quota, and lifts the quota again', { tags: ['host'] }, async (context) => {
    const { expect } = context;
    const starve: PlannedFault = { type: 'cpu', id: 'f1', targets: ['n1'], share: 0.01, ...WINDOW };
    let starvedFrom = Number.POSITIVE_INFINITY;
    let freedAt = Number.POSITIVE_INFINITY;
    /**
     * Returns a member's messages per second over the traffic lines entirely within the interval, or undefined if there
     * are none.
     */
    const rate = (fixture: ClusterFixture, member: string, from: number, until: number): number | undefined => {
      const lines = fixture
        .trafficOf(member)
        .filter(({ since, time }) => since > from + SETTLE_MS * MS && time <= until);
      const sum = (value: (line: TrafficLine) => number): number => lines.reduce((total, one) => total + value(one), 0);
      const spanS = sum(({ since, time }) => (time - since) / 1e9);
      return spanS === 0 ? undefined : sum(({ sent }) => Object.values(sent).reduce((n, [one]) => n + one, 0)) / spanS;
    };
    /** Returns the throttled member's message rate relative to the other's. Without a quota the ratio is 1. */
    const rateRatio = (fixture: ClusterFixture, from: number, until: number): number | undefined => {
      const [starved, free] = PAIR.map((member) => rate(fixture, member, from, until));
      return starved === undefined || free === undefined ? undefined : starved / free;
    };
    const fixture = await orSkip(context, () =>
      runScenario({
        // With a round every 4 ms, both members need far more CPU than the quota.
        plan: planOf(PAIR, { 'anti-entropy': { intervalMs: 4 } }, [starve]),
        script(fixture) {
          fixture.startAll();
          fixture.sequence([
            [
              () => fixture.ups.length === 2,
              (cluster) => {
                starvedFrom = cluster.now();
                cluster.setFaults([starve]);
              },
            ],
            [
              () => rateRatio(fixture, starvedFrom, Number.POSITIVE_INFINITY) !== undefined,
              (cluster) => {
                freedAt = cluster.now();
                cluster.setFaults([]);
              },
            ],
            [() => (rateRatio(fixture, freedAt, Number.POSITIVE_INFINITY) ?? 0) > 0.7, () => fixture.endAt(0)],
          ]);
        },
      }),
    );
    expect(rateRatio(fixture, starvedFrom, freedAt)).toBeLessThan(0.5);
    const [seen, affected] = fixture.effects.f1 ?? [0, 0];
    expect(affected).toBeGreaterThan(0);
    expect(affected).toBeLessThanOrEqual(seen);
  });

  it('acknowledges and gossips only stored writes, and defers them while the disk is full', async ({ expect }) => {
    const full: PlannedFault = { type: 'disk-full', id: 'f1', targets: ['n1'], ...WINDOW };
    const write = (cluster: Cluster, id: number, key: string): void =>
      cluster.invoke('n1', id, 'anti-entropy', 'write', { key, value: 1 });
    let freedAt = Number.POSITIVE_INFINITY;
    let killedAt = Number.POSITIVE_INFINITY;
    const fixture = await runScenario({
      plan: planOf(PAIR, { 'anti-entropy': { intervalMs: 50 } }, [full]),
      script(fixture) {
        const afterMs = (ms: number): (() => boolean) => {
          let from: number | undefined;
          return () => {
            from ??= fixture.latest;
            return fixture.latest - from > ms * MS;
          };
        };
        let isFull = false;
        const fill = async (cluster: Cluster): Promise<void> => {
          isFull = false;
          cluster.setFaults([full]);
          // The simulator runs synchronously, so it must not await.
          if (cluster.settled !== undefined) await cluster.settled();
          isFull = true;
        };
        fixture.startAll();
        fixture.sequence([
          [() => fixture.ups.length === 2, (cluster) => write(cluster, 1, 'a')],
          [() => fixture.reply(1) !== undefined, fill],
          [() => isFull, (cluster) => write(cluster, 2, 'b')],
          [afterMs(500), (cluster) => cluster.invoke('n1', 3, 'anti-entropy', 'read', { key: 'b' })],
          [
            afterMs(500),
            (cluster) => {
              freedAt = cluster.now();
              cluster.setFaults([]);
            },
          ],
          [() => fixture.reply(3) !== undefined, fill],
          [() => isFull, (cluster) => write(cluster, 4, 'c')],
          [
            afterMs(500),
            (cluster) => {
              killedAt = cluster.now();
              cluster.kill('n1');
            },
          ],
          [() => fixture.downs.length === 1, (cluster) => cluster.setFaults([])],
          [() => true, (cluster) => fixture.start(cluster.now() / MS, 'n1', 1, 2, true)],
          [
            () => fixture.ups.length === 3,
            (cluster) => {
              for (const [id, key] of [
                [5, 'a'],
                [6, 'b'],
                [7, 'c'],
              ] as const) {
                cluster.invoke('n1', id, 'anti-entropy', 'read', { key });
              }
            },
          ],
          [() => fixture.reply(7) !== undefined, (cluster) => fixture.endAt(cluster.now() / MS)],
        ]);
      },
    });
    expect(fixture.reply(1)?.outcome.type).toBe('ok');
    // While the disk was full, unstored writes got no response, and neither did reads that would expose them.
    for (const id of [2, 3]) {
      expect(fixture.reply(id)?.outcome.type).toBe('ok');
      expect(fixture.reply(id)?.time).toBeGreaterThanOrEqual(freedAt);
    }
    const propagated = fixture
      .observed('n2', 'apply')
      .filter(({ observation: o }) => o.kind === 'apply' && o.key === 'b');
    expect(propagated).toHaveLength(1);
    expect(propagated[0]?.time).toBeGreaterThanOrEqual(freedAt);
    // A write that was never stored is lost with the process, and has no externally visible effect.
    expect(fixture.reply(4)).toBeUndefined();
    expect(killedAt).toBeGreaterThan(freedAt);
    expect(fixture.observed('n2', 'apply').some(({ observation: o }) => o.kind === 'apply' && o.key === 'c')).toBe(
      false,
    );
    const valueRead = (id: number): unknown => {
      const outcome = fixture.reply(id)?.outcome;
      return outcome?.type === 'ok' ? (outcome.value as { readonly value: unknown }).value : outcome;
    };
    expect([5, 6, 7].map(valueRead)).toEqual([1, 1, null]);
    // The full disk did not crash the member.
    expect(fixture.downs.filter(({ expected }) => !expected)).toEqual([]);
    const [seen, affected] = fixture.effects.f1 ?? [0, 0];
    expect(affected).toBeGreaterThan(0);
    expect(affected).toBeLessThanOrEqual(seen);
  });
}

/** Runs a scenario, or skips it and prints why if this machine does not support it. */
async function orSkip(context: TestContext, runScenario: () => Promise<ClusterFixture>): Promise<ClusterFixture> {
  try {
    return await runScenario();
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    console.warn(`SKIPPED: ${error.message}`);
    return context.skip(error.message);
  }
}
