/** Executes and stores the runs of `capacity --system`. Runs that an earlier call finished are kept. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { addTo } from '../../impl/primitives/entries.ts';
import { readText } from '../app/execution/files.ts';
import { identifyBuild } from '../app/subjects/build-identity.ts';
import type { Arm } from '../gates/runner/arm.ts';
import { runExperiment } from '../gates/runner/experiment.ts';
import { isFinished as isMarkedFinished } from '../gates/runner/finished-runs.ts';
import type { StopReason } from '../gates/runner/schedule.ts';
import { type Plan, planText } from '../model/plan.ts';
import { combineVerdicts } from '../model/verdict.ts';
import { createAnalyzer } from '../run/analyzer.ts';
import { readHistory } from '../run/store/history-file.ts';
import { FILES, MARKERS } from '../run/store/store.ts';
import { withExpectedFailures } from '../slo/expected-failures.ts';
import { plural } from '../util/format.ts';
import { withKillInstead } from './crash.ts';
import { PhaseTraffic, withTraffic } from './phase-traffic.ts';
import type { CapacityRun } from './rows.ts';
import { phasesOf, type SystemSetup, systemPlan } from './system-plan.ts';

export interface SystemRun {
  readonly plan: Plan;
  readonly directory: string;
}

/** Returns each seed's run at each size. */
export function systemRuns(
  setup: SystemSetup,
  sizes: readonly number[],
  seeds: readonly string[],
  out: string,
): SystemRun[] {
  const runs = seeds.flatMap((seed, index) =>
    sizes.map((members) => ({
      plan: systemPlan(setup, members, seed, index + 1),
      directory: join(out, `${members}-members`, `run-${index + 1}`),
    })),
  );
  // Runs stored by earlier releases have a kill, and read no data back. One fit must not mix the two kinds.
  const earlier = runs.map((run) => ({ ...run, plan: { ...withKillInstead(run.plan), systemData: undefined } }));
  return earlier.some((run) => isFinished(run) && hasStoredPlan(run)) ? earlier : runs;
}

const hasStoredPlan = ({ plan, directory }: SystemRun): boolean =>
  readText(join(directory, FILES.plan), "the run's plan") === planText(plan);

export const isFinished = ({ directory }: SystemRun): boolean =>
  isMarkedFinished(directory) || existsSync(join(directory, MARKERS.build));

export interface SystemExecution {
  readonly setup: SystemSetup;
  readonly runs: readonly SystemRun[];
  readonly parallel: number | undefined;
  readonly signal?: AbortSignal | undefined;
  log(line: string): void;
}

/**
 * Executes the missing runs. Rejects with a UserError if a stored run has another plan or build, since one fit must not
 * mix them.
 */
export async function executeMissing({
  setup: { subject, expect },
  runs,
  parallel,
  signal,
  log,
}: SystemExecution): Promise<StopReason> {
  const bySize = new Map<number, SystemRun[]>();
  for (const run of runs) addTo(bySize, run.plan.members.length, run);
  const arms: Arm[] = [];
  for (const ofSize of bySize.values()) {
    const at = (run: number) => ofSize[run - 1] as SystemRun;
    arms.push({
      target: { cluster: subject.defaults.cluster, subject },
      build: (await identifyBuild(subject, at(1).plan)).digest,
      planOf: (run) => at(run).plan,
      directoryOf: (run) => at(run).directory,
    });
  }
  const missing = runs.filter((run) => !isFinished(run));
  const minutes = Math.ceil(Math.max(...missing.map(({ plan }) => plan.closing.healAtMs)) / 60_000);
  if (missing.length > 0)
    log(
      `${missing.length} of ${plural(runs.length, 'run')} to do, each of about ${minutes} min${subject.simulation.isSimulated ? ' of virtual time' : ''}`,
    );
  let done = runs.length - missing.length;
  const legacyMarkerIn = (directory: string) => {
    const file = join(directory, MARKERS.build);
    if (!existsSync(file)) return undefined;
    const build = readText(file, "the run's build").trim();
    return { file, version: build === subject.only.name ? undefined : build };
  };
  return runExperiment({
    arms,
    runs: runs.length / arms.length,
    parallel,
    signal,
    log,
    records: { legacyMarkerIn },
    measure: ({ plan, verdict }) =>
      `${plan.members.length} members, ${combineVerdicts(withExpectedFailures(verdict, plan, expect).properties)}`,
    // Only times and rates are used.
    isConclusive: () => false,
    observer: { finished: (outcome) => log(`${++done} of ${runs.length} runs: ${outcome}`) },
  });
}

/** Measures a finished run from its history, so that it follows today's definitions of the metrics. */
export function measureStored(setup: SystemSetup, { plan, directory }: SystemRun): CapacityRun {
  const { subject } = setup;
  const { steadyMs, downMs, restartMs } = phasesOf(setup, plan.members.length);
  const endMs = plan.closing.healAtMs;
  const [crashMs, backMs] = [endMs - restartMs - downMs, endMs - restartMs];
  const traffic = new PhaseTraffic({
    steady: [crashMs - steadyMs, crashMs],
    crash: [crashMs, backMs],
    restart: [backMs, endMs],
  });
  const analyzer = createAnalyzer(plan, subject.defaults.cluster, subject.registry.analyzerDeps);
  const watch = traffic.watch(analyzer.context);
  readHistory(join(directory, FILES.history), (line) => {
    analyzer.line(line);
    watch(line);
  });
  const analysis = analyzer.end();
  const { properties, expectations } = withExpectedFailures(analysis, plan, setup.expect);
  const { metrics, metricBounds } = withTraffic(analysis, traffic.phases());
  // The cluster formed before the run began.
  const { forming_ms: _, ...measured } = metrics;
  return {
    cluster: subject.defaults.cluster,
    seed: plan.seed,
    plan,
    verdict: combineVerdicts(properties),
    metrics: measured,
    metricBounds,
    expectations,
    caveats: analysis.caveats,
  };
}
