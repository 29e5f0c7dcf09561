import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createJoinBeforeServingChecker } from './join-before-serving.ts';

const channels = [{ name: 'p', role: 'membership', claims: [claim('join-before-serving')] }];
const serve = (run: Scenario, atMs = 2000, serves = true) =>
  run.observe(atMs, 'n1', 'p', { kind: 'serves', serves, answers: 1 });
const cluster = (members = ['n1', 'n2']) => new Scenario({ channels, members });

it.each<readonly [string, string, () => Scenario]>([
  ['knows a peer', 'valid', () => serve(cluster()).mark(2000, 'n1', 'n2', 'alive')],
  ['learns of a peer later', 'first-start', () => serve(cluster()).mark(2001, 'n1', 'n2', 'alive')],
  ['knows only itself', 'first-start', () => serve(cluster().meet(['n1']))],
  [
    'knew a peer before its restart',
    'restart',
    () => serve(cluster().meet().member('n1', 500, 'crash').up('n1', 1000, 2)),
  ],
  ['never serves', 'unknown', () => serve(cluster(), 2000, false)],
  ['is the whole cluster', 'not-applicable', () => serve(cluster(['n1']))],
])('if a member %s: %s', (_, expected, build) => {
  expect(build().finish().check(createJoinBeforeServingChecker).map(outcomeOf)).toEqual([expected]);
});

it('checks only the first report of a process', () => {
  expect(serve(serve(cluster()), 3000).finish().check(createJoinBeforeServingChecker)).toMatchObject([
    { judged: 1, violations: 1 },
  ]);
});

it.each([
  [3000, 'valid'],
  [3001, 'invalid'],
])('allows a real system 1 s between the two reads: a peer at %i ms is %s', (atMs, verdict) => {
  const run = new Scenario({ channels }, { channels: [{ name: 'p', protocol: 'p', settings: {}, system: true }] });
  expect(serve(run).mark(atMs, 'n1', 'n2', 'alive').finish().check(createJoinBeforeServingChecker)).toMatchObject([
    { verdict },
  ]);
});
