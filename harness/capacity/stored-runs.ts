/** Answers a question from the runs that another version of hearsay stored, and executes none. */

import { join } from 'node:path';
import type { Plan } from '../../domain/model/plan.ts';
import { loadAndFaultsOf } from '../../domain/slo/conditions.ts';
import { describeSubject } from '../../domain/slo/summary.ts';
import { strengthOf } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';
import { formatDuration, names } from '../../util/format.ts';
import { readText } from '../app/execution/files.ts';
import { migratePhases, migrateRunSpec, type StoredCapacityRun } from '../migrations/capacity.ts';
import { parsePlan } from '../plan/read-plan.ts';
import { FILES } from '../run/store/store.ts';
import { isWarmBetter, strainsHost, withRepeats } from './climb.ts';
import type { Design, Sampled } from './design.ts';
import { type ReadOnlyDirectory, runDirectoryOf } from './directory.ts';
import { forecast, type TimedRun } from './forecast.ts';
import { dataWorkloads, distinctLoads, isSameLoad, type Load, loadOf, pointText } from './load.ts';
import { measureStored } from './measured-run.ts';
import type { PhasedPlan, RunSpec, SystemSetup } from './run-spec.ts';
import { timersOf } from './system-phases.ts';
import { systemPlan } from './system-plan.ts';
import { elapsedMsOf, type FailedRun, type RunSource } from './system-runs.ts';

const HINT = 'repeat the flags of the earlier call, or choose a new directory with --out';

type StoredRun = StoredCapacityRun & { readonly directory: string };

const keyOf = (spec: RunSpec): string => runDirectoryOf('', spec, 0);
const hasSameData = (a: Load, b: Load): boolean => isSameLoad({ ...a, ratePerSecond: b.ratePerSecond }, b);

/** By size, and at each size the heaviest load first, as a climb runs them. */
const inOrder = ({ spec: a }: StoredRun, { spec: b }: StoredRun): number =>
  a.members - b.members ||
  (b.preloadKeys ?? 0) - (a.preloadKeys ?? 0) ||
  (b.ratePerSecond ?? 0) - (a.ratePerSecond ?? 0) ||
  (b.messageBytes ?? 0) - (a.messageBytes ?? 0);

export class StoredRuns implements RunSource {
  readonly measured = new Map<string, TimedRun>();
  readonly failed = new Map<string, FailedRun>();
  readonly #setup: SystemSetup;
  readonly #seed: string;
  readonly #cluster: string;
  readonly #stored: readonly StoredRun[];

  /** Rejects with a UserError if a plan is damaged. */
  static async open({ version, runs, environment }: ReadOnlyDirectory, setup: SystemSetup, seed: string) {
    const stored: StoredRun[] = [];
    for (const each of runs) {
      const path = join(each.directory, FILES.plan);
      const plan = await parsePlan(readText(path, "the run's plan"), path, setup.subject.registry.catalog);
      stored.push({ ...each, version, plan, spec: migrateRunSpec({ ...each, version, plan }) });
    }
    return new StoredRuns(stored.sort(inOrder), setup, seed, environment.cluster);
  }

  private constructor(stored: readonly StoredRun[], setup: SystemSetup, seed: string, cluster: string) {
    this.#stored = stored;
    this.#setup = setup;
    this.#seed = seed;
    this.#cluster = cluster;
  }

  expect(): void {
    // No run is executed, so there is no progress to show.
  }

  /** Rejects with a UserError if there is no such run, since a search would take that for a limit of the system. */
  async run(spec: RunSpec): Promise<TimedRun[]> {
    const runs = this.#withSpec(spec);
    if (runs.length === 0 && spec.kind !== 'catch-up') throw this.#lacks(pointText(spec));
    return runs.map((each) => this.#measure(each));
  }

  planOf(spec: RunSpec): PhasedPlan {
    return this.#phased(this.#withSpec(spec)[0] as StoredRun);
  }

  /** Takes all runs that bear on the question. Which ones a climb would choose depends on the host. */
  async sample({ mode, sizes, loads, plannedMs }: Design) {
    const asked = loads.at(-1) ?? {};
    const isRelevant = ({ spec, directory }: StoredRun): boolean =>
      // Those that are measured already belong to the search for the highest rate.
      !this.measured.has(directory) &&
      (spec.kind === 'crash' || spec.kind === 'steady') &&
      (mode === 'climb' || sizes.includes(spec.members)) &&
      loads.some((load) => hasSameData(spec, load)) &&
      (spec.ratePerSecond === undefined) === (asked.ratePerSecond === undefined) &&
      (spec.ratePerSecond ?? 0) <= (asked.ratePerSecond ?? 0);
    const relevant = this.#stored.filter(isRelevant);
    if (!relevant.some(({ spec }) => isSameLoad(spec, asked)))
      throw this.#lacks(pointText({ ...asked, members: mode === 'climb' ? 0 : (sizes[0] ?? 0) }) || 'no load');
    const runs = withRepeats(withBetterWarmUp(relevant.map((each) => this.#measure(each))));
    const path = runs.filter(({ spec }) => hasSameData(spec, asked));
    const largest = path.filter(({ spec }) => spec.members === path.at(-1)?.spec.members);
    const top = largest.find((run) => !strainsHost(run)) ?? largest[0];
    const sampled: Sampled = { runs, reference: loadOf(top?.spec ?? asked) };
    const runMsAt = (members: number): number => forecast(path, { ...asked, members, kind: 'crash' }, plannedMs).runMs;
    return { sampled, runMsAt };
  }

  #withSpec(spec: RunSpec): StoredRun[] {
    return this.#stored.filter((each) => keyOf(each.spec) === keyOf(spec));
  }

  #lacks(what: string): UserError {
    const loads = distinctLoads(this.#stored.map(({ spec }) => spec)).map((load) => pointText(load) || 'no load');
    const problem = `another version of hearsay stored these runs, and none has ${what}`;
    return new UserError(problem, `runs with ${names(loads, 4)}`, HINT);
  }

  #measure(stored: StoredRun): TimedRun {
    const { spec, directory } = stored;
    return this.measured.getOrInsertComputed(directory, () => ({
      ...measureStored(this.#setup, this.#phased(stored), { spec, directory, cluster: this.#cluster }),
      elapsedMs: elapsedMsOf(directory),
    }));
  }

  /** Throws a UserError if the run is of other options, which the report would claim for its values. */
  #phased(stored: StoredRun): PhasedPlan {
    const { spec, run, directory } = stored;
    const planned = systemPlan(this.#setup, spec, `${this.#seed}-${run}`, run);
    const [then, now] = [conditionsOf(stored.plan), conditionsOf(planned.plan)];
    const changed = Object.keys({ ...then, ...now }).find((key) => then[key] !== now[key]);
    const refusal = (difference: string) =>
      new UserError(`a stored run has other settings (${difference})`, directory, HINT);
    if (changed !== undefined) throw refusal(`${changed}: ${then[changed] ?? 'none'} → ${now[changed] ?? 'none'}`);
    const { declaredMs, longestMs, periodMs } = timersOf(this.#setup, spec.members);
    const phased = migratePhases(stored, { phases: planned.phases, declaredMs, syncScale: periodMs / longestMs });
    const [steadyMs, plannedMs] = [phased.phases.steadyMs, planned.phases.steadyMs];
    // Any length but whole seconds shows that the adapter had other timers, so that the phases are unknown.
    const isPlausible = this.#setup.options.time === undefined && steadyMs > 0 && steadyMs % 1000 === 0;
    if (steadyMs === plannedMs || isPlausible) return phased;
    throw refusal(`--time: ${formatDuration(Math.max(0, steadyMs))} → ${formatDuration(plannedMs)}`);
  }
}

/** What the options decide of a plan, without the times and the load that its specification does. */
function conditionsOf(plan: Plan): Record<string, string | undefined> {
  const loss = plan.faults.find(({ type }) => type === 'loss');
  return {
    ...describeSubject(plan, undefined),
    ...loadAndFaultsOf({ ...plan, faults: [], workloads: [] }),
    seed: plan.seed,
    workloads: dataWorkloads(plan.workloads.map(({ name }) => name)).join(', ') || undefined,
    loss: loss && strengthOf(loss),
    'congestion control': plan.network.congestionControl,
  };
}

/** Of a run and its repetition with the long warm-up, only one gives values. */
function withBetterWarmUp(runs: readonly TimedRun[]): TimedRun[] {
  const pairs = Map.groupBy(runs, ({ spec }) => keyOf({ ...spec, awaitsTimers: undefined }));
  return [...pairs.values()].flatMap((alike) => {
    const warm = alike.find(({ spec }) => spec.awaitsTimers);
    if (warm === undefined || alike.every(({ spec }) => spec.awaitsTimers)) return alike;
    return alike.filter(({ spec }) => Boolean(spec.awaitsTimers) === isWarmBetter(warm));
  });
}
