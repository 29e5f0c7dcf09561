// @module-tag slow
import { describe, it } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { propertyOf } from '../e2e/scenario.testkit.ts';
import { fixture, hearsay, useNemesis } from './adoption.testkit.ts';

const nemesis = useNemesis();

describe.skipIf(await whySystemCannotRun('node', 'install Node.js')).concurrent('an adapter without claims', () => {
  it('fails a run, live and stored, if a member stops serving', async ({ expect }) => {
    const { code, verdict, out } = await nemesis('stuck-store.mjs', '--workload', 'register,broadcast', '--time', '5s');
    const result = propertyOf(verdict().properties, 'final-availability');
    expect([code, result]).toMatchObject([1, { verdict: 'invalid', forms: [{ form: 'partial-outage', count: 3 }] }]);
    expect((await hearsay('check', out, '--system', fixture('stuck-store.mjs'))).code).toBe(1);
  });

  it('passes if all serve, and no checker sees the values of the probes', async ({ expect }) => {
    const { verdict } = await nemesis('deliveries.mjs', '--workload', 'register,broadcast,g-set', '--time', '4s');
    expect(propertyOf(verdict().properties, 'final-availability')).toMatchObject({ verdict: 'valid', judged: 3 });
    expect(verdict().properties.filter((one) => one.verdict === 'invalid')).toEqual([]);
  });
});
