import { expect, test } from 'vitest';
import { MemberAddresses } from './member-addresses.ts';

const create = () => new MemberAddresses(['n1', 'n2'], { haveSpares: true });

test('a member alternates between its own two addresses, which need no new routes', () => {
  const addresses = create();
  const visited = [1, 2].map(() => {
    addresses.move('n1');
    return [addresses.of('n1'), addresses.reroute('n1')];
  });
  expect(visited).toEqual([
    ['198.19.1.1', undefined],
    ['198.18.1.1', undefined],
  ]);
});

test('a reused address belongs to its new holder alone, and never goes back by a move', () => {
  const addresses = create();
  addresses.take('n2', '198.18.1.1');
  expect(addresses.reroute('n2')).toContain('route replace 198.18.1.1/32 dev h2');
  expect(addresses.owned.get('n1')).toEqual(['198.19.1.1']);
  expect(addresses.owned.get('n2')).toContain('198.18.1.1');
  addresses.move('n1');
  expect(addresses.of('n1')).toBe('198.19.128.1');
  expect(addresses.prefixOf('n1').join(' ')).toContain('for old in 198.18.1.1 198.19.1.1;');
});
