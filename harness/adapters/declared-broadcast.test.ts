import { expect, it } from 'vitest';
import { claim } from '../../domain/facts/history.testkit.ts';
import { AdapterSupport } from './adapter-support.ts';
import { completeAdapter } from './custom-adapter.ts';

const ADAPTER = {
  name: 'bus',
  program: 'node',
  workloads: ['membership', 'broadcast'],
  command: () => ({ args: [] }),
  connect: () => ({ view() {}, operate() {}, deliveries() {}, close() {} }),
};
const systemWith = (fields: object) => completeAdapter({ ...ADAPTER, ...fields }, 'bus.mjs');
const claimed = (fields: object) => systemWith(fields).claims.map(({ property }) => property);

it.each([
  [{ broadcast: 'reliable' }, ['broadcast-safety']],
  [{ guarantees: { broadcast: 'total-order' } }, ['broadcast-safety', 'total-order']],
  [{ broadcast() {} }, []],
])('%o adds %o to the default claims', (fields, added) => {
  expect(claimed(fields)).toEqual([...claimed({}), ...added]);
});

it("keeps the adapter's own claim of the same property", () => {
  const own = claim('broadcast-safety', { strength: 'none' });
  const { claims } = systemWith({ broadcast: 'total-order', claims: [own] });
  expect(claims.filter(({ property }) => property === own.property)).toEqual([own]);
});

it('refuses an unknown guarantee, and one without a workload', () => {
  expect(() => systemWith({ broadcast: 'ordered' })).toThrow(/ordered.*total-order/);
  expect(() => systemWith({ broadcast: 'reliable', workloads: ['membership'] })).toThrow(/workloads/);
});

it('is what doctor suggests', () => {
  const { properties } = new AdapterSupport(systemWith({}));
  expect(properties).toContainEqual({ name: 'broadcast-safety', missing: "broadcast: 'reliable'" });
  expect(properties).toContainEqual({ name: 'total-order', missing: "broadcast: 'total-order'" });
});
