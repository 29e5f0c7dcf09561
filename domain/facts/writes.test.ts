import { describe, expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { Facts } from './facts.ts';
import { TestHistory } from './history.testkit.ts';
import type { Violations } from './violations.ts';
import type { RegisterHistory } from './writes.ts';

const MS = 1e6;
const BYZANTINE_N2: PlannedFault[] = [
  { id: 'b', type: 'byzantine', targets: ['n2'], channel: 'c', behaviour: 'x', atMs: 0, untilMs: 9000 },
];

/** The history of one map. Each operation takes 100 ms, and versions are ordered by their names. */
class MapHistory extends TestHistory {
  constructor(faults: readonly PlannedFault[] = []) {
    super({ channels: [{ name: 'c', role: 'map' }], faults });
  }

  start(atMs: number, member: string, f: string, value: Data): number {
    return this.invoke(atMs, member, 'register', 'c', f, value);
  }

  write(atMs: number, member: string, version: string, key = 'k', value: Data = 'x'): this {
    return this.complete(atMs + 100, this.start(atMs, member, 'write', { key, value }), 'ok', { version });
  }

  /** A write that its member also reports as applied. */
  writeAndApply(atMs: number, member: string, version: string): this {
    const operation = this.start(atMs, member, 'write', { key: 'k', value: version });
    this.observe(atMs, member, 'c', { kind: 'apply', key: 'k', version, operation });
    return this.complete(atMs + 100, operation, 'ok', { version });
  }

  delete(atMs: number, member: string, version: string): this {
    return this.complete(atMs + 100, this.start(atMs, member, 'delete', { key: 'k' }), 'ok', { version });
  }

  read(atMs: number, member: string, result: Data, key = 'k'): this {
    return this.complete(atMs + 100, this.start(atMs, member, 'read', { key }), 'ok', result);
  }

  apply(atMs: number, member: string, version: string, key = 'k', life?: number): this {
    return this.observe(atMs, member, 'c', { kind: 'apply', key, version }, life);
  }

  applyDeletion(atMs: number, member: string, version: string): this {
    return this.observe(atMs, member, 'c', { kind: 'apply', key: 'k', version, deleted: true });
  }

  restart(atMs: number, member: string, life: number): this {
    return this.member(member, atMs, 'crash').up(member, atMs, life);
  }

  writes(tracksPropagation = true): RegisterHistory {
    const { plan, channels, conditions } = this.context();
    const closing = { ...plan.closing, watchMs: tracksPropagation ? 1000 : undefined };
    const facts = new Facts({ plan: { ...plan, closing }, channels, conditions });
    for (const line of this.lines) facts.line(line);
    return facts.writes.get('c') as RegisterHistory;
  }
}

const map = (faults?: readonly PlannedFault[]) => new MapHistory(faults);
const summaries = ({ forms }: Violations) => forms.map(({ form, witness }) => `${form}: ${witness.summary}`);

function invokeLine(op: number, atMs: number, member: string, f = 'write', value: Data = { key: 'k', value: 'x' }) {
  return { type: 'invoke', time: atMs * MS, op, member, f, value };
}

const violation = (form: string, member: string, atMs: number, summary: string, lines: unknown[]) => [
  { form, members: [member], time: atMs * MS, witness: { summary, lines } },
];

describe('operations', () => {
  it('are logged only if they read, write or delete a key at a planned member', () => {
    const history = map().write(1000, 'n1', 'v1').delete(2000, 'n1', 'v2').read(3000, 'n2', {});
    history.start(4000, 'n1', 'cas', { key: 'k' });
    history.start(4000, 'n9', 'write', { key: 'k' });
    history.start(4000, 'n1', 'write', { key: 2 });
    const writes = history.writes();
    const isKnown = (op: number) =>
      writes.complete({ type: 'info', time: 5000 * MS, process: op, op, member: 'n1', f: 'write' });
    expect(writes.log.operations).toBe(3);
    // A read is forgotten once it has completed.
    expect([0, 1, 2, 3, 4, 5].map(isKnown)).toEqual([true, true, false, false, false, false]);
  });

  it('get no version unless they succeed with one', () => {
    const history = map();
    history.complete(1100, history.start(1000, 'n1', 'write', { key: 'k' }), 'fail', { version: 'v1' });
    history.complete(2100, history.start(2000, 'n1', 'write', { key: 'k' }), 'ok', {});
    expect(history.writes().log.versions.size).toBe(0);
  });

  it('of Byzantine members count only as remote applies', () => {
    const writes = map(BYZANTINE_N2)
      .writeAndApply(1000, 'n1', 'v1')
      .apply(1200, 'n2', 'v1')
      .apply(1200, 'n3', 'v1')
      .read(2000, 'n2', { value: 'forged' })
      .view(3000, 'n2', 0, 'c', 'd', { k: ['v1', 'forged'] })
      .writes();
    expect(writes).toMatchObject({ applies: 2, remoteApplies: 2, readsCompleted: 0, finalViewsRead: 0 });
    expect(writes.phantoms.count).toBe(0);
  });

  it('count as reads with a value if they return a version or a value', () => {
    const writes = map()
      .delete(1000, 'n1', 'v1')
      .write(1200, 'n1', 'v2')
      .read(2000, 'n2', {})
      .read(3000, 'n2', { value: null })
      .read(4000, 'n2', { value: 'x' })
      .read(5000, 'n2', { version: 'v1', value: null })
      .writes();
    expect(writes).toMatchObject({ readsCompleted: 4, readsWithValue: 2 });
  });

  it('lag if they read an older version than the newest that was acknowledged when they began', () => {
    const history = map();
    const early = history.start(500, 'n3', 'read', { key: 'k' });
    history.write(1000, 'n1', 'v2').write(2000, 'n2', 'v1').complete(2500, early, 'ok', {});
    history.read(3000, 'n3', { version: 'v1', value: 'x' }).read(4000, 'n3', { version: 'v2', value: 'x' });
    expect(history.writes().laggingReads).toBe(1);
  });
});

describe('the order of versions', () => {
  it('is violated by a write with an older version than its writer had', () => {
    expect(map().apply(500, 'n2', 'v2').write(1000, 'n2', 'v1').writes().orderErrors.located).toEqual(
      violation(
        'causality',
        'n2',
        1100,
        'n2 had version v2 of the key when operation 0 was invoked, and acknowledged the operation at 1.100 s as v1: the older write wins over its successor.',
        [invokeLine(0, 1000, 'n2'), { version: 'v1', time: 1100 * MS }],
      ),
    );
  });

  it('is not violated by a newer write, a concurrent one, or one that completes in a later life', () => {
    const history = map().apply(500, 'n1', 'v2').apply(500, 'n2', 'v2').write(1000, 'n1', 'v3').write(2000, 'n3', 'v1');
    const op = history.start(3000, 'n2', 'write', { key: 'k' });
    history.restart(3050, 'n2', 2).complete(3100, op, 'ok', { version: 'v0' });
    expect(history.writes().orderErrors.count).toBe(0);
  });

  it('counts a write that reverts its own member once', () => {
    const { orderErrors } = map().apply(500, 'n1', 'v2').writeAndApply(1000, 'n1', 'v1').writes();
    expect(orderErrors.located.map(({ form }) => form)).toEqual(['reverted']);
  });

  it('is violated by two writes with one version', () => {
    const { orderErrors, log } = map().write(1000, 'n1', 'v1').write(2000, 'n2', 'v1').writes();
    expect(orderErrors.located).toEqual(
      violation('reused', 'n2', 2100, 'Version v1 identifies more than one write (2.100 s).', [
        invokeLine(0, 1000, 'n1'),
        invokeLine(1, 2000, 'n2'),
        { version: 'v1', time: 2100 * MS },
      ]),
    );
    expect([log.versionOp.get(0), log.opVersion.get(0), log.opVersion.get(1)]).toEqual([0, 0, -1]);
  });

  it('is violated by a write with a version of another key', () => {
    expect(map().apply(500, 'n1', 'v1', 'other').write(1000, 'n2', 'v1').writes().orderErrors.located).toEqual(
      violation('reused', 'n2', 1100, 'Version v1 identifies more than one write (1.100 s).', [
        invokeLine(0, 1000, 'n2'),
        { version: 'v1', time: 1100 * MS },
      ]),
    );
  });

  it('is violated by a write that is applied and acknowledged with different versions', () => {
    const history = map().restart(500, 'n1', 2);
    const operation = history.start(1000, 'n1', 'write', { key: 'k', value: 'x' });
    history.restart(1020, 'n1', 3).observe(1050, 'n1', 'c', { kind: 'apply', key: 'k', version: 'v1', operation });
    const { orderErrors, log } = history.complete(1100, operation, 'ok', { version: 'v2' }).writes();
    expect(orderErrors.located).toEqual(
      violation('reassigned', 'n1', 1100, 'Operation 0 has two versions, v1 and v2.', [
        invokeLine(0, 1000, 'n1'),
        { version: 'v1' },
        { version: 'v2', time: 1100 * MS },
      ]),
    );
    expect(log.opLife.get(0), 'the life that applied it').toBe(3);
  });

  it.each([
    ['to another key', map().apply(1000, 'n1', 'v1').apply(2000, 'n2', 'v1', 'other')],
    ['as a deletion', map().apply(1000, 'n1', 'v1').applyDeletion(2000, 'n2', 'v1')],
  ])('is violated by a version that is also applied %s', (_, history) => {
    const summary = 'Version v1 identifies more than one write (applied by n2, 2.000 s).';
    expect(history.writes().orderErrors.located).toEqual(
      violation('reused', 'n2', 2000, summary, history.lines.slice(-1)),
    );
  });

  it('is violated by a member that applies an older version', () => {
    const history = map().restart(500, 'n1', 2).apply(1000, 'n1', 'v2').apply(2000, 'n1', 'v1');
    expect(history.writes().orderErrors.located).toEqual(
      violation('reverted', 'n1', 2000, 'n1 (life 2) reverted from version v2 of k to v1 at 2.000 s.', [
        { type: 'observe', kind: 'apply', time: 1000 * MS, member: 'n1', life: 2, key: 'k', version: 'v2' },
        history.lines.at(-1),
      ]),
    );
  });

  it.each([
    ['after a restart', map().apply(1000, 'n1', 'v2').restart(1500, 'n1', 1).apply(2000, 'n1', 'v1')],
    ['in a life that is not up yet', map().apply(1000, 'n1', 'v2').apply(2000, 'n1', 'v1', 'k', 2)],
    ['in an earlier life', map().restart(500, 'n1', 2).apply(1000, 'n1', 'v2').apply(2000, 'n1', 'v1', 'k', 1)],
  ])('is not violated by an older version that is applied %s', (_, history) => {
    expect(history.writes().orderErrors.count).toBe(0);
  });
});

it('records which members have applied a version', () => {
  const { holders } = map().apply(1000, 'n1', 'v1').apply(1000, 'n3', 'v1').writes().log;
  expect([0, 1, 2].map((member) => holders.has(0, member))).toEqual([true, false, true]);
});

it('a version is a deletion if its operation is or, without one, if it was applied as one', () => {
  const history = map().delete(1000, 'n1', 'v1').write(2000, 'n1', 'v2');
  const writes = history.applyDeletion(3000, 'n1', 'v3').apply(4000, 'n1', 'v4').writes();
  expect([0, 1, 2, 3].map((version) => writes.isDeletion(version))).toEqual([true, false, true, false]);
});

describe('monotonic reads', () => {
  const OLD = { version: 'v1', value: 'x' };
  const written = () => map().write(500, 'n3', 'v1');

  it('are violated by an older version than the member has applied', () => {
    expect(written().apply(1000, 'n1', 'v2').read(2000, 'n1', OLD).writes().stale.located).toEqual(
      violation('non-monotonic', 'n1', 2100, 'n1 read version v1 of k at 2.100 s, after version v2 at 1.000 s.', [
        { time: 1000 * MS, member: 'n1', life: 1, key: 'k', version: 'v2' },
        invokeLine(1, 2000, 'n1', 'read', { key: 'k' }),
        { type: 'ok', time: 2100 * MS, member: 'n1', f: 'read', version: 'v1' },
      ]),
    );
  });

  it.each<[string, MapHistory, Data, string | undefined]>([
    ['a newer read', written().read(1000, 'n1', { version: 'v2', value: 'x' }), OLD, 'version v1'],
    ['a newer write', written().write(1000, 'n1', 'v2'), OLD, 'version v1'],
    ['a newer and an older write', written().write(1000, 'n1', 'v2').write(1500, 'n1', 'v0'), OLD, 'version v1'],
    ['a write, of nothing,', written().write(1000, 'n1', 'v2'), {}, 'nothing'],
    ['a deletion, of an older version,', written().delete(1000, 'n1', 'v2'), OLD, 'version v1'],
    ['a deletion, of nothing,', written().delete(1000, 'n1', 'v2'), {}, undefined],
    ['the same version', written().apply(1000, 'n1', 'v1'), OLD, undefined],
    ['a loss of state', written().write(1000, 'n1', 'v2').restart(1500, 'n1', 2), OLD, undefined],
  ])('are checked for a read after %s', (_, history, result, read) => {
    expect(summaries(history.read(2000, 'n1', result).writes().stale)).toEqual(
      read ? [`non-monotonic: n1 read ${read} of k at 2.100 s, after version v2 at 1.100 s.`] : [],
    );
  });
});

describe('phantom values', () => {
  const written = () => map().write(500, 'n1', 'v1').write(700, 'n1', 'v2', 'other', 'y');

  it.each<[Data, string[]]>([
    [{ value: 'x' }, []],
    [{ version: 'v1', value: 'x' }, []],
    [{ value: 'y' }, ['unwritten: n2 read at 2.100 s "y" of k, which no client wrote to it.']],
    [{ value: 'z' }, ['unwritten: n2 read at 2.100 s "z" of k, which no client wrote to it.']],
    [
      { version: 'v2', value: 'y' },
      ['wrong-version: n2 read at 2.100 s version v2 of k, which is a version of other.'],
    ],
  ])('in a read of %j are %j', (result, expected) => {
    expect(summaries(written().read(2000, 'n2', result).writes().phantoms)).toEqual(expected);
  });

  it('without a version have the read as their witness', () => {
    expect(written().read(2000, 'n2', { value: 'z' }).writes().phantoms.witness?.lines).toEqual([
      { time: 2100 * MS, key: 'k', value: 'z', version: null },
    ]);
  });

  it('include a second value of one version', () => {
    const history = written().read(2000, 'n2', { version: 'v1', value: 'x' });
    expect(history.view(3000, 'n3', 0, 'c', 'd', { k: ['v1', 'z'] }).writes().phantoms.witness).toEqual({
      summary: `n3's view at 3.000 s contains "z" as version v1 of k, previously seen as x.`,
      lines: [{ type: 'view', time: 3000 * MS, member: 'n3', key: 'k', value: 'z', version: 'v1' }],
    });
  });
});

it('the final view of a member is its last of the latest round, without malformed entries', () => {
  const { log, finalViewsRead } = map()
    .restart(500, 'n2', 2)
    .view(1000, 'n2', 3, 'c', 'd', { a: ['v1', 'x'] })
    .view(2000, 'n2', 3, 'c', 'd', { b: ['v2', 'y'], c: 'v3', d: [4, 'z'] })
    .view(3000, 'n2', 2, 'c', 'd', { a: ['v5', 'x'] })
    .writes();
  expect(log.replicas[1]).toMatchObject({ finalRound: 3, finalLife: 2, finalAt: 2000 * MS });
  expect([0, 1].map((key) => log.replicas[1]?.final.get(key))).toEqual([-1, 1]);
  expect([finalViewsRead, log.keys.size]).toEqual([2, 2]);
});

describe('the recovery of lost state', () => {
  const written = () => map().write(1000, 'n1', 'v2', 'a').write(2000, 'n1', 'v4', 'b');
  const lost = () => written().restart(3000, 'n3', 2);

  it.each<[string, MapHistory, (number | undefined)[]]>([
    ['all keys are back', lost().apply(4000, 'n3', 'v2', 'a').apply(5000, 'n3', 'v5', 'b'), [5000]],
    ['one key is missing', lost().apply(4000, 'n3', 'v2', 'a').apply(5000, 'n3', 'v6', 'c'), [undefined]],
    ['one key is stale', lost().apply(4000, 'n3', 'v2', 'a').apply(5000, 'n3', 'v3', 'b'), [undefined]],
    [
      'only a later life has all keys',
      lost()
        .apply(3500, 'n3', 'v2', 'a')
        .restart(3700, 'n3', 3)
        .apply(4000, 'n3', 'v4', 'b')
        .apply(5000, 'n3', 'v2', 'a'),
      [5000, 5000],
    ],
    [
      'the state is lost again',
      lost().apply(4000, 'n3', 'v2', 'a').apply(5000, 'n3', 'v4', 'b').restart(6000, 'n3', 3),
      [5000, undefined],
    ],
  ])('is timed when %s', (_, history, times) => {
    const recoveries = times.map((ms, index) => ({ life: index + 1, recoveredAt: ms && ms * MS }));
    expect([...history.writes().stateRecoveries.byMember]).toEqual([[2, recoveries]]);
  });

  it('is not due without a loss of state, without writes, or if propagation is not tracked', () => {
    const startsLate = written().up('n3', 3000);
    startsLate.lines.splice(2, 1);
    const histories = [startsLate, written().restart(3000, 'n3', 1), map().restart(3000, 'n3', 2)];
    const all = [...histories.map((history) => history.writes()), lost().writes(false)];
    expect(all.map(({ stateRecoveries }) => stateRecoveries.byMember.size)).toEqual([0, 0, 0, 0]);
  });
});

describe('propagation', () => {
  const outcomesOf = (history: MapHistory) => [...(history.end(9000).writes().outcomes() ?? [])];
  const reachedAllMs = (history: MapHistory) =>
    outcomesOf(history).map(({ reachedAllAt }) => reachedAllAt && reachedAllAt / MS);

  it('times a write to half of the members and to all, its origin included', () => {
    expect(outcomesOf(map().writeAndApply(1000, 'n1', 'v1').apply(1200, 'n2', 'v1').apply(1500, 'n3', 'v1'))).toEqual([
      {
        op: 0,
        acknowledgedAt: 1100 * MS,
        reachedAllAt: 1500 * MS,
        reached: 3,
        slowest: 500 * MS,
        missed: [],
        untilShares: [200 * MS, 500 * MS],
      },
    ]);
  });

  it('counts a newer version as the arrival of all older ones', () => {
    const history = map()
      .writeAndApply(1000, 'n1', 'v1')
      .writeAndApply(2000, 'n1', 'v2')
      .writeAndApply(3000, 'n1', 'v3');
    expect(reachedAllMs(history.apply(3200, 'n2', 'v3').apply(3400, 'n3', 'v2'))).toEqual([3400, 3400, undefined]);
  });

  it('does so even if the older version is never applied, and the newer one has no known operation', () => {
    const history = map().write(1000, 'n1', 'v1').apply(2000, 'n1', 'v2').apply(2200, 'n2', 'v2');
    expect(reachedAllMs(history.apply(2400, 'n3', 'v2'))).toEqual([2400]);
  });

  it('counts a write that lost to a concurrent one as arrived wherever the winner is', () => {
    const history = map().writeAndApply(1000, 'n1', 'v2').writeAndApply(2000, 'n2', 'v1').apply(2500, 'n3', 'v2');
    expect(outcomesOf(history)).toMatchObject([
      { reached: 2, missed: [8000 * MS] },
      { reachedAllAt: 2500 * MS, untilShares: [0, 500 * MS] },
    ]);
  });

  it('is unknown unless members report every write that their final views hold', () => {
    const isKnown = (history: MapHistory, isTracked = true) => history.writes(isTracked).outcomes() !== undefined;
    const applied = () => map().apply(500, 'n1', 'v0', 'other').writeAndApply(1000, 'n1', 'v1');
    expect(isKnown(applied().view(2000, 'n1', 0, 'c', 'd', { k: ['v1', 'v1'] }))).toBe(true);
    expect(isKnown(applied().view(2000, 'n2', 0, 'c', 'd', { other: ['v0', 'x'] }))).toBe(true);
    expect(isKnown(applied().view(2000, 'n2', 0, 'c', 'd', { k: ['v1', 'v1'] }))).toBe(false);
    expect(isKnown(applied(), false)).toBe(false);
    expect(isKnown(map().write(1000, 'n1', 'v1'))).toBe(false);
  });
});
