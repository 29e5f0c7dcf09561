import type Docker from 'dockerode';
import { expect, test } from 'vitest';
import { countFreeBelow } from './restart-same-address.ts';

function networkWith(config: object, used: readonly string[]): Docker.NetworkInspectInfo {
  const Containers = Object.fromEntries(used.map((address) => [address, { IPv4Address: `${address}/24` }]));
  return { IPAM: { Config: [config] }, Containers } as unknown as Docker.NetworkInspectInfo;
}

const SHOP = { Subnet: '198.18.241.0/24', Gateway: '198.18.241.1' };

test("counts the free addresses that the engine would assign before the container's own", () => {
  const others = ['198.18.241.2', '198.18.241.3', '198.18.241.5'];
  expect(countFreeBelow('198.18.241.4', networkWith(SHOP, others))).toBe(0);
  // .4 and .6 are free.
  expect(countFreeBelow('198.18.241.7', networkWith(SHOP, others))).toBe(2);
  // The engine does not report a gateway that it chose itself.
  expect(countFreeBelow('198.18.241.4', networkWith({ Subnet: SHOP.Subnet }, others))).toBe(0);
});

test("counts only addresses within the network's IP range", () => {
  const ranged = { ...SHOP, IPRange: '198.18.241.128/25', AuxiliaryAddresses: { printer: '198.18.241.128' } };
  expect(countFreeBelow('198.18.241.130', networkWith(ranged, []))).toBe(1);
  expect(countFreeBelow('10.0.0.9', networkWith(ranged, []))).toBe(0);
});
