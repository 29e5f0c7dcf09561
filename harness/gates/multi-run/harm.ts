/** Names what made a series fail, for a line that has room for only the worst of several series. */
import { AMOUNT_SPECS } from '../../facts/metrics/declarations/amounts.ts';
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { describeViolation } from '../../model/verdict-display.ts';
import { isDataRow } from '../../slo/amounts.ts';
import { describeChange } from './comparison.ts';
import type { SeriesSummary } from './series-summary.ts';

export interface Harm {
  /** 0 for lost or wrong data, 1 for other violations, 2 for other regressions, 3 for other SLOs. */
  readonly rank: number;
  readonly title: string;
  /** With the values, where it has any. */
  readonly text: string;
}

export function harmsOf({ runs: { summary, acceptsRegressions }, model, compared }: SeriesSummary): Harm[] {
  const regressed = (acceptsRegressions ? [] : (compared?.comparison.rows ?? [])).filter(
    ({ change, figure }) => change === 'worse' && !['violation', 'broken'].includes(figure.name),
  );
  const violated = new Set(
    summary.runs.flatMap(({ broken = [] }) => broken.map(({ name }) => describeViolation(name))),
  );
  return [
    ...regressed.map((row) => ({ rank: isDataRow(row) ? 0 : 2, title: row.figure.doc, text: describeChange(row) })),
    ...[...violated].map((text) => ({ rank: 1, title: text, text })),
    ...model.slos
      .filter(({ status }) => status === 'missed')
      .map(({ name, threshold }) => ({
        rank: AMOUNT_SPECS.get(name)?.isData ? 0 : 3,
        title: specOfName(name)?.title ?? name,
        text: `${name} ${threshold} was missed`,
      })),
  ];
}
