import { describe, expect, it } from 'vitest';
import type { CreateChecker } from '../../../domain/facts/checker.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Claim, Exemption, RunEvidence } from '../../../impl/protocol.ts';
import { createConvergenceChecker } from '../convergence/convergence.ts';
import { createRegisterChecker } from '../data/register.ts';
import { createAccuracyChecker } from '../membership/accuracy.ts';
import { createDetectionChecker } from '../membership/detection.ts';
import { createReinstatementChecker } from '../membership/reinstatement.ts';
import { Exemptions, isWholeRun, wholeRun } from './exemptions.ts';

const RUNNING = ['n1', 'n2', 'n3', 'n4'];
const bounds = { detectionMs: 1000, refutationMs: 1000, convergenceMs: 1000 };

/** n5 crashes at 2 s, which n1 never detects. At 5 s, n1 marks n2 dead and never corrects that. */
function membershipHistory(claims: readonly Claim[]): TestHistory {
  const history = new TestHistory({
    members: [...RUNNING, 'n5'],
    channels: [{ name: 'p', role: 'membership', converges: true, claims, bounds }],
    faults: [{ id: 'k', type: 'kill', targets: ['n5'], restart: 'never', atMs: 1900, untilMs: 10_000 }],
    conditions: { livesLost: ['n5'] },
  });
  const mark = (atMs: number, observer: string, subject: string, status: 'alive' | 'dead') =>
    history.observe(atMs, observer, 'p', { kind: 'status', subject, subjectLife: 1, status, incarnation: 0 });
  for (const observer of history.members) for (const subject of history.members) mark(0, observer, subject, 'alive');
  history.fault(2000, 'k', 'kill', 'start').member('n5', 2000, 'crash');
  for (const observer of RUNNING.slice(1)) mark(2500, observer, 'n5', 'dead');
  mark(5000, 'n1', 'n2', 'dead');
  history.fault(10_000, 'k', 'kill', 'end').phase(10_000, 'heal').phase(15_000, 'final');
  for (const member of RUNNING) {
    const alive = member === 'n1' ? ['n1', 'n3', 'n4', 'n5'] : RUNNING;
    history.view(15_000, member, 1, 'p', alive.join(), { alive, suspect: [] });
  }
  return history.end(15_000);
}

/** All members apply two writes of n2. At 5 s, n1 reverts to the first. */
function mapHistory(claims: readonly Claim[]): TestHistory {
  const history = new TestHistory({ members: RUNNING, channels: [{ name: 'p', role: 'map', claims, bounds }] });
  for (const [atMs, version] of [
    [3000, 'a'],
    [4000, 'b'],
  ] as const) {
    const op = history.invoke(atMs, 'n2', 'register', 'p', 'write', { key: 'k', value: version });
    history.complete(atMs, op, 'ok', { version });
    for (const member of RUNNING) history.observe(atMs, member, 'p', { kind: 'apply', key: 'k', version });
  }
  history.observe(5000, 'n1', 'p', { kind: 'apply', key: 'k', version: 'a' });
  history.phase(10_000, 'heal').phase(15_000, 'final');
  for (const member of RUNNING) {
    const version = member === 'n1' ? 'a' : 'b';
    history.view(15_000, member, 1, 'p', version, { k: [version, version] });
  }
  return history.end(15_000);
}

describe.each<[string, CreateChecker, typeof mapHistory]>([
  ['convergence', createConvergenceChecker, membershipHistory],
  ['detection', createDetectionChecker, membershipHistory],
  ['accuracy', createAccuracyChecker, membershipHistory],
  ['reinstatement', createReinstatementChecker, membershipHistory],
  ['lost-writes', createRegisterChecker, mapHistory],
  ['version-order', createRegisterChecker, mapHistory],
])('an exemption from %s', (property, create, historyOf) => {
  const check = (scope: Omit<Exemption, 'why'>) =>
    historyOf([claim(property, { exemptions: () => [{ why: 'documented', ...scope }] })]).check(create);

  it('excuses its members, and cites them and the interval', () => {
    const results = check({ members: ['n1'], fromMs: 1000 });
    expect(results.map(({ verdict }) => verdict)).toEqual([
      ...(property === 'version-order' ? [] : ['valid']),
      'not-applicable',
    ]);
    expect(results.at(-1)?.beyondClaims).toMatch(/documented.* n1 .*1\.0 s/);
    expect(results.at(-1)?.violations).toBeGreaterThan(0);
  });

  it.each([
    { members: ['n3'], fromMs: 1000 },
    { members: ['n1'], fromMs: 1000, untilMs: 1500 },
    { fromMs: 1000, untilMs: 1500 },
    { members: [], fromMs: 0 },
  ])('does not reach beyond %j', (scope) => {
    expect(check(scope)).toMatchObject([{ verdict: 'invalid' }]);
  });
});

const checkConvergence = (extra: Partial<Claim>) =>
  membershipHistory([claim('convergence', extra)]).check(createConvergenceChecker);

it('shows a claim what occurred', () => {
  const runs: RunEvidence[] = [];
  checkConvergence({
    exemptions(_settings, _conditions, run) {
      runs.push(run);
      return [];
    },
  });
  expect(runs[0]?.suspicions().filter(({ wasUp }) => wasUp)).toEqual([
    { observer: 'n1', subject: 'n2', fromMs: 5000, deadAtMs: 5000, untilMs: 15_000, status: 'dead', wasUp: true },
  ]);
  expect(runs[0]?.processes().filter(({ untilMs }) => untilMs < Infinity)).toMatchObject([
    { member: 'n5', untilMs: 2000 },
  ]);
  expect(runs[0]?.faults()).toMatchObject([{ process: 'kill', atMs: 2000, untilMs: Infinity }]);
});

it('tells a guarantee that the configuration lacks from an exemption', () => {
  expect(checkConvergence({ beyond: () => 'off' })[0]?.reason).toMatch(/^not guaranteed/);
  const [result] = checkConvergence({ beyond: (_, { livesLost }) => livesLost[0] });
  expect(result?.reason).toMatch(/^outside the fault model .*2\.0 s/);
});

it.each([[undefined], [['why']], [[{ why: 'x' }]], [[{ why: 'x', fromMs: 0, members: ['n9'] }]]])(
  'rejects %j',
  (given) => {
    expect(() => checkConvergence({ exemptions: () => given as never })).toThrow(/convergence.*fromMs/);
  },
);

describe('a list of exemptions', () => {
  const ONE = { why: 'a', members: ['n1'], fromMs: 1000, untilMs: 2000 };
  const exemptions = new Exemptions([ONE, { why: 'b', fromMs: 5000, untilMs: 6000 }]);

  it.each([
    ['n1', 999, 999, false],
    ['n1', 0, 1000, true],
    ['n1', 1999, 1999, true],
    ['n1', 2000, 3000, false],
    ['n2', 1500, 1500, false],
    ['n2', 5000, 5000, true],
    ['n2', 6000, 6000, false],
  ])('has half-open intervals: covers %s from %i to %i ms: %s', (member, fromMs, untilMs, expected) => {
    expect(exemptions.covers([member], fromMs * 1e6, untilMs * 1e6)).toBe(expected);
  });

  it('ends with the last interval of the members', () => {
    expect([exemptions.endFor(['n1']), new Exemptions([ONE]).endFor(['n2'])]).toEqual([6e9, 0]);
  });

  it('drops empty intervals', () => {
    expect(new Exemptions([{ ...ONE, untilMs: 1000 }]).describe()).toBeUndefined();
  });

  it('cites scopes, and at most three reasons', () => {
    const open = new Exemptions([ONE, { why: 'a', fromMs: 5000 }]);
    expect(open.describe()).toBe('a; exempt: n1 from 1.0 s to 2.0 s and all members from 5.0 s on');
    const cite = (reasons: string) => new Exemptions([...reasons].map((why) => wholeRun('event', why))).describe();
    expect([cite('abc'), cite('abcd')]).toEqual(['a; b; c', 'a; b; c; 1 more']);
  });

  it.each([{ members: ['n1'] }, { fromMs: 0 }, { untilMs: 1 }])('does not take %j for the whole run', (scope) => {
    expect(isWholeRun({ ...wholeRun('event', 'a'), ...scope })).toBe(false);
  });
});
