/** Climbs from a small cluster of a real system to the size in question, as far as the host and the time allow. */
import { type Design, furtherRuns, type Sampled, type Stop, slower } from './design.ts';
import { coresOf, forecast, type Needs, type TimedRun } from './forecast.ts';
import { MIN_SIZES } from './growth.ts';
import { isSameLoad, isSamePoint, type Load, loadOf, valuesOf } from './load.ts';
import { isHostLimit } from './load-limit.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RunSpec } from './run-spec.ts';

/** The ratio of consecutive sizes. */
const STEP = { min: 1.3, max: 5 } as const;
/** The members may have this part of the host. The rest is for hearsay, for bursts, and for errors of the forecast. */
const SHARE = 0.6;
/** Light members overload a host by their number: at a wait of 23%, 198 of them used only 0.8 of two cores. */
const MAX_WAIT = 0.2;
/** Covers the usual tenth that a run needs to spare, and the time to stop a large cluster before it. */
const FALLBACK_MARGIN = 1.25;

export interface Executor {
  /** Includes the time that stored runs took, so that a resumed call makes the same choices. */
  readonly spentMs: number;
  /** Announces about how many runs are left. */
  expect(runs: number): void;
  /** Resolves to the runs that finished before `spentMs` reached the budget. The first must form by `formByMs`. */
  run(spec: RunSpec, runs: number, budgetMs: number, formByMs: number): Promise<TimedRun[]>;
}

/** Members that all wake at once wait for each other on an idle host too, so contention alone is not enough. */
export const strainsHost = (run: MeasuredRun): boolean =>
  isHostLimit(run.limit) || (run.contention !== undefined && coresOf(run) > (SHARE / 2) * run.contention.cores);

/** Whether a run with the long warm-up replaces the same run with the short one. */
export const isWarmBetter = ({ isSteady, spec }: MeasuredRun): boolean => isSteady || spec.ratePerSecond === undefined;

/** Replaces each run by its repeat, if it has one. */
export function withRepeats(runs: readonly TimedRun[]): TimedRun[] {
  // A repeat that the host did not carry has no values, while the first attempt still has its traffic.
  const all = runs.filter(({ spec, limit }) => !(spec.isRepeat && isHostLimit(limit)));
  const repeatOf = (run: TimedRun) => all.find(({ spec }) => spec.isRepeat && isSamePoint(spec, run.spec));
  return [...new Set(all.map((run) => repeatOf(run) ?? run))];
}

export class Climb {
  readonly #design: Design;
  readonly #executor: Executor;
  readonly #asked: Load;
  /** The runs on the way up. The last has the size, the rate and the warm-up from which to go on. */
  readonly #path: TimedRun[] = [];
  readonly #runs = new Set<TimedRun>();
  #hasTriedWarmUp = false;
  /** The size that the time limit ended, and the least that it would have taken beyond its plan. */
  #unfinished = { members: Infinity, overheadMs: 0 };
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
    const runs = withRepeats([...this.#runs].filter(({ spec }) => mode !== 'exact' || sizes.includes(spec.members)));
    const reference = loadOf(this.#specAt(this.#size));
    const limit = ended ?? (isSameLoad(reference, this.#asked) ? undefined : 'cpu');
    if (limit === undefined || target === Infinity) return { runs, reference };
    const { cores, memoryBytes, ...rest } = this.needs(target);
    const faster = (this.#asked.ratePerSecond ?? 1) / (reference.ratePerSecond ?? 1);
    const coresToWaitLess = (host.cores * rest.waitFraction) / MAX_WAIT;
    const neededCores = faster * Math.max(cores / SHARE, Number.isFinite(coresToWaitLess) ? coresToWaitLess : 0);
    const needs = { ...rest, cores: neededCores, memoryBytes: memoryBytes / SHARE };
    return { runs, reference, stop: { limit, point: { ...this.#asked, members: target }, needs, host } };
  }

  needs(members: number, spec = this.#specAt(members)): Needs {
    const { plannedMs } = this.#design;
    const needs = forecast(this.#path, spec, plannedMs);
    if (members < this.#unfinished.members) return needs;
    return { ...needs, runMs: Math.max(needs.runMs, plannedMs(spec) + this.#unfinished.overheadMs) };
  }

  get #size(): number {
    return this.#path.at(-1)?.spec.members ?? 0;
  }

  #specAt(members: number, kind: RunSpec['kind'] = 'crash'): RunSpec {
    return { ...(this.#path.at(-1)?.spec ?? this.#asked), members, kind, endsIdle: this.#design.endsIdle };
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
        this.#executor.expect(
          steps + later + loads.length + Number(isFitted && slower(this.#specAt(goal)) !== undefined),
        );
        // A step that the CPU shortens is worth less than a full one at a lower rate.
        const fullStep = mode === 'fit' ? goal : Math.min(goal, maxMembers, 2 * this.#size);
        if (this.#size > 0 && this.#limitAt(fullStep) === 'cpu' && (await this.#lowerRate('steady'))) continue;
        if (members === undefined)
          return this.#sizesUpTo(goal)
            .map((size) => this.#limitAt(size))
            .find(Boolean);
        // A crash on the way is of use only to an extrapolation.
        const wantsCrash = members === goal || (mode === 'climb' && this.#isOutOfReach(target));
        const hasCrash = wantsCrash && this.#hasTime(this.#specAt(members), 1, this.#followersOf(members));
        const limit = await this.#step(this.#specAt(members, hasCrash ? 'crash' : 'steady'));
        if (limit !== undefined) return limit;
      }
    }
    while (this.#path.slice(-1).some(strainsHost) && (await this.#lowerRate('crash')));
    return undefined;
  }

  /** Runs the next size. Resolves to what ended it early, if anything. */
  async #step(spec: RunSpec): Promise<Stop['limit'] | undefined> {
    const { budgetMs, plannedMs } = this.#design;
    const [fromMs, reservedMs] = [this.#executor.spentMs, Math.max(plannedMs(spec), this.#fallbackMs(spec))];
    const [run] = await this.#run(spec, { reservedMs });
    if (run !== undefined) return void this.#path.push(await this.#settled(run));
    const { spentMs } = this.#executor;
    if (spentMs < budgetMs - reservedMs) return 'start';
    this.#unfinished = { ...spec, overheadMs: spentMs - fromMs - (spentMs < budgetMs ? 0 : plannedMs(spec)) };
    return 'time';
  }

  /** The time to keep for a small size that completes the fit, if this one takes far longer to form than forecast. */
  #fallbackMs(spec: RunSpec): number {
    const { mode, budgetMs, plannedMs } = this.#design;
    if (mode !== 'climb' || this.#path.length !== MIN_SIZES - 1) return 0;
    const fallbackMs = FALLBACK_MARGIN * this.needs(this.#size, this.#specAt(this.#size, 'steady')).runMs;
    const overheadMs = this.needs(spec.members, spec).runMs - plannedMs(spec);
    return this.#executor.spentMs + 2 * overheadMs + fallbackMs <= budgetMs ? fallbackMs : 0;
  }

  /** Whether not even a lower rate is expected to let this size run. */
  #isOutOfReach(members: number): boolean {
    const limit = this.#limitAt(members);
    const fitsIdle = this.needs(members).idleCores <= SHARE * this.#design.host.cores;
    return limit !== undefined && !(limit === 'cpu' && fitsIdle && this.#mayLowerRate);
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
    const { mode, firstSize, host } = this.#design;
    const size = this.#size;
    if (size === 0) return mode === 'fit' || goal <= 1.5 * firstSize ? goal : firstSize;
    const carried = this.#sizesUpTo(goal).filter((each) => this.#limitAt(each) === undefined);
    const end = carried.at(-1);
    if (end === undefined || mode === 'fit') return end;
    // A forecast from afar can be too high, so only a clear excess ends the way to a size that the user insists on.
    if (mode === 'exact' && this.needs(goal).cores > 2 * host.cores && this.#path.length > 1) return undefined;
    // One size does not show whether a member's cost grows with the cluster, so the host must survive it if it does.
    const safe = this.#path.length > 1 ? end : size * Math.sqrt(host.cores / this.needs(size).cores);
    const even = carried.find((each) => each + 0.5 >= size * (end / size) ** (1 / stepsBetween(size, end))) ?? end;
    return carried.findLast((each) => each <= Math.min(even, safe)) ?? carried[0];
  }

  /** Returns what a run of this size is forecast to exceed. A size that the user insists on may fill the host. */
  #limitAt(members: number): Stop['limit'] | undefined {
    const { mode, host, maxMembers, sizes } = this.#design;
    if (members > maxMembers) return 'backend';
    const [{ cores, memoryBytes, waitFraction }, share] = [
      this.needs(members),
      mode !== 'climb' && sizes.includes(members) ? 1 : SHARE,
    ];
    if (memoryBytes > share * host.memoryBytes) return 'memory';
    // The crash is given up before a size that is wanted.
    const shortest = this.#specAt(members, sizes.includes(members) ? 'steady' : 'crash');
    if (!this.#hasTime(shortest, 1, this.#followersOf(members))) return 'time';
    const isStrained = mode === 'climb' && (waitFraction > MAX_WAIT || this.#path.slice(-1).some(strainsHost));
    return isStrained || cores > share * host.cores ? 'cpu' : undefined;
  }

  /** Counts the runs without a crash for which time must remain after this size. */
  #followersOf(members: number): number {
    const { target, loads } = this.#design;
    // Each state needs its own fit.
    const needsSizes = this.#path.length < MIN_SIZES - 1 || valuesOf(loads, (load) => load.preloadKeys).length > 1;
    return Math.min(2, loads.length - 1) + Number(members < target && needsSizes);
  }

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
    // On an overloaded host, traffic varies whatever the warm-up.
    if (run.isSteady || run.isOverloaded || run.limit || this.#hasTriedWarmUp) return run;
    if (plannedMs(spec) === plannedMs(run.spec) || !this.#hasTime(spec)) return run;
    this.#hasTriedWarmUp = true;
    const [warm] = await this.#run(spec);
    if (warm === undefined) return run;
    const isBetter = isWarmBetter(warm);
    this.#runs.delete(isBetter ? run : warm);
    return isBetter ? warm : run;
  }

  /** Runs the other points and the repeats, in the order of their use, while there is time. */
  async #complete(): Promise<void> {
    const { sizes, runs, loads, mode } = this.#design;
    const open = furtherRuns(this.#design, this.#path, [...this.#runs]);
    const repeated = [...this.#path.map(({ spec }) => spec), ...open].filter(
      (spec) =>
        (sizes.includes(spec.members) || (mode === 'climb' && spec.members === this.#size)) &&
        !spec.isRepeat &&
        (spec.kind === 'crash' || loads.some((load) => isSameLoad(load, spec))),
    );
    let left = open.length + repeated.length * (runs.max - 1) + this.#design.laterRuns;
    for (const spec of open) {
      this.#executor.expect(left--);
      // A host that overloads a repeat too is likely to stay busy.
      if (spec.isRepeat && [...this.#runs].some((run) => run.spec.isRepeat && run.isOverloaded)) continue;
      // Without its crash, a further size still gives the steady state. A repeat must not lose values.
      const affordable = spec.isRepeat || this.#hasTime(spec) ? spec : ({ ...spec, kind: 'steady' } as const);
      if (this.#hasTime(affordable)) await this.#run(affordable);
    }
    this.#executor.expect(left);
    for (const spec of runs.max > 1 ? repeated : []) {
      if (runs.min > 1) await this.#run(spec, { runs: runs.min, isRequired: true });
      else if (this.#hasTime(spec, runs.max - 1)) await this.#run(spec, { runs: runs.max });
    }
  }

  /**
   * Without the first run there is no answer, so only the user's limit ends it. A cluster that has not formed when
   * `reservedMs` are left is given up.
   */
  async #run(
    spec: RunSpec,
    { runs = 1, isRequired = this.#runs.size === 0, reservedMs = this.#design.plannedMs(spec) } = {},
  ) {
    const budgetMs = isRequired && !this.#design.isLimited ? Infinity : this.#design.budgetMs;
    const finished = await this.#executor.run(spec, runs, budgetMs, budgetMs - reservedMs);
    for (const run of finished) this.#runs.add(run);
    return finished;
  }
}

const stepsBetween = (from: number, to: number): number =>
  to > from ? Math.ceil(Math.log(to / from) / Math.log(STEP.max) - 1e-9) : 0;
