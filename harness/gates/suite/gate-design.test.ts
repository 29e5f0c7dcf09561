import { expect, test } from 'vitest';
import type { Plan } from '../../model/plan.ts';
import { victimsOf } from '../../plan/victims.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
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

/** Ten runs, of which those with the given indexes differ. */
const runsWith = (change: Partial<SummarizedRun> = {}, ...indexes: number[]): SummarizedRun[] =>
  Array.from({ length: 10 }, (_, index) => ({
    seed: `${index}`,
    verdict: 'valid',
    figures: { 'convergence_ms.max': 1000 },
    amounts: { lost_keys: [0, 80] },
    ...(indexes.includes(index) && change),
  }));
const SLOW = { figures: { 'convergence_ms.max': 9000 } };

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
  'a variant with %j is repeated on both sides, with its victims and new seeds',
  async (change) => {
    const { before, after, followUp } = await gateOf(VARIED);
    expect(followUp?.(runsWith(), runsWith(change, 3, 8), [], 20)).toBe(true);
    const plans = plansOf(after, 1, 20);
    expect(new Set(plans.slice(10).map(kindOf))).toEqual(new Set([4, 9].map(after.planOf).map(kindOf)));
    expect(new Set(plans.map(({ seed }) => seed)).size).toBe(20);
    expect(plansOf(before, 1, 20).map(loadOf)).toEqual(plans.map(loadOf));
  },
);

test('slow runs of different variants, or of both builds, leave the runs taking turns', async () => {
  const { after, followUp } = await gateOf(VARIED);
  expect(followUp?.(runsWith(), runsWith(SLOW, 3, 7), [], 20)).toBe(false);
  expect(followUp?.(runsWith(SLOW, 3), runsWith(SLOW, 3, 8), [], 20)).toBe(false);
  expect(plansOf(after, 11, 15).map(({ variant }) => variant?.number)).toEqual([1, 2, 3, 4, 5]);
});

test('a variant that is worse only by what the old runs of another one differ is not repeated', async () => {
  const { followUp } = await gateOf(VARIED);
  expect(followUp?.(runsWith(SLOW, 1), runsWith(SLOW, 3, 8), [], 20)).toBe(false);
  expect(followUp?.(runsWith(SLOW, 1, 6), runsWith(SLOW, 1, 6, 3, 8), [], 20)).toBe(true);
  const ghost = { expected: { ghosts: 1 } };
  expect(followUp?.(runsWith(ghost, 1), runsWith(ghost, 3, 8), [], 20)).toBe(true);
});

test('a pair that the comparison suspects is repeated', async () => {
  const { after, followUp } = await gateOf(VARIED);
  followUp?.(runsWith(), runsWith(), [6], 20);
  expect(new Set(plansOf(after, 11, 20).map(kindOf))).toEqual(new Set([kindOf(after.planOf(7))]));
});

test('a gate that may pass early has first plans that cover the victims and fault times', async () => {
  const [early, full] = [await gateOf('kill: one'), await gateOf('kill: one', { runs: 10 })];
  expect([early.minRuns, full.minRuns, full.stopsAtViolation]).toEqual([6, undefined, undefined]);
  const first = plansOf(early.after, 1, 6);
  expect(plansOf(early.before, 1, 6).map(loadOf)).toEqual(first.map(loadOf));
  expect(new Set(first.flatMap(victimsOf)).size).toBe(5);
  expect(new Set(first.map(({ shift }) => shift && Math.floor((3 * shift.byMs) / shift.windowMs))).size).toBe(3);
});

test.each([VARIED, 'runs: 10', 'cluster: sim', 'slo: { forming_ms: "< 5s in 9 of 10 runs" }'])(
  'a gate with %s does not pass early',
  async (fields) => expect((await gateOf(fields)).minRuns ?? 10).toBe(10),
);

test.each([3, 6, 7])('each of %i members is crashed before a gate can pass', async (members) => {
  const { after, minRuns = 0 } = await gateOf(`kill: one, members: ${members}`);
  expect(new Set(plansOf(after, 1, minRuns).flatMap(victimsOf)).size).toBe(members);
});

test('a scenario that repeats its fault begins with few clusters, and with as many as its SLO needs', async () => {
  const steps = 'steps: [{ repeat: 15, steps: [{ kill: one, for: 1s }, check] }]';
  const withSlo = `${steps}, slo: { convergence_ms: "< 2s in 95% of recoveries" }`;
  expect(await gateOf(steps)).toMatchObject({ minRuns: 4, runs: 8, maxRuns: 30, isRepeated: true });
  expect(await gateOf(withSlo)).toMatchObject({ minRuns: 6 });
  expect(await gateOf(withSlo, { against: undefined })).toMatchObject({ runs: 6 });
});

test('the file names the primary metrics and the budget', async () => {
  expect(await gateOf('primary: [Memory_Bytes], sloBudget: 2m')).toMatchObject({
    scenario: { primary: ['memory_bytes'] },
    sloBudget: { ms: 120_000 },
  });
  expect(() => gateOf('primary: [convergence_ms.max]')).toThrow('cannot be primary');
});

test('the runs that an SLO adds have seeds of their own', async () => {
  const { after } = await gateOf('partition: one, members: 3', { against: undefined });
  expect(new Set(plansOf(after, 1, 65).map(({ seed }) => seed)).size).toBe(65);
});
