/** The folded sections of the capacity page: the runs, and every metric at the sizes that were run. */

import { html, htmlTable, type Markup } from '../../reports/html.ts';
import { formatNumber } from '../../util/format.ts';
import type { Estimates } from './estimates.ts';
import { type Capacity, type CapacityRow, isCensored, ROW_STATISTICS } from './rows.ts';
import { THEORY_NOTES } from './theory.ts';

export function detailSections({ capacity, rows }: Estimates): Markup {
  const theory = html`<details class="fold" id="theory"><summary>What theory assumes</summary><ul class="story">${THEORY_NOTES.map((note) => html`<li>${note}</li>`)}</ul></details>`;
  return html`<details class="fold" id="runs"><summary>Runs</summary>${runsTable(capacity)}
<h3>Load, operations per second over all members</h3>${loadTable(capacity)}</details>
${capacity.theory.length > 0 && theory}
<details class="fold" id="figures"><summary>All metrics as a table</summary>${metricsTable(rows)}</details>`;
}

function runsTable({ sizes }: Capacity): Markup {
  const columns = ['runs', 'valid', 'invalid', 'unknown'] as const;
  const rows = sizes.map((size) => ({ title: size.members, cells: columns.map((name) => size[name]) }));
  return htmlTable({ title: 'members', columns, rows }, 'narrow');
}

/** Has a row per workload and a column per size, because sizes are few and workload names are long. */
function loadTable({ sizes }: Capacity): Markup {
  const loads = [...new Set(sizes.flatMap(({ rates }) => Object.keys(rates)))];
  const rows = loads.map((load) => {
    const cells = sizes.map(({ rates }) => formatNumber(rates[load] ?? 0));
    // Keys are `protocol/workload`. A protocol's name may contain a slash too, so split at the last one.
    return { title: load.replace(/\/([^/]+)$/, ': $1'), cells };
  });
  const columns = sizes.map(({ members }) => `${members} members`);
  return htmlTable({ title: 'protocol: workload', columns, rows }, 'narrow');
}

function metricsTable(rows: readonly CapacityRow[]): Markup {
  const labels = [{ text: 'scope' }, 'members', { text: 'basis' }, { text: 'unit' }];
  const cell = (value: number | null, isBound = false) => [isBound && '> ', value === null ? '-' : formatNumber(value)];
  const lines = rows.map((row) => {
    const { figure, scope, members, basis, unit, runs, expected } = row;
    const values = ROW_STATISTICS.map((name) => cell(row[name], isCensored(row, name)));
    return { title: figure, cells: [scope || 'all', members, basis, unit, cell(runs), ...values, cell(expected)] };
  });
  return htmlTable({ title: 'metric', columns: [...labels, 'runs', 'median', 'min', 'max', 'theory'], rows: lines });
}
