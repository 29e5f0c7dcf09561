import { expect, test } from 'vitest';
import { TestHistory } from '../../harness/facts/history.testkit.ts';
import type { EffectCounts } from '../../harness/model/effects.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { createFaultEffectChecker } from './fault-effect.ts';
import { Scenario } from './scenario.testkit.ts';

const window = { atMs: 1000, untilMs: 2000 };
const LOSS: PlannedFault = { id: 'loss-1', type: 'loss', links: 'all', probability: 0.1, ...window };
const KILL: PlannedFault = { id: 'kill-1', type: 'kill', targets: ['n1'], restart: 'with-state', ...window };

/** Runs the checker on the given faults. Without `counts`, the history has no `effects` line. */
function check(faults: readonly PlannedFault[], counts?: EffectCounts) {
  const history = new TestHistory({ channels: [], faults });
  if (counts !== undefined) history.add({ type: 'effects', time: 14e9, counts });
  return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
}

test('is valid if every fault had an effect, and reports the counts', () => {
  const result = check([LOSS, KILL], { 'loss-1': [200, 21], 'kill-1': [1, 1] });
  expect(result).toMatchObject({ verdict: 'valid', judged: 2, violations: 0 });
  expect(result.details).toMatchObject({
    effects: [
      { fault: 'loss-1', kind: 'loss', what: 'messages', met: 200, hit: 21 },
      { fault: 'kill-1', kind: 'kill', what: 'members', met: 1, hit: 1 },
    ],
  });
});

const INEFFECTIVE: readonly (readonly [name: string, counts: EffectCounts])[] = [
  ['saw no messages', { 'kill-1': [1, 1] }],
  ['affected none of the messages that it saw', { 'loss-1': [7, 0], 'kill-1': [1, 1] }],
];

test.each(INEFFECTIVE)('a fault that %s makes the run unknown, and is named in the reason', (_, counts) => {
  const result = check([LOSS, KILL], counts);
  expect(result).toMatchObject({ verdict: 'unknown', judged: 2, violations: 0 });
  expect(result.reason).toContain('loss-1');
  expect(result.reason).not.toContain('kill-1');
});

test('the reasons why a fault had no effect', () => {
  expect(INEFFECTIVE.map(([, counts]) => check([LOSS, KILL], counts).reason)).toMatchInlineSnapshot(`
    [
      "1 of 2 faults had no effect: loss-1 (there were no messages)",
      "1 of 2 faults had no effect: loss-1 (affected 0 of 7 messages)",
    ]
  `);
});

test("gives the system's error as the reason if it refused an operator step", () => {
  const promote: PlannedFault = { id: 'promote-1', type: 'operator', step: 'promote', targets: ['n1'], ...window };
  const refused = 'ERR You should send CLUSTER FAILOVER to a replica';
  const history = new TestHistory({ channels: [], faults: [promote] });
  history.observe(1100, 'n2', 'redis', { kind: 'operator', fault: 'promote-1', subject: 'n1', refused });
  history.add({ type: 'effects', time: 14e9, counts: { 'promote-1': [1, 0] } });
  const { verdict, reason } = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: expect.stringContaining(refused) });
});

test('does not skip an operator step because its target was down', () => {
  const promote: PlannedFault = {
    id: 'promote-1',
    type: 'operator',
    step: 'promote',
    targets: ['n1'],
    atMs: 1200,
    untilMs: 1800,
  };
  const history = new TestHistory({ channels: [], faults: [KILL, promote] });
  history.member('n1', 1000, 'crash');
  history
    .fault(1200, 'promote-1', 'operator', 'start')
    .fault(1800, 'promote-1', 'operator', 'end')
    .up('n1', 2000, 1, 2);
  history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
  const { verdict, reason } = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: expect.stringContaining('promote-1 (no result') });
});

test('skips a fault whose targets were all down', () => {
  const pause: PlannedFault = { id: 'pause-1', type: 'pause', targets: ['n1'], atMs: 1200, untilMs: 1800 };
  const checkPause = (isDown: boolean) => {
    const history = new TestHistory({ channels: [], faults: [KILL, pause] });
    if (isDown) history.member('n1', 1000, 'crash');
    history.fault(1200, 'pause-1', 'pause', 'start').fault(1800, 'pause-1', 'pause', 'end');
    if (isDown) history.up('n1', 2000, 1, 2);
    history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  };
  expect(checkPause(true)).toMatchObject({ verdict: 'valid', judged: 1 });
  expect(checkPause(false)).toMatchObject({ verdict: 'unknown', judged: 2 });
});

test('skips a partition around a member that was killed at the same time', () => {
  const cuts = [
    { from: ['n1'], to: ['n2', 'n3'] },
    { from: ['n2', 'n3'], to: ['n1'] },
  ];
  const partition: PlannedFault = {
    id: 'partition-1',
    type: 'partition',
    shape: 'one',
    cuts,
    atMs: 1000,
    untilMs: 9000,
  };
  const checkedCount = (crashMs: number): number => {
    const history = new TestHistory({ channels: [], faults: [KILL, partition] });
    history.fault(1000, 'partition-1', 'partition', 'start').member('n1', crashMs, 'crash');
    history.fault(9000, 'partition-1', 'partition', 'end').up('n1', 9100, 1, 2);
    history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect').judged;
  };
  expect([checkedCount(1200), checkedCount(5000)]).toEqual([1, 2]);
});

test('does not exempt a short, ineffective fault just because the run ends soon after it', () => {
  const cuts = [{ from: ['n1'], to: ['n2', 'n3'] }];
  const partition: PlannedFault = {
    id: 'partition-1',
    type: 'partition',
    shape: 'one',
    cuts,
    atMs: 9500,
    untilMs: 9700,
  };
  const history = new TestHistory({ channels: [], faults: [KILL, partition] });
  history.fault(9500, 'partition-1', 'partition', 'start').fault(9700, 'partition-1', 'partition', 'end');
  for (const name of ['n1', 'n2', 'n3']) history.member(name, 10_000, 'stop');
  history.add({ type: 'effects', time: 10e9, counts: { 'kill-1': [1, 1] } });
  const result = history.end(10_000).property(createFaultEffectChecker, 'fault-effect');
  expect(result).toMatchObject({ verdict: 'unknown', judged: 2 });
});

test('is unknown if the run ended before the effects were counted', () => {
  const result = check([LOSS]);
  expect(result.verdict).toBe('unknown');
  expect(result.reason).toMatchInlineSnapshot(`"the run ended before the effects of its faults were counted"`);
});

test('is not applicable without a planned fault', () => {
  expect(check([], {})).toMatchObject({ verdict: 'not-applicable', judged: 0 });
});

test('is unknown if a fault missed one of its members, unless that member was down', () => {
  const pause: PlannedFault = { id: 'pause-1', type: 'pause', targets: ['n1', 'n2'], ...window };
  const checkPause = (isDown: boolean) => {
    const history = new TestHistory({ channels: [], faults: [pause] });
    history.fault(1000, 'pause-1', 'pause', 'start');
    if (isDown) history.member('n2', 1001, 'crash');
    history.fault(2000, 'pause-1', 'pause', 'end').add({ type: 'effects', time: 14e9, counts: { 'pause-1': [2, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  };
  expect(checkPause(false)).toMatchObject({
    verdict: 'unknown',
    reason: '1 of 1 fault missed targets: pause-1 (affected 1 of 2 members)',
  });
  expect(checkPause(true).verdict).toBe('valid');
});

test.each(['leave', 'join'] as const)('is unknown if a %s was refused, although the process was stopped', (action) => {
  const history = new TestHistory({ channels: [], faults: [KILL] });
  history.observe(1100, 'n1', 'redis', { kind: 'refusal', action, error: 'denied' });
  history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
  const result = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect(result).toMatchObject({ verdict: 'unknown', reason: `n1 could not ${action} (denied)` });
});

const NO_SEEDS = {
  id: 'd',
  type: 'discovery',
  mode: 'empty',
  targets: ['n1', 'n2', 'n3'],
  atMs: 0,
  untilMs: 2000,
} as const;

test.each<readonly [string, PlannedFault, subject: string, atMs: number, verdict: string]>([
  ['finds a peer without seeds', NO_SEEDS, 'n2', 1999, 'unknown'],
  ['finds a peer while lookups fail', { ...NO_SEEDS, mode: 'failing' }, 'n2', 1999, 'unknown'],
  ['finds a peer once it has seeds', NO_SEEDS, 'n2', 2000, 'valid'],
  ['lists only itself', NO_SEEDS, 'n1', 1000, 'valid'],
  ['is found by a peer that has seeds', { ...NO_SEEDS, targets: ['n1'] }, 'n2', 1000, 'valid'],
  ['has stale seeds', { ...NO_SEEDS, mode: 'stale' }, 'n2', 1000, 'valid'],
  ['had seeds at the cold start', { ...NO_SEEDS, atMs: 500 }, 'n2', 1000, 'valid'],
])('a discovery fault, if a member %s', (_, fault, subject, atMs, verdict) => {
  const run = new Scenario({ channels: [{ name: 'p', role: 'membership' }], faults: [fault] });
  run.mark(atMs, 'n1', subject, 'alive').add({ type: 'effects', time: 14e9, counts: { d: [3, 3] } });
  expect(run.finish().property(createFaultEffectChecker, 'fault-effect').verdict).toBe(verdict);
});

test.each<readonly [why: string, (run: Scenario) => Scenario]>([
  ['kill-1 had not finished in time; try a longer --time', (run) => run],
  ['n1 stayed down after kill-1', (run) => run.member('n1', 1000, 'crash')],
  ['n2 did not stay ready', (run) => run.event(3000, 'n2', 'unready')],
])('is unknown if a step was skipped because %s', (why, build) => {
  const run = new Scenario({ channels: [], faults: [KILL] }, { skipped: [{ ...KILL, id: 'kill-2', after: 'kill-1' }] });
  expect(build(run).finish().property(createFaultEffectChecker, 'fault-effect')).toMatchObject({
    verdict: 'unknown',
    reason: `kill-2 never started, because ${why}`,
  });
});
