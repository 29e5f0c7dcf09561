import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createGracefulLeaveChecker } from './graceful-leave.ts';

const channels = [{ name: 'p', role: 'membership', claims: [claim('graceful-leave')], bounds: { detectionMs: 2000 } }];
const cluster = (...faults: PlannedFault[]) => new Scenario({ channels, faults });
/** n3 leaves from 5 to 6 s. */
const leave = (run: Scenario) => run.member('n3', 5000, 'leave').member('n3', 6000, 'stop');
const markedDead = (run: Scenario, life = 1) => leave(run).mark(7000, 'n1', 'n3', 'dead', life);
const restarted = (crashMs: number) => cluster().meet(undefined, 0).member('n3', crashMs, 'crash').up('n3', 4000);

it.each<readonly [string, string, () => Scenario]>([
  [
    'nobody leaves',
    'not-applicable',
    () => cluster().meet().member('n3', 5000, 'crash').mark(7000, 'n1', 'n3', 'dead'),
  ],
  ['it is marked left', 'valid', () => leave(cluster().meet()).mark(5000, 'n1', 'n3', 'left')],
  ['it is marked dead', 'marked-dead', () => markedDead(cluster().meet())],
  ['it is marked left first', 'valid', () => markedDead(cluster().meet()).mark(5500, 'n1', 'n3', 'left')],
  ['it is never marked', 'unknown', () => leave(cluster().meet())],
  ['another life is marked', 'unknown', () => markedDead(cluster().meet(), 2)],
  ['it returns with its state', 'not-applicable', () => markedDead(cluster().meet()).up('n3', 8000)],
  ['it returns without its state', 'marked-dead', () => markedDead(cluster().meet()).up('n3', 8000, 2)],
  ['it was already suspect', 'unknown', () => markedDead(cluster().meet()).mark(4000, 'n1', 'n3', 'suspect')],
  ['the observer was paused', 'unknown', () => markedDead(cluster().meet()).member('n1', 5500, 'pause')],
  ['mild loss overlaps the leave', 'not-applicable', () => markedDead(cluster(loss(6000, 7000, 0.001)).meet())],
  ['loss ends as it leaves', 'marked-dead', () => markedDead(cluster(loss(4000, 5000)).meet())],
  ['loss begins after its exit', 'marked-dead', () => markedDead(cluster(loss(6001, 7000)).meet())],
  ['without lives, it was joining', 'while-joining', () => markedDead(cluster().mark(1, 'n1', 'n3', 'suspect', 0), 0)],
  ['without lives, it had just crashed', 'not-applicable', () => markedDead(restarted(3001), 0)],
  ['without lives, it had crashed a bound ago', 'marked-dead', () => markedDead(restarted(3000), 0)],
  ['without lives, it is soon back', 'not-applicable', () => leave(cluster().meet(undefined, 0)).up('n3', 6500, 2)],
  ['without lives, it is never marked', 'unknown', () => leave(cluster().meet(undefined, 0))],
])('if %s: %s', (_, expected, build) => {
  expect(build().finish().check(createGracefulLeaveChecker).map(outcomeOf)).toEqual([expected]);
});

it('counts each observer', () => {
  const run = markedDead(cluster().meet()).mark(5500, 'n2', 'n3', 'left').finish();
  expect(run.check(createGracefulLeaveChecker)).toMatchObject([
    { judged: 2, violations: 1, witness: { summary: 'n3 left at 5.000 s, but n1 marked it dead at 7.000 s.' } },
  ]);
  expect(run.amounts(createGracefulLeaveChecker)).toEqual([['failed_leaves', 1, 2]]);
  expect(cluster().finish().amounts(createGracefulLeaveChecker)).toEqual([]);
});

const resultOf = (run: Scenario) => run.finish().check(createGracefulLeaveChecker)[0];

it.each<readonly [string, string, () => Scenario]>([
  [
    'it had just crashed, in views with lives',
    'marked-dead',
    () => markedDead(cluster().meet().member('n3', 3900, 'crash').up('n3', 4000)),
  ],
  [
    'without lives, it had just stopped',
    'marked-dead',
    () => markedDead(cluster().meet(undefined, 0).member('n3', 3900, 'stop').up('n3', 4000), 0),
  ],
  ['it crashes while it leaves', 'not-applicable', () => markedDead(cluster().meet()).member('n3', 5500, 'crash')],
  ['it is marked dead as it leaves', 'marked-dead', () => leave(cluster().meet()).mark(5000, 'n1', 'n3', 'dead')],
  [
    'it is marked suspect, then left',
    'valid',
    () => leave(cluster().meet()).mark(5200, 'n1', 'n3', 'suspect').mark(5400, 'n1', 'n3', 'left'),
  ],
  [
    'a false positive was refuted before',
    'valid',
    () =>
      leave(cluster().meet())
        .mark(1000, 'n1', 'n3', 'dead')
        .mark(2000, 'n1', 'n3', 'alive')
        .mark(5400, 'n1', 'n3', 'left'),
  ],
  ['only it marks itself', 'unknown', () => leave(cluster().meet()).mark(5000, 'n3', 'n3', 'left')],
  [
    'one of two losses overlaps the leave',
    'not-applicable',
    () => markedDead(cluster(loss(1000, 2000), loss(5500, 5600)).meet()),
  ],
  [
    'the observer restarts as it leaves',
    'unknown',
    () => markedDead(cluster().meet()).member('n1', 4000, 'crash').up('n1', 5000).mark(5000, 'n1', 'n3', 'alive'),
  ],
  [
    'the observer restarts after the leave',
    'marked-dead',
    () => markedDead(cluster().meet()).member('n1', 8000, 'crash').up('n1', 9000),
  ],
  [
    'without lives, it is first alive as it leaves',
    'while-joining',
    () => markedDead(cluster().mark(1, 'n1', 'n3', 'suspect', 0).mark(5000, 'n1', 'n3', 'alive', 0), 0),
  ],
  [
    'without lives, it had joined',
    'marked-dead',
    () => markedDead(cluster().mark(1, 'n1', 'n3', 'suspect', 0).mark(2, 'n1', 'n3', 'alive', 0), 0),
  ],
  [
    'without lives, it was already dead',
    'not-applicable',
    () => markedDead(cluster().mark(1, 'n1', 'n3', 'dead', 0), 0),
  ],
  [
    'without lives, it is marked left and soon back',
    'valid',
    () => leave(cluster().meet(undefined, 0)).mark(5500, 'n1', 'n3', 'left', 0).up('n3', 6500, 2),
  ],
])('if %s: %s', (_, expected, build) => {
  expect(outcomeOf(resultOf(build()))).toBe(expected);
});

it.each<readonly [string, boolean, () => Scenario]>([
  ['no member left', false, () => cluster().meet()],
  ['other faults overlapped every leave', true, () => leave(cluster(loss(5500, 5600)).meet())],
  ['the members that left were not listed yet, or soon back', true, () => leave(cluster())],
  ['no observer marked a member that left as left or dead', false, () => leave(cluster().meet())],
  [
    'members that left were marked left, and not dead (1 observation)',
    false,
    () => leave(cluster().meet()).mark(5500, 'n1', 'n3', 'left'),
  ],
  [
    'in 1 of 2 observations, a member that left was marked dead',
    false,
    () => markedDead(cluster().meet()).mark(5500, 'n2', 'n3', 'left'),
  ],
])('reports that %s', (reason, isOpen, build) => {
  const result = resultOf(build());
  expect([result?.reason, result?.isOpen ?? false]).toEqual([reason, isOpen]);
});

it('skips an observer that is exempt between the leave and its mark', () => {
  const exemption: Exemption = { why: 'documented', members: ['n1'], fromMs: 6200, untilMs: 6400 };
  const claims = [claim('graceful-leave', { exemptions: () => [exemption] })];
  const run = markedDead(new Scenario({ channels: [{ name: 'p', role: 'membership', claims }] }).meet());
  expect(resultOf(run.mark(5500, 'n2', 'n3', 'left'))).toMatchObject({ verdict: 'valid', judged: 1 });
});
