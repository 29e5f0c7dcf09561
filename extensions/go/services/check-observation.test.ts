import { expect, it } from 'vitest';
import { checkObservation } from './check-observation.ts';

it.each([
  [null, /has no kind/],
  ['status', /has no kind/],
  [{ Kind: 'status' }, /has no kind/],
  [{ kind: 'status', status: 'alive' }, /has no subject/],
  [{ kind: 'status', subject: 'n2', status: 'ACTIVE' }, /unknown status.*ACTIVE/],
])('refuses %j', (observation, message) => {
  expect(() => checkObservation(observation)).toThrow(message);
});

it('accepts statuses and other kinds', () => {
  expect(() => checkObservation({ kind: 'status', subject: 'n2', status: 'left' })).not.toThrow();
  expect(() => checkObservation({ kind: 'forget', subject: 'n2' })).not.toThrow();
});
