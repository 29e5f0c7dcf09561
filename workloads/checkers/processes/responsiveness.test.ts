import { expect, it } from 'vitest';
import { claim, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createResponsivenessChecker } from './responsiveness.ts';

/** The bound is 100 s, and the final reads are at 120 s. */
class Processes extends Scenario {
  constructor(options: Partial<TestOptions> = {}, exempt: readonly string[] = []) {
    const exemptions = (): Exemption[] => [{ why: 'documented', members: exempt, fromMs: 0 }];
    const channels = [
      { name: 'p', role: 'membership', isSystem: true, claims: [claim('convergence', { exemptions })] },
    ];
    super({ channels, deadlineMs: 50_000, ...options });
    this.launched();
  }

  hang(member: string, atMs = 5000): this {
    return this.add({ type: 'process', time: atMs * 1e6, member, life: 1, event: 'unresponsive', since: atMs * 1e6 });
  }

  /** The new process never responds. */
  relaunch(member: string): this {
    return this.member(member, 4000, 'crash').add({ type: 'process', time: 5e9, member, life: 2, event: 'start' });
  }

  ports(member: string, ports: readonly number[]): this {
    return this.add({ type: 'process', time: 119e9, member, life: 1, event: 'state', log: [], ports });
  }

  get results() {
    return this.finish(120_000).check(createResponsivenessChecker);
  }
}

it('applies only to real systems whose processes are tracked', () => {
  expect(new Processes({ channels: [{ name: 'p', role: 'membership' }] }).results).toEqual([]);
  const untracked = new Scenario({ channels: [{ name: 'p', role: 'membership', isSystem: true }] });
  expect(untracked.finish().check(createResponsivenessChecker)).toEqual([]);
});

it.each<readonly [string, string, () => Processes]>([
  ['all respond', 'valid', () => new Processes()],
  ['all respond, and one is exempt', 'valid', () => new Processes({}, ['n3'])],
  ['one is silent for longer than the bound', 'stopped', () => new Processes().hang('n3', 19_999)],
  ['one is silent for just the bound', 'unknown', () => new Processes().hang('n3', 20_000)],
  ['one falls silent at the final reads', 'valid', () => new Processes().hang('n3', 120_000)],
  ['a restarted one never responds', 'never', () => new Processes().relaunch('n3')],
  ['that one is outside the liveness core', 'valid', () => new Processes({ core: ['n1', 'n2'] }).relaunch('n3')],
  ['the silent one is leaving', 'valid', () => new Processes().hang('n3').member('n3', 6000, 'leave')],
  ['a fault ended within the bound', 'unknown', () => new Processes({ faults: [loss(1000, 20_000)] }).hang('n3')],
  ['a fault never ended', 'stopped', () => new Processes({ faults: [loss(1000, 130_000)] }).hang('n3')],
  ['two of three run', 'stopped', () => new Processes().member('n1', 1000, 'crash').hang('n3')],
  [
    'two of four run',
    'unknown',
    () =>
      new Processes({ members: ['n1', 'n2', 'n3', 'n4'] }).member('n1', 1, 'crash').member('n2', 1, 'crash').hang('n3'),
  ],
  ['the silent one is exempt', 'not-applicable', () => new Processes({}, ['n3']).hang('n3')],
  ['another one is exempt', 'stopped', () => new Processes({}, ['n2']).hang('n3')],
])('if %s: %s', (_, expected, build) => {
  expect(build().results.map(outcomeOf)).toEqual([expected]);
});

it('counts the silent members that are not exempt', () => {
  const [result] = new Processes({}, ['n2']).hang('n2').relaunch('n3').results;
  expect(result).toMatchObject({ verdict: 'invalid', judged: 3, violations: 1, channel: undefined });
  expect(result?.isLate).toBeUndefined();
  expect(result?.witness?.summary).toMatch(/^n3 was restarted at 5\.000 s/);
  expect(new Processes({}, ['n3']).hang('n3').results).toMatchObject([{ violations: 1 }]);
});

it.each<readonly [string, RegExp, (run: Processes) => Processes]>([
  ['no view changed', /recovered\. To tell the adapter/, (run) => run],
  [
    'all peers marked it',
    /did not hear from it/,
    (run) => run.mark(6000, 'n1', 'n3', 'dead').mark(6000, 'n2', 'n3', 'suspect'),
  ],
  ['peers disagree', /recovered\. To tell the adapter/, (run) => run.mark(6000, 'n1', 'n3', 'dead')],
  ['a peer saw it rejoin', /\. n1 saw it rejoin/, (run) => run.mark(5000, 'n1', 'n3', 'alive')],
  ['it has no open port', /It has no open port/, (run) => run.ports('n3', [])],
  ['it has an open port', /recovered\. To tell the adapter/, (run) => run.ports('n3', [80]).ports('n2', [])],
])('tells the service from the adapter if %s', (_, expected, build) => {
  expect(build(new Processes().meet().hang('n3')).results[0]?.witness?.summary).toMatch(expected);
});

it.each<readonly [string, () => Processes]>([
  ['2 running members responded at the end', () => new Processes().member('n1', 1000, 'crash')],
  ['n3 did not respond within 100 s of the last fault or start', () => new Processes().hang('n3').hang('n2', 30_000)],
  ['n3 did not respond, and the run ended before the bound', () => new Processes().hang('n3', 30_000)],
  [
    'n3 did not respond, and may need the members that stayed down',
    () => new Processes().member('n1', 1, 'crash').member('n2', 1, 'crash').hang('n3'),
  ],
  [
    'n3 did not respond, and the run ended before the bound',
    () => new Processes({ faults: [loss(1000, 120_000)] }).hang('n3'),
  ],
])('gives the reason: %s', (reason, build) => {
  expect(build().results).toMatchObject([{ reason }]);
});

it.each([
  [54_999, 76_667, true],
  [55_001, 80_000, undefined],
  [54_999, 76_665, undefined],
])(
  'a stall from %i to %i ms explains a miss if it leaves no more than half the bound: %s',
  (fromMs, untilMs, isLate) => {
    const [result] = new Processes().hang('n3').stall(fromMs, untilMs).results;
    expect([result?.verdict, result?.isLate, result?.missing]).toEqual(['invalid', isLate, undefined]);
  },
);

it('describes a first process that never responded, and one that stopped', () => {
  const [result] = new Processes()
    .hang('n3')
    .add({ type: 'process', time: 2e9, member: 'n4', life: 1, event: 'start' }).results;
  expect(result?.forms?.map(({ witness }) => [witness.summary.split(' To tell')[0], witness.lines])).toEqual([
    [
      'n4 was started at 2.000 s. Its process still ran at 120.000 s, but had never responded.',
      [{ type: 'process', time: 2e9, member: 'n4', life: 1, event: 'start' }],
    ],
    [
      'n3 stopped responding at 5.000 s. Its process still ran at 120.000 s, and had not recovered.',
      [{ type: 'process', time: 5e9, member: 'n3', life: 1, event: 'unresponsive' }],
    ],
  ]);
});

it.each<readonly [string, RegExp, (run: Processes) => Processes]>([
  ['no peer has an entry', /recovered\. To tell the adapter/, (run) => run],
  [
    'one peer marks it at the final reads, and the other has no entry',
    /\. n1 did not hear from it/,
    (run) => run.mark(120_000, 'n1', 'n3', 'dead'),
  ],
  [
    'a peer marks it only after them',
    /recovered\. To tell the adapter/,
    (run) => run.mark(120_001, 'n1', 'n3', 'dead'),
  ],
  [
    'only a silent peer lists it as alive',
    /\. n1 did not hear from it/,
    (run) => run.mark(6000, 'n1', 'n3', 'dead').mark(6000, 'n2', 'n3', 'alive').hang('n2', 7000),
  ],
  [
    'it has no open port, but all peers are silent',
    /recovered\. To tell the adapter/,
    (run) => run.ports('n3', []).hang('n1', 7000).hang('n2', 7000),
  ],
])('uses only the views of responding peers if %s', (_, expected, build) => {
  expect(build(new Processes().hang('n3')).results[0]?.witness?.summary).toMatch(expected);
});

it('concludes nothing from a history without process lines', () => {
  const run = new Scenario({ channels: [{ name: 'p', role: 'membership', isSystem: true }] });
  expect(run.finish().check(createResponsivenessChecker)).toEqual([]);
});
