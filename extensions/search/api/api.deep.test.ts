import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, it } from 'vitest';
import { type Api, argumentsOf } from '../../../harness/model/api.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { type FaultFlags, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { bareService } from '../../go/services/bare-service.testkit.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { shrink } from '../shrink/shrink.ts';
import { runTrial, violatedProperties } from '../trial.ts';
import { discoverApi } from './discover.ts';
import { withApiCalls } from './sample-calls.ts';

let bug = 'none';
const service = bareService('mailbox', fileURLToPath(new URL('mailbox', import.meta.url)), {
  command: () => ({ args: [bug] }),
});
const catalog = { protocols: [service], workloads: [...workloads.values()] };
const deps = { protocols: new Map([[service.name, service]]), checkers };
let api: Api | undefined;

const planOf = (seed: number, faults: FaultFlags = {}): Plan =>
  withApiCalls(
    makePlan(requestOf(`s${seed}`, faults, { protocols: [service.name], nodes: 3, timeMs: 15_000 }), catalog),
    api,
    catalog,
  );

const failuresOf = (plan: Plan): string[] =>
  violatedProperties(runTrial(plan, deps).properties).flatMap(({ name, forms = [], details }) =>
    forms.map(({ form }) => `${name} ${form} ${details?.causes}`),
  );

function firstFailing(): Plan {
  for (let seed = 0; seed < 100; seed++) if (failuresOf(planOf(seed)).length > 0) return planOf(seed);
  throw new Error(`no trial found the bug "${bug}"`);
}

describe.skipIf(!hasGo)('a search of declared actions and options', () => {
  beforeAll(() => {
    api = discoverApi(planOf(0), deps);
  }, 600_000);

  it('learns them from the glue', () => {
    expect(api?.options).toEqual({ compact: [true], unused: [2, 3] });
    expect(api?.actions).toMatchObject({ Send: { maxSize: 1000, timeoutMs: 30_000 }, Set: { maxSize: 0 } });
  });

  it('passes correct code, whose calls fail only during faults', () => {
    bug = 'none';
    const faults: FaultFlags[] = [{ partition: true }, { kill: true }, { pause: true }, { loss: '0.5' }];
    const results = Array.from(
      { length: 32 },
      (_, seed) => runTrial(planOf(seed, faults[seed % 4]), deps).properties,
    ).flat();
    expect(violatedProperties(results)).toEqual([]);
    const ofApi = results.filter(({ name }) => name.startsWith('api-'));
    for (const count of ['healthy', 'rejected', 'failed', 'arrived', 'received'])
      expect(
        ofApi.some(({ details }) => Number(details?.[count]) > 0),
        count,
      ).toBe(true);
  });

  it.each([
    ['fails', 'api-calls fault-free Send'],
    ['hangs', 'api-calls unresponsive Send'],
    ['drops', 'api-data undelivered mail'],
    ['misroutes', 'api-data misrouted mail'],
    ['repeats', 'api-data duplicate mail'],
    ['keeps the first', 'api-data unreplicated Set'],
    ['forgets', 'api-data reverted Set'],
    ['asserts', 'assertions assertion the value is set'],
  ])('finds a library that %s', (name, failure) => {
    bug = name;
    expect(failuresOf(firstFailing())).toContain(failure);
  });

  it('shrinks a failure to the option and the size that cause it', () => {
    bug = 'truncates';
    const fails = (plan: Plan) => failuresOf(plan).includes('api-data unwritten mail');
    const { plan } = shrink({ plan: firstFailing(), fails, maxRuns: 200, maxRegenerated: 0 });
    expect(plan.channels[0]?.options).toEqual({ compact: true });
    expect(plan.operations.map(argumentsOf)).toMatchObject([{ action: 'Send', size: 256 }]);
    checkPlan(plan, catalog, 'plan.json');
    const operations = plan.operations.map((call) => ({ ...call, value: { ...argumentsOf(call), size: 1e12 } }));
    expect(() => checkPlan({ ...plan, operations }, catalog, 'plan.json')).toThrow('value.size is not an integer');
  });
});
