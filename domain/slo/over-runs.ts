/**
 * The result of an SLO over several runs. A run in which the SLO is unknown could have gone either way, so the SLO is
 * decided only if that makes no difference, or if `unknown_runs` allows leaving such runs out. A run whose verdict is
 * unknown proves nothing good (its fault may have had no effect), but a threshold that it missed stays missed.
 */

import { Distribution } from '../facts/metrics/distribution.ts';
import type { Lag } from '../model/results/lag.ts';
import type { RunVerdict, SloInput, SloResult, SloStatus } from '../model/verdict.ts';
import { doubtAbout, judgeSlo } from './evaluate.ts';
import { samplesOf } from './pooled.ts';
import { type JudgedCluster, judgeRecoveries } from './recoveries/judge.ts';
import { type Slo, UNKNOWN_RUNS } from './slo-file.ts';
import { meetsThreshold } from './threshold.ts';
import { VariantMisses } from './variant-misses.ts';

/** The value, its bounds and its counts are those of the worst run, or of all runs pooled. */
export interface SloOverRuns extends Omit<SloResult, 'scope' | 'status'> {
  /** Number of runs in which the SLO was due, less those that `unknown_runs` left out. */
  readonly runs: number;
  /** Number of runs that missed it. Undefined if the threshold applies to the pooled values. */
  readonly missed?: number;
  /** A variant that missed it in each of its runs, which are still too few to fail it. */
  readonly suspectVariant?: number;
  /** Number of runs in which it was unknown. Undefined if none. */
  readonly unknown?: number;
  /** Undefined if the SLO was due in no run: `runs` is then 0, and `reason` says why. */
  readonly status?: SloStatus | undefined;
}

type EvaluatedRun = SloInput & Pick<RunVerdict, 'verdict' | 'slos' | 'slosLeftOut' | 'isInterrupted'>;

type Named = Pick<SloResult, 'metric' | 'threshold'>;

const isResultOf = ({ name, text }: Slo, { metric, threshold }: Named): boolean =>
  metric === name && threshold === text;

export class MultiRunEvaluator {
  readonly #tallies: readonly SloTally[];
  readonly #allowance: Slo | undefined;
  readonly #variants = new VariantMisses();
  #runs = 0;
  /** Runs whose verdict is unknown, or that say nothing about an SLO that was due. */
  #unknown = 0;

  constructor(slos: readonly Slo[], skipsConfidence = false) {
    this.#allowance = slos.find(({ spec }) => spec === UNKNOWN_RUNS);
    this.#tallies = slos.filter(({ spec }) => spec !== UNKNOWN_RUNS).map((slo) => tallyFor(slo, skipsConfidence));
  }

  /**
   * The run must have been evaluated against the same SLOs. One that `isSelected`, because its plan looked bad, would
   * bias a fraction of the runs, so it counts only for the SLOs that every run must meet, and for those on
   * recoveries, which every shape must meet. Returns its results for the SLOs for which it counts.
   */
  add(run: EvaluatedRun, isSelected = false): SloResult[] {
    this.#runs++;
    this.#variants.add(run);
    const tallies = this.#tallies.filter(({ slo }) => !isSelected || (slo.threshold.runs ?? 1) === 1);
    const areCounted = tallies.map((tally) => tally.add(run));
    if (!run.isInterrupted && (run.verdict === 'unknown' || areCounted.includes(false))) this.#unknown++;
    return run.slos.filter((result) => tallies.some(({ slo }) => isResultOf(slo, result)));
  }

  /** Returns the results in file order, with `unknown_runs` last. */
  end(dropsUnknown = false): SloOverRuns[] {
    const slo = this.#allowance;
    const met = slo !== undefined && meetsThreshold(slo.threshold, this.#unknown);
    const results = this.#tallies.map((tally) => this.#variants.judge(tally.slo, tally.end(met || dropsUnknown)));
    if (slo === undefined) return results;
    const status = met ? 'met' : 'missed';
    return [...results, { metric: slo.name, threshold: slo.text, runs: this.#runs, measured: this.#unknown, status }];
  }
}

function tallyFor(slo: Slo, skipsConfidence: boolean): SloTally {
  if (slo.threshold.recoveries !== undefined) return new RecoveryTally(slo, skipsConfidence);
  return slo.threshold.runs === 'pooled' ? new PooledTally(slo) : new PerRunTally(slo);
}

abstract class SloTally {
  readonly slo: Slo;
  /** Runs in which the SLO was due, and the results of those among them that are no evidence. */
  protected due = 0;
  protected readonly unknown: SloResult[] = [];
  #notDueReason: string | undefined;

  constructor(slo: Slo) {
    this.slo = slo;
  }

  /** Returns false if the SLO was due and the run says nothing about it. */
  add(run: EvaluatedRun): boolean {
    const isThis = (result: Named): boolean => isResultOf(this.slo, result);
    const found = run.slos.find(isThis);
    if (found === undefined) {
      this.#notDueReason ??= run.slosLeftOut?.find(isThis)?.reason;
      return true;
    }
    this.due++;
    const { scope: _, ...result } = found;
    if (this.count(run, result)) return true;
    this.unknown.push({ ...result, reason: result.reason ?? 'the verdict of the run is unknown; see its report' });
    return false;
  }

  /** `dropsUnknown`: the runs that are no evidence may be left out. */
  end(dropsUnknown: boolean): SloOverRuns {
    const { due, unknown } = this;
    if (due === 0) {
      const reason = this.#notDueReason;
      const named = { metric: this.slo.name, threshold: this.slo.text };
      return { ...named, runs: 0, measured: null, ...(reason !== undefined && { reason }) };
    }
    const runs = dropsUnknown && unknown.length < due ? due - unknown.length : due;
    const { status, ...result } = this.decide(runs);
    return { ...result, runs, status, ...(unknown.length > 0 && { unknown: unknown.length }) };
  }

  /** Takes a run in which the SLO was due. Returns whether it is evidence. */
  protected abstract count(run: EvaluatedRun, result: SloResult): boolean;
  /** Judges the SLO over this many runs, of which those that were not counted are unknown. */
  protected abstract decide(runs: number): Omit<SloOverRuns, 'runs' | 'met'>;
}

/** Evaluates each run separately. A given fraction of the runs must meet the threshold. */
class PerRunTally extends SloTally {
  #met = 0;
  #missed = 0;
  #worst: SloResult | undefined;

  protected count({ verdict }: EvaluatedRun, result: SloResult): boolean {
    const { status } = result;
    if (status === 'unknown' || (status === 'met' && verdict === 'unknown')) return false;
    if (status === 'met') this.#met++;
    else this.#missed++;
    const sign = this.slo.threshold.operator.startsWith('<') ? 1 : -1;
    const badness = ({ measured }: SloResult): number => sign * (measured ?? 0);
    if (this.#worst === undefined || badness(result) > badness(this.#worst)) this.#worst = result;
    return true;
  }

  protected decide(runs: number) {
    // The epsilon allows for fractions such as 0.9, which are inexact in floating point.
    const needed = Number(this.slo.threshold.runs ?? 1) * runs - 1e-9;
    const missed = this.#missed;
    const status: SloStatus = this.#met >= needed ? 'met' : runs - missed < needed ? 'missed' : 'unknown';
    return { ...((status === 'unknown' ? this.unknown[0] : this.#worst) as SloResult), missed, status };
  }
}

class RecoveryTally extends SloTally {
  readonly #clusters: JudgedCluster[] = [];
  readonly #skipsConfidence: boolean;

  constructor(slo: Slo, skipsConfidence: boolean) {
    super(slo);
    this.#skipsConfidence = skipsConfidence;
  }

  protected count({ recoveries, verdict, isInterrupted }: EvaluatedRun): boolean {
    this.#clusters.push({ recoveries, verdict: isInterrupted ? 'unknown' : verdict });
    return isInterrupted === true || verdict !== 'unknown';
  }

  protected decide() {
    return judgeRecoveries(this.slo, this.#clusters, this.#skipsConfidence);
  }
}

/** Pools the samples of all runs, including those that never completed, and evaluates them as one. */
class PooledTally extends SloTally {
  readonly #all = new Pool();
  /** Without the runs whose verdict is unknown. */
  readonly #conclusive = new Pool();
  /** Also without the runs in which a stall leaves the SLO unknown. */
  readonly #counted = new Pool();

  protected count(run: EvaluatedRun, result: SloResult): boolean {
    const metric = run.metrics[this.slo.metric];
    if (typeof metric !== 'object' || (run.backlog !== undefined && result.status === 'unknown')) return false;
    const samples = samplesOf(this.slo.metric, metric);
    const late = run.fromPlan?.metrics[this.slo.metric];
    const planned = typeof late === 'object' ? samplesOf(this.slo.metric, late) : samples;
    this.#all.add(samples, planned, run);
    if (run.verdict === 'unknown') return false;
    this.#conclusive.add(samples, planned, run);
    if (doubtAbout(this.slo, run)?.cause === 'stall') return false;
    this.#counted.add(samples, planned, run);
    return true;
  }

  protected decide(runs: number) {
    const conclusive = this.#conclusive.judge(this.slo);
    const isComplete = this.#conclusive.runs === this.due;
    if (conclusive.status === 'missed' || (isComplete && conclusive.status === 'met')) return conclusive;
    const all = this.#all.judge(this.slo);
    if (all.status === 'missed' || (conclusive.status === 'met' && all.status !== 'met')) return all;
    const areUnknownDropped = runs < this.due;
    if (areUnknownDropped) return this.#counted.judge(this.slo);
    const reason = (all.measured === null ? undefined : all.reason) ?? this.unknown[0]?.reason;
    return { ...all, status: 'unknown' as const, reason };
  }
}

/** The samples of several runs: as measured, from the planned sending, and as they could have been without stalls. */
class Pool {
  runs = 0;
  readonly #measured = new Distribution();
  readonly #withoutStalls = new Distribution();
  readonly #fromPlan = new Distribution();
  #stall: string | undefined;
  /** Of the run with the longest latency from the planned sending. */
  #worst: { readonly lag: Lag; readonly ms: number } | undefined;

  add(samples: Distribution, planned: Distribution, { stall, fromPlan }: SloInput): void {
    this.runs++;
    this.#fromPlan.add(planned);
    const ms = planned.read('max').value;
    if (fromPlan !== undefined && ms >= (this.#worst?.ms ?? 0)) this.#worst = { lag: fromPlan.lag, ms };
    if (samples.withoutStalls !== undefined) this.#stall ??= stall;
    this.#measured.add(samples);
    this.#withoutStalls.add(samples.withoutStalls ?? samples);
  }

  judge(slo: Slo): SloResult {
    const { name, metric, spec, statistic = 'count' } = slo;
    if (this.runs === 0) return judgeSlo(slo, { metrics: {} });
    const [{ low }, without] = [this.#measured.read(statistic), this.#withoutStalls.read(statistic).low];
    const withoutStalls = without < low && statistic !== 'count' ? { [name]: without } : undefined;
    const fromPlan = this.#worst && { ...this.#fromPlan.measurements(metric, spec.unit), lag: this.#worst.lag };
    return judgeSlo(slo, {
      ...this.#measured.measurements(metric, spec.unit),
      stall: this.#stall,
      withoutStalls,
      fromPlan,
    });
  }
}
