import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { planSupportedRuns } from '../../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { seedCount } from '../../test/e2e/scenario.testkit.ts';
import type { PlannedGate } from '../multi-run/plan-gate.ts';
import { parseSuite } from './file/read-suite.ts';
import { planScenario } from './plan-scenario.ts';
import { withRotatedVictims } from './rotate-victims.ts';
import type { Scenario } from './suite.ts';

const SEEDS = Array.from({ length: seedCount(20) }, (_, index) => `seed${index}`);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

function scenarioOf(fields: string): Scenario {
  const text = `protocol: swim\ncluster: sim\nmembers: 3\ntime: 6s\nscenarios: { only: { ${fields} } }\n`;
  return parseSuite(text, 'hearsay.yaml').scenarios[0] as Scenario;
}

/** The plans as `test`, `init` and `doctor` get them. */
async function plansOf(fields: string, seed: string, runs: number): Promise<Plan[]> {
  const { after } = await planScenario(scenarioOf(fields), { seed, runs, log: () => undefined });
  return upTo(runs).map((run) => after.planOf(run));
}

async function unrotated(fields: string, seed: string, runs: number) {
  const { subject, request } = await resolveOptions({ ...scenarioOf(fields).options, seed });
  const { at } = await planSupportedRuns(subject, request, runs);
  return { planOf: at } as PlannedGate['after'];
}

function victimOf({ faults: [fault] }: Plan): string | undefined {
  if (fault === undefined) return undefined;
  const links = linksOf(fault);
  return Array.isArray(links) ? links.find(({ from }) => from.length === 1)?.from[0] : targetsOf(fault)[0];
}

test.each(['kill: one', 'partition: true'])('with %s, three runs hit each member, and two hit n1', async (fault) => {
  for (const seed of SEEDS) {
    expect((await plansOf(fault, seed, 3)).map(victimOf).sort(), seed).toEqual(['n1', 'n2', 'n3']);
    expect((await plansOf(fault, seed, 2)).map(victimOf), seed).toContain('n1');
  }
});

test('the first plan is unchanged, each run keeps its stratum of fault shifts, and no seed is used twice', async () => {
  for (const seed of SEEDS) {
    const { planOf } = await unrotated('kill: one', seed, 5);
    const rotated = await plansOf('kill: one', seed, 5);
    expect(rotated[0]).toEqual(planOf(1));
    expect(rotated.map(({ shift }) => shift && Math.floor((5 * shift.byMs) / shift.windowMs))).toEqual([0, 1, 2, 3, 4]);
    expect(new Set(rotated.map((plan) => plan.seed)).size).toBe(5);
  }
});

test('both sides of a gate get the same seeds, also in the runs that it adds, and in any order', async () => {
  const side = await unrotated('kill: one', '1', 4);
  const gate = () => withRotatedVictims({ before: side, after: side, runs: 4, maxRuns: 10 });
  const [{ before, after }, backwards] = [gate(), gate().after];
  backwards.planOf(10);
  const seedsOf = ({ planOf }: typeof side) => upTo(10).map((run) => planOf(run).seed);
  expect([seedsOf(before), seedsOf(backwards)]).toEqual([seedsOf(after), seedsOf(after)]);
  expect(seedsOf(after)).not.toEqual(seedsOf(side));
  expect(new Set(seedsOf(after)).size).toBe(10);
});

test.each(['kill: n2', 'protocol: akka, kill: leader', 'loss: 10%'])('%s keeps its plans', async (fields) => {
  const { planOf } = await unrotated(fields, '1', 4);
  expect(await plansOf(fields, '1', 4)).toEqual(upTo(4).map((run) => planOf(run)));
});
