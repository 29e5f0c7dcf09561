import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { ProbesLine } from '../../../domain/model/history.ts';
import type { Claim, Data } from '../../../impl/protocol.ts';
import { loss, Scenario as Run } from '../common/scenario.testkit.ts';
import { createFinalAvailabilityChecker } from './final-availability.ts';
import { recoveryTimes } from './recovery.ts';

const PROPERTY = 'final-availability';

interface Scenario {
  readonly claims?: readonly Claim<unknown>[];
  readonly boundMs?: number;
  readonly livesLost?: readonly string[];
  /** What every member returns for the written keys, k1 and k2. */
  readonly values?: Data;
  readonly change?: (history: TestHistory) => void;
}

/** Checks a run in which n1 is down from 1 to 2 s, and the final reads are at 11 s. */
function check({ claims = [claim(PROPERTY)], boundMs = 5000, livesLost = [], values, change }: Scenario) {
  const channels = [{ name: 'db', role: 'membership', claims, bounds: { convergenceMs: boundMs } }];
  const history = new TestHistory({ channels, conditions: { livesLost } });
  for (const member of MEMBERS) history.observe(0, member, 'db', { kind: 'serves', serves: true, answers: 1 });
  const write = (key: string): number => history.invoke(500, 'n2', 'register', 'db', 'write', { key, value: 'a' });
  history.complete(510, write('k1'), 'ok').complete(510, write('k2'), 'ok').complete(510, write('k3'), 'fail');
  history.member('n1', 1000, 'crash').up('n1', 2000, 2);
  change?.(history);
  history.phase(10_000, 'heal').phase(11_000, 'final');
  for (const member of MEMBERS) history.view(11_010, member, 1, 'db', 'd', { values: values ?? { k1: 'a', k2: null } });
  return history.end(12_000).check(createFinalAvailabilityChecker)[0];
}

const reports =
  (...states: readonly (readonly [atMs: number, serves: boolean])[]) =>
  (history: TestHistory): void => {
    for (const [atMs, serves] of states) history.observe(atMs, 'n1', 'db', { kind: 'serves', serves, answers: 1 });
  };
const justStopped = reports([10_500, false]);
const unavailableFrom2s = reports([2000, false], [6000, false], [10_500, false]);

describe(PROPERTY, () => {
  it('holds if members serve again, or refuse only while the cluster shuts down', () => {
    expect(check({ change: reports([2000, false], [4000, true]) })).toMatchObject({ verdict: 'valid', judged: 3 });
    expect(check({ change: reports([11_500, false]) })?.verdict).toBe('valid');
  });

  it('is violated if a member still refuses clients after the bound', () => {
    expect(check({ change: unavailableFrom2s })).toMatchObject({
      verdict: 'invalid',
      isLate: true,
      reason: '9 s after the last fault, n1 could not serve clients; bound: 5 s',
    });
  });

  it('is violated even if the member was silent from before the final reads until after them', () => {
    expect(check({ change: reports([2000, false], [11_500, false]) })?.verdict).toBe('invalid');
  });

  it('is violated if no member can read a key, and names the key', () => {
    const result = check({ values: { k1: 'a' } });
    expect(result).toMatchObject({ verdict: 'invalid', reason: expect.stringContaining('read (k2)') });
  });

  it('is violated if probes fail to the end although members report that they serve', () => {
    const probe = { type: 'probes', time: 12e9, member: 'n2', channel: 'db', f: 'write', key: 0, gap: 0 } as const;
    const failing = (until: number) => (history: TestHistory) =>
      void history.add({ ...probe, served: false, from: 1e9, until });
    expect(check({ change: failing(11.5e9) })?.verdict).toBe('invalid');
    expect(check({ change: failing(5e9) })?.verdict).toBe('valid');
  });

  it('is unknown if the bound has not expired, or the outage has only just begun', () => {
    expect(check({ change: unavailableFrom2s, boundMs: 20_000 })?.verdict).toBe('unknown');
    expect(check({ change: justStopped })?.verdict).toBe('unknown');
  });

  it('is unknown, not exempt, outside the fault model', () => {
    const claims = [claim(PROPERTY, { beyond: () => 'a shard is lost' })];
    const result = check({ claims, change: unavailableFrom2s });
    expect(result).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('a shard is lost') });
    expect(check({ claims })?.verdict).toBe('valid');
  });

  it('is unknown if the adapter failed to join the member', () => {
    const change = (history: TestHistory): void => {
      history.observe(3000, 'n1', 'db', { kind: 'refusal', action: 'join', error: 'denied' });
      unavailableFrom2s(history);
    };
    expect(check({ change })).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('join of n1') });
  });

  it('applies without a claim, but is then reported only if the cluster does not serve', () => {
    expect(check({ claims: [] })).toBeUndefined();
    expect(check({ claims: [], values: {} })?.verdict).toBe('invalid');
    expect(check({ claims: [], values: {}, livesLost: ['n1'] })?.verdict).toBe('unknown');
  });
});

const refuse = (history: TestHistory, member: string, atMs: number) =>
  history.observe(atMs, member, 'db', { kind: 'serves', serves: false, answers: 1 });
const PROBES: ProbesLine = {
  type: 'probes',
  time: 12e9,
  member: 'n2',
  channel: 'db',
  f: 'write',
  key: 0,
  gap: 0,
  served: false,
  from: 3e9,
  until: 11e9,
};
const probes =
  (...streaks: Partial<ProbesLine>[]) =>
  (history: TestHistory): void => {
    for (const streak of streaks) history.add({ ...PROBES, ...streak });
  };

describe('an outage at the end', () => {
  it('is reported in each of its forms, from its earliest sign on', () => {
    const change = (history: TestHistory) => void refuse(refuse(history, 'n2', 3000), 'n1', 4000);
    const lines = [{ type: 'phase', time: 11e9, phase: 'final' }];
    expect(check({ change, values: {} })).toEqual({
      name: PROPERTY,
      channel: 'db',
      verdict: 'invalid',
      reason:
        '9 s after the last fault, n1, n2 could not serve clients and 2 keys could not be read (k1, k2); bound: 5 s',
      judged: 3,
      violations: 1,
      isLate: true,
      witness: { summary: 'The outage began by 3.000 s and lasted until the final reads at 11.000 s.', lines },
      forms: [
        {
          form: 'partial-outage',
          count: 1,
          witness: { summary: 'At 11.000 s, n1, n2 could not serve clients.', lines },
        },
        {
          form: 'unreadable',
          count: 1,
          witness: { summary: 'At 11.000 s, 2 keys could not be read (k1, k2).', lines },
        },
      ],
    });
  });

  it('is full if it affects every member', () => {
    const change = probes({ member: 'n1', from: 5e9 }, {}, { member: 'n3', from: 4e9 });
    expect(check({ change })).toMatchObject({
      reason: '9 s after the last fault, probes through n1, n2, n3 failed; bound: 5 s',
      witness: { summary: 'The outage began by 3.000 s and lasted until the final reads at 11.000 s.' },
      forms: [{ form: 'full-outage' }],
    });
  });

  it.each([
    [10_000, 'invalid'],
    [10_001, 'unknown'],
    [11_000, 'unknown'],
    [11_001, 'valid'],
  ])('must have lasted a second: refusals from %i ms are %s', (atMs, verdict) => {
    expect(check({ change: reports([atMs, false]) })?.verdict).toBe(verdict);
  });

  it('needs only one sign that has lasted', () => {
    expect(check({ change: justStopped, values: {} })?.verdict).toBe('invalid');
  });

  it('must outlast the bound', () => {
    expect([8999, 9000].map((boundMs) => check({ change: unavailableFrom2s, boundMs }))).toMatchObject([
      { verdict: 'invalid' },
      {
        reason: '9 s after the last fault, n1 could not serve clients, but the run ended too soon to tell; bound: 9 s',
      },
    ]);
  });

  it.each<readonly [string, string, Partial<ProbesLine>[]]>([
    ['fail for the last second', 'invalid', [{ from: 10e9 }]],
    ['fail for less than that', 'valid', [{ from: 10.001e9 }]],
    ['stop failing before the final reads', 'valid', [{ until: 10.999e9 }]],
    ['are served', 'valid', [{ served: true }]],
    ['are served again', 'valid', [{}, { served: true, from: 11.5e9, until: 12e9 }]],
    ['fail for one of two keys', 'invalid', [{}, { served: true, key: 1 }]],
    ['fail in another protocol', 'valid', [{ channel: 'other' }]],
  ])('if probes %s: %s', (_, verdict, streaks) => {
    expect(check({ change: probes(...streaks) })?.verdict).toBe(verdict);
  });

  it('is not shown by probes within the bound', () => {
    expect(check({ change: probes({}), boundMs: 9000 })).toMatchObject({
      verdict: 'valid',
      reason: '3 members reported at the end that they could serve clients',
    });
  });

  it.each([
    [6000, 'invalid'],
    [6001, 'unknown'],
  ])('after an exemption until %i ms is %s', (untilMs, verdict) => {
    const exemptions = () => [
      { why: 'no quorum', fromMs: 100, untilMs: 200 },
      { why: 'no quorum', fromMs: 3000, untilMs },
    ];
    expect(check({ claims: [claim(PROPERTY, { exemptions })], change: unavailableFrom2s })?.verdict).toBe(verdict);
  });

  it('names the members that a system without a claim has lost', () => {
    expect(check({ claims: [], values: { k1: 'a' }, livesLost: ['n1'] })?.reason).toBe(
      '9 s after the last fault, 1 key could not be read (k2); the plan may rule out a recovery: n1 stayed down or restarted without state',
    );
  });
});

describe('a system that does not report its availability', () => {
  const DB = { name: 'db', role: 'membership', claims: [claim(PROPERTY)], bounds: { convergenceMs: 5000 } };
  const OTHERS = [
    { name: 'peers', role: 'membership' },
    { name: 'map', role: 'map', claims: [claim(PROPERTY)] },
  ];
  /** A key is written in this protocol, and nobody can read it at the end. */
  function unreadable(channel: string): Run {
    const run = new Run({ channels: [DB, ...OTHERS] });
    run.complete(510, run.invoke(500, 'n1', 'register', channel, 'write', { key: 'k', value: 'a' }), 'ok');
    return run.view(20_000, 'n1', 1, 'db', 'd', { values: {} });
  }

  it('is not checked by probes, or by the keys of a map', () => {
    const run = unreadable('map').add({ ...PROBES, until: 20e9 });
    expect(run.finish().check(createFinalAvailabilityChecker)).toMatchObject([
      { channel: 'db', verdict: 'not-applicable', reason: 'no running member reports its availability' },
    ]);
  });

  it('is checked by its keys', () => {
    expect(unreadable('db').finish().check(createFinalAvailabilityChecker)[0]).toMatchObject({
      verdict: 'invalid',
      judged: 1,
      witness: { summary: 'The outage began by 20.000 s and lasted until the final reads at 20.000 s.' },
    });
  });

  it('is unknown in an interrupted run', () => {
    expect(unreadable('db').end(20_000, 'interrupted').check(createFinalAvailabilityChecker)).toMatchObject([
      { verdict: 'unknown', reason: 'the run was interrupted' },
    ]);
  });

  it.each([
    [3000, 5000],
    [7000, 7000],
  ])('with a bound of %i ms under the last faults has %i ms to recover', (convergenceMs, boundMs) => {
    const context = new Run({ channels: [DB], faults: [loss(1000, 4000)] }).finish().replay();
    const times = context.channels.map((channel) =>
      recoveryTimes(context, { ...channel, boundsUnder: () => ({ convergenceMs }) }),
    );
    expect(times).toEqual([{ boundMs, quietMs: 16_000 }]);
  });
});
