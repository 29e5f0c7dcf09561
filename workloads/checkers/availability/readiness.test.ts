import { expect, it } from 'vitest';
import type { TestChannel } from '../../../domain/facts/history.testkit.ts';
import { claim, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createReadinessChecker } from './readiness.ts';

function cluster(exempt: readonly string[] = [], options: Partial<TestOptions> = {}): Scenario {
  const claims = [claim('convergence', { exemptions: () => [{ why: 'documented', members: exempt, fromMs: 0 }] })];
  const channels = [{ name: 'p', role: 'membership', claims, bounds: { convergenceMs: 8000 } }];
  return new Scenario({ channels, ...options });
}

/** A deployment restarts the member at 5 s. */
const deploy = (run: Scenario, member = 'n3') =>
  run.member(member, 4000, 'crash').event(5000, member, 'up', { isDeployed: true, boot: 2 });
const deployed = (exempt: readonly string[] = []) => deploy(cluster(exempt).meet());
const ready = () => deployed().event(6500, 'n3', 'ready');

it.each<readonly [string, string[], () => Scenario]>([
  ['nothing was deployed', [], () => cluster().meet()],
  ['the member becomes ready', ['valid'], ready],
  ['it never does', ['never'], deployed],
  ['it loses its readiness', ['lost'], () => ready().event(7000, 'n3', 'unready')],
  ['it regains its readiness', ['valid'], () => ready().event(7000, 'n3', 'unready').event(8000, 'n3', 'ready')],
  ['it is down at the end', [], () => deployed().member('n3', 6000, 'crash')],
  ['it has nobody to join', [], () => deployed().member('n1', 1, 'crash').member('n2', 1, 'crash')],
  ['it has one member to join', ['never'], () => deployed().member('n1', 1, 'crash')],
  ['no member reports a status', [], () => deploy(cluster())],
  ['it is exempt', ['not-applicable'], () => deployed(['n3'])],
  ['all others are exempt', ['not-applicable'], () => deployed(['n1', 'n2'])],
  ['one other is exempt', ['never'], () => deployed(['n1'])],
])('if %s: %j', (_, expected, build) => {
  expect(build().finish().check(createReadinessChecker).map(outcomeOf)).toEqual(expected);
});

it('waits for the bound from the last start', () => {
  const at = (endMs: number) => deployed().finish(endMs).property(createReadinessChecker, 'readiness');
  expect(at(13_000)).toMatchObject({
    verdict: 'unknown',
    reason: 'n3 never became ready, and the run ended before the bound',
  });
  expect(at(13_001)).toMatchObject({ verdict: 'invalid', judged: 1, violations: 1, isLate: true });
});

it('reports the slowest start, and both kinds of failure', () => {
  const run = deploy(ready(), 'n2').event(7000, 'n3', 'unready').finish();
  const result = run.property(createReadinessChecker, 'readiness');
  expect(result).toMatchObject({ judged: 2, violations: 2, details: { slowestMs: 1500 } });
  expect(result.reason).toContain('did not become or stay ready');
  expect(result.forms?.[1]?.witness.summary).toContain('n3 started at 5.000 s, lost its readiness at 7.000 s');
});

it.each<readonly [string, number, number, () => Scenario]>([
  ['ready', 0, 3, ready],
  ['never ready', 1, 3, deployed],
  ['no longer ready', 1, 3, () => ready().event(7000, 'n3', 'unready')],
  ['down', 1, 3, () => cluster().member('n3', 1000, 'crash')],
  ['unobservable', 0, 3, () => deploy(cluster())],
  [
    'removed by the plan',
    0,
    2,
    () => cluster([], { faults: [kill(['n3'], 1000, 10_000, 'never')] }).member('n3', 1000, 'crash'),
  ],
])('with a member that is %s, counts %i of %i as unready', (_, count, of, build) => {
  expect(build().finish().amounts(createReadinessChecker)).toEqual([['unready_members', count, of]]);
});

it('counts nothing in an incomplete run', () => {
  expect(deployed().amounts(createReadinessChecker)).toEqual([['unready_members', 0, 0]]);
});

/** Convergence has a bound of 8 s, and the recovery from an outage one of 20 s. */
function system(channel: Partial<TestChannel> = {}, options: Partial<TestOptions> = {}): Scenario {
  const bounds = { convergenceMs: 8000, serviceMs: 20_000 };
  const channels = [{ name: 'p', role: 'membership', claims: [claim('convergence')], bounds, ...channel }];
  return deploy(new Scenario({ channels, ...options }).meet());
}
const lapse = (run: Scenario) => run.event(6500, 'n3', 'ready').event(7000, 'n3', 'unready');
const serving = (run: Scenario, serves: boolean) =>
  run.observe(7000, 'n1', 'p', { kind: 'serves', serves, answers: 1 });
const byzantine = (...targets: string[]): PlannedFault => ({
  id: 'b',
  type: 'byzantine',
  channel: 'p',
  behaviour: 'lie',
  targets,
  atMs: 0,
  untilMs: 1000,
});

it.each<readonly [string, string, string, () => Scenario]>([
  [
    'two members become ready',
    'valid',
    '2 starts became ready; max 2.5 s',
    () => deploy(ready(), 'n2').event(7500, 'n2', 'ready').finish(),
  ],
  [
    'one never does',
    'invalid',
    'n3 never became ready, 15 s after the last fault; bound: 8 s',
    () => system().finish(),
  ],
  [
    'one never does, in an outage',
    'invalid',
    'n3 never became ready, 15 s after the last fault; bound: 8 s',
    () => serving(system(), false).finish(),
  ],
  [
    'one loses its readiness',
    'invalid',
    'n3 did not stay ready, 15 s after the last fault; bound: 8 s',
    () => serving(lapse(system()), true).finish(),
  ],
  [
    'one loses it in a short outage',
    'unknown',
    'n3 did not stay ready, and the run ended before the bound',
    () => serving(lapse(system()), false).finish(),
  ],
  [
    'one loses it in a long outage',
    'invalid',
    'n3 did not stay ready, 21 s after the last fault; bound: 20 s',
    () => serving(lapse(system()), false).finish(26_000),
  ],
  [
    'one loses it in an outage that the plan allows',
    'unknown',
    'n3 did not stay ready, and n2 stayed down or restarted without state',
    () => serving(lapse(system({}, { conditions: { livesLost: ['n2'] } })), false).finish(26_000),
  ],
  ['the history is truncated', 'unknown', 'the history is truncated', ready],
])('if %s, it is %s: %s', (_, verdict, reason, build) => {
  const [result] = build().check(createReadinessChecker);
  expect(result).toMatchObject({ verdict, reason });
  expect(result?.judged).toBeGreaterThan(0);
});

it.each<readonly [string, string[], () => Scenario]>([
  ['convergence is not claimed', [], () => system({ claims: [] })],
  ['the protocol is not for membership', [], () => lapse(system({ role: 'map' }))],
  [
    'the member becomes ready, although none reports a status',
    ['valid'],
    () => deploy(cluster()).event(6500, 'n3', 'ready'),
  ],
  [
    'only an earlier process never became ready',
    ['valid'],
    () =>
      deployed().member('n3', 6000, 'crash').event(7000, 'n3', 'up', { isDeployed: true }).event(8000, 'n3', 'ready'),
  ],
  ['a Byzantine member loses its readiness', ['valid'], () => lapse(system({}, { faults: [byzantine('n3')] }))],
  ['the only correct member loses it', ['valid'], () => lapse(system({}, { faults: [byzantine('n1', 'n2')] }))],
  ['one of two correct members loses it', ['lost'], () => lapse(system({}, { faults: [byzantine('n1')] }))],
])('if %s, the results are %j', (_, expected, build) => {
  expect(build().finish().check(createReadinessChecker).map(outcomeOf)).toEqual(expected);
});

it.each([
  [11_999, 'invalid'],
  [12_000, 'unknown'],
])('restarts the bound after an exemption until %i ms: %s', (untilMs, verdict) => {
  const claims = [
    claim('convergence', { exemptions: () => [{ why: 'documented', members: ['n3'], fromMs: 0, untilMs }] }),
  ];
  expect(system({ claims }).finish().check(createReadinessChecker)[0]?.verdict).toBe(verdict);
});

it('cites the start of a member that never became ready', () => {
  expect(deployed().finish().property(createReadinessChecker, 'readiness').witness).toEqual({
    summary: 'n3 started at 5.000 s, and was not ready when the run ended at 20.000 s.',
    lines: [{ type: 'member', time: 5e9, member: 'n3', life: 1, event: 'up' }],
  });
});

it.each<readonly [string, number, number, () => Scenario]>([
  ['the unready member has one peer', 2, 3, () => deployed().member('n1', 1, 'crash')],
  ['it has none', 2, 3, () => deployed().member('n1', 1, 'crash').member('n2', 1, 'crash')],
  ['no protocol is for membership', 0, 3, () => system({ role: 'map' })],
  ['it is outside the liveness core', 0, 2, () => system({}, { core: ['n1', 'n2'] })],
  [
    'a member does not respond',
    1,
    3,
    () => cluster().add({ type: 'process', time: 5e9, member: 'n2', life: 1, event: 'unresponsive', since: 5e9 }),
  ],
])('if %s, counts %i of %i members as unready', (_, count, of, build) => {
  expect(build().finish().amounts(createReadinessChecker)).toEqual([['unready_members', count, of]]);
});
