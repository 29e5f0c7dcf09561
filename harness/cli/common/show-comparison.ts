/** Compares two sets of stored runs, and prints and stores the result. */

import { gateText } from '../../../reports/terminal/runs.ts';
import { findingSections } from '../../../reports/terminal/sections.ts';
import { storedCaveats } from '../../app/text/caveat-lines.ts';
import { compareStored, type StoredComparison } from '../../gates/multi-run/compare-stored.ts';
import { type ComparisonTable, terminalTable } from '../../gates/multi-run/comparison-table.ts';
import { eventFindings, eventsJson } from '../../gates/multi-run/event-findings.ts';
import { resultLineOf } from '../../gates/multi-run/result-line.ts';
import { seriesMarkdown } from '../../gates/multi-run/series-summary.ts';
import { type CliIo, terminalOf } from './io.ts';
import { jsonLine } from './json-output.ts';

/** The flags of `compare`. */
export interface ComparisonOptions extends Omit<StoredComparison, 'log'> {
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
  const { gate, markdown, json, out, verbose } = options;
  const series = await compareStored(before, after, { ...options, log: (line) => io.stderr.write(line) });
  const { runs, model, compared: table } = series;
  if (markdown && !json) io.stdout.write(seriesMarkdown(series));
  const infoStream = json || markdown ? io.stderr : io.stdout;
  if (table === undefined) infoStream.write(`${runs.whyNotCompared}\n\n`);
  else if (json) io.stdout.write(jsonLine(jsonOf(table)));
  else if (!markdown) {
    const terminal = terminalOf(io, io.stdout, verbose);
    io.stdout.write(terminalTable(table, terminal));
    // A gate prints them among its other findings.
    for (const lines of findingSections(gate ? [] : eventFindings(table.comparison.events), terminal))
      io.stdout.write(`${lines.join('\n')}\n\n`);
  }
  if (out !== undefined) infoStream.write(`report: ${series.runs.report}\n`);
  if (gate) infoStream.write(`${gateText({ ...model, next: [] }, terminalOf(io, infoStream, verbose))}\n`);
  if (gate || infoStream === io.stdout) infoStream.write(`${resultLineOf(model.result)}\n`);
  return model.result.exitCode;
}

function jsonOf({ before, after, comparison: { rows, skipped, events } }: ComparisonTable) {
  const caveats = storedCaveats([...before.runs, ...after.runs]);
  return { ran: before.ran, rows, skipped, ...eventsJson(events), ...(caveats.length > 0 && { caveats }) };
}
