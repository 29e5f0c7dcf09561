import { expect, test } from 'vitest';
import { builtinProtocols } from '../app/protocol-registry.ts';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { prepareSystem } from './measure-system.ts';
import type { CapacityOptions } from './options.ts';
import { writtenKeysOf } from './store-load.ts';
import { designOf } from './system-design.ts';
import { systemPlan } from './system-plan.ts';

const prepare = (system: string, options: CapacityOptions) =>
  prepareSystem(system, { members: [3], ...options }, { protocols: builtinProtocols(), log: () => undefined });

test('neither reads of views nor read-backs add to the load whose cost is measured', async () => {
  const { setup } = await prepare('redis', { workload: ['register'], profile: 'quick' });
  const spec = { members: 3, ratePerSecond: 50, kind: 'crash' } as const;
  const { plan, windows, latencyWindows } = systemPlan({ ...setup, timesWrites: true }, spec, 's', 1);
  const rateOf = (name: string) =>
    plan.operations.filter(({ workload }) => workload === name).length / (plan.closing.healAtMs / 1000);
  expect([rateOf('membership'), rateOf('register') / 50]).toEqual([expect.closeTo(1, 1), expect.closeTo(1, 1)]);
  expect(plan.systemData?.readsFromMs).toBe(windows.steady?.[1]);
  expect(latencyWindows.steady?.[1]).toBeGreaterThan(windows.steady?.[1] ?? 0);
  expect(latencyWindows.steady?.[1]).toBeLessThan(plan.faults[0]?.atMs ?? 0);
});

test('a store has the same state and about as many writes in every steady state', async () => {
  const { setup } = await prepare('redis', { workload: ['register'], profile: 'quick', time: 22_000 });
  for (const [seed, kind] of [
    ['1', 'crash'],
    ['2', 'steady'],
    ['3', 'steady'],
  ] as const) {
    const { plan, windows } = systemPlan(setup, { members: 3, ratePerSecond: 2, kind }, seed, 1);
    const [fromMs = 0, untilMs = 0] = windows.steady ?? [];
    const writes = plan.operations.filter(({ f, atMs }) => f === 'write' && atMs >= fromMs && atMs < untilMs);
    expect(Math.abs(writes.length - 24)).toBeLessThanOrEqual(1);
    expect(writtenKeysOf(plan)).toBe(20);
  }
});

test.each(['steady', 'crash'] as const)('the idle phase follows all load and faults: %s', async (kind) => {
  const { setup } = await prepare('redis', { workload: ['register'], profile: 'quick' });
  const { plan, windows, phases } = systemPlan(setup, { members: 3, ratePerSecond: 50, kind, endsIdle: true }, 's', 1);
  const [fromMs = 0, untilMs = 0] = windows.idle ?? [];
  const lastMs = plan.operations.findLast(({ workload }) => workload === 'register')?.atMs ?? 0;
  expect(lastMs).toBeGreaterThan(((windows.restart ?? windows.steady)?.[1] ?? 0) - 1000);
  expect(fromMs - lastMs).toBeGreaterThanOrEqual(5000);
  expect([untilMs - fromMs, untilMs]).toEqual([phases.steadyMs, plan.closing.healAtMs]);
});

test('a time limit that allows no run is refused, with one that does', async () => {
  await expect(prepare('serf', { timeLimit: 20_000 })).rejects.toThrow('at least 5m');
  await expect(prepare('serf', { timeLimit: 300_000 })).resolves.toBeDefined();
});

test('the default time limit has room for several sizes of a service with a timer of ten minutes', async () => {
  const budgetMinutes = async (timerMs: number) => {
    const adapter = `export default { name: 'x', program: 'sleep', command: () => ({ args: [] }), timers: [${timerMs}],
      connect: () => ({ view() {}, close() {} }), bounds: () => ({ convergenceMs: 5000 }) };`;
    enterProject({ 'adapter.mjs': adapter });
    const { request, setup, target } = await prepare('./adapter.mjs', { members: [48] });
    return designOf({}, request, setup, target, 0).budgetMs / 60_000;
  };
  expect(await budgetMinutes(30_000)).toBe(14);
  expect(await budgetMinutes(600_000)).toBeGreaterThan(40);
});
