/** Compares two sets of stored runs, and prints and stores the result. */

import { text as markdownText } from '../../../reports/markdown/layout.ts';
import { runsMarkdown } from '../../../reports/markdown/summary.ts';
import type { RunsSummary } from '../../../reports/summary/model.ts';
import { summarizeRuns } from '../../../reports/summary/runs.ts';
import { gateText } from '../../../reports/terminal/runs.ts';
import { storedCaveats } from '../../experiments/caveat-lines.ts';
import { compareRuns } from '../../experiments/multi-run/comparison.ts';
import {
  type ComparisonTable,
  markdownChanges,
  markdownTable,
  terminalTable,
} from '../../experiments/multi-run/comparison-table.ts';
import { writeComparedPage } from '../../experiments/multi-run/output-files.ts';
import { comparisonOutcome, resultLineOf } from '../../experiments/multi-run/result-line.ts';
import type { StoredRunsOptions } from '../../experiments/multi-run/stored-runs.ts';
import { UserError } from '../../model/errors.ts';
import { checkSameConditions } from '../../slo/conditions.ts';
import { createOutDirectory } from './flags.ts';
import { type CliIo, terminalOf } from './io.ts';
import { readCurrentSummary } from './read-summary.ts';

/** The flags of `compare`. */
export interface ComparisonOptions extends Pick<StoredRunsOptions, 'protocols' | 'system'> {
  readonly gate?: boolean | undefined;
  readonly allowRegression?: boolean | undefined;
  readonly minChange?: number | undefined;
  /** A new or empty directory for the comparison's files. */
  readonly out?: string | undefined;
  readonly markdown?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly verbose?: boolean | undefined;
}

/** Returns the exit code. */
export async function showComparison(
  before: string,
  after: string,
  options: ComparisonOptions,
  io: CliIo,
): Promise<number> {
  const { gate, allowRegression, markdown, json, out, minChange: change, verbose } = options;
  const source = { protocols: options.protocols, system: options.system, log: (line: string) => io.stderr.write(line) };
  const b = await readCurrentSummary(after, source);
  const compare = async (): Promise<ComparisonTable> => {
    const a = await readCurrentSummary(before, source);
    checkSameConditions(a, b);
    return { comparison: compareRuns(a, b, change), before: a, after: b, change };
  };
  const table = await (gate ? compare().catch(whyNotCompared) : compare());
  const outcome = comparisonOutcome(typeof table === 'string' ? table : table.comparison, allowRegression);
  const gated = gate ? summarizeRuns(b, { comparison: outcome }) : undefined;
  const { line, code } = resultLineOf(outcome, gated?.result);
  const outDir = typeof table === 'string' ? undefined : createOutDirectory(out);
  if (markdown && !json) io.stdout.write(markdownOf(table, line, gated));
  const infoStream = json || markdown ? io.stderr : io.stdout;
  if (typeof table !== 'string') {
    const { rows, skipped } = table.comparison;
    const caveats = storedCaveats([...table.before.runs, ...table.after.runs]);
    const result = { ran: table.before.ran, rows, skipped, ...(caveats.length > 0 && { caveats }) };
    if (json) io.stdout.write(`${JSON.stringify(result)}\n`);
    else if (!markdown) io.stdout.write(terminalTable(table, terminalOf(io, io.stdout, verbose)));
    if (outDir !== undefined) {
      const page = await writeComparedPage(outDir.path, table.before, b, change).catch((error: unknown) => {
        outDir.discard();
        throw error;
      });
      infoStream.write(`report: ${page}\n`);
    }
  }
  if (typeof table === 'string') infoStream.write(`${table}\n\n`);
  if (gated !== undefined) infoStream.write(`${gateText(gated, terminalOf(io, infoStream, verbose))}\n`);
  if (gate || infoStream === io.stdout) infoStream.write(`${line}\n`);
  return code;
}

/** A gate's summary also has the SLOs and violations of the newer runs. `table` may be the reason why nothing was compared. */
function markdownOf(table: ComparisonTable | string, line: string, gated: RunsSummary | undefined): string {
  const format = gated === undefined ? markdownTable : markdownChanges;
  const compared = typeof table === 'string' ? markdownText(table) : format(table);
  if (gated === undefined) return `**${line}**\n\n${compared}`;
  return runsMarkdown({ ...gated, result: { ...gated.result, line } }, compared);
}

/** `--gate` must give a result even without a usable baseline. */
function whyNotCompared(error: unknown): string {
  if (error instanceof UserError) return `nothing was compared: ${error.message}`;
  throw error;
}
