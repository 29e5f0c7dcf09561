/** Formats benchmark results for the terminal. */

import { PLAIN_TERMINAL, wrapped } from '../../../harness/app/text/terminal-text.ts';
import { sanitize } from '../../../reports/html.ts';
import { table } from '../../../reports/terminal/layout.ts';
import { headlinesOf } from './headlines.ts';
import { maxRunCount, type ScenarioResult } from './results.ts';
import { type ScenarioTable, tableOf } from './scenario-table.ts';

const WIDTH = 100;
/** A longer title gets a line of its own. */
const MAX_TITLE_WIDTH = 48;

/** Titles, questions and reasons come from users' files and programs. */
const oneLine = (text: string): string => sanitize(text).replaceAll('\n', ' ');

/** Returns a table per scenario. Columns that do not fit continue in a second table. */
export function terminalTables(results: readonly ScenarioResult[]): string[][] {
  const maxRuns = maxRunCount(results);
  return results.map((result) => {
    const { name, question } = result.scenario;
    const content = tableOf(result, maxRuns);
    const parts = columnGroups(content).flatMap((columns) => {
      const rows = content.rows.map(({ title, values }) => ({
        title: oneLine(title),
        cells: columns.map((column) => values[column]?.text ?? ''),
      }));
      const heads = columns.map((column) => content.heads[column] ?? '');
      return table(oneLine(name), heads, rows, PLAIN_TERMINAL);
    });
    return [
      ...wrapped('', oneLine(question)),
      ...parts,
      ...content.notes.flatMap((note) => wrapped('  ', oneLine(note))),
    ];
  });
}

function columnGroups({ heads, rows }: ScenarioTable): number[][] {
  const groups: number[][] = [];
  const titleWidth = Math.min(MAX_TITLE_WIDTH, 2 + Math.max(...rows.map(({ title }) => title.length)));
  let room = 0;
  for (const [column, head] of heads.entries()) {
    const width = 2 + Math.max(head.length, ...rows.map(({ values }) => values[column]?.text.length ?? 0));
    if (width > room) {
      groups.push([]);
      room = WIDTH - titleWidth;
    }
    groups.at(-1)?.push(column);
    room -= width;
  }
  return groups;
}

export const headlineLines = (results: readonly ScenarioResult[]): string[] =>
  headlinesOf(results).flatMap(({ question, text }) => [question, ...wrapped('  ', oneLine(text))]);
