/** The primary metrics of both builds beside their SLOs, and one row each for the other SLOs and for an upgrade. */

import { formatReading } from '../../../../domain/facts/metrics/format-metric.ts';
import { splitStatistic } from '../../../../domain/model/results/measurements.ts';
import {
  DEFAULT_PRIMARY,
  mayHaveDoubled,
  type PrimaryResult,
  primaryTitle,
} from '../../../../domain/slo/decision/primary.ts';
import { sloKey } from '../../../../domain/slo/run-totals.ts';
import type { SloRow } from '../../../../reports/summary/model.ts';
import type { Status, Table, TableRow } from '../../../../reports/table.ts';
import { percent } from '../../../../util/format.ts';
import { boundText } from '../../multi-run/comparison-text.ts';
import type { ScenarioRow } from '../output/suite-summary.ts';
import { isDue, reasonOf } from '../output/upgrade-summary.ts';

const SEVERITIES: readonly Status[] = ['invalid', 'missed', 'unknown', 'allowed', 'met'];
const worstOf = (all: readonly (Status | undefined)[]): Status => SEVERITIES.find((one) => all.includes(one)) ?? 'met';

const exactly = (metric: string, value: number): string => formatReading(metric, { low: value, high: value });

const storedSlo = ({ id }: SloRow, { series }: ScenarioRow) =>
  series?.runs.summary.slos?.find((slo) => id.startsWith(sloKey(slo)));

/** Returns the value that an SLO was checked against: of all recoveries or runs, the worst. */
function worstText(slo: SloRow, scenario: ScenarioRow): string {
  const { name, measured, overRuns } = slo;
  if (measured === undefined || overRuns?.tally === undefined) return measured ?? '';
  const high = overRuns.tally.ofRecoveries ? storedSlo(slo, scenario)?.bounds?.[1] : undefined;
  return `worst ${high == null ? measured : exactly(name, high)}`;
}

const metricOf = ({ name }: Pick<SloRow, 'name'>): string => splitStatistic(name).key;

/** Returns `< 25 s in 58 of 60 (CI ≥ 88 %)`. */
function sloText(slo: SloRow, scenario: ScenarioRow): string {
  const { name, threshold, overRuns } = slo;
  const { statistic = '' } = splitStatistic(name);
  const limit = `${statistic} ${threshold}`.trim();
  if (overRuns?.tally === undefined) return limit;
  const atLeast = storedSlo(slo, scenario)?.recoveries?.atLeast;
  const { met, due, unknown, ofRecoveries } = overRuns.tally;
  if (slo.status === 'unknown' && unknown) return `${limit}: unknown in ${unknown} of ${due} runs`;
  return `${limit} in ${met} of ${due}${ofRecoveries ? '' : ' runs'}${atLeast === undefined ? '' : ` (CI ≥ ${percent(atLeast)})`}`;
}

function slowLines({ slowRecoveries, slowClusters }: PrimaryResult): string[] {
  if (!slowRecoveries?.some(([count]) => count > 0) && !slowClusters?.some(([count]) => count > 0)) return [];
  const parts = Object.entries({ recoveries: slowRecoveries, clusters: slowClusters }).flatMap(([noun, totals]) =>
    totals ? `slow ${noun}: ${totals[1].join(' of ')} (was ${totals[0].join(' of ')})` : [],
  );
  return [parts.join('; ')];
}

function rowsOf(scenario: ScenarioRow): (TableRow & { readonly slo?: SloRow | undefined })[] {
  const { name, series, upgrade, status } = scenario;
  if (upgrade !== undefined)
    return isDue(upgrade) ? [{ status, title: name, cells: ['', '', '', reasonOf(upgrade, true)] }] : [];
  const { primary = [], rows = [] } = series?.compared?.comparison ?? {};
  const slos = series?.model.slos.filter((slo) => slo.status !== 'not-due') ?? [];
  const own = primary.filter(({ isOwn, before }) => isOwn && before !== undefined);
  const compared = own.map((result) => {
    const { metric, title, before = 0, after = 0 } = result;
    const ofMetric = slos.filter((each) => metricOf(each) === metric);
    const slo = ofMetric.find((each) => each.status === worstOf(ofMetric.map((one) => one.status)));
    const isWorse = rows.some(({ figure, change }) => change === 'worse' && metricOf(figure) === metric);
    const ofChange = isWorse ? 'missed' : mayHaveDoubled(result) ? 'unknown' : 'met';
    const values = [before, after].map((value) => exactly(metric, Math.max(0, value)));
    return {
      status: worstOf([ofChange !== 'met' && series?.runs.acceptsRegressions ? 'allowed' : ofChange, slo?.status]),
      title: `${name}: ${title}`,
      cells: [...values, boundText(result) ?? '', slo ? sloText(slo, scenario) : ''],
      details: slowLines(result),
      slo,
    };
  });
  const isMain = (slo: SloRow) => slo.overRuns?.tally?.ofRecoveries || DEFAULT_PRIMARY.includes(metricOf(slo));
  const alone = slos
    .filter((slo) => !compared.some((row) => row.slo === slo) && (isMain(slo) || slo.status !== 'met'))
    .map((slo) => ({
      status: slo.status,
      title: `${name}: ${primaryTitle(metricOf(slo))}`,
      cells: ['', worstText(slo, scenario), '', sloText(slo, scenario)],
      slo,
    }));
  return [...compared, ...alone];
}

/** Beyond `maxRows`, the rows that passed are left out first. Columns without values are left out too. */
export function metricTable(scenarios: readonly ScenarioRow[], maxRows = Infinity): Table {
  const all = scenarios.flatMap(rowsOf);
  const severityOf = ({ status = 'met' }: TableRow): number =>
    (SEVERITIES.indexOf(status) + 1 || SEVERITIES.length) - 1;
  const kept = new Set(all.toSorted((a, b) => severityOf(a) - severityOf(b)).slice(0, maxRows));
  const shown = all.filter((row) => kept.has(row));
  const others = scenarios
    .flatMap(({ series }) => series?.model.slos ?? [])
    .filter((slo) => slo.status !== 'not-due' && !shown.some((row) => row.slo === slo));
  const met = others.filter(({ status }) => status === 'met').length;
  const rest = {
    status: worstOf(others.map(({ status }) => status)),
    title: shown.some(({ slo }) => slo) ? 'other SLOs' : 'SLOs',
    cells: ['', '', '', `${met} of ${others.length} met`],
  };
  const rows: TableRow[] = [...shown.map(({ slo: _, ...row }) => row), ...(others.length > 0 ? [rest] : [])];
  const isUsed = (_: unknown, column: number): boolean => rows.some(({ cells }) => cells[column] !== '');
  return {
    title: 'Metrics',
    columns: ['old', 'new', 'at most', 'SLO'].filter(isUsed),
    rows: rows.map((row) => ({ ...row, cells: row.cells.filter(isUsed) })),
  };
}
