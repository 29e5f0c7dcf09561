import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { loss, outcomeOf } from '../common/scenario.testkit.ts';
import { createRegisterChecker } from './register.ts';

const PROPERTIES = ['lost-writes', 'phantom-values', 'stale-reads', 'version-order'] as const;

function history(extra: Partial<TestOptions> = {}, outOfModelReason?: string): TestHistory {
  const claims = PROPERTIES.map((property) =>
    claim(property, outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason }),
  );
  const bounds = { convergenceMs: 1000 };
  return new TestHistory({ channels: [{ name: 'map', role: 'map', converges: true, claims, bounds }], ...extra });
}

function write(test: TestHistory, atMs: number, member: string, key: string, value: string, version: string): number {
  const op = test.invoke(atMs, member, 'register', 'map', 'write', { key, value });
  test.observe(atMs + 1, member, 'map', { kind: 'apply', key, version, operation: op });
  test.complete(atMs + 2, op, 'ok', { version });
  return op;
}

function read(
  test: TestHistory,
  atMs: number,
  member: string,
  key: string,
  value: string | null,
  version: string | null,
) {
  const op = test.invoke(atMs, member, 'register', 'map', 'read', { key });
  return test.complete(atMs + 1, op, 'ok', { value, version });
}

function replicate(
  test: TestHistory,
  atMs: number,
  key: string,
  version: string,
  except: string,
  deleted = false,
): void {
  for (const member of MEMBERS) {
    if (member === except) continue;
    test.observe(atMs, member, 'map', { kind: 'apply', key, version, ...(deleted ? { deleted: true as const } : {}) });
  }
}

function finish(
  test: TestHistory,
  view: { [key: string]: [string, string | null] },
  viewByMember: { [member: string]: { [key: string]: [string, string | null] } } = {},
): TestHistory {
  test.phase(10_000, 'heal').phase(12_000, 'final');
  for (const member of MEMBERS) test.view(12_001, member, 9, 'map', 'd', viewByMember[member] ?? view);
  return test.end(12_100);
}

const verdicts = (test: TestHistory) =>
  Object.fromEntries(test.check(createRegisterChecker).map((property) => [property.name, property.verdict]));

const property = (test: TestHistory, name: string) => test.property(createRegisterChecker, name);

/** Builds a history with one write that reaches all members, and one read of it. */
function baseline(extra: Partial<TestOptions> = {}, outOfModelReason?: string): TestHistory {
  const test = history(extra, outOfModelReason);
  write(test, 100, 'n1', 'k1', 'a', 'v1');
  replicate(test, 150, 'k1', 'v1', 'n1');
  read(test, 200, 'n2', 'k1', 'a', 'v1');
  return test;
}

describe('register checker', () => {
  it('accepts a correct history', () => {
    const test = finish(baseline(), { k1: ['v1', 'a'] });
    expect(verdicts(test)).toEqual(Object.fromEntries(PROPERTIES.map((name) => [name, 'valid'])));
    const lost = property(test, 'lost-writes');
    expect(lost).toMatchObject({ judged: 1, violations: 0 });
    expect(lost.details).toMatchObject({ neverRead: 0, notObliged: 0 });
  });

  it('flags a write that no member has at the end', () => {
    const result = property(finish(baseline(), {}), 'lost-writes');
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.isLate).toBeUndefined();
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Lost: the write of a to k1 by n1, acknowledged at 0.102 s as version v1; no correct member has it or a newer version at the end."`,
    );
    expect(result.witness?.lines[0]).toMatchObject({ type: 'invoke', member: 'n1', value: { key: 'k1', value: 'a' } });
  });

  it('flags a write that one member still lacks after the convergence bound', () => {
    const result = property(finish(baseline(), { k1: ['v1', 'a'] }, { n3: {} }), 'lost-writes');
    expect(result).toMatchObject({ verdict: 'invalid', isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Lost: the write of a to k1 by n1, acknowledged at 0.102 s as version v1; at the end n3 has neither it nor a newer version, although the convergence bound has expired."`,
    );
  });

  it('is unknown if one member lacks a write before the convergence bound has passed', () => {
    const claims = [claim('lost-writes')];
    const channels = [{ name: 'map', role: 'map', claims, bounds: { convergenceMs: 60_000 } }];
    const result = property(finish(baseline({ channels }), { k1: ['v1', 'a'] }, { n3: {} }), 'lost-writes');
    expect(result).toMatchObject({ verdict: 'unknown', violations: 0 });
    expect(result.reason).toMatchInlineSnapshot(
      `"1 write had not reached every member when the run ended, before the convergence bound expired"`,
    );
  });

  it('accepts a write that was superseded by a newer version or a concurrent winner', () => {
    const test = baseline();
    write(test, 300, 'n3', 'k1', 'b', 'v2');
    replicate(test, 350, 'k1', 'v2', 'n3');
    expect(property(finish(test, { k1: ['v2', 'b'] }), 'lost-writes').verdict).toBe('valid');
  });

  it('flags an undone delete, and accepts one whose tombstone was collected', () => {
    for (const [view, verdict] of [
      [{ k1: ['v1', 'a'] }, 'invalid'],
      [{}, 'valid'],
    ] as const) {
      const test = baseline();
      const op = test.invoke(300, 'n3', 'register', 'map', 'delete', { key: 'k1' });
      test.observe(301, 'n3', 'map', { kind: 'apply', key: 'k1', version: 'v2', deleted: true, operation: op });
      test.complete(302, op, 'ok', { version: 'v2' });
      replicate(test, 350, 'k1', 'v2', 'n3', true);
      expect(property(finish(test, view as never), 'lost-writes').verdict).toBe(verdict);
    }
  });

  it('exempts and counts a write whose only holder lost its state', () => {
    const test = history({ conditions: { livesLost: ['n1'] } });
    write(test, 100, 'n1', 'k1', 'a', 'v1');
    test.member('n1', 110, 'crash').up('n1', 200, 2);
    const result = property(finish(test, {}), 'lost-writes');
    expect(result).toMatchObject({ verdict: 'valid', details: { notObliged: 1, neverRead: 1 } });
  });

  it('flags a lost write if another member had applied it, or its writer restarted with state', () => {
    const applied = history();
    write(applied, 100, 'n1', 'k1', 'a', 'v1');
    applied.observe(105, 'n2', 'map', { kind: 'apply', key: 'k1', version: 'v1' });
    applied.member('n1', 110, 'crash').up('n1', 200, 2);
    expect(property(finish(applied, {}), 'lost-writes').verdict).toBe('invalid');
    const restored = history();
    write(restored, 100, 'n1', 'k1', 'a', 'v1');
    restored.member('n1', 110, 'crash').up('n1', 200, 1, 2);
    expect(property(finish(restored, {}), 'lost-writes').verdict).toBe('invalid');
  });

  it('is unknown if the run was interrupted or the history is truncated', () => {
    expect(property(baseline().end(300, 'interrupted'), 'lost-writes')).toMatchObject({ verdict: 'unknown' });
    const truncated = baseline();
    const result = property(truncated, 'lost-writes');
    expect(result.verdict).toBe('unknown');
    expect(result.reason).toMatchInlineSnapshot(`"the history is truncated"`);
  });

  it('is not applicable outside the fault model', () => {
    const result = property(finish(baseline({}, 'too many faults'), {}), 'lost-writes');
    expect(result).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: expect.stringContaining('too many faults'),
      violations: 1,
    });
    expect(result.witness).toBeDefined();
  });

  it('is not applicable without operations, and unknown if all failed', () => {
    for (const { verdict } of finish(history(), {}).check(createRegisterChecker))
      expect(verdict).toBe('not-applicable');
    const failed = history();
    failed.complete(101, failed.invoke(100, 'n1', 'register', 'map', 'write', { key: 'k1', value: 'a' }), 'fail');
    const result = property(finish(failed, {}), 'lost-writes');
    expect(result.verdict).toBe('unknown');
    expect(result.reason).toMatchInlineSnapshot(`"no write was acknowledged: refused"`);
  });

  it('returns no result for a property that is not claimed', () => {
    const channels = [{ name: 'map', role: 'map', claims: [claim('lost-writes', { strength: 'none' })] }];
    expect(finish(baseline({ channels }), {}).check(createRegisterChecker)).toEqual([]);
  });

  const PHANTOM_READS: readonly (readonly [name: string, value: string | null, version: string])[] = [
    ['a value that no client wrote', 'ghost', 'v1'],
    ['a value under the version of another', 'b', 'v1'],
    ['a value as deleted', null, 'v1'],
    ['a version that no write made', 'a', 'v9'],
  ];

  function checkRead(value: string | null, version: string) {
    const test = history();
    write(test, 100, 'n1', 'k1', 'a', 'v1');
    write(test, 110, 'n1', 'k1', 'b', 'v2');
    read(test, 200, 'n2', 'k1', value, version);
    return property(finish(test, { k1: ['v2', 'b'] }), 'phantom-values');
  }

  it.each(PHANTOM_READS)('flags a read of %s', (_, value, version) => {
    const result = checkRead(value, version);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.witness?.summary).toContain(version);
  });

  it('describes each phantom read', () => {
    const summaries = PHANTOM_READS.map(([name, value, version]) => [name, checkRead(value, version).witness?.summary]);
    expect(Object.fromEntries(summaries)).toMatchInlineSnapshot(`
      {
        "a value as deleted": "Version v1 of k1 appeared as null, but its operation wrote a.",
        "a value that no client wrote": "Version v1 of k1 appeared as ghost, which no client wrote.",
        "a value under the version of another": "Version v1 of k1 appeared as b, but its operation wrote a.",
        "a version that no write made": "Version v9 of k1 appeared as a, which is version v1.",
      }
    `);
  });

  it('is not applicable to a read-only plan, unless a value appears', () => {
    const test = history();
    read(test, 200, 'n2', 'k1', null, null);
    expect(verdicts(finish(test, {}))).toEqual({
      'lost-writes': 'not-applicable',
      'phantom-values': 'not-applicable',
      'stale-reads': 'valid',
      'version-order': 'not-applicable',
    });
    const withPhantom = history();
    read(withPhantom, 200, 'n2', 'k1', 'x', 'v1');
    expect(property(finish(withPhantom, {}), 'phantom-values').verdict).toBe('invalid');
  });

  it("flags a final view with a phantom value, or with another key's value", () => {
    const invented = property(finish(baseline(), { k1: ['v1', 'a'], k2: ['v7', 'x'] }), 'phantom-values');
    expect(invented.verdict).toBe('invalid');
    expect(invented.witness?.summary).toMatchInlineSnapshot(`"Version v7 of k2 appeared as x, which no client wrote."`);
    expect(invented.witness?.lines).toEqual([
      { type: 'view', time: 12_001e6, member: 'n1', view: { k2: ['v7', 'x'] } },
    ]);
    const moved = property(finish(baseline(), { k1: ['v1', 'a'], k2: ['v7', 'a'] }), 'phantom-values');
    expect(moved.verdict).toBe('invalid');
    expect(moved.witness?.summary).toMatchInlineSnapshot(`"Version v7 of k2 appeared as a, which was written to k1."`);
  });

  it('flags one version observed with two values', () => {
    const test = baseline();
    write(test, 210, 'n1', 'k2', 'b', 'v2');
    read(test, 250, 'n3', 'k1', 'b', 'v1');
    const result = property(finish(test, { k1: ['v1', 'a'], k2: ['v2', 'b'] }), 'phantom-values');
    expect(result.verdict).toBe('invalid');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n3 read at 0.251 s "b" as version v1 of k1, previously seen as a."`,
    );
  });

  it('flags a failed write that becomes visible, and accepts an indeterminate one', () => {
    for (const [outcome, verdict] of [
      ['fail', 'invalid'],
      ['info', 'valid'],
    ] as const) {
      const test = history();
      const op = test.invoke(100, 'n1', 'register', 'map', 'write', { key: 'k1', value: 'a' });
      test.complete(200, op, outcome);
      read(test, 300, 'n2', 'k1', 'a', 'v1');
      expect(property(finish(test, { k1: ['v1', 'a'] }), 'phantom-values').verdict).toBe(verdict);
    }
  });

  it('matches an applied version to an indeterminate write or delete of the same kind', () => {
    for (const [f, deleted, verdict] of [
      ['write', undefined, 'valid'],
      ['delete', true, 'valid'],
      ['write', true, 'invalid'],
      ['delete', undefined, 'invalid'],
    ] as const) {
      const test = history();
      const value = f === 'write' ? { key: 'k1', value: 'a' } : { key: 'k1' };
      const op = test.invoke(100, 'n1', 'register', 'map', f, value);
      test.complete(200, op, 'info');
      test.observe(150, 'n2', 'map', { kind: 'apply', key: 'k1', version: 'v1', deleted });
      write(test, 300, 'n1', 'k1', 'b', 'v2');
      expect(property(finish(test, { k1: ['v2', 'b'] }), 'phantom-values').verdict, `${f} ${deleted}`).toBe(verdict);
    }
  });

  it('flags a read older than what the same life had applied, read or acknowledged', () => {
    const test = baseline();
    write(test, 300, 'n3', 'k1', 'b', 'v2');
    read(test, 400, 'n3', 'k1', 'a', 'v1');
    const result = property(finish(test, { k1: ['v2', 'b'] }), 'stale-reads');
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, judged: 2 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n3 read version v1 of k1 at 0.401 s, after version v2 at 0.301 s."`,
    );
    const forgot = baseline();
    read(forgot, 400, 'n2', 'k1', null, null);
    const empty = property(finish(forgot, { k1: ['v1', 'a'] }), 'stale-reads');
    expect(empty.verdict).toBe('invalid');
    expect(empty.witness?.summary).toMatchInlineSnapshot(
      `"n2 read nothing of k1 at 0.401 s, after version v1 at 0.150 s."`,
    );
  });

  it('accepts and counts a read that lags other members, and an empty read after state loss', () => {
    const test = baseline();
    write(test, 300, 'n3', 'k1', 'b', 'v2');
    read(test, 400, 'n2', 'k1', 'a', 'v1');
    test.member('n2', 410, 'crash').up('n2', 420, 2);
    read(test, 430, 'n2', 'k1', null, null);
    expect(property(finish(test, { k1: ['v2', 'b'] }), 'stale-reads')).toMatchObject({
      verdict: 'valid',
      details: { behindOthers: 2 },
    });
  });

  it('flags a version regression, but accepts replay after a restart with state', () => {
    for (const restarted of [false, true]) {
      const test = baseline();
      write(test, 300, 'n3', 'k1', 'b', 'v2');
      if (restarted) test.member('n3', 310, 'crash').up('n3', 320, 1, 2);
      test.observe(400, 'n3', 'map', { kind: 'apply', key: 'k1', version: 'v1' });
      const result = property(finish(test, { k1: ['v2', 'b'] }), 'version-order');
      expect(result.verdict).toBe(restarted ? 'valid' : 'invalid');
      if (!restarted) {
        expect(result.witness?.summary).toMatchInlineSnapshot(`"n3 reverted from version v2 of k1 to v1 at 0.400 s."`);
      }
    }
  });

  it('flags one version for two writes, and two versions for one write', () => {
    const shared = baseline();
    write(shared, 300, 'n2', 'k1', 'b', 'v1');
    const oneVersion = property(finish(shared, { k1: ['v1', 'a'] }), 'version-order');
    expect(oneVersion.verdict).toBe('invalid');
    expect(oneVersion.witness?.summary).toMatchInlineSnapshot(`"Version v1 identifies more than one write (0.301 s)."`);
    const double = baseline();
    double.observe(300, 'n1', 'map', { kind: 'apply', key: 'k1', version: 'v5', operation: 0 });
    const twoVersions = property(finish(double, { k1: ['v5', 'a'] }), 'version-order');
    expect(twoVersions.verdict).toBe('invalid');
    expect(twoVersions.witness?.summary).toMatchInlineSnapshot(`"Operation 0 has two versions, v1 and v5."`);
  });

  it('never flags random legal histories', () => {
    for (let seed = 0; seed < 200; seed++) {
      const test = randomLegalHistory(seed);
      for (const result of test.check(createRegisterChecker)) {
        expect(result.violations, `${seed} ${result.name}: ${result.witness?.summary}`).toBe(0);
        expect(result.verdict, `${seed} ${result.reason}`).toBe('valid');
      }
    }
  });

  it('flags every random history in which one key is dropped at the end', () => {
    let flagged = 0;
    for (let seed = 0; seed < 50; seed++) {
      const test = randomLegalHistory(seed, true);
      if (property(test, 'lost-writes').verdict === 'invalid') flagged++;
    }
    expect(flagged).toBe(50);
  });
});

/**
 * Builds a history of last-writer-wins maps that exchange entries at random, restart with and without state, and
 * converge at the end.
 */
function randomLegalHistory(seed: number, dropKey = false): TestHistory {
  const random = split('legal', seed);
  const test = history({ conditions: { livesLost: ['n3'] } });
  const maps = new Map(MEMBERS.map((name) => [name as string, new Map<string, [string, string | null]>()]));
  const lives = new Map(MEMBERS.map((name) => [name as string, 1]));
  let serial = 0;
  let now = 10;
  const apply = (member: string, key: string, entry: [string, string | null], operation?: number): void => {
    const map = maps.get(member);
    if (map === undefined || (map.get(key)?.[0] ?? '') >= entry[0]) return;
    map.set(key, entry);
    test.observe(now, member, 'map', {
      kind: 'apply',
      key,
      version: entry[0],
      ...(entry[1] === null ? { deleted: true as const } : {}),
      ...(operation === undefined ? {} : { operation }),
    });
  };
  const exchange = (from: string, to: string): void => {
    for (const [key, entry] of maps.get(from) ?? []) apply(to, key, entry);
  };
  for (let step = 0; step < 80; step++, now += 5) {
    const member = MEMBERS[random.int(3)] ?? 'n1';
    const key = `k${random.int(4)}`;
    const choice = random.int(10);
    if (choice < 3) {
      const f = choice === 0 ? 'delete' : 'write';
      const value = f === 'delete' ? null : `x${serial}`;
      const op = test.invoke(now, member, 'register', 'map', f, f === 'delete' ? { key } : { key, value });
      if (random.int(10) === 0) {
        test.complete(now + 1, op, 'fail');
        continue;
      }
      const version = `${String(now).padStart(6, '0')}-${String(serial++).padStart(4, '0')}`;
      apply(member, key, [version, value], op);
      if (random.int(8) === 0) test.complete(now + 1, op, 'info');
      else test.complete(now + 1, op, 'ok', { version });
    } else if (choice < 6) {
      const [version, value] = maps.get(member)?.get(key) ?? [null, null];
      read(test, now, member, key, value, version);
    } else if (choice < 9) exchange(member, MEMBERS[random.int(3)] ?? 'n2');
    else if (random.int(5) === 0) {
      const lost = member === 'n3';
      const life = (lives.get(member) ?? 1) + (lost ? 1 : 0);
      test.member(member, now, 'crash').up(member, now + 1, life, lost ? 1 : 2 + step);
      lives.set(member, life);
      if (lost) maps.get(member)?.clear();
    }
  }
  if (dropKey) {
    write(test, now, 'n1', 'kept', 'kept', 'zzz');
    test.observe(now + 3, 'n2', 'map', { kind: 'apply', key: 'kept', version: 'zzz' });
  }
  now = 10_500;
  for (let round = 0; round < 3; round++) for (const a of MEMBERS) for (const b of MEMBERS) exchange(a, b);
  const final = Object.fromEntries([...(maps.get('n1') ?? [])].filter(([key]) => key !== 'kept'));
  return finish(test, final);
}

/** Builds a history whose protocol claims only `lost-writes`. */
function bounded(convergenceMs: number, exemptions: readonly Exemption[] = [], faults: readonly PlannedFault[] = []) {
  const claims = [claim('lost-writes', { exemptions: () => exemptions })];
  return history({ channels: [{ name: 'map', role: 'map', claims, bounds: { convergenceMs } }], faults });
}

describe('lost-writes', () => {
  it.each(MEMBERS)('names %s if only that member has an older version', (member) => {
    const test = baseline();
    write(test, 300, 'n2', 'k1', 'b', 'v2');
    const result = property(finish(test, { k1: ['v2', 'b'] }, { [member]: { k1: ['v1', 'a'] } }), 'lost-writes');
    expect(result).toMatchObject({
      reason: '1 of 2 accepted writes missing from at least one member at the end',
      forms: [{ form: 'unreplicated', count: 1 }],
    });
    expect(result.witness?.lines).toMatchObject([
      { type: 'invoke', op: 2 },
      { type: 'ok', op: 2 },
      { type: 'view', member, view: { k1: ['v1', 'a'] } },
    ]);
  });

  it('describes a lost deletion that was applied but not acknowledged', () => {
    const test = baseline();
    const op = test.invoke(300, 'n3', 'register', 'map', 'delete', { key: 'k1' });
    test.observe(301, 'n3', 'map', { kind: 'apply', key: 'k1', version: 'v2', deleted: true, operation: op });
    const result = property(finish(test.complete(302, op, 'info'), { k1: ['v1', 'a'] }), 'lost-writes');
    expect(result).toMatchObject({ forms: [{ form: 'fault-free' }], details: { neverRead: 1, notObliged: 0 } });
    expect(result.witness?.summary).toBe(
      'Lost: the deletion of k1 by n3, applied as version v2; no correct member has it or a newer version at the end.',
    );
  });

  it.each<readonly [string, number, (boundMs: number) => TestHistory]>([
    ['the write', 11_900, bounded],
    [
      'the last fault',
      7001,
      (boundMs) =>
        bounded(boundMs, [], [loss(0, 5000)])
          .fault(0, 'loss-0', 'loss', 'start')
          .fault(5000, 'loss-0', 'loss', 'end'),
    ],
    [
      'the last exemption',
      6001,
      (boundMs) => bounded(boundMs, [{ why: 'documented', members: ['n3'], fromMs: 0, untilMs: 6000 }]),
    ],
  ])('starts the bound with %s, %i ms before the final reads', (_, elapsedMs, build) => {
    const verdictWith = (boundMs: number) => {
      const test = build(boundMs);
      write(test, 100, 'n1', 'k1', 'a', 'v1');
      return finish(test, { k1: ['v1', 'a'] }, { n3: {} }).check(createRegisterChecker)[0]?.verdict;
    };
    expect([verdictWith(elapsedMs), verdictWith(elapsedMs + 1)]).toEqual(['invalid', 'unknown']);
  });

  it('does not wait for the bound if no member has the write', () => {
    const test = bounded(60_000);
    write(test, 100, 'n1', 'k1', 'a', 'v1');
    expect(property(finish(test, {}), 'lost-writes').verdict).toBe('invalid');
  });

  it.each([
    [0, 'every correct member has all 2 accepted writes, or newer versions'],
    [
      1,
      'every correct member has all 2 accepted writes, or newer versions; 1 more lost with the only member that stored it',
    ],
    [
      2,
      'every correct member has all 2 accepted writes, or newer versions; 2 more lost with the only member that stored them',
    ],
  ])('reports %i writes that were lost with their writer', (count, reason) => {
    const resultWith = (view: Parameters<typeof finish>[1]) => {
      const test = baseline();
      write(test, 300, 'n1', 'k2', 'b', 'v2');
      for (let i = 0; i < count; i++) write(test, 400, 'n3', `x${i}`, `c${i}`, `w${i}`);
      return property(finish(test.member('n3', 500, 'crash').up('n3', 600, 2), view), 'lost-writes');
    };
    const details = { notObliged: count, neverRead: count };
    expect(resultWith({ k1: ['v1', 'a'], k2: ['v2', 'b'] })).toMatchObject({ reason, judged: 2 + count, details });
    expect(resultWith({ k1: ['v1', 'a'] }).reason).toBe(
      '1 of 2 accepted writes missing from at least one member at the end',
    );
  });

  it.each([
    ['ok', 'unknown', 'the response to 1 acknowledged write has no version'],
    ['info', 'valid', 'every correct member has all 1 accepted write, or newer versions'],
  ] as const)('with a write that ends as %s without a version is %s', (outcome, verdict, reason) => {
    const test = baseline();
    test.complete(301, test.invoke(300, 'n1', 'register', 'map', 'write', { key: 'k2', value: 'b' }), outcome);
    expect(property(finish(test, { k1: ['v1', 'a'] }), 'lost-writes')).toMatchObject({ verdict, reason, judged: 1 });
  });

  it.each([
    [[], 'no member responded to the final read'],
    [['n1', 'n2'], 'no final view from n3'],
  ])('is unknown with final views of only %j', (members, reason) => {
    const test = baseline().phase(10_000, 'heal').phase(12_000, 'final');
    for (const member of members) test.view(12_001, member, 9, 'map', 'd', { k1: ['v1', 'a'] });
    expect(property(test.end(12_100), 'lost-writes')).toMatchObject({ verdict: 'unknown', reason, judged: 1 });
  });

  /** Checks a write of n1 that survives, and one of n3 that `holders` applied and that is lost. */
  function loseWriteOfN3(test: TestHistory, holders: readonly string[]) {
    write(test, 100, 'n1', 'k1', 'a', 'v1');
    write(test, 200, 'n3', 'k2', 'b', 'v2');
    for (const member of holders) test.observe(250, member, 'map', { kind: 'apply', key: 'k2', version: 'v2' });
    return finish(test, { k1: ['v1', 'a'] }).check(createRegisterChecker)[0];
  }

  it("counts a Byzantine member's write only once a correct member has it", () => {
    const fault: PlannedFault = {
      id: 'b',
      type: 'byzantine',
      channel: 'map',
      behaviour: 'lie',
      targets: ['n3'],
      atMs: 0,
      untilMs: 9000,
    };
    expect(loseWriteOfN3(bounded(1000, [], [fault]), [])).toMatchObject({ verdict: 'valid', judged: 1 });
    expect(loseWriteOfN3(bounded(1000, [], [fault]), ['n2'])).toMatchObject({ verdict: 'invalid', judged: 2 });
  });

  it.each([
    [['n3'], [], 'valid', 1],
    [['n3'], ['n2'], 'invalid', 2],
    [['n2', 'n3'], ['n2'], 'valid', 1],
    [['n2'], [], 'invalid', 2],
  ])(
    'with a later exemption of %j, a lost write of n3 that had reached %j is %s',
    (members, holders, verdict, judged) => {
      const test = bounded(1000, [{ why: 'documented', members, fromMs: 3000, untilMs: 4000 }]);
      expect(loseWriteOfN3(test, holders)).toMatchObject({ verdict, judged });
    },
  );

  it('counts lost keys and stale reads', () => {
    const context = finish(baseline(), {}).context();
    for (const line of finish(baseline(), {}).lines) context.facts.line(line);
    expect([...(createRegisterChecker(context).amounts?.() ?? [])]).toEqual([
      ['lost_keys', 1, 1],
      ['diverged_keys', 0, 1],
      ['stale_reads', 0, 1],
    ]);
  });
});

describe('phantom-values', () => {
  const phantoms = (test: TestHistory) => property(finish(test, {}), 'phantom-values');
  const invokeWrite = (test: TestHistory) =>
    test.invoke(100, 'n1', 'register', 'map', 'write', { key: 'k1', value: 'a' });
  const APPLY = { kind: 'apply', key: 'k1', version: 'v1' } as const;

  it('cites the read that returned an unwritten value', () => {
    const result = phantoms(read(history(), 200, 'n2', 'k1', 'x', 'v1'));
    expect(result).toMatchObject({ reason: '1 value returned or applied that no client wrote', judged: 1 });
    expect(outcomeOf(result)).toBe('unwritten');
    expect(result.witness?.lines).toEqual([
      { type: 'invoke', time: 200e6, op: 0, member: 'n2', f: 'read', value: { key: 'k1' } },
      { type: 'ok', time: 201e6, member: 'n2', f: 'read', value: { value: 'x', version: 'v1' } },
    ]);
  });

  it('cites a failed write that was applied', () => {
    const test = history();
    const operation = invokeWrite(test);
    const result = phantoms(test.observe(101, 'n1', 'map', { ...APPLY, operation }).complete(102, operation, 'fail'));
    const summary = 'Version v1 of k1 belongs to an operation that failed, but it was applied.';
    expect(result.forms).toMatchObject([
      { form: 'failed-write', witness: { summary, lines: [{ type: 'invoke', op: 0 }, APPLY] } },
    ]);
  });

  it('cites a failed write that was read', () => {
    const test = history();
    const result = phantoms(read(test.complete(102, invokeWrite(test), 'fail'), 200, 'n2', 'k1', 'a', 'v1'));
    const summary = 'Version v1 of k1 appeared as a, the value of an operation that failed.';
    expect(result.forms).toMatchObject([{ form: 'failed-write', witness: { summary } }]);
  });

  it.each([
    [70, undefined],
    [69, 'Version v1 of k1 existed at 0.069 s, before its operation was invoked at 0.100 s.'],
  ])('allows a version only the scheduling delay before its write: applied at %i ms', (atMs, summary) => {
    const test = history({ conditions: { schedulingMs: 30 } }).observe(atMs, 'n2', 'map', APPLY);
    write(test, 100, 'n1', 'k1', 'a', 'v1');
    const result = property(finish(test, { k1: ['v1', 'a'] }), 'phantom-values');
    expect([outcomeOf(result), result.witness?.summary]).toEqual([summary ? 'wrong-version' : 'valid', summary]);
  });

  it.each([
    ['write', 'info', 'k2', undefined, 0],
    ['delete', 'info', 'k2', true, 0],
    ['write', 'info', 'k1', true, 1],
    ['delete', 'info', 'k1', true, 1],
    ['delete', 'info', 'k3', undefined, 1],
    ['write', 'fail', 'k2', undefined, 1],
    ['read', 'info', 'k2', undefined, 1],
  ] as const)(
    'after a %s of k2 that ends as %s, an unknown version of %s (deleted: %s) makes %i violations',
    (f, outcome, key, deleted, violations) => {
      const test = baseline();
      test.complete(301, test.invoke(300, 'n1', 'register', 'map', f, { key: 'k2', value: 'b' }), outcome);
      test.observe(400, 'n2', 'map', { kind: 'apply', key, version: 'v2', deleted });
      expect(phantoms(test).violations).toBe(violations);
    },
  );

  it('does not attribute an unknown version to a write that has its own', () => {
    const result = phantoms(baseline().observe(400, 'n2', 'map', { ...APPLY, version: 'v2' }));
    const summary = 'Version v2 of k1 was applied or returned, but no operation wrote it.';
    expect(result.forms).toEqual([
      { form: 'wrong-version', count: 1, witness: { summary, lines: [{ ...APPLY, version: 'v2' }] } },
    ]);
  });

  it.each([
    ['delete', 0],
    ['write', 1],
  ])('after an indeterminate %s, a read of an unknown deletion makes %i violations', (f, violations) => {
    const test = history();
    test.complete(101, test.invoke(100, 'n1', 'register', 'map', f, { key: 'k1', value: 'a' }), 'info');
    expect(phantoms(read(test, 200, 'n2', 'k1', null, 'v1')).violations).toBe(violations);
  });

  it('leaves a second version of a write that nobody saw to version-order', () => {
    const test = history();
    const operation = invokeWrite(test);
    test.observe(101, 'n1', 'map', { ...APPLY, operation }).complete(102, operation, 'ok', { version: 'v2' });
    expect(verdicts(finish(test, { k1: ['v1', 'a'] }))).toMatchObject({
      'phantom-values': 'valid',
      'version-order': 'invalid',
    });
  });
});

it('states what each property of the register checked', () => {
  const test = finish(read(baseline(), 300, 'n3', 'k1', 'a', 'v1'), { k1: ['v1', 'a'] });
  expect(test.check(createRegisterChecker).map(({ judged, reason }) => [judged, reason])).toEqual([
    [1, 'every correct member has all 1 accepted write, or newer versions'],
    [5, 'every value in 2 reads and 3 final entries was written'],
    [2, 'none of 2 reads returned a version older than one that its member had already returned or applied'],
    [3, 'no member reverted to an older version (3 applied writes), and each version belongs to one write'],
  ]);
});

it('states what each property of the register lacks if no operation was sent', () => {
  const test = history()
    .planned(100, 'n1', 'register', 'map', 'write', null)
    .planned(200, 'n1', 'register', 'map', 'read', null);
  expect(
    finish(test, {})
      .check(createRegisterChecker)
      .map(({ reason }) => reason),
  ).toEqual([
    'no write was acknowledged',
    'no read and no final view returned a value',
    'no read completed',
    'no member reported applying a version',
  ]);
});
