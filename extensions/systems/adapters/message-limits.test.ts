import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { messageSizeProblem } from '../../../harness/plan/message-size.ts';
import { requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { workloads } from '../../../workloads/registry.ts';
import { systems } from '../registry.ts';

const protocols = [...systems.values()];

function planOf(system: string, workload: string, messageBytes: number, file?: string): Plan {
  const options = { protocols: [system], workloads: [workload], nodes: 3, timeMs: 2000, messageBytes };
  const plan = makePlan(requestOf('1', {}, options), { protocols, workloads: [...workloads.values()] });
  const lines = file === undefined ? [] : (systems.get(system)?.readConfig?.(file).lines ?? []);
  return { ...plan, channels: plan.channels.map((one) => ({ ...one, config: { file: 'f', settings: {}, lines } })) };
}

it.for<[string, string, number, string?]>([
  ['serf', 'broadcast', 471],
  ['serf', 'broadcast', 983, '{ "user_event_size_limit": 1024 }'],
  ['serf', 'register', 504],
  ['consul', 'broadcast', 398],
  ['consul', 'register', 524_288],
  ['consul', 'register', 1_000_000, 'limits { kv_max_value_size = 1000000 }'],
])('%s takes values in %s of up to %i bytes', ([system, workload, max, file]) => {
  expect(messageSizeProblem(planOf(system, workload, max, file), protocols)).toBeUndefined();
  expect(messageSizeProblem(planOf(system, workload, max + 1, file), protocols)?.hint).toBe(`use at most ${max}B`);
});

it('assumes no limit for attached members', () => {
  const plan = planOf('serf', 'broadcast', 1000);
  const channels = plan.channels.map((one) => ({ ...one, attached: { directives: {}, unread: {} } }));
  expect(messageSizeProblem({ ...plan, channels }, protocols)).toBeUndefined();
});
