import { expect, it } from 'vitest';
import { UserError } from '../../../util/errors.ts';
import { checkSlos } from './check-slos.ts';
import { parseSuite } from './file/read-suite.ts';

async function refusalOf(file: object, ...names: string[]): Promise<string | undefined> {
  const subject = 'system' in file ? {} : { protocol: 'swim', cluster: 'sim' };
  const all = parseSuite(JSON.stringify({ ...subject, ...file }), 'hearsay.yaml');
  const scenarios = all.scenarios.filter(({ name }) => names.length === 0 || names.includes(name));
  return checkSlos(all, { ...all, scenarios }).then(
    () => undefined,
    (error) => (error instanceof UserError ? error.message : Promise.reject(error)),
  );
}

const DETECTION = { 'detection_ms.max': '< 5s' };
const AFTER = { 'after:grown/bytes_per_member_second': '< 1 kB/s' };
const GROW = { add: 2, as: 'grown' };
const SLEEP = { sleep: '3s' };

it.each<[string, object, string]>([
  ['detection without a crash', { partition: true, slo: { ...DETECTION, 'merge_ms.max': '< 5s' } }, 'kill'],
  ['memory in the simulator', { slo: { memory_bytes: '< 1MB' } }, 'sim'],
  ['recoveries without a fault', { slo: { convergence_ms: '< 2s in 95% of recoveries' } }, 'no fault'],
  ['checks without one', { steps: [{ kill: 'one', for: '1s' }], slo: { 'recovery_ms.max': '< 2s' } }, 'check'],
  ['writes without a workload', { slo: { 'write_all_ms.p50': '< 2s' } }, 'workload'],
  ['another fault', { kill: 'one', slo: { 'during:loss/bytes_per_member_second': '< 1' } }, 'loss'],
  ['a step that does not exist', { steps: [{ add: 2 }, SLEEP], slo: AFTER }, 'as: grown'],
  ['a step without any steps', { slo: AFTER }, 'as: grown'],
  ['the last step', { steps: [GROW], slo: AFTER }, 'sleep'],
])("a scenario's SLO on %s is refused with the fix", async (_, scenario, fix) => {
  const refusal = await refusalOf({ scenarios: { a: scenario, b: { kill: 'one' } } });
  expect(refusal).toContain('scenario a cannot measure');
  expect(refusal).toContain(fix);
});

it('an SLO at the top is refused only if no scenario of the file can measure it', async () => {
  const scenarios = { steady: {}, split: { partition: true } };
  expect(await refusalOf({ slo: DETECTION, scenarios })).toContain('no scenario can measure');
  const withCrash = { ...scenarios, crash: { kill: 'one' } };
  expect(await refusalOf({ slo: DETECTION, scenarios: withCrash })).toBeUndefined();
  expect(await refusalOf({ slo: DETECTION, scenarios: withCrash }, 'steady')).toBeUndefined();
  const overriding = { ...scenarios, crash: { kill: 'one', slo: { 'detection_ms.max': '< 9s' } } };
  expect(await refusalOf({ slo: DETECTION, scenarios: overriding })).toBeUndefined();
});

it.each(['1', '2', '3'])('a branch that the seed %s may not choose counts', async (seed) => {
  const rare = { oneOf: [SLEEP, SLEEP, SLEEP, { oneOf: [SLEEP, SLEEP, [{ kill: 'one', for: '1s' }, GROW]] }] };
  const scenario = { seed, steps: [rare, SLEEP], slo: { ...DETECTION, ...AFTER } };
  expect(await refusalOf({ scenarios: { a: scenario } })).toBeUndefined();
});

it('a fault that only a variant has counts', async () => {
  const scenario = { kill: 'one', secondFault: ['same', 'partition'], slo: { 'merge_ms.max': '< 5s' } };
  expect(await refusalOf({ scenarios: { a: scenario } })).toBeUndefined();
});

it('an SLO that needs more of the adapter is refused', async () => {
  const scenarios = { a: { slo: { 'delivery_ms.p99': '< 1s' } } };
  expect(await refusalOf({ system: './examples/my-system.mjs', scenarios })).toContain('the adapter lacks');
});

it('only the names of steps are checked while the subject is not built', async () => {
  const system = './not-built/adapter.mjs';
  expect(await refusalOf({ system, scenarios: { a: { slo: DETECTION } } })).toBeUndefined();
  expect(await refusalOf({ system, scenarios: { a: { steps: [SLEEP], slo: AFTER } } })).toContain('as: grown');
});
