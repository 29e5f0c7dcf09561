import { expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { ForeignLine } from '../../../domain/model/history.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { createClusterIsolationChecker } from './cluster-isolation.ts';

const REPLACE: PlannedFault = {
  id: 'r',
  type: 'replace',
  targets: ['n3'],
  restart: 'with-state',
  foreignMember: true,
  atMs: 1000,
  untilMs: 2000,
};
const UP: ForeignLine = { type: 'foreign', time: 2e9, member: 'f1', event: 'up', address: '10.0.0.3' };
const view = (received: number): ForeignLine => ({ ...UP, event: 'view', received });
const lists = (time: number, member: string, subject: string): ForeignLine => ({
  type: 'foreign',
  event: 'lists',
  time,
  member,
  subject,
});

function check(lines: readonly ForeignLine[], faults = [REPLACE]) {
  const claims = [claim('cluster-isolation', { beyond: () => 'no label is set' })];
  const run = new Scenario({ channels: [{ name: 'p', role: 'membership', claims }], faults });
  for (const line of lines) run.add(line);
  return run.finish().check(createClusterIsolationChecker);
}

it('has no result unless the plan has a foreign member', () => {
  expect(check([], [])).toEqual([]);
});

it.each<readonly [string, ForeignLine[]]>([
  ['no foreign member started', []],
  ['no message reached f1', [UP]],
  ['f1 exited by itself: panic', [UP, view(3), { ...UP, event: 'crash', reason: 'panic' }]],
])('is unknown if %s', (reason, lines) => {
  expect(check(lines)).toMatchObject([{ verdict: 'unknown', reason: expect.stringContaining(reason) }]);
});

it('holds if messages arrived and nobody merged', () => {
  expect(check([UP, view(1), view(3)])).toMatchObject([{ verdict: 'valid', channel: 'p', judged: 3, violations: 0 }]);
});

it('counts the members that merged, whatever the claim says, and cites the first', () => {
  expect(check([UP, lists(3e9, 'n1', 'f1'), lists(4e9, 'f1', 'n2'), lists(5e9, 'n1', 'f1')])).toMatchObject([
    {
      verdict: 'invalid',
      judged: 2,
      violations: 2,
      reason: 'two clusters merged: 2 members listed a member of the other; no label is set',
      witness: {
        summary: 'f1, of another cluster, started at the freed address 10.0.0.3 at 2.000 s. n1 listed f1 at 3.000 s.',
      },
    },
  ]);
});

it('adds up the last counts of all foreign members', () => {
  expect(check([UP, view(1), view(3), { ...view(4), member: 'f2' }])).toMatchObject([
    { judged: 7, reason: 'the clusters stayed apart; 7 messages reached f1, f2' },
  ]);
});

it('cites the earliest listing even if its line comes late, and needs no claim', () => {
  const run = new TestHistory({ channels: [{ name: 'p', role: 'membership' }], faults: [REPLACE] });
  run
    .add(view(5))
    .add(lists(4e9, 'n1', 'f1'))
    .add(lists(3e9, 'n2', 'f1'))
    .add(lists(5e9, 'n3', 'f1'));
  expect(run.check(createClusterIsolationChecker)).toMatchObject([
    {
      judged: 5,
      reason: 'two clusters merged: 3 members listed a member of the other',
      witness: { summary: 'n2 listed f1 at 3.000 s.', lines: [{ member: 'n2' }] },
      forms: [{ form: 'merged', count: 3 }],
    },
  ]);
});
