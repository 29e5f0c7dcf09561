/**
 * Conformance scenarios for faults of a single member: slowness, clocks, Byzantine behaviour. The cluster's effect
 * counts must match what is observable from outside.
 */

import { type ExpectStatic, it } from 'vitest';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { watchHostLoad } from '../../test/e2e/host-load.testkit.ts';
import type { ClusterFixture } from './cluster-fixture.testkit.ts';
import { MS, PAIR, type Precision, planOf, type RunScenario } from './plans.testkit.ts';

const WINDOW = { atMs: 0, untilMs: 60_000 };
const SKEW_MS = 60_000;
/** Tolerance for a clock without a fault. The clocks of a cluster's hosts agree no better than this. */
const CLOCK_TOLERANCE_MS = 1000;
const CLOCK_FAULTS: readonly PlannedFault[] = [
  { type: 'clock-skew', id: 'skew', targets: ['n1'], skewMs: SKEW_MS, ...WINDOW },
  { type: 'clock-drift', id: 'drift', targets: ['n2'], factor: 3, ...WINDOW },
  { type: 'timer-drift', id: 'timers', targets: ['n3'], factor: 2, ...WINDOW },
  // Longer than the interval between traffic lines, so that each phase of the strobe is sampled.
  { type: 'clock-strobe', id: 'strobe', targets: ['n4'], skewMs: SKEW_MS, everyMs: 1300, ...WINDOW },
];

const isAccurate = ({ wallAheadMs }: TrafficLine): boolean => Math.abs(wallAheadMs) < CLOCK_TOLERANCE_MS;
const isAhead = ({ wallAheadMs }: TrafficLine): boolean => Math.abs(wallAheadMs - SKEW_MS) < CLOCK_TOLERANCE_MS;
/** Returns the rate of the member's monotonic clock relative to real time. */
const rateOf = ({ monotonicMs, time, since }: TrafficLine): number => (monotonicMs * MS) / (time - since);

export function memberFaultConformance(runScenario: RunScenario, precision: Precision): void {
  /** Checks that the fault affected most of what it saw, or all of it in virtual time. */
  const expectAffected = (expect: ExpectStatic, fixture: ClusterFixture, fault: string): void => {
    const [seen, affected] = fixture.effects[fault] ?? [0, 0];
    expect(affected, `${fault} met ${seen}`).toBeGreaterThan(precision === 'exact' ? seen - 1 : seen / 2);
  };

  it('blocks a slow member before it sends', async ({ expect }) => {
    const blockMs = 1200;
    let slowFromMs = Number.POSITIVE_INFINITY;
    const fixture = await runScenario({
      plan: planOf(PAIR, { 'anti-entropy': { intervalMs: 50 } }),
      script(fixture) {
        fixture.startAll();
        fixture.sequence([
          [
            () => fixture.ups.length === 2,
            (cluster) => {
              slowFromMs = cluster.now() / MS;
              const window = { atMs: slowFromMs, untilMs: slowFromMs + 60_000 };
              cluster.setFaults([{ type: 'slow', id: 'slow', targets: ['n1'], blockMs, everyMs: 60_000, ...window }]);
              const write = { key: 'k', value: 'v' };
              fixture.at(slowFromMs + 500, () => cluster.invoke('n1', 1, 'anti-entropy', 'write', write));
            },
          ],
          [() => fixture.observed('n2', 'apply').length > 0, () => fixture.endAt(0)],
        ]);
      },
    });
    expect(fixture.observed('n2', 'apply')[0]?.time).toBeGreaterThanOrEqual((slowFromMs + blockMs) * MS);
    const [seen, affected] = fixture.effects.slow ?? [0, 0];
    expect(affected).toBeGreaterThan(0);
    expect(affected).toBeLessThanOrEqual(seen);
  });

  it('skews, drifts and strobes clocks and timers, as traffic lines show, and restores them', async (context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    let healedAt = Number.POSITIVE_INFINITY;
    const fixture = await runScenario({
      plan: planOf(['n1', 'n2', 'n3', 'n4'], { 'anti-entropy': {} }, CLOCK_FAULTS),
      script(fixture) {
        const latest = (member: string): TrafficLine[] => fixture.trafficOf(member).slice(-1);
        fixture.at(0, (cluster) => cluster.setFaults(CLOCK_FAULTS));
        fixture.startAll();
        fixture.sequence([
          [
            () =>
              fixture.trafficOf('n1').some(isAhead) &&
              fixture.trafficOf('n2').length > 2 &&
              fixture.trafficOf('n3').length > 2 &&
              [isAccurate, isAhead].every((shows) => fixture.trafficOf('n4').some(shows)),
            (cluster) => {
              healedAt = cluster.now();
              cluster.setFaults([]);
            },
          ],
          // The clock errors end with the faults.
          [
            () =>
              ['n1', 'n2', 'n4'].every((member) => latest(member).some(isAccurate)) &&
              latest('n3').some((line) => line.since > healedAt && Math.abs(rateOf(line) - 1) < 0.1),
            () => fixture.endAt(0),
          ],
        ]);
      },
    });
    const [skewed, drifted, fastTimers] = ['n1', 'n2', 'n3'].map((member) =>
      fixture.trafficOf(member).filter((line) => line.time < healedAt),
    ) as [TrafficLine[], TrafficLine[], TrafficLine[]];
    expect(skewed.every(isAhead)).toBe(true);
    // The clock gains 2 s per second.
    const [first, last] = [drifted[0], drifted.at(-1)];
    const gainedMs = (last?.wallAheadMs ?? 0) - (first?.wallAheadMs ?? 0);
    expect(Math.abs((gainedMs * MS) / ((last?.time ?? 0) - (first?.time ?? 0)) - 2)).toBeLessThan(0.1);
    // The first interval can begin before the fault has reached the member.
    expect(fastTimers.length).toBeGreaterThan(1);
    for (const line of fastTimers.slice(1)) {
      expect(isAccurate(line)).toBe(true);
      expect(Math.abs(rateOf(line) - 2)).toBeLessThan(0.1);
    }
    for (const line of [...skewed, ...drifted]) expect(Math.abs(rateOf(line) - 1)).toBeLessThan(0.1);
    for (const fault of ['skew', 'drift', 'timers']) expectAffected(expect, fixture, fault);
    // The controller makes each jump of a real clock, so on an overloaded host the jumps are late.
    const [seen, affected] = fixture.effects.strobe ?? [0, 0];
    skipIfOverloaded(precision !== 'exact' && affected > 0 && affected <= seen / 2);
    expectAffected(expect, fixture, 'strobe');
  });

  it('makes a member Byzantine only while the fault is active', async ({ expect }) => {
    const delivered = (fixture: ClusterFixture): unknown[] =>
      fixture.observed('n2', 'deliver').map(({ observation }) => observation.kind === 'deliver' && observation.value);
    const byzantineBehaviour: PlannedFault = {
      type: 'byzantine',
      id: 'behaviour',
      targets: ['n1'],
      channel: 'bracha',
      behaviour: 'equivocate',
      ...WINDOW,
    };
    const fixture = await runScenario({
      plan: planOf(['n1', 'n2', 'n3', 'n4'], { bracha: {} }, [byzantineBehaviour]),
      script(fixture) {
        fixture.at(0, (cluster) => cluster.setFaults([byzantineBehaviour]));
        fixture.startAll();
        fixture.sequence([
          [() => fixture.ups.length === 4, (cluster) => cluster.invoke('n1', 1, 'bracha', 'broadcast', 'x')],
          [
            () => fixture.reply(1) !== undefined,
            (cluster) => {
              const nowMs = cluster.now() / MS;
              fixture.at(nowMs + 1300, () => cluster.setFaults([]));
              fixture.at(nowMs + 1600, () => cluster.invoke('n1', 2, 'bracha', 'broadcast', 'y'));
            },
          ],
          [() => delivered(fixture).includes('y'), () => fixture.endAt(0)],
        ]);
      },
    });
    for (const id of [1, 2]) expect(fixture.reply(id)?.outcome.type).toBe('ok');
    expect(delivered(fixture)).toContain('y');
    expect(delivered(fixture)).not.toContain('x');
    const [seen, affected] = fixture.effects.behaviour ?? [0, 0];
    expect(affected).toBeGreaterThan(0);
    expect(affected).toBeLessThanOrEqual(seen);
  });
}
