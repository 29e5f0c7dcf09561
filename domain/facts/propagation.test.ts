import { describe, expect, it } from 'vitest';
import { BroadcastLog } from './broadcasts.ts';
import { TestHistory } from './history.testkit.ts';
import { Propagation, type PropagationOptions, rankOf } from './propagation.ts';
import { Receivers } from './receivers.ts';

const MS = 1e6;
const [N1, N2, N3, N4] = [0, 1, 2, 3] as const;

function history(size = 4): TestHistory {
  return new TestHistory({ channels: [], members: Array.from({ length: size }, (_, at) => `n${at + 1}`) });
}

/** n1 gets operation 0 at 100 ms, and n2 gets operation 1 at 200 ms. The history ends at 1000 ms. */
function propagationOf(options: PropagationOptions, test = history(), faulty: readonly string[] = []): Propagation {
  test.invoke(100, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
  test.invoke(200, 'n2', 'broadcast', 'gossip', 'broadcast', 'y');
  const { plan, facts } = test.end(1000).context();
  for (const line of test.lines) facts.line(line);
  return new Propagation(new Receivers(plan, facts.timeline, new Set(faulty)), facts.operations, options);
}

/** Starts item 0 as operation 0, acknowledges it at 110 ms, and adds its arrivals. */
function propagate(
  propagation: Propagation,
  ...arrivals: readonly (readonly [member: number, atMs: number, earliestMs?: number])[]
) {
  propagation.begin(0, 0);
  propagation.acknowledge(0, 110 * MS);
  for (const [member, atMs, earliestMs = atMs] of arrivals) propagation.arrive(0, member, atMs * MS, earliestMs * MS);
  return [...propagation.outcomes()];
}

const ACKNOWLEDGED = { op: 0, acknowledgedAt: 110 * MS };

describe('Propagation', () => {
  it('times an item from its request until the last receiver has it', () => {
    const arrivals: number[][] = [];
    const propagation = propagationOf({
      includesOrigin: false,
      onArrival: (...arrival) => void arrivals.push(arrival),
    });
    expect(propagate(propagation, [N1, 900], [N2, 150], [N3, 400], [N4, 300], [N4, 800])).toEqual([
      { ...ACKNOWLEDGED, reachedAllAt: 400 * MS, reached: 3, slowest: 300 * MS, missed: [], untilShares: [] },
    ]);
    expect(arrivals).toEqual([50, 300, 200].map((ms) => [0, ms * MS, ms * MS]));
    expect(propagation.isAnyMissing).toBe(false);
  });

  it('reports a lower bound for arrivals that are known only from polls', () => {
    const arrivals: number[][] = [];
    const propagation = propagationOf({
      includesOrigin: false,
      onArrival: (...arrival) => void arrivals.push(arrival),
    });
    expect(propagate(propagation, [N2, 150], [N3, 400, 350], [N4, 500, 200])).toMatchObject([
      { slowest: 400 * MS, slowestAtLeast: 250 * MS },
    ]);
    expect(arrivals.at(-1)).toEqual([0, 400 * MS, 100 * MS]);
  });

  it('reports for how long each receiver that lacks an item was watched, shortest first', () => {
    const propagation = propagationOf(
      { includesOrigin: false, shares: [0.3, 0.5] },
      history().member('n4', 700, 'stop'),
    );
    expect(propagate(propagation, [N2, 150])).toEqual([
      {
        ...ACKNOWLEDGED,
        reachedAllAt: undefined,
        reached: 1,
        slowest: 50 * MS,
        missed: [600 * MS, 900 * MS],
        untilShares: [50 * MS, Number.NaN],
      },
    ]);
    expect(propagation.isAnyMissing).toBe(true);
  });

  it.each([
    [true, [900 * MS]],
    [false, []],
  ])('with includesOrigin %s, reports %j as missed if only the origin lacks an item', (includesOrigin, missed) => {
    expect(propagate(propagationOf({ includesOrigin }), [N2, 150], [N3, 200], [N4, 300])).toMatchObject([{ missed }]);
  });

  it('finds the one receiver that lacks an item, although the origin has it', () => {
    const outcomes = propagate(propagationOf({ includesOrigin: false }), [N1, 110], [N2, 150], [N3, 200]);
    expect(outcomes).toMatchObject([{ reached: 2, missed: [900 * MS] }]);
  });

  it('counts an item as complete at its acknowledgement if all receivers are down', () => {
    const propagation = propagationOf({ includesOrigin: false }, history(2).member('n2', 50, 'crash'));
    expect(propagate(propagation)).toEqual([
      { ...ACKNOWLEDGED, reachedAllAt: 110 * MS, reached: 0, slowest: 0, missed: [], untilShares: [] },
    ]);
    expect(propagation.isAnyMissing).toBe(false);
  });

  it('ignores faulty members as receivers', () => {
    const propagation = propagationOf({ includesOrigin: false }, history(), ['n4']);
    expect(propagate(propagation, [N4, 900], [N2, 150], [N3, 200])).toMatchObject([
      { reached: 2, reachedAllAt: 200 * MS },
    ]);
  });

  it('ignores the items of a faulty origin', () => {
    const arrivals: number[] = [];
    const propagation = propagationOf({ includesOrigin: false, onArrival: (op) => void arrivals.push(op) }, history(), [
      'n1',
    ]);
    expect(propagate(propagation, [N2, 150])).toEqual([]);
    expect(arrivals).toEqual([]);
    expect(propagation.isAnyMissing).toBe(false);
  });

  it('counts an arrival that is recorded before its operation is known, once', () => {
    const propagation = propagationOf({ includesOrigin: false }, history(2));
    expect(propagation.has(0, N2)).toBe(false);
    expect([propagation.arrive(0, N2, 150 * MS), propagation.arrive(0, N2, 160 * MS)]).toEqual([true, false]);
    expect(propagation.has(0, N2)).toBe(true);
    expect(propagate(propagation)).toMatchObject([{ reached: 1, reachedAllAt: 150 * MS, slowest: 50 * MS }]);
  });

  it('keeps the first operation and acknowledgement of an item', () => {
    const propagation = propagationOf({ includesOrigin: false });
    propagate(propagation, [N2, 150]);
    propagation.begin(0, 1);
    propagation.acknowledge(0, 210 * MS);
    expect([...propagation.outcomes()]).toMatchObject([{ ...ACKNOWLEDGED, reached: 1 }]);
  });

  it('reports only acknowledged items, whatever the order in which they began', () => {
    const propagation = propagationOf({ includesOrigin: false });
    propagation.begin(3, 1);
    propagation.begin(0, 0);
    expect([propagation.isAnyMissing, [...propagation.outcomes()]]).toEqual([false, []]);
    propagation.acknowledge(3, 210 * MS);
    expect(propagation.isAnyMissing).toBe(true);
    expect([...propagation.outcomes()]).toMatchObject([{ op: 1, missed: [800 * MS, 800 * MS, 800 * MS] }]);
  });
});

describe('the time until a fraction of the receivers has an item', () => {
  const shares = [0.25, 0.5, 1];

  it('is the wait of the receiver of that rank', () => {
    const outcomes = propagate(
      propagationOf({ includesOrigin: true, shares }),
      [N1, 300],
      [N2, 500],
      [N3, 120],
      [N4, 190],
    );
    expect(outcomes[0]?.untilShares).toEqual([20 * MS, 90 * MS, 400 * MS]);
  });

  it('leaves out a receiver that is down at the end', () => {
    const propagation = propagationOf({ includesOrigin: true, shares }, history().member('n4', 50, 'crash'));
    expect(propagate(propagation, [N1, 300], [N2, 500], [N3, 120])[0]?.untilShares).toEqual([
      20 * MS,
      200 * MS,
      400 * MS,
    ]);
  });

  /** The wait of each rank is 3% longer than the previous one. */
  const waitMs = (rank: number): number => Math.round(1000 * 1.03 ** rank);

  function untilSharesMs(size: number, reached: number): number[] {
    const arrivals = Array.from({ length: reached }, (_, member) => [member, 100 + waitMs(reached - member)] as const);
    const [outcome] = propagate(propagationOf({ includesOrigin: true, shares }, history(size)), ...arrivals);
    return outcome?.untilShares.map((ns) => ns / MS) ?? [];
  }

  it('is exact for up to 256 receivers', () => {
    expect(untilSharesMs(256, 256)).toEqual([64, 128, 256].map(waitMs));
  });

  it('is within 0.5% for more receivers, and never above the longest wait', () => {
    const times = untilSharesMs(260, 260);
    expect([65, 130, 260].map((rank, at) => (times[at] ?? 0) / waitMs(rank))).toEqual(
      shares.map(() => expect.closeTo(1, 2)),
    );
    expect(times[2]).toBeLessThanOrEqual(waitMs(260));
    expect(untilSharesMs(260, 259)[2]).toBeNaN();
  });

  it('rounds the rank up', () => {
    expect([rankOf(0.5, 4), rankOf(0.5, 5), rankOf(0.95, 20), rankOf(0.95, 21)]).toEqual([2, 3, 19, 20]);
  });
});

it('counts a broadcast as acknowledged when its origin accepts it', () => {
  const test = history();
  test.invoke(100, 'n1', 'broadcast', 'gossip', 'broadcast', 'x');
  const { plan, facts } = test.end(1000).context();
  for (const line of test.lines) facts.line(line);
  const receivers = new Receivers(plan, facts.timeline, new Set());
  const propagation = new Propagation(receivers, facts.operations, { includesOrigin: false });
  const log = new BroadcastLog(['n1', 'n2', 'n3', 'n4'], new Set(), facts.operations, propagation);
  for (const line of test.lines) if (line.type === 'invoke') log.invoke(line);
  const origin = { type: 'observe', channel: 'gossip', member: 'n1', life: 1 } as const;
  log.accept({ ...origin, kind: 'broadcast', time: 110 * MS, operation: 0, sequence: 1 });
  expect([...propagation.outcomes()]).toMatchObject([{ ...ACKNOWLEDGED, reached: 0 }]);
});
