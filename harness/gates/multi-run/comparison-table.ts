/** The table of a comparison: its cells, and their layout for the terminal, Markdown and HTML. */

import { formatMetric } from '../../../domain/facts/metrics/format-metric.ts';
import { isSameBuild } from '../../../domain/model/recorded/build.ts';
import { type ComparedRow, DEFAULT_CHANGE, type MetricChange, marginOf } from '../../../domain/slo/compare.ts';
import { selectRuns } from '../../../domain/slo/compared-runs.ts';
import { conditionsHeading } from '../../../domain/slo/conditions.ts';
import { paceOf } from '../../../domain/slo/pace.ts';
import { difference } from '../../../domain/slo/rank-tests.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { html, type Markup, tableCells, tableFrame } from '../../../reports/html.ts';
import * as markdown from '../../../reports/markdown/layout.ts';
import { findingList } from '../../../reports/markdown/summary.ts';
import { findingsAndNotes } from '../../../reports/sections/overview.ts';
import { comparedBuildLines } from '../../../reports/summary/build.ts';
import { alignRows, type Terminal, wrap } from '../../../reports/terminal/layout.ts';
import { findingSections } from '../../../reports/terminal/sections.ts';
import { formatDuration, percent, plural } from '../../../util/format.ts';
import { markdownText } from '../../../util/markdown.ts';
import { storedCaveats } from '../../app/text/caveat-lines.ts';
import type { ComparedRuns } from './comparison-result.ts';
import {
  amountText,
  byPossibleHarm,
  discardedRunLines,
  medianText,
  runsNeededText,
  setupChanges,
  skippedLines,
} from './comparison-text.ts';
import { logNotes, minorFindings } from './event-findings.ts';

export interface ComparisonTable {
  readonly comparison: ComparedRuns;
  readonly before: Summary;
  readonly after: Summary;
  /** The margin, if it is not the default. */
  readonly change?: number | undefined;
}

const GROUPS = [
  { change: 'worse', heading: 'Regressions', mark: '✗', colour: 'red', style: 'invalid' },
  { change: 'better', heading: 'Improvements', mark: '✓', colour: 'green', style: 'valid' },
  { change: 'unclear', heading: 'Undecided', mark: '?', colour: 'yellow', style: 'unknown' },
  { change: 'same', heading: 'Unchanged', mark: '=', colour: 'gray', style: 'unchecked' },
] as const satisfies readonly { change: MetricChange; [field: string]: string }[];

const HEADINGS = ['metric', 'key', 'before', 'after', 'change', '95% CI', 'p', 'n'];
/** The columns before this one hold text, the others numbers. */
const FIRST_NUMBER = 2;

function groupsOf({ rows }: ComparedRuns) {
  const sorted = rows.toSorted(byPossibleHarm);
  return GROUPS.map((group) => ({ ...group, rows: sorted.filter(({ change }) => change === group.change) })).filter(
    (group) => group.rows.length > 0,
  );
}

function cellsOf(row: ComparedRow): string[] {
  const { figure, before, after, p, sides } = row;
  return [
    figure.doc,
    figure.name,
    sideText(row, 0),
    sideText(row, 1),
    Number.isFinite(before) || Number.isFinite(after) ? amountText(row, difference(before, after)) : '-',
    intervalText(row),
    p < 0.001 ? '<0.001' : p.toFixed(p < 0.1 ? 3 : 2),
    sides[0].n === sides[1].n ? String(sides[0].n) : `${sides[0].n}+${sides[1].n}`,
  ];
}

/** An end of the interval is infinite if the event never completed in some runs. */
function intervalText(row: ComparedRow): string {
  if (row.interval === undefined) return '-';
  const [low, high] = row.interval.map((end) => (Number.isFinite(end) ? amountText(row, end) : undefined));
  if (low === undefined) return high === undefined ? '-' : `at most ${high}`;
  return high === undefined ? `at least ${low}` : `[${low}, ${high}]`;
}

const NOISY = '(noisy)';
const NOISY_NOTE = 'Noisy: the runs differ so much that the true median may be over twice the one shown.';

/**
 * Formats a side's median with the wider half of its confidence interval: `750 ms ±33 %`. Beyond ±100 %, that would
 * imply values below 0.
 */
function sideText(row: ComparedRow, side: 0 | 1): string {
  const middle = side === 0 ? row.before : row.after;
  const { interval } = row.sides[side];
  if (row.figure.isFrequency || row.totals || interval === undefined || middle === 0 || !Number.isFinite(middle))
    return medianText(row, side);
  const halfWidth = Math.max(middle - interval[0], interval[1] - middle) / middle;
  return `${medianText(row, side)} ${halfWidth > 1 ? NOISY : `±${percent(Number(halfWidth.toFixed(2)))}`}`;
}

/** Says which runs a row leaves out or ranks last. */
function caveatsOf(row: ComparedRow, margin: number): string[] {
  const { figure, sides, change, isBelowLeast, isWithinWait } = row;
  const counted = (field: 'notDue' | 'unmeasured' | 'never', what: string): string[] => {
    const [a, b] = sides.map((side) => side[field]);
    return a === 0 && b === 0 ? [] : [`${plural(a ?? 0, 'run')} before and ${b} after ${what}`];
  };
  const cause = figure.dependsOnSpeed ? 'one side may have had a slower CPU' : 'one side waited longer for a CPU';
  return [
    ...counted('notDue', `left out, not due (${sides[0].notDueReason ?? sides[1].notDueReason})`),
    ...counted('unmeasured', 'left out, not measured'),
    ...counted('never', 'ranked last, never completed'),
    ...(figure.isCompletedOnly ? ['never completed on both sides, so only the completed samples are compared'] : []),
    ...(figure.isBetterWhenHigher && change !== 'same'
      ? [`the ${percent(margin)} threshold applies to the change in failures, not in successes`]
      : []),
    ...(figure.dependsOnSpeed ? [`a change must exceed ${percent(marginOf(figure, margin))}`] : []),
    ...(isWithinWait ? [`${cause}, which can explain the change; use nemesis --against`] : []),
    ...(isBelowLeast ? [`a change below ${formatMetric(figure.name, figure.least)} does not count`] : []),
  ];
}

/** Returns the notes below a table that shows these rows. */
function notesOf(
  { comparison, before, after, change = DEFAULT_CHANGE }: ComparisonTable,
  shown: readonly ComparedRow[],
) {
  const keysByCaveat = new Map<string, string[]>();
  // A metric that never completed on either side is unchanged, but must not look healthy.
  for (const row of comparison.rows.filter(
    (each) => shown.includes(each) || each.isWithinWait || each.figure.isCompletedOnly || !Number.isFinite(each.after),
  )) {
    const [title = ''] = cellsOf(row);
    const label = row.figure.isBetterWhenHigher ? title : row.figure.name;
    for (const caveat of caveatsOf(row, change)) keysByCaveat.getOrInsertComputed(caveat, () => []).push(label);
  }
  const selected = selectRuns(before, after);
  const [a, b] = [selected.before.length, selected.after.length];
  const runs = a === b ? `${plural(a, 'run')} per side` : `${plural(a, 'run')} before and ${b} after`;
  return [
    ...[...keysByCaveat].map(([caveat, keys]) => `${keys.join(', ')}: ${caveat}`),
    ...skippedLines(comparison.skipped),
    ...logNotes(comparison.events),
    ...discardedRunLines(before, after),
    ...(selected.pairs === 0 ? machineLines(before, after) : []),
    ...congestionLines(before, after),
    ...faultShiftLines(before, after),
    ...paceLines(paceOf(selected.before, selected.after)),
    ...storedCaveats([...before.runs, ...after.runs]),
    `Median of ${runs} ± 95% confidence interval (CI). A change counts if it exceeds ${percent(change)} and is\n` +
      'significant (t-test of the runs, corrected for the number of metrics and scenarios).',
    ...(shown.some((row) => cellsOf(row).some((cell) => cell.endsWith(NOISY))) ? [NOISY_NOTE] : []),
    ...(shown.some(({ totals }) => totals)
      ? ['Failures are totals of all runs. The test ranks the runs by their rate of failures.']
      : []),
    'Each run gives one value, whereas the summary of a series pools the samples of all runs.',
  ];
}

const paceLines = (pace: number): string[] =>
  pace > 1 + DEFAULT_CHANGE
    ? [
        `the new build finished its steps ${percent(Number((pace - 1).toFixed(2)))} faster, so a rate must rise by that too`,
      ]
    : [];

function machineLines({ recorded: before }: Summary, { recorded: after }: Summary): string[] {
  if (before === undefined && after === undefined) return [];
  const [a, b] = [before, after].map((side) => (side ? `${side.date} on ${side.machine}` : 'date and machine unknown'));
  if (a === b) return [`both sides: ${a}`];
  const differ = before && after && before.machine !== after.machine;
  const warning = 'the machines differ, which can cause or hide a change; use --against to run both builds on one';
  return [`before: ${a}`, `after: ${b}`, ...(differ ? [warning] : [])];
}

/** The algorithm may be what is being compared, so a difference is no reason to refuse. */
function congestionLines(...sides: [Summary, Summary]): string[] {
  const [before, after] = sides.map(({ runs }) =>
    [...new Set(runs.flatMap((run) => run.congestionControl ?? []))].sort().join(', '),
  );
  if (before === after) return [];
  const [a, b] = [before, after].map((used) => used || 'not recorded');
  return [`TCP congestion control was ${a} before and ${b} after; a difference can cause or hide a change`];
}

/** The window follows the timers, which may be what changed, so a difference is no reason to refuse. */
function faultShiftLines({ faultShiftMs: before = 0 }: Summary, { faultShiftMs: after = 0 }: Summary): string[] {
  if (before === after) return [];
  const hint = `for equal times, run both sides with --fault-shift ${Math.max(before, after) / 1000}s`;
  return [`fault times varied over ${formatDuration(before)} before and ${formatDuration(after)} after; ${hint}`];
}

function headerOf({ before, after }: ComparisonTable): string[] {
  const changes = setupChanges(before, after);
  const subject = after.subject.protocols === undefined ? '' : `${after.subject.protocols}: `;
  return [
    `${subject}${conditionsHeading(after)}`,
    ...(changes.length === 0 ? [] : [`changed: ${changes.join('; ')}`]),
    ...comparedBuildLines(before.build, after.build),
  ];
}

/** Without `isVerbose`, the terminal shows this many undecided rows, and no unchanged ones. */
const MAX_UNDECIDED_SHOWN = 3;

/** The room for a row's indentation and mark. */
const INDENT = '    ';

/** If the table would be too wide, the keys are omitted, and a title that is still too long gets a line of its own. */
export function terminalTable(table: ComparisonTable, terminal: Terminal): string {
  const { paint, isVerbose = false } = terminal;
  const groups = groupsOf(table.comparison).map((group) => {
    const isShown = (row: ComparedRow, index: number): boolean =>
      isVerbose || (row.change === 'unclear' ? row.isFarWorse || index < MAX_UNDECIDED_SHOWN : row.change !== 'same');
    return { ...group, shown: group.rows.filter(isShown) };
  });
  const shown = groups.flatMap((group) => group.shown);
  const titleWidth = Math.max(...shown.map(({ figure }) => figure.doc.length));
  const labelled = shown.map((row) => {
    const [title = '', key, ...numbers] = cellsOf(row);
    return [`${INDENT}${title.padEnd(titleWidth)}  ${key}`, INDENT + title, numbers] as const;
  });
  const [head = [], ...lines] = alignRows(['', '', HEADINGS.slice(FIRST_NUMBER)], labelled, terminal, INDENT.length);
  const textOf = (row: ComparedRow) => lines[shown.indexOf(row)]?.join('\n').slice(INDENT.length);
  const body = groups.flatMap(({ heading, mark, colour, rows, shown, change }) => {
    const hidden = rows.length - shown.length;
    const count = shown.length === 0 ? plural(hidden, 'metric') : `and ${hidden} more`;
    const needed = Math.min(...rows.map(({ runsNeeded }) => runsNeeded ?? Number.POSITIVE_INFINITY));
    const footer = [
      ...(hidden === 0 ? [] : [`${count} (compare --verbose)`]),
      ...(change === 'unclear' ? [`deciding any of them takes ${runsNeededText(needed)} per side`] : []),
    ];
    return [
      heading,
      ...shown.map((row) => `  ${paint(colour, mark)} ${textOf(row)}`),
      ...(footer.length === 0 ? [] : [`  ${footer.join('; ')}`]),
    ];
  });
  const grid = [...(shown.length === 0 ? [] : head), ...body];
  const wrapped = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => text.split('\n')).flatMap((line) => wrap('', line, terminal, 2));
  const messages = findingSections(minorFindings(table.comparison.events), terminal).flatMap((lines) => [...lines, '']);
  return [...wrapped(headerOf(table)), '', ...grid, '', ...messages, ...wrapped(notesOf(table, shown)), '', ''].join(
    '\n',
  );
}

export function markdownTable(table: ComparisonTable): string {
  const rows = groupsOf(table.comparison).flatMap(({ heading, mark, rows }) => [
    { title: `**${heading}**`, cells: [] },
    ...rows.map((row) => {
      const [title, key, ...numbers] = cellsOf(row);
      return { title: `${mark} ${title}`, cells: [`\`${key}\``, ...numbers] };
    }),
  ]);
  const [title = '', key = '', ...numbers] = HEADINGS;
  const paragraphs = (lines: readonly string[]): string[] => lines.map((text) => markdownText(text.replace('\n', ' ')));
  const grid = markdown.table({ title, columns: [{ text: key }, ...numbers], rows });
  const messages = findingList(minorFindings(table.comparison.events));
  return `${[...paragraphs(headerOf(table)), grid, ...(messages ? [messages] : []), ...paragraphs(notesOf(table, table.comparison.rows))].join('\n\n')}\n`;
}

/** The part of a job summary that compares: what changed, and the whole table folded below it. */
export function markdownChanges(table: ComparisonTable): string {
  const groups = groupsOf(table.comparison);
  const rows = groups.flatMap(({ change, style, rows }) =>
    rows
      .filter((row) => change !== 'same' && (change !== 'unclear' || row.isFarWorse || row.possibleHarm?.isLikely))
      .map((row) => {
        const [title = '', key = '', before = '', after = '', amount = '', , p = ''] = cellsOf(row);
        const stress = (cell: string) => (change === 'worse' ? `**${markdown.text(cell)}**` : markdown.text(cell));
        const cells = [markdown.text(before), markdown.text(after), stress(amount), markdown.text(p)];
        return { status: style, title: stress(title), key, cells };
      }),
  );
  const counts = groups.map(({ heading, rows }) => `${heading.toLowerCase()}: ${rows.length}`).join(', ');
  return markdown.joinBlocks([
    ...(isSameBuild(table.before.build, table.after.build) ? ['Both sides are the same build.'] : []),
    markdown.table({ title: 'Against the baseline', columns: ['Before', 'After', 'Change', 'p'], rows }),
    ...(rows.some(({ cells }) => cells.some((cell) => cell.includes(markdown.text(NOISY)))) ? [NOISY_NOTE] : []),
    markdown.folded(`All compared metrics${counts && ` (${counts})`}`, [markdownTable(table).trimEnd()]),
  ]);
}

/** `charts` follow the regressions. */
export const comparisonSection = (table: ComparisonTable, charts: Markup | undefined): Markup =>
  html`<section id="comparison"><h2>Comparison with the baseline</h2>${htmlRows(table, 'worse')}${charts}${htmlOtherChanges(table)}</section>`;

export function htmlRows({ comparison }: ComparisonTable, ...changes: MetricChange[]): Markup | undefined {
  const columns = HEADINGS.map((text, column) => (column < FIRST_NUMBER ? { text } : text));
  const groups = groupsOf(comparison).filter(({ change }) => changes.includes(change));
  const bodies = groups.map(({ heading, mark, style, rows }) => {
    const lines = rows.map((row) => {
      const [title, key, ...numbers] = cellsOf(row);
      return html`<tr><th scope="row"><span class="mark ${style}" aria-hidden="true">${mark}</span> ${title}</th><td><code>${key}</code></td>${tableCells(columns.slice(FIRST_NUMBER), numbers)}</tr>`;
    });
    return html`<tbody><tr><th scope="rowgroup" colspan="${HEADINGS.length}"><strong>${heading}</strong></th></tr>${lines}</tbody>`;
  });
  return bodies.length === 0 ? undefined : tableFrame(columns, bodies);
}

/** All but the regressions. The unchanged metrics are folded away. */
export function htmlOtherChanges(table: ComparisonTable): Markup {
  const unchanged = table.comparison.rows.filter(({ change }) => change === 'same').length;
  return html`${htmlRows(table, 'better', 'unclear')}
${unchanged > 0 && html`<details><summary>${plural(unchanged, 'metric')} unchanged</summary>${htmlRows(table, 'same')}</details>`}
${findingsAndNotes(minorFindings(table.comparison.events), [])}${notesOf(table, table.comparison.rows).map((note) => html`<p class="note">${note}</p>`)}`;
}
