import { expect, it } from 'vitest';
import { claim } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { createGracefulLeaveChecker } from './graceful-leave.ts';
import { loss, outcomeOf, Scenario } from './scenario.testkit.ts';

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
