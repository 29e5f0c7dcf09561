import { expect, it } from 'vitest';
import { checkers } from '../../workloads/registry.ts';
import { PLAYGROUND_CHECKERS } from './checkers.ts';
import { PLAYGROUND_PROTOCOLS } from './simulate.ts';

it("the playground checks every claim of its protocols, in the registry's order", () => {
  const used = checkers.filter(({ create }) => PLAYGROUND_CHECKERS.some((one) => one.create === create));
  expect(used.map(({ name }) => name)).toEqual(PLAYGROUND_CHECKERS.map(({ name }) => name));
  const checked = used.flatMap(({ properties }) => properties);
  const claimed = PLAYGROUND_PROTOCOLS.flatMap(({ claims }) => claims.map(({ property }) => property));
  expect(claimed.filter((property) => !checked.includes(property))).toEqual([]);
});
