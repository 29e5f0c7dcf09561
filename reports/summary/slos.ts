/** The SLO table, for one run and for several. */

import { formatReading, specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { type Bounds, splitStatistic } from '../../domain/model/results/measurements.ts';
import type { RunVerdict, SloResult } from '../../domain/model/verdict.ts';
import type { SloOverRuns } from '../../domain/slo/over-runs.ts';
import { CONFIDENCE } from '../../domain/slo/recoveries/confidence.ts';
import { type SloInRun, sloKey } from '../../domain/slo/run-totals.ts';
import { UNKNOWN_RUNS } from '../../domain/slo/slo-file.ts';
import { formatSlo } from '../../domain/slo/slo-text.ts';
import { isAboutRecoveries, parseSloThreshold } from '../../domain/slo/threshold.ts';
import { formatNumber, percent, plural } from '../../util/format.ts';
import type { Status } from '../table.ts';
import type { SloRow, SloRuns } from './model.ts';
import { isTooFewFor } from './values.ts';

/** The part of a threshold that says which runs must meet it. */
const RUNS_CLAUSE = /\s+(?:in|over)\s+(.*?)\s*(?:runs|recoveries)\s*$/i;

/** Whether a series can meet the SLO although a run misses it. */
export const hasRunsClause = ({ threshold }: Pick<SloResult, 'threshold'>): boolean => RUNS_CLAUSE.test(threshold);

export function sloRows({ slos, slosLeftOut = [] }: Pick<RunVerdict, 'slos' | 'slosLeftOut'>): SloRow[] {
  return [...slos.map((slo) => (slo.isDeferred ? deferredRow(slo) : sloRow(slo))), ...slosLeftOut.map(notDueRow)];
}

/** Without a status, the SLO was not due. */
function sloRow(slo: Omit<SloResult, 'status'> & Pick<SloOverRuns, 'status'>): SloRow {
  const { metric: name, reason, count, never = 0 } = slo;
  const { statistic } = splitStatistic(name);
  const isMaximum = count !== undefined && statistic !== 'p50' && isTooFewFor(statistic, count);
  return {
    status: slo.status ?? 'not-due',
    title: specOfName(name)?.title ?? name.replaceAll('_', ' '),
    name,
    id: `${sloKey(slo)}${slo.scope === undefined ? '' : ` (${slo.scope})`}`,
    ...formatBoth(slo),
    reason,
    caveat: never === 0 ? undefined : `${formatNumber(never)} of ${plural(count ?? never, 'sample')} never completed`,
    isMaximum,
    ...(isMaximum && { tooFew: `${plural(count, 'sample shows', 'samples show')} no ${statistic}` }),
    ...recoveryCounts(slo),
  };
}

const requiredOf = (threshold: string): string =>
  (RUNS_CLAUSE.exec(threshold)?.[1] ?? 'all').replace(/ of (the|all)$| of$/, '');

/** Returns `on 12 clusters; at least 77 %`. */
function shownText({ clusters, atLeast, hasConfidence }: NonNullable<SloResult['recoveries']>): string {
  const confidence = hasConfidence ? `; ${percent(CONFIDENCE)} confidence if clusters are alike` : '';
  return `on ${plural(clusters, 'cluster')}; at least ${percent(atLeast)}${confidence}`;
}

function recoveryCounts({ recoveries, count: due = 0, threshold }: Omit<SloResult, 'status'>): Partial<SloRow> {
  if (recoveries === undefined) return {};
  const { met } = recoveries;
  return {
    caveat: shownText(recoveries),
    overRuns: { required: requiredOf(threshold), tally: { due, met, ofRecoveries: true }, each: [] },
  };
}

/** Returns `2 of 3 runs`, or `58 of 60 recoveries`. */
export const tallyText = ({ met, due, unknown, ofRecoveries }: NonNullable<SloRuns['tally']>): string =>
  `${met} of ${ofRecoveries ? plural(due, 'recovery', 'recoveries') : plural(due, 'run')}${unknown ? `, and unknown in ${unknown}` : ''}`;

function notDueRow(slo: Pick<SloResult, 'metric' | 'threshold' | 'reason'>): SloRow {
  return sloRow({ ...slo, measured: null });
}

/** `inRuns` has the SLO's result in each run, or null where it was not due. */
export function sloRowOverRuns(slo: SloOverRuns, inRuns: readonly (SloInRun | null)[]): SloRow {
  const { runs: due, missed, unknown } = slo;
  if (due === 0) return notDueRow(slo);
  if (slo.metric === UNKNOWN_RUNS.name || isAboutRecoveries(slo.threshold)) return sloRow(slo);
  if (missed === undefined) return { ...sloRow(slo), overRuns: { required: 'pooled', tally: undefined, each: [] } };
  const each = inRuns.map((run) =>
    run === null
      ? { status: 'not-due' as const, measured: undefined }
      : { status: run.status, measured: formatBoth({ ...run, metric: slo.metric, threshold: slo.threshold }).measured },
  );
  const required = requiredOf(slo.threshold);
  const met = each.length === 0 ? due - missed - (unknown ?? 0) : each.filter(({ status }) => status === 'met').length;
  // A run in which the SLO is unknown may be the worst, although it decides nothing.
  const bounds = worstBounds(inRuns, slo.threshold);
  const worst = bounds === undefined ? slo : { ...slo, bounds, measured: bounds[1] ?? bounds[0] };
  const row = sloRow(worst);
  const allowance = row.status === 'met' && missed > 0 && `missed in ${plural(missed, 'run')}, which the SLO allows`;
  // The latency table counts the samples of all runs.
  const caveat = [row.caveat && `${row.caveat} in one run`, allowance].filter(Boolean).join('; ') || undefined;
  return {
    ...row,
    caveat,
    ...(slo.suspectVariant && { tooFew: slo.reason }),
    overRuns: { required, tally: { due, met, ...(unknown && { unknown }) }, each },
  };
}

/** Returns the bounds of the worst value of any run. Undefined if none has a value. */
export function worstBounds(inRuns: readonly (SloInRun | null)[], threshold: string): Bounds | undefined {
  const all = inRuns.flatMap((run): Bounds[] =>
    run?.measured == null ? [] : [run.bounds ?? [run.measured, run.measured]],
  );
  if (all.length === 0) return undefined;
  const pick = threshold.trimStart().startsWith('>') ? Math.min : Math.max;
  const high = pick(...all.map(([, each]) => each ?? Infinity));
  return [pick(...all.map(([low]) => low)), Number.isFinite(high) ? high : null];
}

/** An SLO that was met although some runs missed it gets a warning, and not a tick beside the worst run's value. */
export const sloMark = ({ status, overRuns }: SloRow): Status =>
  status === 'met' && overRuns?.each.some((run) => run.status === 'missed') ? 'allowed' : status;

function formatBoth(
  slo: Pick<SloResult, 'metric' | 'threshold' | 'measured' | 'bounds'>,
): Pick<SloRow, 'measured' | 'threshold'> {
  const { metric: name, measured: value, bounds } = slo;
  const [low, high] = bounds ?? [value, value];
  const measured = low === null ? undefined : formatReading(name, { low, high: high ?? Number.POSITIVE_INFINITY });
  const unit = splitStatistic(name).statistic === 'count' ? 'count' : (specOfName(name)?.unit ?? 'count');
  const parsed = parseSloThreshold(slo.threshold, unit);
  // A verdict of another version may have a threshold that this one cannot parse.
  if ('what' in parsed) return { measured, threshold: slo.threshold };
  const limit = formatReading(name, { low: parsed.value, high: parsed.value });
  if (measured !== limit || value === parsed.value) return { measured, threshold: `${parsed.operator} ${limit}` };
  // Three digits would show the value as equal to the threshold.
  const { found, wanted } = formatSlo({ metric: name, threshold: slo.threshold, measured: value });
  return { measured: found, threshold: wanted.replace(RUNS_CLAUSE, '') };
}

/** Describes an SLO's result in a phrase: `measured > 12 s, threshold < 4 s; 3 of 4 samples never completed`. */
export function sloDetail({ measured, threshold, caveat, reason, isMaximum }: SloRow): string {
  const found = measured === undefined ? 'not measured' : `measured ${measured}`;
  const maximum = isMaximum ? ' (the maximum: too few samples for the percentile)' : '';
  return [`${found}${maximum}, threshold ${threshold}`, caveat, reason].filter(Boolean).join('; ');
}

function deferredRow({ metric, threshold, count = 0, recoveries }: SloResult): SloRow {
  const reason = `it is decided over all runs; this one met it in ${recoveries?.met} of ${count}`;
  return notDueRow({ metric, threshold, reason });
}
