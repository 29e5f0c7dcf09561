import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { DiscoveryFault } from '../../../nemesis/discovery.ts';
import { MemberNames } from './member-names.ts';

function resolve(name: string, mode?: DiscoveryFault['mode'], asker = 'n1') {
  const members = [1, 2, 3, 4, 5, 6].map((number) => ({ name: `n${number}` }));
  const plan = { members, faults: [] } as unknown as Plan;
  const addresses: Record<string, string> = { n2: 'old' };
  const names = new MemberNames(plan, (member) => addresses[member] ?? `@${member}`);
  names.seeds.launched('n2');
  delete addresses.n2;
  const faults =
    mode === undefined ? [] : [{ id: 'f', mode, targets: ['n1'], delayMs: 9 } as unknown as DiscoveryFault];
  return names.resolve(name, asker, { faults, absent: ['n6'], gone: [] });
}

it('resolves the members that exist', () => {
  expect(resolve('members').addresses).toEqual(['@n1', '@n2', '@n3', '@n4', '@n5']);
  expect(resolve('seeds.hearsay.test').addresses).toEqual(['@n2', '@n3', '@n4']);
  expect(resolve('n5').addresses).toEqual(['@n5']);
  expect(['n6', 'example.org'].flatMap((name) => resolve(name).addresses)).toEqual([]);
  expect(resolve('members', undefined, 'foreign-1').addresses).toEqual([]);
});

it('applies a discovery fault to its targets only', () => {
  expect(resolve('members', 'stale')).toMatchObject({ addresses: ['old'], fault: 'f' });
  expect(resolve('members', 'empty')).toMatchObject({ addresses: [], fault: 'f' });
  expect(resolve('n2', 'empty')).toEqual({ addresses: ['@n2'] });
  expect(resolve('n2', 'failing')).toMatchObject({ isFailing: true, fault: 'f' });
  expect(resolve('members', 'late')).toMatchObject({ addresses: resolve('members').addresses, delayMs: 9 });
  expect(resolve('members', 'failing', 'n2')).toEqual(resolve('members'));
});
