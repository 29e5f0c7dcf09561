import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../harness/facts/history.testkit.ts';
import type { Data } from '../../impl/protocol.ts';
import { createConvergenceChecker } from './convergence.ts';

type Digests = readonly [string, string, string];

function history(
  role = 'map',
  convergenceMs = 1000,
  extra: Partial<TestOptions> = {},
  outOfModelReason?: string,
): TestHistory {
  const claims = [claim('convergence', outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason })];
  const test = new TestHistory({
    channels: [{ name: 'c', role, converges: true, claims, bounds: { convergenceMs } }],
    ...extra,
  });
  if (role === 'map') test.invoke(10_000, 'n1', 'register', 'c', 'write', { key: 'k1', value: 'x' });
  return test;
}

function poll(test: TestHistory, atMs: number, round: number, digests: Digests, views?: readonly Data[]): TestHistory {
  MEMBERS.forEach((member, i) => {
    test.view(atMs + i, member, round, 'c', digests[i] ?? '', views?.[i]);
  });
  return test;
}

const check = (test: TestHistory) => test.property(createConvergenceChecker, 'convergence');

describe('convergence checker', () => {
  it('accepts views that converge within the bound, and reports the convergence time', () => {
    const test = history();
    poll(test, 5000, 1, ['a', 'b', 'c']).phase(10_000, 'heal');
    poll(test, 10_100, 2, ['a', 'b', 'b']);
    poll(test, 10_400, 3, ['b', 'b', 'b']).phase(10_800, 'final');
    const same = { k1: ['v1', 'x'] };
    poll(test, 10_801, 4, ['b', 'b', 'b'], [same, same, same]).end(11_000);
    expect(check(test)).toMatchObject({
      verdict: 'valid',
      judged: 3,
      details: { convergenceMs: 402, lastUnequalMs: 100, boundMs: 1000 },
    });
  });

  it('flags views that still differ after the bound, and names the first differing key', () => {
    const test = history().phase(10_000, 'heal');
    poll(test, 10_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    const views = [
      { k1: ['v1', 'x'], k2: ['v4', 'y'] },
      { k1: ['v1', 'x'], k2: ['v4', 'y'] },
      { k1: ['v1', 'x'], k2: ['v3', null] },
    ];
    poll(test, 12_001, 2, ['a', 'a', 'b'], views).end(12_100);
    const result = check(test);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 and n3 had different data at 12.003 s; the first difference is at k2: n1 has ["v4","y"], n3 has ["v3",null]."`,
    );
    expect(result.witness?.lines).toMatchObject([{ member: 'n1', k2: '["v4","y"]' }, { member: 'n3' }]);
  });

  it('names the members that only one of two views lists as alive', () => {
    const test = history('membership').phase(10_000, 'heal');
    const views = [{ alive: ['n1/1', 'n2/1'] }, { alive: ['n1/1', 'n2/1'] }, { alive: ['n3/1'] }];
    poll(test, 10_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    poll(test, 12_001, 2, ['a', 'a', 'b'], views).end(12_100);
    const result = check(test);
    expect(result.verdict).toBe('invalid');
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 and n3 had different views at 12.003 s; n1 lists n1, n2 as alive, and n3 does not; n3 lists n3 as alive, and n1 does not."`,
    );
  });

  it('flags views that converged only after the bound', () => {
    const test = history().phase(10_000, 'heal');
    poll(test, 11_500, 1, ['a', 'a', 'b']).phase(12_000, 'final');
    expect(check(poll(test, 12_001, 2, ['a', 'a', 'a']).end(12_100)).verdict).toBe('invalid');
  });

  it('is unknown if the run ended before the bound or was interrupted', () => {
    const early = history('map', 60_000).phase(10_000, 'heal').phase(12_000, 'final');
    const result = check(poll(early, 12_001, 1, ['a', 'a', 'b']).end(12_100));
    expect(result).toMatchObject({ verdict: 'unknown', violations: 0 });
    expect(result.reason).toMatchInlineSnapshot(
      `"data still differed when the run ended, 2 s after the heal; bound: 60 s"`,
    );
    const interrupted = history().phase(10_000, 'heal');
    const stopped = check(interrupted.end(10_500, 'interrupted'));
    expect(stopped.verdict).toBe('unknown');
    expect(stopped.reason).toMatchInlineSnapshot(`"the run was interrupted"`);
    expect(check(history().phase(10_000, 'heal')).verdict).toBe('unknown');
  });

  it("is unknown without a running member's final view, but needs none from a crashed member", () => {
    const silent = history().phase(10_000, 'heal').phase(10_500, 'final');
    silent.view(10_501, 'n1', 1, 'c', 'a').view(10_501, 'n2', 1, 'c', 'a').end(10_600);
    const result = check(silent);
    expect(result).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('n3') });
    expect(result.reason).toMatchInlineSnapshot(`"no final view from n3"`);
    const down = history('map', 1000, { conditions: { livesLost: ['n3'] } }).member('n3', 500, 'crash');
    down.phase(10_000, 'heal').phase(10_500, 'final');
    down.view(10_501, 'n1', 1, 'c', 'a').view(10_501, 'n2', 1, 'c', 'a').end(10_600);
    expect(check(down)).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('does not require equal data from members of a sharded system', () => {
    const test = history('membership').phase(10_000, 'heal').phase(10_500, 'final');
    const views = ['a', 'a', 'b'].map((k) => ({ alive: ['n1', 'n2', 'n3'], suspect: [], values: { k } }));
    expect(check(poll(test, 10_501, 1, ['x', 'x', 'x'], views).end(10_600)).verdict).toBe('valid');
  });

  it('starts the bound at the last boot if a member restarts after the heal', () => {
    const test = history().member('n3', 9000, 'crash').phase(10_000, 'heal').up('n3', 11_000, 1, 2);
    poll(test, 11_500, 1, ['a', 'a', 'b']).phase(11_900, 'final');
    expect(check(poll(test, 11_901, 2, ['a', 'a', 'a']).end(12_000)).verdict).toBe('valid');
  });

  it.each([
    ['membership', 'application-states', 'set'],
    ['map', 'register', 'write'],
  ])('starts the bound at the last update of a %s, whether long or shortly before the heal', (role, workload, f) => {
    const claims = [claim('convergence')];
    for (const [changedMs, verdict] of [
      [2000, 'invalid'],
      [9900, 'valid'],
    ] as const) {
      const test = new TestHistory({
        channels: [{ name: 'c', role, converges: true, claims, bounds: { convergenceMs: 1000 } }],
      });
      test.invoke(changedMs, 'n1', workload, 'c', f, { key: 'k1', value: 'x' });
      // A read does not restart the convergence bound.
      test.invoke(9950, 'n1', 'register', 'c', 'read', { key: 'k1' });
      test.phase(10_000, 'heal');
      poll(test, 10_001, 1, ['a', 'a', 'b']).phase(10_500, 'final');
      const view = role === 'map' ? { k1: ['v1', 'x'] } : { alive: MEMBERS, suspect: [] };
      expect(check(poll(test, 10_501, 2, ['a', 'a', 'a'], [view, view, view]).end(10_600)).verdict).toBe(verdict);
    }
  });

  it('adds the membership convergence bound for a map that depends on membership', () => {
    for (const [mergeMs, verdict] of [
      [500, 'invalid'],
      [5000, 'unknown'],
    ] as const) {
      const channels = [
        { name: 's', role: 'membership', bounds: { convergenceMs: mergeMs } },
        { name: 'c', role: 'map', converges: true, claims: [claim('convergence')], bounds: { convergenceMs: 1000 } },
      ];
      const test = history('map', 1000, { channels }).phase(10_000, 'heal').phase(12_000, 'final');
      expect(check(poll(test, 12_001, 1, ['a', 'a', 'b']).end(12_100)).verdict).toBe(verdict);
    }
  });

  it('is not applicable to a map without writes, unless its views differ', () => {
    const channels = [{ name: 'c', role: 'map', converges: true, claims: [claim('convergence')] }].map((channel) => ({
      ...channel,
      bounds: { convergenceMs: 1000 },
    }));
    for (const [last, verdict] of [
      ['a', 'not-applicable'],
      ['b', 'invalid'],
    ] as const) {
      const test = new TestHistory({ channels });
      test.planned(100, 'n1', 'register', 'c', 'read', { key: 'k1' });
      test.phase(10_000, 'heal').phase(12_000, 'final');
      const result = check(
        poll(test, 12_001, 1, ['a', 'a', last], [{}, {}, last === 'a' ? {} : { k1: ['v1', 'x'] }]).end(12_100),
      );
      expect(result.verdict).toBe(verdict);
    }
    const unfinished = new TestHistory({ channels }).phase(10_000, 'heal');
    const interrupted = check(unfinished.end(10_500, 'interrupted'));
    expect(interrupted.verdict).toBe('not-applicable');
    expect(interrupted.reason).toMatchInlineSnapshot(`"the plan has no writes for this protocol"`);
    const unwritten = history().phase(10_000, 'heal').phase(12_000, 'final');
    const empty = check(poll(unwritten, 12_001, 1, ['a', 'a', 'a'], [{}, {}, {}]).end(12_100));
    expect(empty.verdict).toBe('unknown');
    expect(empty.reason).toMatchInlineSnapshot(`"all views are equal but empty"`);
  });

  it('ignores Byzantine members', () => {
    const faults = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'c', behaviour: 'x', atMs: 0, untilMs: 9000 },
    ] as const;
    const test = history('map', 1000, { faults }).phase(10_000, 'heal').phase(12_000, 'final');
    expect(check(poll(test, 12_001, 1, ['a', 'a', 'z']).end(12_100))).toMatchObject({ verdict: 'valid', judged: 2 });
  });

  it('is not applicable outside the fault model', () => {
    const test = history('map', 1000, {}, 'no quorum').phase(10_000, 'heal').phase(12_000, 'final');
    const result = check(poll(test, 12_001, 1, ['a', 'a', 'b']).end(12_100));
    expect(result).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: expect.stringContaining('no quorum'),
      violations: 1,
    });
    expect(result.isLate).toBeUndefined();
  });

  const AGREED_VIEWS: readonly (readonly [alive: string[], suspect: string[], verdict: string, wrongMember: string])[] =
    [
      [['n1', 'n2', 'n3'], [], 'valid', ''],
      [['n1', 'n2'], [], 'invalid', 'n3'],
      [['n1', 'n2', 'n3', 'n4'], [], 'invalid', 'n4'],
      [['n1', 'n2'], ['n3'], 'invalid', 'n3'],
      [['n1/1', 'n2/1', 'n3/1'], [], 'valid', ''],
      [['n1/1', 'n2/1'], ['n3/1'], 'invalid', 'n3'],
      [['n1/1', 'n2/1', 'n3/1', 'n3/2'], [], 'invalid', 'n3/2'],
    ];

  function checkAgreed(alive: string[], suspect: string[], convergenceMs: number) {
    const test = history('membership', convergenceMs).phase(10_000, 'heal').phase(12_000, 'final');
    const view = { alive, suspect };
    return check(poll(test, 12_001, 1, ['a', 'a', 'a'], [view, view, view]).end(12_100));
  }

  it.each(AGREED_VIEWS)(
    'checks an agreed membership view with alive %j and suspect %j against the running members',
    (alive, suspect, verdict, wrongMember) => {
      for (const [convergenceMs, expected] of [
        [1000, verdict],
        [60_000, verdict === 'valid' ? 'valid' : 'unknown'],
      ] as const) {
        const result = checkAgreed(alive, suspect, convergenceMs);
        expect(result.verdict).toBe(expected);
        if (expected !== 'invalid') continue;
        expect(result.witness?.summary).toContain(wrongMember);
        expect(result.isLate).toBe(true);
      }
    },
  );

  it('describes what is wrong with an agreed membership view', () => {
    expect(
      AGREED_VIEWS.map(([alive, suspect]) => checkAgreed(alive, suspect, 1000).witness?.summary),
    ).toMatchInlineSnapshot(`
      [
        undefined,
        "At 12.001 s all views were equal but wrong; on n1: n3 up but not listed.",
        "At 12.001 s all views were equal but wrong; on n1: n4 down but listed.",
        "At 12.001 s all views were equal but wrong; on n1: n3 up but suspected.",
        undefined,
        "At 12.001 s all views were equal but wrong; on n1: n3 up but suspected.",
        "At 12.001 s all views were equal but wrong; on n1: n3/2 down but listed.",
      ]
    `);
  });
});
