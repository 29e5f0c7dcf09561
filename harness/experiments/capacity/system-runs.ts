/** Executes and stores the runs of `capacity --system`. Runs that an earlier call finished are kept. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../app/execution/files.ts';
import type { RepeatStopReason } from '../../app/execution/repeat-runs.ts';
import { repeatUntilInterrupt } from '../../app/execution/repeat-until-interrupt.ts';
import { runIntoDirectory } from '../../app/execution/run-once.ts';
import { UserError } from '../../model/errors.ts';
import { type Plan, planText } from '../../model/plan.ts';
import { combineVerdicts } from '../../model/verdict.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { readHistory } from '../../run/store/history-file.ts';
import { FILES, writeAtomically } from '../../run/store/store.ts';
import { plural } from '../../util/format.ts';
import { withKillInstead } from './crash.ts';
import { PhaseTraffic, withTraffic } from './phase-traffic.ts';
import type { CapacityRun } from './rows.ts';
import { phasesOf, type SystemSetup, systemPlan } from './system-plan.ts';

/** Names the build that ran. It is written last, so a run without it is repeated. */
const BUILD_FILE = 'build.txt';

export interface SystemRun {
  readonly plan: Plan;
  readonly directory: string;
}

/** Returns each seed's run at each size. All sizes of a seed come together, so that a slow period of the host does not look like growth. */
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

export const isFinished = ({ directory }: SystemRun): boolean => existsSync(join(directory, BUILD_FILE));

/** Throws a UserError if a stored run has another plan or build, since one fit must not mix them. */
function checkStored({ plan, directory }: SystemRun, build: string): void {
  const hint = 'repeat the flags of the earlier call, or choose a new directory with --out';
  const stored = readText(join(directory, BUILD_FILE), "the run's build").trim();
  if (stored !== build) throw new UserError(`a stored run is of another build: ${stored}`, directory, hint);
  if (!hasStoredPlan({ plan, directory }))
    throw new UserError('a stored run has other settings, times or seeds', directory, hint);
}

export interface SystemExecution {
  readonly setup: SystemSetup;
  readonly runs: readonly SystemRun[];
  /** The system's version, or its name if it prints none. */
  readonly build: string;
  readonly concurrency: number;
  log(line: string): void;
}

/** Executes the missing runs. A run on an overloaded host is repeated, and is never counted as finished. */
export async function executeMissing(execution: SystemExecution): Promise<RepeatStopReason> {
  const { setup, runs: all, build, concurrency, log } = execution;
  const { subject } = setup;
  for (const run of all.filter(isFinished)) checkStored(run, build);
  const missing = all.filter((run) => !isFinished(run));
  if (missing.length === 0) return 'all';
  const totalMs = missing.reduce((sum, { plan }) => sum + plan.closing.healAtMs, 0);
  const leastMs = totalMs / Math.min(concurrency, missing.length);
  log(`${missing.length} of ${plural(all.length, 'run')} to do, at least ${Math.ceil(leastMs / 60_000)} min`);
  let done = all.length - missing.length;
  return repeatUntilInterrupt({
    arms: missing,
    rounds: 1,
    concurrency,
    log,
    onRound: () => undefined,
    async run({ plan, directory }, _, signal) {
      const result = await runIntoDirectory({ plan, cluster: subject.defaults.cluster, subject, signal }, directory);
      if (result === undefined || result.isOverloaded === true) return result;
      writeAtomically(join(directory, BUILD_FILE), `${build}\n`);
      log(`${++done} of ${all.length} runs: ${plan.members.length} members, ${result.verdict}`);
      return result;
    },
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
  const { properties, metrics, metricBounds } = withTraffic(analyzer.end(), traffic.phases());
  // The cluster formed before the run began.
  const { forming_ms: _, ...measured } = metrics;
  return { seed: plan.seed, plan, verdict: combineVerdicts(properties), metrics: measured, metricBounds };
}
