import { expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { FreedAddresses } from './freed-addresses.ts';

const window = { atMs: 0, untilMs: 1, targets: ['n1'] };
const remove = { ...window, id: 'remove', type: 'remove', graceMs: 0 } as const;
const add: PlannedFault = { ...window, id: 'add', type: 'add', addressOf: { n2: 'n1', n3: 'n1' } };

/** The faults hit n1, and then n2 and n3 claim its address. */
function scenario(...faults: PlannedFault[]) {
  const foreign: string[] = [];
  const freed = new FreedAddresses((address) => void foreign.push(address));
  for (const [index, fault] of faults.entries()) freed.faultStarted(fault, 'n1', `address ${index}`);
  for (const member of ['n2', 'n3']) freed.faultStarted(add, member, undefined);
  return { freed, foreign };
}

it('gives a freed address to one member, once', () => {
  const { freed, foreign } = scenario(remove);
  freed.exited('n1');
  expect(['n2', 'n2', 'n3'].map((member) => freed.starting(member))).toEqual(['address 0', undefined, undefined]);
  expect(freed.isAsPlanned('add', 'n2', 'address 0')).toBe(true);
  expect(freed.isAsPlanned('add', 'n2', 'another')).toBe(false);
  expect(freed.isAsPlanned('add', 'n3', undefined)).toBe(false);
  expect(freed.isAsPlanned('another fault', 'n3', 'another')).toBe(true);
  freed.up('n2');
  expect([freed.isClaiming('n2'), freed.isClaiming('n3'), foreign]).toEqual([false, true, []]);
});

it('frees no address before the process exits, or if the member keeps it', () => {
  expect(scenario(remove).freed.starting('n2')).toBeUndefined();
  const { freed } = scenario({ ...window, id: 'kill', type: 'kill', restart: 'with-state' });
  freed.exited('n1');
  expect(freed.starting('n2')).toBeUndefined();
});

it('starts one foreign member at the first address, and another only after the member has started again', () => {
  const withForeign: PlannedFault = { ...remove, foreignMember: true };
  const { freed, foreign } = scenario(withForeign, remove);
  freed.exited('n1');
  freed.faultStarted(withForeign, 'n1', 'stale');
  freed.exited('n1');
  expect([foreign, freed.starting('n2')]).toEqual([['address 0'], undefined]);
  freed.starting('n1');
  freed.faultStarted(withForeign, 'n1', 'new');
  freed.exited('n1');
  expect(foreign).toEqual(['address 0', 'new']);
});
