import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { parseSuite } from './file/read-suite.ts';
import { type PlannedScenario, planScenario } from './plan-scenario.ts';
import { runAlone } from './run-scenario.testkit.ts';
import type { Scenario } from './suite.ts';

const log = () => undefined;

async function gate(fields: string, against: string, adjust: (planned: PlannedScenario) => PlannedScenario) {
  enterProject({});
  const text = `cluster: sim\npartition: true\nscenarios: { only: { ${fields} } }\n`;
  const scenario = parseSuite(text, 'hearsay.yaml').scenarios[0] as Scenario;
  const planned = adjust(await planScenario(scenario, { seed: '1', against: [against], log }));
  const { model, compared } = await runAlone(planned, 'out');
  const worse = compared?.comparison.rows.filter(({ change }) => change === 'worse').map(({ figure }) => figure.name);
  return { exitCode: model.result.exitCode, pairs: model.runs.length, worse };
}

/** The new build sends far larger messages, but only in a one-way partition. */
function withRegression(planned: PlannedScenario): PlannedScenario {
  const { planOf, drawnPlanOf = planOf } = planned.after;
  const changed = (plan: Plan): Plan => {
    const channels = plan.channels.map((channel) => ({ ...channel, messageBytes: 500 }));
    return plan.variant?.number === 3 ? { ...plan, channels } : plan;
  };
  const plans = {
    planOf: (run: number) => changed(planOf(run)),
    drawnPlanOf: (run: number) => changed(drawnPlanOf(run)),
  };
  return { ...planned, after: { ...planned.after, ...plans } };
}

test('a regression in one variant of five fails the gate', async () => {
  const fields = 'protocol: rumor, members: 3, time: 4s, vary: shape';
  const { exitCode, worse } = await gate(fields, 'rumor.intervalMs=201', withRegression);
  expect(exitCode).toBe(3);
  expect(worse?.join()).toContain('bytes_per_member_second');
});

test('a gate that stops at a violation is invalid, and not interrupted', { tags: ['slow'] }, async () => {
  const stopping = (planned: PlannedScenario) => ({ ...planned, stopsAtViolation: true });
  const result = await gate('protocol: textbook/swim, members: 4', 'textbook/swim.probeIntervalMs=201', stopping);
  expect(result).toMatchObject({ exitCode: 1, pairs: 3 });
});

/** Textbook SWIM never recovers from a partition, so a build has the bug in exactly the runs that keep theirs. */
function withBugIn(oldRuns: readonly number[], newRuns: readonly number[]) {
  const only = (runs: readonly number[], side: PlannedScenario['after']) => ({
    ...side,
    planOf: (run: number): Plan => ({ ...side.planOf(run), ...(!runs.includes(run) && { faults: [] }) }),
  });
  return ({ before, after, ...planned }: PlannedScenario): PlannedScenario => ({
    ...planned,
    before: before && only(oldRuns, before),
    after: only(newRuns, after),
    maxRuns: 14,
    stopsAtViolation: true,
  });
}

const ALL = Array.from({ length: 14 }, (_, index) => index + 1);

test.each<[string, number[], number[], { exitCode: number; pairs?: number }]>([
  ['that both builds have rarely', [7], [2], { exitCode: 0 }],
  ['that the old build shows only in further runs', [11], [2], { exitCode: 0 }],
  ['that only one new run has', [], [2], { exitCode: 0, pairs: 14 }],
  ['that all new runs have', [], ALL, { exitCode: 1, pairs: 4 }],
  ['that may have become more frequent', [2], [2, 4, 6, 8], { exitCode: 0, pairs: 14 }],
  ['that became frequent', [2], ALL, { exitCode: 1 }],
  ['that both builds always have', ALL, ALL, { exitCode: 0, pairs: 10 }],
])('acceptOldFailures with a violation %s', { tags: ['slow'] }, async (_, oldRuns, newRuns, result) => {
  // Too few runs have a partition to bound the time of convergence.
  const fields = 'protocol: textbook/swim, members: 4, acceptOldFailures: true, primary: false';
  expect(await gate(fields, 'textbook/swim.probeIntervalMs=201', withBugIn(oldRuns, newRuns))).toMatchObject(result);
});

test('without acceptOldFailures, a violation of both builds is invalid', async () => {
  const result = await gate(
    'protocol: textbook/swim, members: 4',
    'textbook/swim.probeIntervalMs=201',
    withBugIn([2], [2]),
  );
  expect(result.exitCode).toBe(1);
});
