import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compareGossip,
  DOWN,
  EXITING,
  type Gossip,
  initialGossip,
  isConverged,
  JOINING,
  LEAVING,
  type LifecycleCode,
  leaderOf,
  mergeGossip,
  parseId,
  statusOf,
  TRANSITIONS,
  UP,
  unreachableIn,
  WEAKLY_UP,
  withChangeBy,
  withoutMembers,
  withRow,
  withSeen,
  withStatus,
} from './gossip.ts';
import { isId } from './messages.ts';

const A = 'a/1.1';
const B = 'b/1.1';
const C = 'c/1.1';
const IDS = [A, B, C] as const;

/** Returns a state in which all members are up and have seen it. */
function convergedGossip(): Gossip {
  let gossip = initialGossip(A);
  for (const id of IDS) gossip = withStatus(gossip, id, UP);
  gossip = withChangeBy(gossip, A);
  for (const id of IDS) gossip = withSeen(gossip, id);
  return gossip;
}

const id = fc.constantFrom(...IDS);
/** A random change that one member makes to its gossip state. */
const step = fc.oneof(
  fc.record({ by: id, to: id, status: fc.constantFrom<LifecycleCode>(WEAKLY_UP, UP, LEAVING, EXITING, DOWN) }),
  fc.record({ by: id, unreachable: fc.subarray([...IDS]) }),
  fc.record({ by: id, remove: id }),
);
type Step = { by: string; to?: string; status?: LifecycleCode; unreachable?: string[]; remove?: string };

function apply(gossip: Gossip, { by, to, status, unreachable, remove }: Step): Gossip {
  if (to !== undefined && status !== undefined) {
    return (statusOf(gossip, to) ?? 9) < status ? withChangeBy(withStatus(gossip, to, status), by) : gossip;
  }
  if (unreachable !== undefined)
    return withChangeBy(
      withRow(
        gossip,
        by,
        unreachable.filter((one) => one !== by),
      ),
      by,
    );
  return remove === undefined || remove === by ? gossip : withoutMembers(withChangeBy(gossip, by), [remove]);
}

/** Two states that diverged from a common one at different members. */
const pair = fc.tuple(fc.array(step, { maxLength: 5 }), fc.array(step, { maxLength: 5 })).map(([left, right]) => {
  const start = convergedGossip();
  const as = left.map((one) => ({ ...one, by: A }));
  const bs = right.map((one) => ({ ...one, by: B }));
  return [as.reduce<Gossip>(apply, start), bs.reduce<Gossip>(apply, start)] as const;
});

describe('merge', () => {
  it('is commutative and idempotent, and clears the seen set', async () => {
    await fc.assert(
      fc.property(pair, ([a, b]) => {
        const merged = mergeGossip(a, b);
        expect(mergeGossip(b, a)).toEqual(merged);
        expect(mergeGossip(merged, merged)).toEqual(merged);
        expect(merged.s).toEqual([]);
      }),
    );
  });

  it('dominates both inputs, keeps the higher status, and resurrects no removed member', async () => {
    await fc.assert(
      fc.property(pair, ([a, b]) => {
        const merged = mergeGossip(a, b);
        for (const side of [a, b]) {
          expect(['after', 'same']).toContain(compareGossip(merged, side));
          for (const removed of side.t) expect(statusOf(merged, removed)).toBeUndefined();
          for (const [member, status] of merged.m) expect(status).toBeGreaterThanOrEqual(statusOf(side, member) ?? 0);
        }
      }),
    );
  });

  it('takes the newer reachability row of each observer', () => {
    const start = convergedGossip();
    const before = withChangeBy(withRow(start, A, [C]), A);
    const after = withChangeBy(withRow(before, A, []), A);
    const other = withChangeBy(withRow(before, B, [A]), B);
    expect([...unreachableIn(mergeGossip(after, other))]).toEqual([A]);
  });
});

describe('compare', () => {
  it('orders a change after its origin, and finds two independent changes concurrent', () => {
    const start = convergedGossip();
    const a = withChangeBy(withRow(start, A, [C]), A);
    const b = withChangeBy(withRow(start, B, [C]), B);
    expect(compareGossip(a, start)).toBe('after');
    expect(compareGossip(start, a)).toBe('before');
    expect(compareGossip(a, b)).toBe('concurrent');
    expect(compareGossip(withSeen(start, 'x/1.1'), start)).toBe('same');
  });
});

describe('convergence', () => {
  const converged = (gossip: Gossip) => isConverged(gossip, A, unreachableIn(gossip));

  it('holds when all up and leaving members have seen the state', () => {
    expect(converged(convergedGossip())).toBe(true);
    expect(converged({ ...convergedGossip(), s: [A, B] })).toBe(false);
    const joining = withStatus(convergedGossip(), 'd/1.1', JOINING);
    expect(converged(joining)).toBe(true);
    expect(converged(withStatus(joining, 'd/1.1', LEAVING))).toBe(false);
  });

  it('is blocked by an unreachable member, unless it is down or exiting or its observer is down', () => {
    const blocked = withRow(convergedGossip(), B, [C]);
    expect(converged(blocked)).toBe(false);
    for (const status of [DOWN, EXITING] as const) expect(converged(withStatus(blocked, C, status))).toBe(true);
    expect(converged(withStatus(blocked, B, DOWN))).toBe(true);
  });
});

describe('leader', () => {
  it('is the first reachable address among the up and leaving members, else among the weakly up, then the joining', () => {
    const leader = (gossip: Gossip) => leaderOf(gossip, B, unreachableIn(gossip));
    expect(leader(convergedGossip())).toBe(A);
    expect(leader(withRow(convergedGossip(), B, [A]))).toBe(B);
    expect(leader(withStatus(convergedGossip(), A, JOINING))).toBe(B);
    let young = convergedGossip();
    for (const member of IDS) young = withStatus(young, member, JOINING);
    expect(leader(young)).toBe(A);
    expect(leader(withStatus(young, C, WEAKLY_UP))).toBe(C);
  });
});

describe('life cycle', () => {
  it("allows the transitions in Akka's documentation", () => {
    expect(TRANSITIONS).toEqual([[1, 2, 3, 5, 6], [2, 3, 5, 6], [3, 5, 6], [4, 5, 6], [6, 5], [6], []]);
  });
});

it('parseId round-trips ids with any name', async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1, maxLength: 40 }), fc.nat(), fc.nat(), (name, life, uid) => {
      const text = `${name}/${life}.${uid}`;
      expect(isId(text)).toBe(true);
      expect(parseId(text)).toEqual({ name, life, uid });
    }),
  );
});
