// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { argumentsOf } from '../../../domain/model/systems/api.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import type { FaultFlags } from '../../../harness/test/e2e/scenario.testkit.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { shrink } from '../shrink/shrink.ts';
import { violatedProperties } from '../trial.ts';
import { catalog, declaredApi, firstFailing, NO_BUG, planOf, runMailbox, violationsIn } from './mailbox.testkit.ts';

describe.skipIf(!hasGo)('a search of declared actions and options', () => {
  it('learns them from the glue', () => {
    const api = declaredApi();
    expect(api?.options).toEqual({ compact: [true], unused: [2, 3] });
    expect(api?.actions).toMatchObject({ Send: { maxSize: 1000, timeoutMs: 30_000 }, Set: { maxSize: 0 } });
  });

  it('passes correct code, whose calls fail only during faults', () => {
    const faults: FaultFlags[] = [{ partition: true }, { kill: true }, { pause: true }, { loss: '0.5' }];
    const results = Array.from({ length: 32 }, (_, seed) => runMailbox(NO_BUG, planOf(seed, faults[seed % 4]))).flat();
    expect(violatedProperties(results)).toEqual([]);
    const ofApi = results.filter(({ name }) => name.startsWith('api-'));
    for (const count of ['healthy', 'rejected', 'failed', 'arrived', 'received'])
      expect(
        ofApi.some(({ details }) => Number(details?.[count]) > 0),
        count,
      ).toBe(true);
  });

  it('shrinks a failure to the option and the size that cause it', () => {
    const fails = (plan: Plan) => violationsIn(runMailbox('truncates', plan)).includes('api-data unwritten mail');
    const { plan } = shrink({ plan: firstFailing('truncates').plan, fails, maxRuns: 200, maxRegenerated: 0 });
    expect(plan.channels[0]?.options).toEqual({ compact: true });
    expect(plan.operations.map(argumentsOf)).toMatchObject([{ action: 'Send', size: 256 }]);
    checkPlan(plan, catalog, 'plan.json');
    const operations = plan.operations.map((call) => ({ ...call, value: { ...argumentsOf(call), size: 1e12 } }));
    expect(() => checkPlan({ ...plan, operations }, catalog, 'plan.json')).toThrow('value.size is not an integer');
  });
});
