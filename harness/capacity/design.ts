/**
 * Chooses the runs of a real system. It climbs from a small cluster to the size in question, as far as the host and the
 * time allow, and then adds the runs that the model needs for the rest.
 */
import { coresOf, forecast, type Needs, type Resources, type TimedRun } from './forecast.ts';
import { MIN_SIZES } from './growth.ts';
import { isSameLoad, isSamePoint, type Load, loadOf, type Point, roundTo, valuesOf } from './load.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RunSpec } from './system-plan.ts';

/** The sizes on the way. Few and round ones let a later call reuse their runs, and divide evenly among regions. */
export const STEPS = [3, 4, 6, 9, 12, 18, 24, 30, 36, 48, 60, 72, 96, 120, 150, 198];
/** The ratio of consecutive sizes. */
const STEP = { min: 1.3, max: 5 } as const;
/** The members may have this part of the host. The rest is for hearsay, for bursts, and for errors of the forecast. */
const SHARE = 0.6;
const RATE_STEP = 3;
export const MAX_RATE_REACH = 10;
/** An extrapolation gets this many sizes, if there is time. */
const FITTED_SIZES = 4;

export interface Design {
  /** The sizes that are wanted, ascending. */
  readonly sizes: readonly number[];
  /** The largest size for which an answer is wanted. */
  readonly target: number;
  /** The loads that were asked for, the heaviest last. */
  readonly loads: readonly Load[];
  /** `climb` may stop at any size, `fit` runs only `sizes`, and `exact` also runs every load at each of them. */
  readonly mode: 'climb' | 'fit' | 'exact';
  /** Those of `STEPS` that the plan and the backend allow. */
  readonly steps: readonly number[];
  readonly firstSize: number;
  readonly maxMembers: number;
  readonly host: Resources;
  readonly budgetMs: number;
  /** The runs of each wanted point. Those beyond `min` need time to spare. */
  readonly runs: { readonly min: number; readonly max: number };
  /** How many runs of the largest size the caller adds afterwards. */
  readonly laterRuns: number;
  plannedMs(spec: RunSpec): number;
}

/** Why the point in question did not run, and what it would take. */
export interface Stop {
  readonly limit: 'cpu' | 'memory' | 'time' | 'backend' | 'start';
  readonly point: Point;
  readonly needs: Needs;
  readonly host: Resources;
}

export interface Sampled {
  readonly runs: readonly MeasuredRun[];
  /** The heaviest load, at the rate that the host carried in the largest cluster. */
  readonly reference: Load;
  readonly stop?: Stop | undefined;
}

export interface Executor {
  /** Includes the time that stored runs took, so that a resumed call makes the same choices. */
  readonly spentMs: number;
  /** Announces about how many runs are left. */
  expect(runs: number): void;
  /** Resolves to the runs that finished before `spentMs` reached the budget. */
  run(specs: readonly RunSpec[], runs: number, budgetMs: number): Promise<TimedRun[]>;
}

/** Members that all wake at once wait for each other on an idle host too, so contention alone is not enough. */
const strainsHost = (run: MeasuredRun): boolean =>
  run.limit?.by === 'host' ||
  run.limit?.by === 'hearsay' ||
  (run.contention !== undefined && coresOf(run) > (SHARE / 2) * run.contention.cores);

export class Climb {
  readonly #design: Design;
  readonly #executor: Executor;
  readonly #asked: Load;
  /** The runs on the way up. The last has the size, the rate and the warm-up from which to go on. */
  readonly #path: TimedRun[] = [];
  readonly #runs = new Set<TimedRun>();
  #hasTriedWarmUp = false;
  #mayLowerRate: boolean;

  constructor(design: Design, executor: Executor) {
    this.#design = design;
    this.#executor = executor;
    this.#asked = design.loads.at(-1) ?? {};
    this.#mayLowerRate = design.mode !== 'exact';
  }

  async sample(): Promise<Sampled> {
    const { mode, sizes, target, host } = this.#design;
    const ended = await this.#ascend();
    if (this.#size > 0) await this.#complete();
    const all = [...this.#runs].filter(({ spec }) => mode !== 'exact' || sizes.includes(spec.members));
    const repeatOf = (run: TimedRun) => all.find(({ spec }) => spec.isRepeat && isSamePoint(spec, run.spec));
    const runs = [...new Set(all.map((run) => repeatOf(run) ?? run))];
    const reference = loadOf(this.#specAt(this.#size));
    const limit = ended ?? (isSameLoad(reference, this.#asked) ? undefined : 'cpu');
    if (limit === undefined || target === Infinity) return { runs, reference };
    const { cores, memoryBytes, runMs } = this.needs(target);
    const faster = (this.#asked.ratePerSecond ?? 1) / (reference.ratePerSecond ?? 1);
    const needs = { cores: (faster * cores) / SHARE, memoryBytes: memoryBytes / SHARE, runMs };
    return { runs, reference, stop: { limit, point: { ...this.#asked, members: target }, needs, host } };
  }

  needs(members: number, spec = this.#specAt(members)): Needs {
    return forecast(this.#path, spec, this.#design.plannedMs);
  }

  get #size(): number {
    return this.#path.at(-1)?.spec.members ?? 0;
  }

  #specAt(members: number, kind: RunSpec['kind'] = 'crash'): RunSpec {
    return { ...(this.#path.at(-1)?.spec ?? this.#asked), members, kind };
  }

  /** Resolves to what kept it from the largest size that is wanted. */
  async #ascend(): Promise<Stop['limit'] | undefined> {
    const { sizes, target, mode, loads, runs, laterRuns, maxMembers } = this.#design;
    for (const goal of sizes) {
      while (this.#size < goal) {
        const members = this.#nextSize(goal);
        const steps = mode === 'fit' ? 0 : stepsBetween(members ?? goal, Math.min(goal, maxMembers));
        const isFitted = target > Math.min(maxMembers, sizes.at(-1) ?? 0);
        const later = sizes.filter((size) => size > goal).length + sizes.length * (runs.max - 1) + laterRuns;
        this.#executor.expect(steps + later + loads.length + Number(isFitted));
        // A step that the CPU shortens is worth less than a full one at a lower rate.
        const fullStep = mode === 'fit' ? goal : Math.min(goal, maxMembers, 2 * this.#size);
        if (this.#size > 0 && this.#limitAt(fullStep) === 'cpu' && (await this.#lowerRate('steady'))) continue;
        if (members === undefined)
          return this.#sizesUpTo(goal)
            .map((size) => this.#limitAt(size))
            .find(Boolean);
        // A crash on the way is of use only to an extrapolation.
        const hasCrash = members === goal || (mode === 'climb' && this.#limitAt(target) !== undefined);
        const [run] = await this.#run(this.#specAt(members, hasCrash ? 'crash' : 'steady'));
        if (run === undefined) return this.#executor.spentMs < this.#design.budgetMs ? 'start' : 'time';
        this.#path.push(await this.#settled(run));
      }
    }
    while (this.#path.slice(-1).some(strainsHost) && (await this.#lowerRate('crash')));
    return undefined;
  }

  #sizesUpTo(goal: number): number[] {
    const { mode, steps } = this.#design;
    return [
      ...steps.filter((size) => mode !== 'fit' && size >= STEP.min * this.#size && STEP.min * size <= goal),
      goal,
    ];
  }

  /** Divides the way into equal steps, and shortens the next one to what the host carries. */
  #nextSize(goal: number): number | undefined {
    const { mode, firstSize } = this.#design;
    const size = this.#size;
    if (size === 0) return mode === 'fit' || goal <= 1.5 * firstSize ? goal : firstSize;
    const carried = this.#sizesUpTo(goal).filter((each) => this.#limitAt(each) === undefined);
    const end = carried.at(-1);
    if (end === undefined || mode === 'fit') return end;
    // The cost of a member can only grow, so no further step would make room for the goal.
    if (mode === 'exact' && end < goal && this.#path.length > 1) return undefined;
    // One size does not show whether a member's cost grows with the cluster, so the host must survive it if it does.
    const safe = this.#path.length > 1 ? end : size * Math.sqrt(this.#design.host.cores / this.needs(size).cores);
    const even = carried.find((each) => each + 0.5 >= size * (end / size) ** (1 / stepsBetween(size, end))) ?? end;
    return carried.findLast((each) => each <= Math.min(even, safe)) ?? carried[0];
  }

  /** Returns what a run of this size is forecast to exceed. A size that the user insists on may fill the host. */
  #limitAt(members: number): Stop['limit'] | undefined {
    const { mode, host, maxMembers, target, loads } = this.#design;
    if (members > maxMembers) return 'backend';
    const [{ cores, memoryBytes }, share] = [this.needs(members), mode === 'climb' ? SHARE : 1];
    if (memoryBytes > share * host.memoryBytes) return 'memory';
    const followers = Math.min(2, loads.length - 1) + Number(members < target);
    if (!this.#hasTime(this.#specAt(members), 1, followers)) return 'time';
    const isStrained = mode === 'climb' && this.#path.slice(-1).some(strainsHost);
    return isStrained || cores > share * host.cores ? 'cpu' : undefined;
  }

  /** `followers` counts the runs without a crash for which time must remain. */
  #hasTime(spec: RunSpec, runs = 1, followers = 0): boolean {
    const { budgetMs, laterRuns } = this.#design;
    const largest = Math.max(spec.members, this.#size);
    const reservedMs = (followers + laterRuns) * this.needs(largest, this.#specAt(largest, 'steady')).runMs;
    return this.#executor.spentMs + 1.1 * runs * this.needs(spec.members, spec).runMs + reservedMs <= budgetMs;
  }

  /** Repeats the last size at a lower rate, and goes on with that rate if it relieves the host. */
  async #lowerRate(kind: RunSpec['kind']): Promise<boolean> {
    const [last, spec] = [this.#path.at(-1), slower(this.#specAt(this.#size, kind))];
    if (!this.#mayLowerRate || last === undefined || spec === undefined || !this.#hasTime(spec)) return false;
    if (MAX_RATE_REACH * spec.ratePerSecond < (this.#asked.ratePerSecond ?? 0)) return false;
    const [run] = await this.#run(spec);
    // A saturated cluster uses all CPU at either rate.
    const helps =
      run && (last.limit || STEP.min * coresOf(run) < coresOf(last) || (strainsHost(last) && !strainsHost(run)));
    if (helps) this.#path.push(run);
    this.#mayLowerRate = Boolean(helps);
    return this.#mayLowerRate;
  }

  /** Tries the long warm-up once. Under load, traffic may grow with the stored data, which no warm-up ends. */
  async #settled(run: TimedRun): Promise<TimedRun> {
    const [spec, { plannedMs }] = [{ ...run.spec, awaitsTimers: true }, this.#design];
    if (run.isSteady || run.limit || this.#hasTriedWarmUp) return run;
    if (plannedMs(spec) === plannedMs(run.spec) || !this.#hasTime(spec)) return run;
    this.#hasTriedWarmUp = true;
    const [warm] = await this.#run(spec);
    if (warm === undefined) return run;
    const isBetter = warm.isSteady || spec.ratePerSecond === undefined;
    this.#runs.delete(isBetter ? run : warm);
    return isBetter ? warm : run;
  }

  /** Runs the other points and the repeats, in the order of their use, while there is time. */
  async #complete(): Promise<void> {
    const { sizes, runs, loads } = this.#design;
    const open = this.#otherPoints();
    const repeated = [...this.#path.map(({ spec }) => spec), ...open].filter(
      (spec) =>
        (sizes.includes(spec.members) || spec.members === this.#size) &&
        !spec.isRepeat &&
        (spec.kind === 'crash' || loads.some((load) => isSameLoad(load, spec))),
    );
    let left = open.length + repeated.length * (runs.max - 1) + this.#design.laterRuns;
    for (const spec of open) {
      this.#executor.expect(left--);
      if (this.#hasTime(spec)) await this.#run(spec);
    }
    this.#executor.expect(left);
    for (const spec of runs.max > 1 ? repeated : []) {
      if (runs.min > 1) await this.#run(spec, runs.min, Infinity);
      else if (this.#hasTime(spec, runs.max - 1)) await this.#run(spec, runs.max);
    }
  }

  #otherPoints(): RunSpec[] {
    const { mode, sizes, target, loads, steps, runs } = this.#design;
    const top = this.#specAt(this.#size, 'steady');
    const wanted = sizes.filter((size) => size <= top.members);
    const isFitted = mode !== 'exact' && target > top.members;
    const ran = valuesOf(this.#path, ({ spec }) => spec.members);
    const added: number[] = [];
    // Contention spoils the times of the largest size, which are then fitted too.
    const needsSizes = mode === 'climb' && (isFitted || this.#path.at(-1)?.contention !== undefined);
    for (const part of needsSizes ? [0.5, 0.75, 0.34, 0.25] : []) {
      const size = steps.findLast((each) => each <= part * top.members);
      if (size && ran.length + added.length < FITTED_SIZES && ![...ran, ...added].includes(size)) added.push(size);
    }
    const answered =
      mode === 'exact' ? wanted : valuesOf([...wanted, ...(isFitted ? [...ran, ...added] : [])], (size) => size);
    const otherLoadsAt = (members: number): RunSpec[] =>
      loads.slice(0, -1).map((load) => {
        const ratePerSecond = load.ratePerSecond && Math.min(load.ratePerSecond, top.ratePerSecond ?? Infinity);
        return { ...top, ...load, ratePerSecond, members };
      });
    // A second rate separates the idle cost from that of the messages.
    const lowRate = isFitted || !isSameLoad(top, this.#asked) ? slower(top) : undefined;
    const byOtherLoads = answered.map(otherLoadsAt);
    const [third, ...further] = added.map((size) => this.#specAt(size));
    // Each load first gets the sizes that a fit needs: the largest, and the two that take the least time.
    const needed = [
      ran.length < MIN_SIZES ? third : undefined,
      byOtherLoads.at(-1),
      ...byOtherLoads.slice(0, MIN_SIZES - 1),
    ];
    const all = [...needed, lowRate, third, further, ...byOtherLoads].flatMap((each) => each ?? []);
    const done = [...this.#runs].map(({ spec }) => spec);
    // Something else overloaded the host during these, which leaves them without times.
    const disturbed = this.#path.filter(
      (run) =>
        runs.max === 1 && run.isOverloaded && !run.contention && !run.limit && answered.includes(run.spec.members),
    );
    return [
      ...all.filter((spec, at) => ![...done, ...all.slice(0, at)].some((other) => isSamePoint(other, spec))),
      ...disturbed.toReversed().map(({ spec }) => ({ ...spec, isRepeat: true })),
    ];
  }

  /** The first run has no time limit, since without it there is no answer. */
  async #run(spec: RunSpec, runs = 1, budgetMs = this.#runs.size === 0 ? Infinity : this.#design.budgetMs) {
    const finished = await this.#executor.run([spec], runs, budgetMs);
    for (const run of finished) this.#runs.add(run);
    return finished;
  }
}

const stepsBetween = (from: number, to: number): number =>
  to > from ? Math.ceil(Math.log(to / from) / Math.log(STEP.max) - 1e-9) : 0;

/** Below one message a second, a steady state has too few of them. */
function slower(spec: RunSpec) {
  const ratePerSecond = Math.max(1, roundTo(2, (spec.ratePerSecond ?? 0) / RATE_STEP));
  return 2 * ratePerSecond <= (spec.ratePerSecond ?? 0) ? { ...spec, ratePerSecond } : undefined;
}
