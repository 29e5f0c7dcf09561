/** Lays out capacity's summary for the terminal and as Markdown. */
import * as markdown from '../../reports/markdown/layout.ts';
import { joinSections, type Terminal, tableLines, wrap } from '../../reports/terminal/layout.ts';
import { closingLines } from '../../reports/terminal/sections.ts';
import { type CapacityTable, NONE } from './cells.ts';
import type { CapacitySummary } from './summary.ts';

/** Gives the intervals of the main columns a column each. */
function flatten({ title, rows, columns, caveats }: CapacityTable) {
  const flat = columns.flatMap(({ head, cells, isMain }) => [
    { head, texts: cells.map((cell) => cell?.text ?? NONE) },
    ...(isMain && cells.some((cell) => cell?.interval)
      ? [{ head: 'interval', texts: cells.map((cell) => cell?.interval ?? NONE) }]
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

function contentOf({ setup, validity, tables, slo, notes }: CapacitySummary) {
  return {
    setup: `${setup} · ${validity}`,
    tables: [...tables, ...(slo ? [slo.table] : [])].filter(({ isDetail }) => !isDetail).map(flatten),
    notes: notes.filter(({ isDetail }) => !isDetail).map(({ topic, text }) => `${topic}: ${text}.`),
  };
}

export function capacityText(summary: CapacitySummary, report: string, terminal: Terminal): string {
  const { setup, tables, notes } = contentOf(summary);
  return joinSections([
    wrap('', setup, terminal, 2),
    ...tables.map(({ caveats, ...table }) => [
      ...tableLines(table, terminal),
      ...caveats.flatMap(({ text, isWarning }) =>
        wrap('  ', text, terminal, 4).map((line) => terminal.paint(isWarning ? 'yellow' : 'gray', line)),
      ),
    ]),
    notes.flatMap((note) => wrap('', note, terminal, 2)),
    closingLines([{ label: 'report', text: report }], summary.result, terminal),
  ]);
}

export function capacityMarkdown(summary: CapacitySummary): string {
  const { setup, tables, notes } = contentOf(summary);
  const escaped = (text: string): string => markdown.text(text.trim());
  return markdown.documentOf(summary.result, [
    markdown.text(setup),
    ...tables.flatMap(({ caveats, ...table }) => [
      markdown.table(table, escaped),
      ...caveats.map(({ text }) => markdown.text(text)),
    ]),
    markdown.list(notes.map(escaped)),
  ]);
}
