import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { Claim, Data } from '../../impl/protocol.ts';
import { createFinalAvailabilityChecker } from './final-availability.ts';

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
