/** Decides one scenario from the runs that have finished, and says which further runs would be worth having. */
import { type Expectation, expectationLabel } from '../../../domain/model/results/expectation.ts';
import { PRIORITIES, RUNS } from '../../../domain/slo/decision/levels.ts';
import { completedRuns, hasOverdueRecovery } from '../../../domain/slo/interrupted-runs.ts';
import { toleratesUnknownRuns } from '../../../domain/slo/outcome.ts';
import type { SloOverRuns } from '../../../domain/slo/over-runs.ts';
import type { JudgedFailure, Summary } from '../../../domain/slo/summary.ts';
import { VARIANT_COUNT } from '../../plan/variants.ts';
import { compareRuns, hasRegression } from '../multi-run/comparison.ts';
import type { ComparedRuns, OpenFailure } from '../multi-run/comparison-result.ts';
import { describeChange } from '../multi-run/comparison-text.ts';
import type { RunSeries } from '../multi-run/run-series.ts';
import { judgeUnknownRuns, judgeViolations, unexpectedIn } from './judge-failures.ts';
import type { SharedEvidence } from './shared-evidence.ts';
import type { Counts, Track, TrackRuns, Want } from './track.ts';

export interface ScenarioRules {
  /** What runs whatever the results, the most valuable first. */
  readonly planned: readonly Want[];
  /** The most runs of each build for the comparison, and of the new one for SLOs. */
  readonly maxRuns: number;
  readonly maxSloRuns: number;
  /** The same for a weak suspicion or a flaky failure. Defaults to `maxRuns`. */
  readonly maxSpareRuns?: number | undefined;
  /** Whether further runs may still start for an SLO. */
  hasTimeForSlos(): boolean;
  readonly expect: readonly Expectation[];
  readonly acceptsOldFailures?: boolean | undefined;
  readonly failsOnFlaky?: boolean | undefined;
  readonly allowRegression?: boolean | undefined;
  /** The planned runs end at a violation, once a few show whether the old build has it too. */
  readonly stopsAtViolation?: boolean | undefined;
  /** The same plan gives the same run. */
  readonly isDeterministic?: boolean | undefined;
}

interface Sides {
  readonly before?: RunSeries | undefined;
  readonly after: RunSeries;
}

interface Decision {
  readonly wants: readonly Want[];
  readonly hasFailed: boolean;
  readonly whyFailed?: string | undefined;
  missingRuns(): number;
  readonly failures: readonly OpenFailure[];
}

/** The pairs that a finding may have under way. */
const STEP = 4;
/** The first runs of each build with a failing plan. */
const REPEATS = { before: 2, after: 6 };

export class ScenarioTrack implements Track {
  readonly runs: TrackRuns;
  readonly #rules: ScenarioRules;
  readonly #shared: SharedEvidence;
  /** By failure: the run after which its plan is repeated. */
  readonly #repeatsFrom = new Map<string, number>();
  #sides: Sides;
  #loggedByBoth = (): string[] => [];
  #decided: { readonly key: string; readonly decision: Decision } | undefined;

  constructor(sides: Sides, rules: ScenarioRules, runs: TrackRuns, shared: SharedEvidence) {
    [this.#sides, this.#rules, this.runs, this.#shared] = [sides, rules, runs, shared];
  }

  wants(): readonly Want[] {
    return this.#decision().wants;
  }

  hasFailed(): boolean {
    return this.#decision().hasFailed;
  }

  whyFailed(): string | undefined {
    return this.#decision().whyFailed;
  }

  missingRuns(): number {
    return this.#decision().missingRuns();
  }

  /** Goes on without the old build. */
  dropControl(): void {
    this.#sides = { after: this.#sides.after };
    this.#sides.after.expectOnly(this.#rules.expect);
  }

  /**
   * Records the result in the new build's series. `whyEnded` says why a scenario that is undecided got no more runs.
   * `isOverdue`: a run that the time limit ended had taken far longer than the others.
   */
  conclude(whyEnded: string | undefined, isOverdue = false): void {
    const { failures: judged, missingRuns, hasFailed } = this.#decision();
    const failures = judged.map(({ priority: _, ...failure }) => failure);
    const isKept = ({ status }: JudgedFailure) => status === 'known' || !this.#rules.failsOnFlaky;
    this.#accept(failures.filter(isKept));
    const undecided = failures.find(({ status }) => status === 'undecided');
    const doubt = undecided && `too few runs repeated a failure (${undecided.text})`;
    const shortfall = hasFailed || missingRuns() === 0 ? undefined : [doubt, whyEnded].filter(Boolean).join('; ');
    this.#sides.after.record({ ...(failures.length > 0 && { failures }), ...(shortfall && { shortfall }) });
    if (!failures.every(isKept)) this.#sides.after.record({ toleratesUnknown: undefined });
    const { before, after } = this.#sides;
    const slow = after.runs.findIndex((run) => hasOverdueRecovery(run, [...(before?.runs ?? []), ...after.runs]));
    if (slow >= 0) this.#recordOverdue(failures, whyEnded, 'a recovery took far longer than the others', slow + 1);
    else if (isOverdue)
      this.#recordOverdue(failures, whyEnded, 'a cluster ran far longer than the others', after.runs.length + 1);
  }

  /** Like one unknown run, it is flaky. But it may be the slow cluster that a measured scenario looks for. */
  #recordOverdue(failures: readonly JudgedFailure[], whyEnded: string | undefined, text: string, run: number): void {
    const [{ before, after }, { acceptsOldFailures, failsOnFlaky, planned }] = [this.#sides, this.#rules];
    const isMeasured = planned.some(({ priority }) => priority === 'measurement');
    const runs = Math.max(run, after.runs.length);
    const counts = { before: { count: 0, runs: before?.runs.length ?? 0 }, after: { count: 1, runs } };
    if (before && acceptsOldFailures && !failsOnFlaky && !isMeasured)
      after.record({ failures: [...failures, { status: 'flaky', text, run, ...counts }] });
    else after.record({ shortfall: `${text}; ${whyEnded ?? 'the time limit ended it'}` });
  }

  #decision(): Decision {
    const { before, after } = this.#sides;
    const keyOf = (failures = 0): string =>
      [
        before?.runs.length,
        after.runs.length,
        failures && this.#shared.oldFailures.size,
        this.#loggedByBoth().length,
      ].join();
    if (this.#decided?.key !== keyOf(this.#decided?.decision.failures.length)) {
      const counts = { before: completedRuns(before?.runs ?? []).length, after: completedRuns(after.runs).length };
      const decision = this.#decide(counts);
      this.#decided = { key: keyOf(decision.failures.length), decision };
    }
    return this.#decided.decision;
  }

  #decide(counts: Counts): Decision {
    const { planned, allowRegression, stopsAtViolation } = this.#rules;
    const { before, after } = this.#sides;
    const failures = this.#judgeFailures();
    this.#shareLogs();
    const summary = after.interimSummary();
    const forBuilds = (wants: readonly Want[]): Want[] => wants.map((want) => (before ? want : { ...want, before: 0 }));
    const invalid = summary.runs.findIndex(({ verdict }) => verdict === 'invalid') + 1;
    if (invalid > 0) {
      const last = stopsAtViolation ? Math.max(invalid, RUNS.toDismiss) : Infinity;
      const wants = planned.map((want) => ({
        ...want,
        before: Math.min(last, want.before),
        after: Math.min(last, want.after),
      }));
      return { wants: forBuilds(wants), hasFailed: true, missingRuns: () => 0, failures };
    }
    // Runs that are under way anyway may settle what looks open before them.
    const isDue = (want: Want): boolean => PRIORITIES.indexOf(want.priority) <= PRIORITIES.indexOf('measurement');
    const isComplete = forBuilds(planned)
      .filter(isDue)
      .every((want) => counts.before >= want.before && counts.after >= want.after);
    const compare = () => before && compareRuns(before.interimSummary(), summary);
    const comparison = isComplete || Math.min(counts.before, counts.after) >= RUNS.toFail ? compare() : undefined;
    const slos = summary.slos ?? [];
    const ofSlos = slos.flatMap((slo) => asking(sloName(slo), this.#wantOfSlo(slo, summary, isComplete)));
    const isRegression = comparison !== undefined && hasRegression(comparison);
    const worse = allowRegression ? undefined : comparison?.rows.find(({ change }) => change === 'worse');
    const missed = slos.find((slo) => slo.status === 'missed' && !this.#mayRecover(slo, counts));
    const whyFailed = worse ? describeChange(worse) : missed && `${sloName(missed)} is missed`;
    const hasFailed = whyFailed !== undefined;
    const open = [
      ...ofSlos,
      ...(isComplete && comparison && !isRegression ? this.#wantOfComparison(comparison, counts) : []),
    ];
    const unknown = completedRuns(summary.runs).filter(({ verdict }) => verdict === 'unknown').length;
    const lacksValidRuns = failures.length > 0 && unknown > 0 && !toleratesUnknownRuns(summary);
    const events = comparison?.newFailures ?? [];
    const wants: Want[] = [
      ...planned,
      ...(lacksValidRuns ? [{ ...this.#pairs('minimum', 2 * unknown), before: 0 }] : []),
      ...[...failures, ...(hasFailed ? [] : events)].flatMap((failure) =>
        asking(failure.text, this.#wantOfFailure(failure, counts)),
      ),
      ...(hasFailed ? [] : open),
    ];
    const missingRuns = (): number => {
      const pairs = allowRegression || isRegression ? 0 : ((comparison ?? compare())?.runsNeeded ?? 0);
      const forSlos = slos.map((slo) => (slo.status === 'unknown' ? furtherRuns(slo) : 0));
      const forFailures =
        lacksValidRuns || failures.some(({ status }) => status === 'undecided') ? 2 * RUNS.recurrences : 0;
      const least = planned.find(({ priority }) => priority === 'minimum')?.after ?? 1;
      return (
        Math.max(0, pairs - counts.before) +
        Math.max(0, pairs - counts.after, least - counts.after, ...forSlos) +
        forFailures
      );
    };
    // The comparison itself reports one that is undecided. One that came with a violation is the same incident.
    const violated = failures.flatMap(({ violation, run }) => (violation ? run : []));
    const flaky = events.filter(({ status, run }) => status === 'flaky' && !violated.includes(run));
    // A resumed gate has started its interrupted runs, and needs others in their place.
    const extra = Math.max(after.runs.length - counts.after, (before?.runs.length ?? 0) - counts.before);
    const replacing = wants.map((want) => ({
      ...want,
      before: want.before && want.before + extra,
      after: want.after && want.after + extra,
    }));
    return { wants: forBuilds(replacing), hasFailed, whyFailed, missingRuns, failures: [...failures, ...flaky] };
  }

  #shareLogs(): void {
    const { before, after } = this.#sides;
    if (before === undefined) return;
    this.#loggedByBoth = this.#shared.addLogs({ before: before.runs, after: after.runs });
    const kinds = this.#loggedByBoth();
    after.record({ loggedByBoth: kinds.length > 0 ? kinds : undefined });
  }

  /** Until its runs show otherwise, a violation counts as expected. */
  #judgeFailures(): OpenFailure[] {
    const [{ before, after }, { expect, acceptsOldFailures }] = [this.#sides, this.#rules];
    if (before === undefined || !acceptsOldFailures) return [];
    for (const label of before.verdicts.flatMap((run) => unexpectedIn(run, expect)))
      this.#shared.oldFailures.add(label);
    const violations = judgeViolations(
      { before: before.verdicts, after: after.verdicts },
      expect,
      this.#shared.oldFailures,
    );
    this.#accept(violations);
    const unknown = judgeUnknownRuns(before.runs, after.runs);
    const isTolerated = ({ status, after: { count, runs } }: JudgedFailure): boolean =>
      status === 'known' || (status === 'flaky' && 2 * count <= runs);
    const hasFailures = violations.length + unknown.length > 0;
    after.record({ toleratesUnknown: (hasFailures && unknown.every(isTolerated)) || undefined });
    return [...violations, ...unknown];
  }

  #accept(failures: readonly JudgedFailure[]): void {
    const accepted = failures.flatMap((failure) =>
      failure.violation === undefined || failure.status === 'regression'
        ? []
        : { ...failure.violation, reason: 'accepted by acceptOldFailures' },
    );
    for (const series of Object.values(this.#sides)) series?.expectOnly([...this.#rules.expect, ...accepted]);
  }

  #pairs(priority: Want['priority'], runs: number, rest?: Partial<Want>): Want {
    const { maxRuns, maxSpareRuns = maxRuns } = this.#rules;
    const capped = Math.min(maxRuns, priority === 'spare' ? maxSpareRuns : maxRuns, runs);
    return { priority, before: capped, after: capped, ...rest };
  }

  #wantOfFailure({ priority, run, status, violation, event, text, after }: OpenFailure, counts: Counts): Want[] {
    const key = violation ? expectationLabel(violation) : event && text;
    // A single unknown run is only replaced.
    if (priority === undefined || (key === undefined && after.count === 1)) return [];
    const more = Math.min(counts.before, counts.after) + STEP;
    if (key === undefined || status === 'known') return [this.#pairs('finding', more - 2, { p: 0 })];
    const model = { run, isExact: !this.#rules.isDeterministic };
    const from = this.#repeatsFrom.get(key) ?? this.runs.started.after;
    this.#repeatsFrom.set(key, from);
    // The old build needs as many runs only if the failure recurs.
    const first = { ...this.#pairs('minimum', from + REPEATS.after, { model }), before: run + REPEATS.before };
    if (after.count === 1 || priority === 'spare')
      return [first, this.#pairs(priority === 'spare' ? priority : 'finding', more, { model, p: 0 })];
    return [first, this.#pairs('minimum', counts.after + REPEATS.after, { model })];
  }

  #wantOfComparison({ open, runsNeeded = Infinity }: ComparedRuns, counts: Counts): Want[] {
    if (open === undefined) return [];
    const pairs = Math.min(counts.before, counts.after);
    const model = open.run === undefined ? undefined : { run: open.run, isExact: false };
    const isFinding = open.priority !== 'measurement';
    const runs = Math.min(isFinding ? 2 * pairs + 1 : runsNeeded, pairs + STEP);
    return [this.#pairs(open.priority, runs, { model, p: open.p, question: open.question })];
  }

  /** A fraction of a few runs or recoveries can still rise. */
  #mayRecover(slo: SloOverRuns, { after }: Counts): boolean {
    if (slo.recoveries !== undefined) return slo.recoveries.furtherClusters > 0;
    return /\bruns\s*$/i.test(slo.threshold) && this.#rules.planned.some((want) => after < want.after);
  }

  #wantOfSlo(slo: SloOverRuns, { runs }: Summary, isComplete: boolean): Want[] {
    const { maxSloRuns, planned } = this.#rules;
    const more = slo.suspectVariant === undefined ? furtherRuns(slo) : VARIANT_COUNT;
    if (slo.status === 'missed' && slo.recoveries === undefined)
      return [{ priority: 'measurement', before: 0, after: Math.max(...planned.map(({ after }) => after)) }];
    if (more === 0 || !isComplete || !this.#rules.hasTimeForSlos()) return [];
    const run = runs.findIndex(({ recoveries }) => recoveries?.[0]?.variant === (slo.suspectVariant ?? 0)) + 1;
    // At most as many again, since their misses can make the rest unnecessary.
    const after = Math.min(maxSloRuns, runs.length + Math.min(runs.length, more));
    return [{ priority: 'measurement', before: 0, after, p: 0, model: run > 0 ? { run, isExact: false } : undefined }];
  }
}

const asking = (question: string, wants: readonly Want[]): Want[] => wants.map((want) => ({ ...want, question }));

const sloName = ({ metric }: SloOverRuns): string => `the SLO on ${metric}`;

/** More runs do not help if most recoveries are measured too coarsely. */
function furtherRuns({ recoveries, count = 0 }: SloOverRuns): number {
  return recoveries === undefined || 2 * (recoveries.met + recoveries.missed) < count ? 0 : recoveries.furtherClusters;
}
