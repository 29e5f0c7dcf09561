import { expect, it } from 'vitest';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import type { Observation } from '../../impl/protocol.ts';
import { marks } from './fakes.testkit.ts';
import { PendingDetections } from './pending-detections.ts';

const plan = testPlan([], [{ id: 'k', type: 'kill', restart: 'never', atMs: 1, untilMs: 10_000, targets: ['n3'] }]);

function after(member: string, channel: string, observations: readonly Observation[]): PendingDetections {
  const pending = new PendingDetections(new Set(['n1', 'n3']));
  pending.setRequired(plan, ['c']);
  for (const observation of observations) pending.observe(member, channel, observation);
  return pending;
}

it.each<[string, string, string, Observation[], boolean]>([
  ['is alive', 'n1', 'c', [marks('n3', 'alive')], true],
  ['is recalled as suspect', 'n1', 'c', [marks('n3', 'suspect', 'recall')], true],
  ['is dead', 'n1', 'c', [marks('n3', 'alive'), marks('n3', 'dead')], false],
  ['is unknown', 'n1', 'c', [marks('n2', 'alive')], false],
  ['is alive to itself', 'n3', 'c', [marks('n3', 'alive')], false],
  ['is alive to a member that is no observer', 'n2', 'c', [marks('n3', 'alive')], false],
  ['is alive in another protocol', 'n1', 'other', [marks('n3', 'alive')], false],
])('a member that is permanently down %s', (_, member, channel, observations, isPending) => {
  expect(after(member, channel, observations).isAnyPending).toBe(isPending);
});

it('keeps a view if the plan is set again, but not if the observer restarts', () => {
  const pending = after('n1', 'c', [marks('n3', 'alive')]);
  pending.setRequired(plan, ['c']);
  expect(pending.isAnyPending).toBe(true);
  pending.onBoot('n1');
  expect(pending.isAnyPending).toBe(false);
});
