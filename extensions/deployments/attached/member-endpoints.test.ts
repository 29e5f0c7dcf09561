import { expect, test } from 'vitest';
import { resolveEndpoints } from './member-endpoints.ts';
import type { Addresses } from './platform.ts';

/** Builds a member. Members with the same `key` share a network namespace. */
function memberAt(name: string, addresses: Addresses, key = `network of ${name}`) {
  return {
    name,
    id: name,
    isServer: () => true,
    network: { key, isHostNetwork: key === 'machine', addresses, chosen: addresses },
  };
}

test('selects the networks common to all members, and other containers that share a network with one', () => {
  const a = memberAt('a', { own: '10.0.0.2', common: '10.1.0.10', second: '10.2.0.3' });
  const b = memberAt('b', { common: '10.1.0.9', second: '10.2.0.4' });
  const unrelated = memberAt('away', { elsewhere: '10.3.0.3' });
  const { networks, endpoints, others } = resolveEndpoints([a, b], [memberAt('app', { own: '10.0.0.3' }), unrelated]);
  expect(networks).toEqual(['common', 'second']);
  expect(endpoints.map(({ name, addresses, sharesNetworkWith }) => [name, addresses, sharesNetworkWith])).toEqual([
    ['b', ['10.1.0.9', '10.2.0.4'], undefined],
    ['a', ['10.1.0.10', '10.0.0.2', '10.2.0.3'], undefined],
  ]);
  expect(others).toMatchObject([{ name: 'app', addresses: ['10.0.0.3'] }]);
});

test('members in different networks are refused', () => {
  const members = [memberAt('a', { one: '10.0.0.2' }), memberAt('b', { two: '10.1.0.2' })];
  expect(() => resolveEndpoints(members)).toThrowErrorMatchingInlineSnapshot(
    `[UserError: the members are in different Docker networks (given: a, b); connect them to one network, or use their published ports: watch --addresses HOST:PORT,...]`,
  );
});

test('members that share one network namespace are reached from inside it', () => {
  const shop = { shop: '10.0.0.2' };
  const { networks, endpoints } = resolveEndpoints(['a', 'b'].map((name) => memberAt(name, shop, 'network of a')));
  expect(networks).toEqual(['network of a']);
  expect(endpoints).toMatchObject([
    { name: 'a', address: '127.0.0.1', addresses: ['127.0.0.1', '10.0.0.2'], sharesNetworkWith: 'b' },
    { name: 'b', address: '127.0.0.1', sharesNetworkWith: 'a' },
  ]);
});

test('two containers with several servers each are reached through their common network', () => {
  const [a, b] = [memberAt('a', { shop: '10.0.0.2' }), memberAt('b', { shop: '10.0.0.3' })];
  const members = [a, a, b].map((one, index) => ({ ...one, name: `m${index}`, port: 7000 + index }));
  const { networks, endpoints } = resolveEndpoints(members);
  expect(networks).toEqual(['shop']);
  expect(endpoints).toMatchObject([
    { name: 'm0', address: '10.0.0.2', port: 7000, sharesNetworkWith: 'm1' },
    { name: 'm1', address: '10.0.0.2', port: 7001, sharesNetworkWith: 'm0' },
    { name: 'm2', address: '10.0.0.3', port: 7002, sharesNetworkWith: undefined },
  ]);
});

test('the host network reaches both host-networked and bridged members', () => {
  const [a, b] = [memberAt('a', {}, 'machine'), { ...memberAt('b', {}, 'machine'), bindAddress: '192.168.1.5' }];
  const { networks, endpoints } = resolveEndpoints([a, b, memberAt('c', { shop: '10.0.0.4' })]);
  expect(networks).toEqual(['machine']);
  expect(endpoints).toMatchObject([
    { name: 'c', address: '10.0.0.4', sharesNetworkWith: undefined },
    { name: 'a', address: '127.0.0.1', sharesNetworkWith: 'the host' },
    { name: 'b', address: '192.168.1.5', sharesNetworkWith: 'the host' },
  ]);
});
