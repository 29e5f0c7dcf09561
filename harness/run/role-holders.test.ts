import { expect, it } from 'vitest';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import { RoleHolders } from './role-holders.ts';

const window = { id: 'f', atMs: 0, untilMs: 1, targets: ['n1', 'n2'] };

it('finds the running targets that have the role in any protocol, and the same ones throughout a group', () => {
  const holders = new RoleHolders(testPlan());
  const pause = { ...window, type: 'pause', role: 'leader' } as const;
  const step = { ...window, type: 'operator', step: 's', role: 'leader', group: 'g' } as const;
  for (const member of ['n1', 'n3']) holders.observe(member, 'a', { kind: 'roles', roles: ['leader'] });
  for (const member of ['n1', 'n2']) holders.observe(member, 'b', { kind: 'roles', roles: ['follower'] });
  expect([holders.find(pause), holders.find(step)]).toEqual([['n1'], ['n1']]);
  holders.down('n1');
  expect([holders.find(pause), holders.find(step)]).toEqual([[], ['n1']]);
  expect(holders.find({ ...window, type: 'pause' })).toBeUndefined();
});
