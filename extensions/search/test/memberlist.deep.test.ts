// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { API_WORKLOAD, type Api, CALL_API } from '../../../domain/model/systems/api.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { type FaultFlags, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import { checkers, workloads } from '../../../workloads/registry.ts';
import { libraries } from '../../go/libraries/registry.ts';
import { hasGo } from '../../go/services/build/go-modules.testkit.ts';
import { discoverApi } from '../api/discover.ts';
import { runTrial, violatedProperties } from '../trial.ts';

const catalog = { protocols: [...libraries.values()], workloads: [...workloads.values()] };
const deps = { protocols: libraries, checkers };

const planOf = (protocol: string, faults: FaultFlags = {}): Plan =>
  makePlan(requestOf('a', faults, { protocols: [protocol], nodes: 3, timeMs: 15_000 }), catalog);

function withCalls(plan: Plan, actions: Api['actions'], options: Record<string, Data>, atMs = 5000): Plan {
  const operations = Object.entries(actions).map(([action, { maxCount, maxSize }], id) => ({
    id,
    atMs,
    member: 'n1',
    workload: API_WORKLOAD,
    channel: plan.channels[0]?.name ?? '',
    f: CALL_API,
    value: { action, peer: 'n2', count: Math.max(1, maxCount), size: maxSize, seed: id },
  }));
  return { ...plan, workloads: [], operations, channels: plan.channels.map((channel) => ({ ...channel, options })) };
}

describe.skipIf(!hasGo)('the glue of memberlist and Serf', () => {
  it.for(['memberlist', 'serf-library'])('passes the largest call of each action of %s, with all options', (name) => {
    const { actions, options } = discoverApi(planOf(name), deps) as Api;
    const { unguarded: _, ...chosen } = Object.fromEntries(
      Object.entries(options).map(([option, values]) => [option, values.at(-1) as Data]),
    );
    const { properties } = runTrial(withCalls(planOf(name), actions, chosen), deps);
    expect(violatedProperties(properties)).toEqual([]);
    const calls = properties.find((property) => property.name === 'api-calls');
    expect(calls?.details).toMatchObject({ healthy: Object.keys(actions).length, rejected: 0 });
  });

  it.for([
    [{ partition: true }, [['loopback-broadcast']]],
    [{ slow: true }, []],
  ] as const)('judges a local call under %o only if that spares the process', ([faults, causes]) => {
    const plan = planOf('memberlist', faults);
    const actions = { 'loopback-broadcast': { maxCount: 300, maxSize: 0, timeoutMs: 0, needs: [] } };
    const failing = withCalls(plan, actions, { unguarded: 'full-piggyback' }, plan.faults[0]?.atMs);
    const { properties } = runTrial(failing, deps);
    expect(properties.find(({ name }) => name === 'api-calls')?.details).toMatchObject({ failed: 1 });
    expect(violatedProperties(properties).map(({ details }) => details?.causes)).toEqual(causes);
  });
});
