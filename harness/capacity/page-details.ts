/** The folded sections of the capacity page: the runs, and every metric at the sizes that were run. */
import type { ChartRegistry, LegendEntry } from '../../reports/chart-registry.ts';
import { html, htmlTable, type Markup } from '../../reports/html.ts';
import { seriesColour } from '../../reports/palette.ts';
import { formatNumber, plural } from '../util/format.ts';
import { type CapacitySeries, capacityChart } from './chart.ts';
import { groupRows, scopeText } from './request.ts';
import { CAPACITY_METRICS, type Capacity, type CapacityRow, isCensored, ROW_STATISTICS } from './rows.ts';
import { THEORY_NOTES } from './theory.ts';

const DASHES = [6, 4];
const ALL_ZERO_NOTE =
  '0 in every run: operations were served from local state, or all views agreed before the first poll.';

export function detailSections(capacity: Capacity, registry: ChartRegistry): Markup {
  const complete = capacity.rows.filter((row) => !isCensored(row, 'max'));
  const theory = html`<details class="fold" id="theory"><summary>What theory assumes</summary><ul class="story">${THEORY_NOTES.map((note) => html`<li>${note}</li>`)}</ul></details>`;
  return html`<details class="fold" id="runs"><summary>Runs</summary>${runsTable(capacity)}
<h3>Load, operations per second over all members</h3>${loadTable(capacity)}</details>
<details class="fold" id="charts"><summary>All metrics by cluster size</summary>
<p>Lines are medians of the runs, bars their range, and dashed lines are theory. Sizes at which an event never completed are only in the table, as lower bounds.</p>
${capacity.rows.length === 0 ? html`<p>Nothing was measured.</p>` : charts(complete, registry)}</details>
${capacity.theory.length > 0 && theory}
<details class="fold" id="figures"><summary>All metrics as a table</summary>${metricsTable(capacity.rows)}</details>`;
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

function charts(rows: readonly CapacityRow[], registry: ChartRegistry): Markup[] {
  const names = [
    ...new Set([
      ...rows.map(({ scope }) => scope),
      ...rows.filter(({ figure }) => figure.includes('.')).map(quantileOf),
    ]),
  ];
  const page = { registry, colourOf: (name: string) => seriesColour(names.indexOf(name)) };
  return CAPACITY_METRICS.flatMap(({ metric, unit, quantiles, isVariant }, metricIndex) => {
    if (isVariant) return [];
    const groups = groupRows(rows.filter(({ figure: name }) => name === metric || name.startsWith(`${metric}.`)));
    if (groups.length === 0) return [];
    if (quantiles.length === 0)
      return [chartSection(page, `chart-${metricIndex}`, metric, unit, groups, (row) => row.scope)];
    // Overall quantiles mix different protocols, so they appear only in the table.
    const scopes = [...new Set(groups.map(([{ scope }]) => scope))].filter((scope) => scope !== '');
    // A metric that is always zero gets a note instead of a chart.
    const isZero = (scope: string): boolean =>
      groups.every(([first, ...more]) => first.scope !== scope || allZero([first, ...more]));
    const zeros = scopes.filter(isZero);
    const sections = scopes.map((scope, index) => {
      if (isZero(scope)) return undefined;
      const ofScope = groups.filter(([first]) => first.scope === scope);
      return chartSection(page, `chart-${metricIndex}-${index}`, `${scope}: ${metric}`, unit, ofScope, quantileOf);
    });
    const zeroNotes = zeros.length > 0 ? [html`<h3>${zeros.join(', ')}: ${metric}</h3><p>${ALL_ZERO_NOTE}</p>`] : [];
    return [...sections.filter((section) => section !== undefined), ...zeroNotes];
  });
}

function chartSection(
  { registry, colourOf }: { registry: ChartRegistry; colourOf(name: string): string },
  id: string,
  title: string,
  unit: string,
  groups: readonly (readonly [CapacityRow, ...CapacityRow[]])[],
  nameOf: (row: CapacityRow) => string,
): Markup {
  const series = groups.map((group): CapacitySeries => ({ colour: colourOf(nameOf(group[0])), rows: group }));
  const legend = groups.flatMap((group): LegendEntry[] => {
    const [colour, text] = [colourOf(nameOf(group[0])), scopeText(nameOf(group[0]))];
    const theory = group.some(({ expected }) => expected !== null);
    return [{ colour, text, line: [] }, ...(theory ? [{ colour, text: `${text}, theory`, line: DASHES }] : [])];
  });
  const label = `${title} by number of members, ${unit}`;
  const minRuns = Math.min(...groups.flat().map(({ runs }) => runs));
  const caption = `Each size has at least ${plural(minRuns, 'run')} that measured it.`;
  return html`<h3>${title}</h3>${registry.figure(capacityChart({ id, label, yTitle: unit, series }), legend, caption, title)}`;
}

function allZero(rows: readonly CapacityRow[]): boolean {
  return rows.every((row) => row.max === 0 && row.expected === null);
}

function quantileOf({ figure: name }: CapacityRow): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

function metricsTable(rows: readonly CapacityRow[]): Markup {
  const labels = [{ text: 'scope' }, 'members', { text: 'basis' }, { text: 'unit' }];
  const cell = (value: number | null, isBound = false) => [isBound && '> ', value === null ? '-' : formatNumber(value)];
  const lines = rows.map((row) => {
    const { figure, scope, members, basis, unit, runs, expected } = row;
    const values = ROW_STATISTICS.map((name) => cell(row[name], isCensored(row, name)));
    return { title: figure, cells: [scopeText(scope), members, basis, unit, cell(runs), ...values, cell(expected)] };
  });
  return htmlTable({ title: 'metric', columns: [...labels, 'runs', 'median', 'min', 'max', 'theory'], rows: lines });
}
