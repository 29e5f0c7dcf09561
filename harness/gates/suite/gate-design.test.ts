import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { victimsOf } from '../../plan/victims.ts';
import { RepeatedPlans } from '../budget/repeated-plans.ts';
import { compareRuns } from '../multi-run/comparison.ts';
import { type Pair, pairedGate, sidesOf } from '../multi-run/paired-gate.testkit.ts';
import { parseSuite } from './file/read-suite.ts';
import { type PlannedScenario, planScenario, type ScenarioFlags } from './plan-scenario.ts';
import type { Scenario } from './suite.ts';

const VARIED = 'kill: one, vary: [duration, idle]';

function gateOf(fields: string, flags: Partial<ScenarioFlags> = {}): Promise<PlannedScenario> {
  const text = `protocol: swim\nmembers: 5\ntime: 6s\nscenarios: { only: { ${fields} } }\n`;
  const scenario = parseSuite(text, 'hearsay.yaml').scenarios[0] as Scenario;
  return planScenario(scenario, { seed: '1', against: ['swim.probeIntervalMs=150'], log: () => undefined, ...flags });
}

const plansOf = (side: PlannedScenario['before'], first: number, last: number): Plan[] =>
  Array.from({ length: last - first + 1 }, (_, index) => side?.planOf(first + index) as Plan);
const kindOf = (plan: Plan): string => `${plan.variant?.number} ${victimsOf(plan)}`;
const loadOf = ({ seed, faults, operations, variant }: Plan) => ({ seed, faults, operations, variant });

const plannedOf = async (fields: string, flags?: Partial<ScenarioFlags>) =>
  (await gateOf(fields, flags)).planned.at(-1);

/** A run in which five variants take turns. */
const runOf = (index: number, change: Partial<SummarizedRun> | false): Pair[0] => ({
  figures: { 'convergence_ms.max': 1000 + index, lost_keys: 0 },
  amounts: { lost_keys: [0, 80] },
  recoveries: [{ atMs: 0, variant: 1 + (index % 5), victims: [], times: {} }],
  ...change,
});

/** Returns the run whose plan a gate repeats after ten pairs, if the runs with these indexes differ. */
function modelOf(change: Partial<SummarizedRun>, old: readonly number[], next: readonly number[]): number | undefined {
  const pairs = Array.from(
    { length: 10 },
    (_, i): Pair => [runOf(i, old.includes(i) && change), runOf(i, next.includes(i) && change)],
  );
  return compareRuns(...sidesOf(pairs, 10)).open?.run;
}
const SLOW = { figures: { 'convergence_ms.max': 2500, lost_keys: 0 } };

test('a plain test meets every variant and every victim', async () => {
  const { after, runs } = await gateOf(VARIED, { against: undefined });
  const plans = plansOf(after, 1, runs);
  expect(plans.map(({ variant }) => variant?.number)).toEqual([1, 2, 3, 4, 5]);
  expect(new Set(plans.flatMap(victimsOf)).size).toBe(5);
});

test('a varied scenario can run once, by a flag or by the file', async () => {
  expect(await gateOf(VARIED, { against: undefined, runs: 1 })).toMatchObject({ runs: 1 });
  expect(await gateOf(`${VARIED}, runs: 1`, { against: undefined })).toMatchObject({ runs: 1 });
});

test.each<Partial<SummarizedRun>>([SLOW, { amounts: { lost_keys: [9, 80] } }, { expected: { ghosts: 1 } }])(
  'a variant with %j is repeated, unless the old build has the same',
  (change) => expect([modelOf(change, [], [3, 8]), modelOf(change, [3, 8], [3, 8])]).toEqual([9, undefined]),
);

test('a worse variant is pursued although another one is as bad in the old build', () => {
  expect(modelOf({ expected: { ghosts: 1 } }, [1], [3, 8])).toBe(9);
  const pairOf = (i: number): Pair => [runOf(i, i % 5 === 1 && SLOW), runOf(i, [1, 3].includes(i % 5) && SLOW)];
  expect(pairedGate(pairOf).code).toBe(3);
});

test('a variant is repeated on both sides, with its victims and new seeds', async () => {
  enterProject({});
  const { before, after } = await gateOf(VARIED);
  const repeated = new RepeatedPlans('.', after);
  for (let run = 11; run <= 20; run++) repeated.choose(run, { run: 7, isExact: false });
  const [old = [], plans = []] = [before, after].map(
    (side) => side && plansOf({ ...side, planOf: (run) => repeated.planOf(side, run) }, 1, 20),
  );
  expect(new Set(plans.slice(10).map(kindOf))).toEqual(new Set([kindOf(after.planOf(7))]));
  expect(new Set(plans.map(({ seed }) => seed)).size).toBe(20);
  expect(old.map(loadOf)).toEqual(plans.map(loadOf));
});

test('a gate that may pass early has first plans that cover the victims and fault times', async () => {
  const [early, full] = [await gateOf('kill: one'), await gateOf('kill: one', { runs: 10 })];
  expect([early.planned[0]?.before, full.planned[0]?.before, full.stopsAtViolation]).toEqual([6, 10, false]);
  const first = plansOf(early.after, 1, 6);
  expect(plansOf(early.before, 1, 6).map(loadOf)).toEqual(first.map(loadOf));
  expect(new Set(first.flatMap(victimsOf)).size).toBe(5);
  expect(new Set(first.map(({ shift }) => shift && Math.floor((3 * shift.byMs) / shift.windowMs))).size).toBe(3);
});

test.each([VARIED, 'runs: 10', 'cluster: sim', 'slo: { forming_ms: "< 5s in 9 of 10 runs" }'])(
  'a gate with %s does not pass early',
  async (fields) => expect((await plannedOf(fields))?.before).toBe(10),
);

test.each([3, 6, 7])('each of %i members is crashed before a gate can pass', async (members) => {
  const { after, planned } = await gateOf(`kill: one, members: ${members}`);
  expect(new Set(plansOf(after, 1, planned[0]?.before ?? 0).flatMap(victimsOf)).size).toBe(members);
});

test('a scenario that repeats its fault begins with few clusters, and with as many as its SLO needs', async () => {
  const steps = 'steps: [{ repeat: 15, steps: [{ kill: one, for: 1s }, check] }]';
  const withSlo = `${steps}, slo: { convergence_ms: "< 2s in 95% of recoveries" }`;
  expect(await gateOf(steps)).toMatchObject({ planned: [{ before: 4, after: 4 }], maxRuns: 30 });
  expect(await plannedOf(withSlo)).toMatchObject({ after: 6 });
  expect(await plannedOf(withSlo, { against: undefined })).toMatchObject({ after: 6 });
});

test('the file names the primary metrics and the budget', async () => {
  expect(await gateOf('primary: [Memory_Bytes], sloBudget: 2m')).toMatchObject({
    scenario: { primary: ['memory_bytes'] },
    sloBudgetMs: 120_000,
  });
  expect(() => gateOf('primary: [convergence_ms.max]')).toThrow('cannot be primary');
});

test('the runs that an SLO adds have seeds of their own', async () => {
  const { after } = await gateOf('partition: one, members: 3', { against: undefined });
  expect(new Set(plansOf(after, 1, 65).map(({ seed }) => seed)).size).toBe(65);
});
