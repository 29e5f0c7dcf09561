/** The SLOs on recoveries of all scenarios, with what their recoveries show. */
import type { Table } from '../../../../reports/table.ts';
import { CONFIDENCE } from '../../../slo/recoveries/confidence.ts';
import { percent } from '../../../util/format.ts';
import type { ScenarioRow } from './suite-summary.ts';

/** Returns one table, or none. */
export function recoverySloTables(scenarios: readonly ScenarioRow[]): Table[] {
  const rows = scenarios.flatMap(({ name, series }) =>
    (series?.model.slos ?? []).flatMap(({ status, title, threshold, measured = '', overRuns }) => {
      if (overRuns?.tally?.ofRecoveries !== true) return [];
      const { required, tally } = overRuns;
      const confidence = status === 'met' ? percent(CONFIDENCE) : '-';
      const cells = [`${threshold} in ${required}`, `${tally.met} of ${tally.due}`, measured, confidence];
      return { status, title: `${name}: ${title}`, cells };
    }),
  );
  return rows.length === 0 ? [] : [{ title: 'Recoveries', columns: ['SLO', 'met in', 'slowest', 'confidence'], rows }];
}
