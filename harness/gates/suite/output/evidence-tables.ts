/** What the runs of all scenarios show: how large a change they exclude, and how many recoveries met an SLO. */
import type { Table } from '../../../../reports/table.ts';
import { formatMetric } from '../../../facts/metrics/format-metric.ts';
import { mayHaveDoubled, type PrimaryResult } from '../../../slo/decision/primary.ts';
import { boundText } from '../../multi-run/comparison-text.ts';
import type { ScenarioRow } from './suite-summary.ts';

/** Leaves out a table without rows. */
export const evidenceTables = (scenarios: readonly ScenarioRow[]): Table[] =>
  [primaryTable(scenarios), recoveryTable(scenarios)].filter(({ rows }) => rows.length > 0);

const slowText = (totals: PrimaryResult['slowRecoveries']): string =>
  totals?.map(([count, of]) => `${count}/${of}`).join(' → ') ?? '-';

function primaryTable(scenarios: readonly ScenarioRow[]): Table {
  const rows = scenarios.flatMap(({ name, series }) =>
    (series?.compared?.comparison.primary ?? []).flatMap((result) => {
      const { metric, title, isOwn, before, after } = result;
      if (!isOwn || before === undefined || after === undefined) return [];
      const isWorse = series?.compared?.comparison.rows.some(
        ({ figure, change }) => change === 'worse' && figure.name.split('.')[0] === metric,
      );
      const values = [before, after].map((value) => formatMetric(metric, Math.max(0, value)));
      const cells = [
        ...values,
        boundText(result) ?? '-',
        slowText(result.slowRecoveries),
        slowText(result.slowClusters),
      ];
      return {
        status: isWorse ? ('missed' as const) : mayHaveDoubled(result) ? ('unknown' as const) : ('met' as const),
        title: `${name}: ${title}`,
        cells,
      };
    }),
  );
  return { title: 'Typical values', columns: ['before', 'after', 'at most', 'slow recoveries', 'slow clusters'], rows };
}

function recoveryTable(scenarios: readonly ScenarioRow[]): Table {
  const rows = scenarios.flatMap(({ name, series }) =>
    (series?.model.slos ?? []).flatMap(({ status, title, threshold, measured = '', caveat, overRuns }) => {
      if (overRuns?.tally?.ofRecoveries !== true) return [];
      const { required, tally } = overRuns;
      const cells = [`${threshold} in ${required}`, `${tally.met} of ${tally.due}`, measured];
      return { status, title: `${name}: ${title}`, cells, details: caveat === undefined ? [] : [caveat] };
    }),
  );
  return { title: 'Recoveries', columns: ['SLO', 'met in', 'slowest'], rows };
}
