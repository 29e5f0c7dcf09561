/**
 * Conformance scenarios for link faults. One member sends the same values to eight others, each link with a different
 * fault. The effects are measured from what arrives and when, and must match the cluster's own effect counts.
 */
import { type ExpectStatic, it } from 'vitest';
import type { Cluster } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { ClusterFixture } from './cluster-fixture.testkit.ts';
import { MS, PAIR, type Precision, PUSH_ONCE, planOf, type RunScenario } from './plans.testkit.ts';

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7', 'n8', 'n9'];
const [SENDER, ...RECEIVERS] = NAMES as [string, ...string[]];
/** The link to this member has no fault, only the plan's constant latency. */
const CONTROL = 'n9';
const BASE_MS = 150;
const FAULT_RATE = 0.4;
/** Tolerance for a measured rate on a real cluster: five standard deviations for a few hundred messages. */
const MARGIN = 0.25;
const DELAY_MS = 300;
const JITTER_MS = 50;
const HOLD_MS = 300;
/** Tolerance for real clocks and timers. The clocks of a cluster's hosts agree no better than this. */
const TOLERANCE_MS = 20;
const BITS_PER_SECOND = 100_000;

const linksTo = (member: string) => ({ links: [{ from: [SENDER], to: [member] }], atMs: 0, untilMs: 10_000 });
const FAULTS: readonly PlannedFault[] = [
  { type: 'loss', id: 'loss', probability: FAULT_RATE, ...linksTo('n2') },
  { type: 'duplicate', id: 'duplicate', probability: FAULT_RATE, ...linksTo('n3') },
  { type: 'corrupt', id: 'corrupt', probability: FAULT_RATE, ...linksTo('n4') },
  { type: 'delay', id: 'delay', delayMs: DELAY_MS, jitterMs: JITTER_MS, ...linksTo('n5') },
  { type: 'reorder', id: 'reorder', probability: FAULT_RATE, holdMs: HOLD_MS, ...linksTo('n6') },
  { type: 'bandwidth', id: 'bandwidth', bitsPerSecond: BITS_PER_SECOND, queueMs: 300, ...linksTo('n7') },
  { type: 'partition', id: 'cut', shape: 'one-way', cuts: linksTo('n8').links, atMs: 0, untilMs: 10_000 },
  // No message is ever sent on this link.
  { type: 'loss', id: 'idle', probability: FAULT_RATE, ...linksTo('n2'), links: [{ from: ['n2'], to: [SENDER] }] },
];

/** A datagram holds two values of this length. */
const VALUE = 'x'.repeat(500);
/** All batches together fit in a socket's receive buffer, so a stalled member loses no datagram. */
const BATCHES = 6;
const BATCH = 40;
const BATCH_EVERY_MS = 150;
const HEALED_BATCH = 20;

function starPlan(): Plan {
  const plan = planOf(NAMES, { rumor: PUSH_ONCE });
  return {
    ...plan,
    faults: FAULTS,
    channels: ['hurt', 'healed'].flatMap((name) => plan.channels.map((channel) => ({ ...channel, name }))),
    overlay: NAMES.map((member) => ({ member, knows: member === SENDER ? RECEIVERS : [] })),
    network: { ...plan.network, links: [{ from: [SENDER], to: [CONTROL], latencyMs: BASE_MS, jitterMs: 0 }] },
  };
}

interface TimedDelivery {
  readonly sequence: number;
  /** Latency relative to the sender's local delivery. */
  readonly afterMs: number;
  readonly time: number;
}

/** Returns the values that a member delivered on a channel, in order of arrival. */
function deliveredTo(fixture: ClusterFixture, member: string, channel: string): TimedDelivery[] {
  const deliveries = (name: string) =>
    fixture.observed(name, 'deliver').flatMap(({ channel: on, observation, time }) => {
      return on === channel && observation.kind === 'deliver' ? [{ sequence: observation.sequence, time }] : [];
    });
  const sentAt = new Map(deliveries(SENDER).map(({ sequence, time }) => [sequence, time]));
  return deliveries(member).map(({ sequence, time }) => {
    return { sequence, time, afterMs: (time - (sentAt.get(sequence) ?? Number.NaN)) / MS };
  });
}

/** Counts the values that arrived after one with a higher sequence number. */
function countReordered(delivered: readonly TimedDelivery[]): number {
  let latest = 0;
  return delivered.filter(({ sequence }) => {
    latest = Math.max(latest, sequence);
    return sequence < latest;
  }).length;
}

/** Returns whether some batch sent after the heal has fully reached every receiver. */
function isHealed(fixture: ClusterFixture): boolean {
  const batches = RECEIVERS.map((member) => {
    const counts = new Map<number, number>();
    for (const { sequence } of deliveredTo(fixture, member, 'healed')) {
      const batch = Math.ceil(sequence / HEALED_BATCH);
      counts.set(batch, (counts.get(batch) ?? 0) + 1);
    }
    return new Set([...counts].filter(([, count]) => count === HEALED_BATCH).map(([batch]) => batch));
  });
  return [...(batches[0] ?? [])].some((batch) => batches.every((complete) => complete.has(batch)));
}

function runStar(runScenario: RunScenario): Promise<ClusterFixture> {
  return runScenario({
    plan: starPlan(),
    script(fixture) {
      let operation = 0;
      const broadcast = (cluster: Cluster, channel: string, count: number): void => {
        for (let i = 0; i < count; i++) cluster.invoke(SENDER, ++operation, channel, 'broadcast', VALUE);
      };
      const broadcastUntilHealed = (cluster: Cluster): void => {
        if (isHealed(fixture)) return;
        broadcast(cluster, 'healed', HEALED_BATCH);
        fixture.at(cluster.now() / MS + 2 * BATCH_EVERY_MS, broadcastUntilHealed);
      };
      const hasReceivedMost = (member: string): boolean =>
        deliveredTo(fixture, member, 'hurt').length > (1 - MARGIN / 2) * BATCHES * BATCH;
      fixture.at(0, (cluster) => cluster.setFaults(FAULTS));
      fixture.startAll();
      fixture.sequence([
        [
          () => fixture.ups.length === NAMES.length,
          (cluster) => {
            const fromMs = cluster.now() / MS;
            for (let i = 0; i < BATCHES; i++) {
              fixture.at(fromMs + i * BATCH_EVERY_MS, () => broadcast(cluster, 'hurt', BATCH));
            }
          },
        ],
        [
          () => [CONTROL, 'n5', 'n6'].every(hasReceivedMost),
          (cluster) => {
            // The last messages are still in flight.
            fixture.at(cluster.now() / MS + 2 * HOLD_MS, () => {
              cluster.setFaults([]);
              broadcastUntilHealed(cluster);
            });
          },
        ],
        [() => isHealed(fixture), () => fixture.endAt(0)],
      ]);
    },
  });
}

export function linkConformance(runScenario: RunScenario, precision: Precision): void {
  const isExact = precision === 'exact';
  let starRun: Promise<ClusterFixture> | undefined;
  const star = (): Promise<ClusterFixture> => {
    starRun ??= runStar(runScenario);
    return starRun;
  };
  const totalValues = BATCHES * BATCH;
  const received = (fixture: ClusterFixture, member: string) =>
    fixture.trafficTotal(member, 'received', 'hurt.push')[0];
  /** Returns the number of datagrams sent on each link while its fault was active. */
  const sentPerLink = (fixture: ClusterFixture) =>
    fixture.trafficTotal(SENDER, 'sent', 'hurt.push')[0] / RECEIVERS.length;
  /** Checks the cluster's effect counts against the number of datagrams that the fault was observed to affect. */
  const expectCounted = (expect: ExpectStatic, fixture: ClusterFixture, fault: string, changed: number): void => {
    const [seen, affected] = fixture.effects[fault] ?? [0, 0];
    const sent = sentPerLink(fixture);
    expect(seen).toBeGreaterThan(0);
    if (isExact) expect([seen, affected]).toEqual([sent, changed]);
    else
      expect(
        Math.abs(affected / seen - changed / sent),
        `${affected} of ${seen}, not ${changed} of ${sent}`,
      ).toBeLessThan(MARGIN);
  };
  const expectRate = (expect: ExpectStatic, fixture: ClusterFixture, changed: number): void =>
    expect(Math.abs(changed / sentPerLink(fixture) - FAULT_RATE), `${changed} of ${sentPerLink(fixture)}`).toBeLessThan(
      MARGIN,
    );

  it('drops messages at about the requested rate', async ({ expect }) => {
    const fixture = await star();
    const lost = sentPerLink(fixture) - received(fixture, 'n2');
    expectRate(expect, fixture, lost);
    expectCounted(expect, fixture, 'loss', lost);
  });

  it('duplicates messages at about the requested rate', async ({ expect }) => {
    const fixture = await star();
    const copies = received(fixture, 'n3') - sentPerLink(fixture);
    expectRate(expect, fixture, copies);
    expectCounted(expect, fixture, 'duplicate', copies);
  });

  it('corrupts messages at about the requested rate, and none of them is accepted', async ({ expect }) => {
    const fixture = await star();
    const corrupted = sentPerLink(fixture) - received(fixture, 'n4');
    expectRate(expect, fixture, corrupted);
    const dropped = fixture.trafficOf('n4').flatMap((line) => Object.values(line.dropped));
    // On a real cluster, the kernel drops corrupt datagrams before a member can count them.
    if (isExact) expect(dropped.reduce((sum, count) => sum + count, 0)).toBe(corrupted);
    expectCounted(expect, fixture, 'corrupt', corrupted);
  });

  it('delays every message', async ({ expect }) => {
    const fixture = await star();
    const waits = deliveredTo(fixture, 'n5', 'hurt').map(({ afterMs }) => afterMs);
    expect(Math.min(...waits)).toBeGreaterThanOrEqual(DELAY_MS - JITTER_MS - (isExact ? 0 : TOLERANCE_MS));
    if (isExact) expect(Math.max(...waits)).toBeLessThan(DELAY_MS + JITTER_MS + PUSH_ONCE.intervalMs + 2);
    expectCounted(expect, fixture, 'delay', sentPerLink(fixture));
  });

  it('reorders messages by holding some back', async ({ expect }) => {
    const fixture = await star();
    const delivered = deliveredTo(fixture, 'n6', 'hurt');
    expect(countReordered(delivered)).toBeGreaterThan(0);
    // Each datagram carries two values.
    const delayed = delivered.filter(({ afterMs }) => afterMs >= HOLD_MS).length / 2;
    expect(delayed / sentPerLink(fixture)).toBeGreaterThan(FAULT_RATE - MARGIN);
    // On a real cluster, messages may be late even without a fault.
    expectCounted(expect, fixture, 'reorder', isExact ? delayed : FAULT_RATE * sentPerLink(fixture));
  });

  it('limits the bandwidth of a link', async ({ expect }) => {
    const fixture = await star();
    const delivered = deliveredTo(fixture, 'n7', 'hurt');
    const firstSentAt = deliveredTo(fixture, SENDER, 'hurt')[0]?.time ?? 0;
    expect(delivered.length).toBeGreaterThan(0);
    expect(delivered.length).toBeLessThan(totalValues);
    const elapsedMs = ((delivered.at(-1)?.time ?? 0) - firstSentAt) / MS;
    const minMs = (delivered.length * VALUE.length * 8000) / BITS_PER_SECOND;
    expect(elapsedMs).toBeGreaterThanOrEqual(minMs - (isExact ? 0 : TOLERANCE_MS));
    expectCounted(expect, fixture, 'bandwidth', sentPerLink(fixture));
  });

  it('partitions a link in one direction only', async ({ expect }) => {
    const fixture = await star();
    expect(deliveredTo(fixture, 'n8', 'hurt')).toEqual([]);
    expect(received(fixture, 'n8')).toBe(0);
    expectCounted(expect, fixture, 'cut', sentPerLink(fixture));
  });

  it('leaves links without a fault at their constant latency', async ({ expect }) => {
    const fixture = await star();
    for (const channel of ['hurt', 'healed']) {
      const delivered = deliveredTo(fixture, CONTROL, channel);
      expect(Math.min(...delivered.map(({ afterMs }) => afterMs))).toBeGreaterThanOrEqual(
        BASE_MS - (isExact ? 0 : TOLERANCE_MS),
      );
      if (isExact) expect(countReordered(delivered)).toBe(0);
    }
    expect(deliveredTo(fixture, CONTROL, 'hurt').length / totalValues).toBeGreaterThan(1 - MARGIN);
    if (isExact) expect(received(fixture, CONTROL)).toBe(sentPerLink(fixture));
  });

  it('counts no effects for a fault on an idle link', async ({ expect }) => {
    expect((await star()).effects.idle ?? [0, 0]).toEqual([0, 0]);
  });

  it('heals all link faults', async ({ expect }) => {
    const fixture = await star();
    expect(isHealed(fixture)).toBe(true);
    if (!isExact) return;
    for (const member of RECEIVERS) {
      const delivered = deliveredTo(fixture, member, 'healed');
      expect(delivered.map(({ sequence }) => sequence)).toEqual(
        Array.from({ length: delivered.length }, (_, i) => i + 1),
      );
      expect(fixture.trafficTotal(member, 'received', 'healed.push')[0]).toBe(delivered.length / 2);
      if (member !== CONTROL) expect(Math.max(...delivered.map(({ afterMs }) => afterMs))).toBeLessThan(25);
    }
  });

  it('lets members choose peers only among their overlay neighbours', async ({ expect }) => {
    const fixture = await star();
    const sentBy = (member: string) => fixture.trafficOf(member).flatMap(({ sent }) => Object.keys(sent));
    expect(RECEIVERS.flatMap(sentBy)).toEqual([]);
    expect(new Set(sentBy(SENDER))).toEqual(new Set(['hurt.push', 'healed.push']));
  });

  it.for([
    ['datagrams and streams', undefined],
    ['streams alone', 'tcp'],
  ] as const)('partitions %s in both directions, then heals', async ([, transport], { expect }) => {
    const cuts = [
      { from: ['n1'], to: ['n2'] },
      { from: ['n2'], to: ['n1'] },
    ];
    const partition: PlannedFault = {
      type: 'partition',
      id: 'f1',
      shape: 'halves',
      cuts,
      transport,
      atMs: 0,
      untilMs: 1500,
    };
    let healedAt = Number.POSITIVE_INFINITY;
    let isPartitioned = false;
    const fixture = await runScenario({
      plan: planOf(PAIR, { 'anti-entropy': { intervalMs: 50 } }, [partition]),
      script(fixture) {
        fixture.at(0, async (cluster) => {
          cluster.setFaults([partition]);
          // On a busy host, the kernel's rules can come later than the members.
          if (cluster.settled !== undefined) await cluster.settled();
          isPartitioned = true;
        });
        fixture.startAll();
        fixture.sequence([
          [
            () => isPartitioned && fixture.ups.length === 2,
            (cluster) => {
              // Too much data for a datagram, so anti-entropy must use a stream.
              for (let i = 0; i < 20; i++) {
                const write = { key: `k${i}`, value: 'x'.repeat(800) };
                cluster.invoke('n1', i, 'anti-entropy', 'write', write);
              }
            },
          ],
          [
            () => fixture.reply(19) !== undefined,
            (cluster) => {
              // Long enough to detect a partition that leaks.
              fixture.at(cluster.now() / MS + 900, () => {
                healedAt = cluster.now();
                cluster.setFaults([]);
              });
            },
          ],
          // A stream that was open during the partition closes only after an idle timeout.
          [() => fixture.observed('n2', 'apply').length === 20, () => fixture.endAt(0)],
        ]);
      },
    });
    // The first writes may fit in a datagram.
    for (const { time } of fixture.observed('n2', 'apply').slice(transport ? -1 : 0))
      expect(time).toBeGreaterThanOrEqual(healedAt);
    const [messages, bytes] = fixture.trafficTotal('n2', 'received', 'anti-entropy.entries');
    expect(bytes / messages).toBeGreaterThan(1400);
    const [seen, affected] = fixture.effects.f1 ?? [0, 0];
    expect(seen).toBeGreaterThan(0);
    expect(affected).toBe(seen);
  });
}
