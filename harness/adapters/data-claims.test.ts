import { expect, it } from 'vitest';
import { completeAdapter } from './custom-adapter.ts';

const noop = () => undefined;
const storeWith = (fields: object) =>
  completeAdapter(
    { name: 'mine', program: 'mine', command: noop, connect: noop, workloads: ['g-set'], ...fields },
    'mine.mjs',
  );
const claim = (property: string, strength: string) => ({ property, strength, statement: 'why', source: 'own' });

it.each([
  [{}, 'guaranteed'],
  [{ claims: [claim('convergence', 'guaranteed')] }, 'guaranteed'],
  [{ claims: [claim('phantom-values', 'none')] }, 'none'],
])('a store with %j has one claim on phantom values: %s', (fields, strength) => {
  expect(storeWith(fields).claims.filter(({ property }) => property === 'phantom-values')).toMatchObject([
    { strength },
  ]);
});

it.each([true, 'why', { convergence: true }, { convergence: ' ' }, { converge: 'why' }])(
  'the opt-out %j is refused',
  (skipDataChecks) => {
    expect(() => storeWith({ skipDataChecks })).toThrow('skipDataChecks');
  },
);

it.each([
  ['register', true, true],
  ['lin-kv', true, true],
  ['lin-kv', false, false],
  ['membership', true, false],
])('with the workload %s and isLinearizable %s, linearizability is claimed: %s', (workload, isLinearizable, has) => {
  const { claims } = storeWith({ workloads: [workload], isLinearizable });
  expect(claims.some(({ property }) => property === 'linearizability')).toBe(has);
});
