import { expect, it } from 'vitest';
import { soleArgument } from './step-arguments.ts';

it.each([
  ['partition', ['n1', 'n2'], "'n2'"],
  ['kill', ['n1', { for: '1s' }], '1s'],
  ['pause', ['n1', 5000], '5000'],
  ['inject', [{ loss: 0.1 }, ['n1']], 'n1'],
  ['heal', ['n1'], 'n1'],
  ['heal', [['n1']], 'n1'],
] as const)('refuses %s with %j', (name, given, named) => {
  expect(() => soleArgument(name, given)).toThrow(named);
});

it('lets a step be a callback', () => {
  expect(['n1', 'n2'].map((...given) => soleArgument('kill', given))).toEqual(['n1', 'n2']);
  expect(soleArgument('heal', [{ task: 'of a test hook' }])).toBeUndefined();
});
