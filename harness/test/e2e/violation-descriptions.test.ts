import { expect, test } from 'vitest';
import { checkers } from '../../../workloads/registry.ts';
import { describeViolation } from '../../model/results/verdict-display.ts';

test('every property has its own description of a violation', () => {
  const names = checkers.flatMap(({ properties }) => properties.map(({ name }) => name));
  expect(names.length).toBeGreaterThan(25);
  expect(names.filter((name) => describeViolation(name) === `${name} was violated`)).toEqual([]);
});
