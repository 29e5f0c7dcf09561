import { expect, it } from 'vitest';
import { claim, type TestOptions } from '../../harness/facts/history.testkit.ts';
import { createReadinessChecker } from './readiness.ts';
import { kill, outcomeOf, Scenario } from './scenario.testkit.ts';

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
