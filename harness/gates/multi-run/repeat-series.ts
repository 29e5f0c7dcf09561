/** Runs one or several `--runs` directories as one experiment, and keeps their summaries and events up to date. */

import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { runLabel, scenarioLabel } from '../../../domain/model/recorded/run-label.ts';
import type { RunLogs } from '../../../domain/model/recorded/run-logs.ts';
import type { Expectation } from '../../../domain/model/results/expectation.ts';
import type { RunVerdict, SloResult, SloStatus } from '../../../domain/model/verdict.ts';
import { verdictExpecting } from '../../../domain/slo/expectations.ts';
import { evidenceIn, hasOverdueRecovery } from '../../../domain/slo/interrupted-runs.ts';
import { SUMMARY_FILE, type Summary } from '../../../domain/slo/summary.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import type { RunTarget } from '../../app/execution/run-once.ts';
import { recordedOn, storeSummary } from '../../app/execution/run-summary.ts';
import { identifyBuild } from '../../app/subjects/build-identity.ts';
import { makeDirectories, removeFile } from '../../host/directories.ts';
import { FILES, MARKERS } from '../../run/store/store.ts';
import { unexpectedIn } from '../budget/judge-failures.ts';
import type { Arm } from '../runner/arm.ts';
import { type Experiment, runExperiment } from '../runner/experiment.ts';
import { resumeAttempts } from '../runner/kept-attempts.ts';
import type { StopReason } from '../runner/schedule.ts';
import { appendEvents, beginEvents, eventLines, runDirectoriesIn } from './output-files.ts';
import { readLogs } from './read-logs.ts';
import { RunSeries } from './run-series.ts';

export interface SeriesRequest extends Pick<Arm, 'isControl' | 'progressOf'> {
  readonly dir: string;
  readonly runs: number;
  readonly target: RunTarget;
  /** Takes the run's number, counted from 1. */
  readonly planOf: (run: number) => Plan;
  /** Tells the series of one experiment apart. */
  readonly name?: string;
  readonly scenario?: string | undefined;
  readonly gate?: Summary['gate'];
  readonly pairing?: Summary['pairing'];
  readonly expect?: readonly Expectation[] | undefined;
  readonly acceptedLogs?: Summary['acceptedLogs'];
}

export interface SeriesArm extends Arm, Pick<SeriesRequest, 'dir' | 'name' | 'pairing'> {
  readonly series: RunSeries;
  /** What the file expects. A gate's series also expects the violations that it is still repeating. */
  readonly expect?: SeriesRequest['expect'];
  directoryOf(run: number): string;
}

/** Writes nothing. */
export async function seriesArm(request: SeriesRequest): Promise<SeriesArm> {
  const { dir, runs, target, planOf, name, pairing, expect } = request;
  const { cluster, subject, slo } = target;
  const plan = planOf(1);
  const build = await identifyBuild(subject, plan);
  return {
    ...request,
    build: build.digest,
    series: new RunSeries({
      plan,
      cluster,
      version: await subject.identity.version(),
      slos: slo?.slos,
      build,
      pairing,
      recorded: recordedOn(cluster),
      expect,
      acceptedLogs: request.acceptedLogs,
      gate: Object.keys(request.gate ?? {}).length > 0 ? request.gate : undefined,
    }),
    directoryOf: (run) => join(dir, `run-${String(run).padStart(String(runs).length, '0')}`),
    labelOf(run) {
      if (request.scenario !== undefined) return scenarioLabel(request.scenario, runLabel(run, name));
      return name === undefined && runs === 1 ? undefined : runLabel(run, name);
    },
  };
}

export interface SeriesRun {
  readonly verdict: RunVerdict;
  /** Its lines of the events table. */
  readonly events: string;
  readonly logs?: RunLogs | undefined;
}

export interface SeriesExperiment
  extends Omit<Experiment<SeriesArm, SeriesRun>, keyof SeriesRules | 'onRound' | 'onError'> {
  onRun(verdict: RunVerdict, run: number, arm: SeriesArm): void;
}

/** With a higher CPU wait, the noise would hide even a large change between the two runs of a pair. */
const MAX_PAIRED_CPU_WAIT = 0.5;

/** One run is too few for an SLO on recoveries. What matters is whether a stall left any of them undecided. */
function statusUnderLoad(slo: SloResult): SloStatus {
  if (slo.recoveries === undefined) return slo.status;
  return slo.recoveries.missed > 0 ? 'missed' : slo.recoveries.met === slo.count ? 'met' : 'unknown';
}

/**
 * Whether a run that lacked a CPU is kept. A failure that no stall explains always is, and so is a run whose own
 * members took the CPU. An expected failure does not decide a run.
 */
function standsUnderLoad(run: RunVerdict, { series, pairing, target }: SeriesArm): boolean {
  const { verdict, slos, isOverloaded, cpuWait } = verdictExpecting(run, series.expect);
  const statuses = slos.map(statusUnderLoad);
  if (!isOverloaded || verdict === 'invalid' || statuses.includes('missed')) return true;
  if (verdict !== 'valid' || statuses.includes('unknown')) return false;
  // Both runs of a pair meet the same load.
  if (pairing !== undefined) return (cpuWait?.fraction ?? 1) <= MAX_PAIRED_CPU_WAIT;
  // Repeating only the runs that met an SLO would lower their fraction.
  return target.slo?.slos.some(({ threshold }) => (threshold.runs ?? threshold.recoveries) !== undefined) === true;
}

/** Those of an earlier call may describe another build. */
const RESULT_FILES = [SUMMARY_FILE, FILES.report, FILES.markdown, FILES.junit, FILES.openMetrics];

/** Prepares the directories. `output` is discarded if that fails. */
export function beginSeries(arms: readonly SeriesArm[], output: SeriesExperiment['output']): void {
  try {
    for (const arm of arms) {
      const { dir, series } = arm;
      makeDirectories(dir);
      series.discarded.push(...resumeAttempts(arm, dir));
      for (const file of RESULT_FILES) removeFile(join(dir, file));
      beginEvents(join(dir, MARKERS.events));
    }
  } catch (error) {
    output?.discard();
    throw error;
  }
}

type SeriesRules = Required<
  Pick<Experiment<SeriesArm, SeriesRun>, 'measure' | 'isConclusive' | 'showsFailure' | 'onDiscard'>
>;

/** `knownDefects` are the labels of the violations that need no further evidence. */
export const seriesRules = (arms: readonly SeriesArm[], knownDefects?: ReadonlySet<string>): SeriesRules => ({
  measure: async ({ plan, verdict, context }, _, run) => ({
    verdict,
    events: eventLines(run, verdict.seed, context),
    logs: verdict.runDir === null ? undefined : await readLogs(verdict.runDir, plan, verdict),
  }),
  isConclusive: ({ verdict }) =>
    arms.every(
      (arm) =>
        standsUnderLoad(verdict, arm) ||
        unexpectedIn(verdict, arm.expect ?? []).some((label) => !knownDefects?.has(label)),
    ),
  showsFailure: ({ verdict }, { expect }) =>
    verdictExpecting(verdict, expect).verdict === 'invalid' ||
    evidenceIn(verdict).slos.length > 0 ||
    hasOverdueRecovery(
      verdict,
      arms.flatMap(({ series }) => series.runs),
    ),
  onDiscard: (discarded, { series }) => series.discarded.push(discarded),
});

export const hasFailed = ({ series }: SeriesArm): boolean => series.runs.some(({ verdict }) => verdict === 'invalid');

/** Stores the next run of a series, and returns its verdict as the series counts it. */
export function addRun({ dir, series }: SeriesArm, result: SeriesRun): RunVerdict {
  const verdict = series.add(result.verdict, result.logs);
  // The number of a run changes if the time limit ends an earlier one.
  const events = result.events.replace(/^\d+,/gm, `${series.runs.length},`);
  appendEvents(join(dir, MARKERS.events), events, () => storeSummary(dir, series.interimSummary()));
  return verdict;
}

export async function runSeries({ onRun, ...experiment }: SeriesExperiment): Promise<StopReason> {
  beginSeries(experiment.arms, experiment.output);
  const ended = await runExperiment({
    ...experiment,
    ...seriesRules(experiment.arms),
    // Concurrent clusters raise each other's client latency. That cancels out between arms, but would distort a single
    // series.
    parallel: experiment.parallel ?? (experiment.arms.length === 1 ? 1 : undefined),
    replacesOtherBuilds: true,
    hasFailed: () => experiment.arms.length === 1 && experiment.arms.every(hasFailed),
    onRound(results, run) {
      for (const { arm, result } of results) onRun(addRun(arm, result), run, arm);
    },
  });
  if (ended !== 'all') return ended;
  for (const { dir, series } of experiment.arms) {
    storeSummary(dir, series.summary());
    // An earlier call may have needed more runs.
    for (const [run, name] of runDirectoriesIn(dir)) {
      if (run > series.runs.length) removeResults(join(dir, name));
    }
  }
  return ended;
}
