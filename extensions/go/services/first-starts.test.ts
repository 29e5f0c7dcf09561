import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { SetupError } from '../../../util/errors.ts';
import { FirstStarts, STARTUP_MS } from './first-starts.ts';

const MEMBERS = [
  { name: 'n1', startAtMs: 0 },
  { name: 'n2', startAtMs: 0 },
  { name: 'n3', startAtMs: 9000 },
];

function exiting({ members = ['n1', 'n2'], atMs = 500, faultAtMs = 9000, hasWorked = false }) {
  const plan = { members: MEMBERS, faults: [{ atMs: faultAtMs }] } as unknown as Plan;
  const starts = new FirstStarts('mine', { plan, now: () => atMs * 1e6 });
  if (hasWorked) starts.worked();
  return () => {
    for (const member of members) starts.exited(member, 'exit code 2');
  };
}

it('refuses a service whose initial members all exit during their startup', () => {
  expect(exiting({})).toThrow(SetupError);
});

it.each([
  ['only one member exits', { members: ['n1', 'n1'] }],
  ['a fault has begun', { faultAtMs: 400 }],
  ['they exit later', { atMs: STARTUP_MS + 1 }],
  ['the cluster has worked', { hasWorked: true }],
])('leaves the exits to the checker if %s', (_, scenario) => {
  expect(exiting(scenario)).not.toThrow();
});
