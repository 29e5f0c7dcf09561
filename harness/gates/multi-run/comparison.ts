/** Decides whether one set of runs is worse than another, and what further runs would be worth. */
import { AMOUNT_SPECS } from '../../../domain/facts/metrics/declarations/amounts.ts';
import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { type ComparedRow, DEFAULT_CHANGE, type RunComparison } from '../../../domain/slo/compare.ts';
import { type SelectedRuns, selectRuns } from '../../../domain/slo/compared-runs.ts';
import { isDataRow } from '../../../domain/slo/decision/failure-signals.ts';
import { type Judged, judgeSignals, shownOf } from '../../../domain/slo/decision/judge-signals.ts';
import { PRIORITIES, RUNS } from '../../../domain/slo/decision/levels.ts';
import { outlierSignal } from '../../../domain/slo/decision/metric-signals.ts';
import { mayHaveDoubled, primaryResult } from '../../../domain/slo/decision/primary.ts';
import type { Signal } from '../../../domain/slo/decision/signal.ts';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import { oneSidedDiscards } from '../../../domain/slo/discarded-runs.ts';
import { asPlanned, blockedRunDoubts, hiddenRegressions } from '../../../domain/slo/hidden-regressions.ts';
import { changesByInjector, injectorDoubts } from '../../../domain/slo/injector-limit.ts';
import { paceOf } from '../../../domain/slo/pace.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { waitedAlike } from '../../../domain/slo/wait-floor.ts';
import { missedByBaseline } from './baseline-slos.ts';
import { compareEvents, isEventRow, LOGS } from './compare-events.ts';
import { failureSignals, newViolations } from './compare-failures.ts';
import {
  comparableMetrics,
  floorsOf,
  metricRows,
  regressionsDespiteOverload,
  timeAndCostSignals,
} from './compare-metrics.ts';
import type { ComparedRuns, OpenFailure, OpenFinding } from './comparison-result.ts';
import { describeChange, MAX_CHANGES_SHOWN, skippedLines } from './comparison-text.ts';

export type ComparedSummary = Pick<
  Summary,
  'gate' | 'runs' | 'discarded' | 'definitions' | 'pairing' | 'sampling' | 'acceptedLogs' | 'expectations' | 'slos'
> &
  Partial<Pick<Summary, 'subject'>>;

/** Relative changes below `margin` are ignored. The error levels are shared by `sharedBy` comparisons. */
export function compareRuns(
  before: ComparedSummary,
  after: ComparedSummary,
  margin = DEFAULT_CHANGE,
  sharedBy = 1,
): ComparedRuns {
  const selected = selectRuns(before, after);
  const { before: a, after: b, pairs } = selected;
  const pairing = before.pairing?.id === after.pairing?.id ? after.pairing : undefined;
  const { primary: named = [], about = [], comparisons = 1, minRuns = RUNS.toFail } = pairing ?? {};
  const floors = waitedAlike(selected) ? undefined : floorsOf(a, b);
  const scope = {
    margin,
    pairs,
    comparisons: sharedBy * comparisons,
    pace: paceOf(a, b),
    floorsOf: floors,
    failsOnFlaky: after.gate?.failsOnFlaky,
  };
  const { metrics, skipped: incomparable } = comparableMetrics(before, after, selected);
  const timed = areCurrent(before, after) ? named : [];
  const { signals, views, skipped: unmeasured } = timeAndCostSignals(metrics, selected, scope, timed);
  const failures = failureSignals(before, after, selected, margin);

  const own = about
    .flatMap((metric) => views.get(metric) ?? [])
    .filter(({ test, shape }) => test !== 'count' && !shape);
  const isOther = (signal: Signal): boolean => signal.test !== 'count' && !own.includes(signal);
  // Ranks overlook a few runs that lose everything.
  const losses = failures.signals.filter((signal) => isDataRow(signal) && !signal.shape).map(outlierSignal);
  const counts = judgeSignals(
    [...failures.signals, ...losses, ...signals.filter(({ test }) => test === 'count')],
    scope,
  );
  const shifts = [...judgeSignals(own, { ...scope, isPrimary: true }), ...judgeSignals(signals.filter(isOther), scope)];
  const bySignal = new Map([...shifts, ...counts].map((each) => [each.signal, each]));
  const judgedOf = (some: readonly Signal[] = []): Judged[] => some.flatMap((signal) => bySignal.get(signal) ?? []);
  const primary = named.flatMap((metric) =>
    views.has(metric) ? primaryResult(metric, about.includes(metric), judgedOf(views.get(metric))) : [],
  );
  const isExplained = ({ signal: { parent } }: Judged) => parent && bySignal.get(parent)?.row.change === 'worse';
  const unexplained = counts.filter((each) => !isExplained(each));
  const { events, ...ofEvents } = compareEvents(after, selected, unexplained, scope);

  const isConclusive = Math.min(a.length, b.length) >= minRuns;
  const measured = shownOf(judgedOf(signals)).flatMap(({ row }) => (isEventRow(row) ? [] : row));
  const planned = { before: a.map(asPlanned), after: b.map(asPlanned), pairs };
  const isLate = b.some(({ fromPlan }) => fromPlan !== undefined);
  const hidden = hiddenRegressions(measured, isLate ? metricRows(metrics, planned, scope) : [], b);
  const certain = isConclusive || pairing ? [] : regressionsDespiteOverload(metrics, [before.runs, after.runs], scope);
  const isIn = (all: readonly Pick<ComparedRow, 'figure'>[], { figure }: Pick<ComparedRow, 'figure'>): boolean =>
    all.some((each) => each.figure.name === figure.name);
  const decided = measured.filter((row) => !isIn([...certain, ...hidden.skipped], row));
  const byInjector = [...changesByInjector(certain, before.runs, after.runs), ...changesByInjector(decided, a, b)];
  const ofMetrics = [...certain, ...decided].filter((row) => byInjector.every(({ figure }) => figure !== row.figure));
  const ofFailures = withoutRepetitions(shownOf(judgedOf(failures.signals)).map(({ row }) => row));
  // A build that wastes a resource often gets slower too, and a result line has room for few names.
  const rankOf = ({ figure, change }: ComparedRow): number => (!figure.isResource ? 1 : change === 'worse' ? 0 : 2);
  const rows = [
    ...ofFailures.filter(isDataRow),
    ...newViolations(before.runs, after.runs),
    ...ofFailures.filter((row) => !isDataRow(row)),
    ...ofEvents.rows,
    ...ofMetrics.sort((x, y) => rankOf(x) - rankOf(y)),
  ];
  const skipped = [
    ...failures.skipped,
    ...unmeasured.filter((each) => !isIn(certain, each)),
    ...hidden.skipped,
    ...byInjector,
    ...ofEvents.skipped,
    ...incomparable,
  ];

  const [usableBefore = 0, usableAfter = 0] = [a, b].map(
    (runs) => runs.filter((run) => run.verdict !== 'unknown').length,
  );
  const tooFew = missingEvidence('noRegression', { before: usableBefore, after: usableAfter, isEnough: isConclusive });
  const doubled = primary.filter((each) => each.isOwn && mayHaveDoubled(each));
  const far = rows.filter(({ isFarWorse }) => isFarWorse);
  const lacks = [
    tooFew,
    !tooFew && far.length > 0 && `too few runs to decide ${far.map(describeChange).join(', ')}`,
    !tooFew && doubled.length > 0 && `doubling of ${doubled.map(({ title }) => title).join(', ')} not excluded`,
  ].filter(Boolean);
  const needs = [
    minRuns,
    (usableBefore * usableAfter === 0 ? 2 : 1) * Math.min(a.length, b.length) + 1,
    ...[...doubled, ...far].map((each) => each.runsNeeded ?? 0),
  ];
  const runsNeeded = lacks.length > 0 ? Math.max(...needs) : undefined;
  const advice = pairing
    ? `it takes about ${runsNeeded} runs of each build`
    : `repeat both sides with --runs ${Math.max(10, ...needs)}`;
  const oneSided = pairing && oneSidedDiscards(before, after);
  const due = skipped.filter(({ isDue }) => isDue);
  const doubts = [
    ...injectorDoubts(before.runs, after.runs),
    ...(oneSided?.isBlocking ? [`${oneSided.text}, so it may cause the stalls itself`] : []),
    ...(lacks.length > 0 ? [`${lacks.join('; ')}: ${advice}`] : []),
    ...blockedRunDoubts(b),
    ...skippedLines(due, MAX_CHANGES_SHOWN),
  ];
  const judged = [...shifts, ...counts, ...ofEvents.judged];
  // A large loss of keys is the same failure as any loss of them.
  const isOwnFailure = ({ signal: { parent } }: Judged): boolean => !(parent && bySignal.get(parent)?.failure);
  const findings: OpenFinding[] = [
    ...judged.flatMap((each) => openFinding(each, selected, after)),
    // A run without a result is replaced first, but a build that never gives one must not take all the time.
    ...(tooFew && pairs < RUNS.toDismiss ? [{ priority: 'minimum' as const, p: 0 }] : []),
    ...(tooFew || doubled.length > 0 ? [{ priority: 'measurement' as const, p: 0, question: doubled[0]?.title }] : []),
    ...(hidden.isSuspected || ofEvents.isSuspected || (due.length > 0 && pairs < RUNS.clusters)
      ? [{ priority: 'finding' as const, p: 0 }]
      : []),
  ];
  const [open] = findings.sort((x, y) => PRIORITIES.indexOf(x.priority) - PRIORITIES.indexOf(y.priority) || x.p - y.p);
  return {
    rows,
    skipped,
    isConclusive,
    missing: doubts.join('; ') || undefined,
    runsNeeded,
    open,
    newFailures: judged.filter(isOwnFailure).flatMap((each) => newFailure(each, selected, after)),
    events,
    primary,
    missedBefore: missedByBaseline(before, after),
    oneSided,
    discardedBefore: before.discarded?.length,
    isTooLarge: [before, after].every(({ runs }) => 2 * runs.filter((run) => run.contention).length > runs.length),
  };
}

/** More excused violations of a property say nothing new if its amount has changed alike. */
function withoutRepetitions(rows: readonly ComparedRow[]): ComparedRow[] {
  const amounts = rows.filter(({ figure }) => AMOUNT_SPECS.has(figure.name));
  const isRepeated = ({ figure, change }: ComparedRow): boolean =>
    amounts.some((row) => row.change === change && row.figure.property === figure.property);
  return rows.filter((row) => amounts.includes(row) || row.isFarWorse || !isRepeated(row));
}

function openFinding(
  { signal, row, priority, roughP = row.p }: Judged,
  selected: SelectedRuns,
  { runs }: ComparedSummary,
) {
  if (priority === undefined) return [];
  const isOfSomeRuns = signal.shape !== undefined || (signal.test === 'count' && row.before === 0);
  const index = isOfSomeRuns ? signal.after.findLastIndex((run) => run.some(({ value }) => value > 0)) : -1;
  const run = selected.after[index];
  return { priority, p: roughP, run: run && runs.indexOf(run) + 1, question: row.figure.doc };
}

function newFailure({ signal, failure }: Judged, selected: SelectedRuns, { runs }: ComparedSummary): OpenFailure[] {
  if (failure === undefined) return [];
  const run = selected.after[signal.after.findIndex((samples) => samples.some(({ value }) => value > 0))];
  const text = signal.figure.name === LOGS.name ? `the panic "${signal.figure.doc}"` : signal.figure.doc;
  return run ? [{ ...failure, event: signal.figure.name, text, run: runs.indexOf(run) + 1 }] : [];
}

export const hasRegression = ({ rows }: RunComparison): boolean => rows.some(({ change }) => change === 'worse');

export function exitCodeOf(comparison: ComparedRuns): number {
  return exitCodeFor({ failed: hasRegression(comparison), unknown: comparison.missing !== undefined });
}
