// @module-tag slow
import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { DataFields } from '../../../domain/facts/data-fields.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import { supportedBy } from '../../../harness/app/support/sampled-faults.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { planOf } from './cell-plan.ts';
import { cellsOf, settingsOf } from './cells.ts';
import { readContenders, readScenarios } from './corpus.ts';
import type { Contender } from './definitions.ts';
import { nameOf } from './read-files.ts';
import { spreadOrder } from './run-benchmark.ts';

const subjectOf = async ({ system }: Contender) => (system === undefined ? undefined : await resolveSystem(system));

/** Returns the plans of ten runs with default settings; none if the scenario does not apply to the system. */
async function plansOf(system: string, scenario: string): Promise<Plan[]> {
  const [cell] = cellsOf(await readContenders([system]), await readScenarios([scenario]));
  if (cell === undefined) return [];
  const subject = (await subjectOf(cell.contender)) ?? protocolSubject();
  return Promise.all(Array.from({ length: 10 }, (_, index) => planOf(cell, subject, { run: index + 1, runs: 10 })));
}

const scenarios = await readScenarios(readdirSync('corpus/benchmark/scenarios').map(nameOf));

it.each(await readContenders())('builds a plan with the settings of $name for every scenario', async (contender) => {
  const system = await subjectOf(contender);
  const supportsFault = system === undefined ? () => true : supportedBy(system.only, 'docker');
  for (const cell of cellsOf([contender], scenarios)) {
    const plan = await planOf(cell, system ?? protocolSubject(), { run: 1, runs: 1 });
    expect(plan.faults).toMatchObject(cell.scenario.faults.map(({ type, atMs, untilMs }) => ({ type, atMs, untilMs })));
    expect(plan.faults.filter((fault) => !supportsFault(fault))).toEqual([]);
    expect(plan.channels[0]?.settings).toMatchObject(settingsOf(contender, cell.column));
  }
});

it('crashes the same kind of member in every system', async () => {
  const roleOf = async (system: string, scenario: string) => (await plansOf(system, scenario))[0]?.faults[0]?.role;
  expect([await roleOf('redis', 'death'), await roleOf('consul', 'death')]).toEqual(['replica', 'client']);
  expect([await roleOf('redis', 'leader-death'), await roleOf('consul', 'leader-death')]).toEqual(['master', 'leader']);
  expect(await plansOf('serf', 'leader-death')).toEqual([]);
  const crashed = (await plansOf('serf', 'death')).flatMap(({ faults }) => faults.flatMap(targetsOf));
  expect(crashed).toHaveLength(10);
  expect(new Set(crashed).size).toBeGreaterThan(2);
});

it('spreads the length of a partition over a minute, alike for all systems', async () => {
  const endsOf = async (system: string) =>
    (await plansOf(system, 'halves')).map(({ faults }) => faults[0]?.untilMs ?? 0);
  const ends = await endsOf('serf');
  expect(ends.map((ms) => Math.floor((ms - 70_000) / 6000))).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(await endsOf('redis')).toEqual(ends);
  expect(await endsOf('alertmanager')).toEqual(ends);
});

it('writes each key once where lost writes are counted, and probes only where outages are shown', async () => {
  const [[halves], [death], [tradeoff]] = await Promise.all([
    plansOf('redis', 'halves'),
    plansOf('redis', 'leader-death'),
    plansOf('redis', 'tradeoff'),
  ]);
  const keys = halves?.operations.flatMap(({ value }) => (value as DataFields | null)?.key ?? []) ?? [];
  expect(keys.length).toBeGreaterThan(50);
  expect(new Set(keys).size).toBe(keys.length);
  expect([halves?.probes, death?.probes?.members]).toEqual([undefined, 6]);
  expect(new Set(tradeoff?.operations.map(({ f }) => f))).toEqual(new Set(['members']));
});

it('reads views slowly where only bandwidth is shown, yet within each round of polls', async () => {
  const [plan] = await plansOf('serf', 'idle');
  expect(plan?.viewEveryMs).toBe(1000);
  expect(plan?.closing.pollEveryMs).toBeGreaterThan(1000);
});

it('orders the runs so that the first few already span the fault times', () => {
  expect(spreadOrder([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])).toEqual([1, 9, 5, 3, 7, 2, 10, 6, 4, 8]);
});

it.each([
  ['serf', 'broadcast'],
  ['redis', 'broadcast'],
  ['alertmanager', 'register'],
  ['tarantool', 'register'],
])('times dissemination in %s by the workload %s', async (system, expected) => {
  const [plan] = await plansOf(system, 'dissemination');
  expect(new Set(plan?.operations.map(({ workload }) => workload))).toEqual(new Set(['membership', expected]));
});
