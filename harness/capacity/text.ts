/** Lays out capacity's summary for the terminal and as Markdown. */
import * as markdown from '../../reports/markdown/layout.ts';
import { joinSections, type Terminal, tableLines, wrap } from '../../reports/terminal/layout.ts';
import { closingLines } from '../../reports/terminal/sections.ts';
import { listed, plural, sentence } from '../../util/format.ts';
import { type CapacityTable, type Caveat, NONE } from './cells.ts';
import type { CapacitySummary } from './summary.ts';

/** Gives the intervals of the main columns a column each. */
function flatten({ title, rows, columns, caveats }: CapacityTable) {
  const flat = columns.flatMap(({ head, cells, isMain }) => [
    { head, texts: cells.map((cell) => cell?.text ?? NONE) },
    ...(isMain && cells.some((cell) => cell?.interval)
      ? [{ head: 'range', texts: cells.map((cell) => cell?.interval ?? NONE) }]
      : []),
  ]);
  const width = Math.max(...rows.map(({ label }) => label.length));
  return {
    title,
    columns: flat.map(({ head }) => head),
    rows: rows.map(({ label, note }, row) => ({
      title: note === undefined ? label : `${label.padStart(width)} ${note}`,
      cells: flat.map(({ texts }) => texts[row] ?? NONE),
    })),
    caveats,
  };
}

/** Without `--verbose`. One more line is printed before the runs. Warnings about measurements may exceed it. */
const MAX_LINES = 24;
const MAX_ROWS = 10;

const detailsOf = ({ tables, notes }: CapacitySummary) => ({
  tables: tables.map(flatten),
  notes: notes.map(({ topic, text }) => `${topic}: ${text}.`),
});

export function capacityText(summary: CapacitySummary, report: string, terminal: Terminal): string {
  const { setup, validity, answer, conclusions, caveats, nextCommand, result } = summary;
  const painted = (prefix: string, { text, isWarning }: Caveat): string[] =>
    wrap(prefix, text, terminal, prefix.length + 2).map((line) => terminal.paint(isWarning ? 'yellow' : 'gray', line));
  const table = flatten(answer);
  const head = wrap('', `${setup} · ${validity}`, terminal, 2);
  const steps = [
    ...(nextCommand ? [{ label: 'next', text: nextCommand } as const] : []),
    { label: 'report', text: report } as const,
  ];
  const end = closingLines(steps, result, terminal);
  const remarks = [
    ...conclusions.map((text) => wrap('', sentence(text), terminal, 2)),
    ...caveats.map((caveat) => painted('', { ...caveat, text: sentence(caveat.text) })),
  ];
  if (terminal.isVerbose) {
    const { tables, notes } = detailsOf(summary);
    const details = tables.map((each) => [
      ...tableLines(each, terminal),
      ...each.caveats.flatMap((one) => painted('  ', one)),
    ]);
    return joinSections([
      head,
      tableLines(table, terminal),
      remarks.flat(),
      ...details,
      notes.flatMap((note) => wrap('', note, terminal, 2)),
      end,
    ]);
  }
  const rows = table.rows.slice(-MAX_ROWS);
  const required = conclusions.length + (summary.isMeasured ? caveats.filter(({ isWarning }) => isWarning).length : 0);
  for (let shown = remarks.length; ; shown--) {
    const hidden = Object.entries({ row: table.rows.length - rows.length, note: remarks.length - shown });
    const more = hidden.flatMap(([what, count]) => (count > 0 ? plural(count, `more ${what}`) : []));
    const rest = more.length === 0 ? [] : [`The report and --verbose have ${listed(more)}.`];
    const text = joinSections([
      [...head, ...tableLines({ ...table, rows }, terminal)],
      [...remarks.slice(0, shown).flat(), ...rest, ...end],
    ]);
    if (shown <= Math.max(1, required) || text.split('\n').length <= MAX_LINES + 1) return text;
  }
}

export function capacityMarkdown(summary: CapacitySummary): string {
  const { setup, validity, answer, conclusions, caveats } = summary;
  const { tables, notes } = detailsOf(summary);
  const escaped = (text: string): string => markdown.text(text.trim());
  return markdown.documentOf(summary.result, [
    markdown.text(`${setup} · ${validity}`),
    markdown.table(flatten(answer), escaped),
    markdown.list([...conclusions, ...caveats.map(({ text }) => text)].map(sentence).map(escaped)),
    ...tables.flatMap(({ caveats, ...table }) => [
      markdown.table(table, escaped),
      ...caveats.map(({ text }) => markdown.text(text)),
    ]),
    markdown.list(notes.map(escaped)),
  ]);
}
