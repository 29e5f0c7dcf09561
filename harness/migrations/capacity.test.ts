import { expect, test } from 'vitest';
import { builtinProtocols } from '../app/protocol-registry.ts';
import { prepareSystem } from '../capacity/measure-system.ts';
import type { RunSpec } from '../capacity/run-spec.ts';
import { timersOf } from '../capacity/system-phases.ts';
import { systemPlan } from '../capacity/system-plan.ts';
import { fixtureJson } from '../test/compat/fixtures.testkit.ts';
import { migratePhases, migrateRunSpec } from './capacity.ts';

const context = { protocols: builtinProtocols(), log: () => undefined };
const KINDS = ['crash', 'steady', 'confirmation'] as const;

test.each([
  ['serf', 'broadcast', false],
  ['redis', 'register', true],
])('the plan of a run of %s with %s gives the phases that it was made from', async (system, workload, timesWrites) => {
  const prepared = await prepareSystem(system, { members: [3], workload: [workload], time: 7000 }, context);
  const setup = { ...prepared.setup, timesWrites };
  const { declaredMs } = timersOf(setup, 3);
  for (const spec of KINDS.flatMap((kind) =>
    [true, undefined].map((endsIdle): RunSpec => ({ members: 3, ratePerSecond: 1, kind, endsIdle })),
  )) {
    const planned = systemPlan(setup, spec, 's', 2);
    const times = { phases: { ...planned.phases, steadyMs: 0 }, declaredMs, syncScale: 1 };
    expect(migratePhases({ version: 3, run: 2, spec, plan: planned.plan }, times)).toEqual(planned);
  }
});

const VERSION_1 = {
  version: 1,
  run: 1,
  spec: { members: 3, kind: 'crash' },
  plan: fixtureJson('137652d/capacity/3-members/run-1/plan.json'),
} as const;

test('in version 1, the crash directly follows the steady state', () => {
  const unused = { warmUpMs: 0, steadyMs: 0, downMs: 0, restartMs: 0 };
  expect(migratePhases(VERSION_1, { phases: unused, declaredMs: 0, syncScale: 1 })).toMatchObject({
    phases: { warmUpMs: 60_000, steadyMs: 4000, downMs: 60_000, restartMs: 30_000 },
    windows: { steady: [78_541, 82_541], crash: [82_541, 142_541], restart: [142_541, 172_541] },
  });
});

test('in version 1, only the plan has the rate of the load', () => {
  const workloads = [...VERSION_1.plan.workloads, { name: 'broadcast', channel: 'serf', ratePerSecond: 7 }];
  const loaded = { ...VERSION_1, plan: { ...VERSION_1.plan, workloads } };
  expect([VERSION_1, loaded].map((run) => migrateRunSpec(run).ratePerSecond)).toEqual([undefined, 7]);
});
