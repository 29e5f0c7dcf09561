/** Formats benchmark results as Markdown tables, and as CSV with a row per run. */

import { rankOf } from '../../../domain/slo/run-values.ts';
import { sanitize } from '../../../reports/html.ts';
import * as markdown from '../../../reports/markdown/layout.ts';
import { csvLine } from '../../../util/csv.ts';
import { markdownText } from '../../../util/markdown.ts';
import { headlinesOf } from './headlines.ts';
import { measureNames, measureOf, readMeasure } from './measures.ts';
import { METHOD } from './method.ts';
import { maxRunCount, type ScenarioResult } from './results.ts';
import { tableOf } from './scenario-table.ts';

/** Escapes text for Markdown. Titles, questions and reasons come from users' files and programs. */
export const escapeMarkdown = (text: string): string => markdownText(sanitize(text));

/** Escapes do not work inside backticks, so only simple names are formatted as code. */
const nameInMarkdown = (name: string): string => (/^[\w.-]+$/.test(name) ? `\`${name}\`` : escapeMarkdown(name));

export const headlinesText = (results: readonly ScenarioResult[]): string =>
  headlinesOf(results)
    .map(({ question, text }) => `- **${question}** ${escapeMarkdown(text)}\n`)
    .join('');

/** Formats a table per scenario, and the method. */
export function markdownOf(results: readonly ScenarioResult[]): string {
  const maxRuns = maxRunCount(results);
  const sections = results.map((result) => {
    const { name, question, note } = result.scenario;
    const { heads, rows, notes } = tableOf(result, maxRuns);
    const body = rows.map(({ title, values }) => ({
      title: escapeMarkdown(title),
      cells: values.map(({ text }) => escapeMarkdown(text)),
    }));
    const table = markdown.table({ title: nameInMarkdown(name), columns: heads.map((text) => ({ text })), rows: body });
    const text = escapeMarkdown([note ?? '', ...notes].join(' ').trim());
    return `### ${escapeMarkdown(question)}\n\n${table}\n${text === '' ? '' : `\n${text}\n`}`;
  });
  return [...sections, `### Method\n\n${METHOD.map((text) => `- ${escapeMarkdown(text)}\n`).join('')}`].join('\n');
}

/** Returns one record per run, for the CSV file and `--json`. An event that never completed has the value `never`. */
export function recordsOf(results: readonly ScenarioResult[]) {
  return results.flatMap(({ scenario, rows }) =>
    rows.flatMap(({ cell, runs }) =>
      runs.map((run) => {
        const values = measureNames().map((name) => {
          const reading = cell.contender.omits?.[name] === undefined ? readMeasure(name, run) : undefined;
          const value = reading && rankOf(reading);
          return [name, value === Number.POSITIVE_INFINITY ? 'never' : value] as const;
        });
        const labels = { scenario: scenario.name, system: cell.contender.title, settings: cell.column };
        return {
          ...labels,
          seed: run.seed,
          verdict: run.verdict,
          values: Object.fromEntries(values),
          directory: run.folder,
        };
      }),
    ),
  );
}

export function csvOf(results: readonly ScenarioResult[]): string {
  const names = measureNames();
  const titles = names.map((name) => {
    const { csvName, unit } = measureOf(name);
    return unit === '' ? csvName : `${csvName} (${unit})`;
  });
  const rows = recordsOf(results).map(({ scenario, system, settings, seed, verdict, values, directory }) =>
    csvLine([scenario, system, settings, seed, verdict, ...names.map((name) => values[name]), directory]),
  );
  return csvLine(['scenario', 'system', 'settings', 'seed', 'verdict', ...titles, 'folder']) + rows.join('');
}
