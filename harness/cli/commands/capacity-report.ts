/** Writes and prints the results of `hearsay capacity`. */
import { join } from 'node:path';
import { loadCharts } from '../../../reports/chart.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { capacityCsv } from '../../experiments/capacity/csv.ts';
import type { Estimates } from '../../experiments/capacity/estimates.ts';
import { capacityJson } from '../../experiments/capacity/json.ts';
import { largestCluster } from '../../experiments/capacity/largest-cluster.ts';
import { capacityPage } from '../../experiments/capacity/page.ts';
import type { CapacityRequest } from '../../experiments/capacity/request.ts';
import { summarizeCapacity } from '../../experiments/capacity/summary.ts';
import { capacityMarkdown, capacityText } from '../../experiments/capacity/text.ts';
import type { Slo } from '../../slo/slo-file.ts';
import { type CliIo, terminalOf, textStreamOf } from '../common/io.ts';
import type { CapacityOptions } from './capacity-options.ts';

export const FILES = { html: 'capacity.html', csv: 'capacity.csv', markdown: 'summary.md' } as const;
export const OUT_HINT = 'choose a new or empty directory with --out';

interface CapacityResults {
  readonly request: CapacityRequest;
  readonly estimates: Estimates;
  readonly slos: readonly Slo[] | undefined;
  readonly protocols: ProtocolSet;
  /** Stores the files, and returns the directory's path to print. */
  write(files: Readonly<Record<string, string>>): string;
}

/** Resolves to the exit code. */
export async function reportCapacity(results: CapacityResults, options: CapacityOptions, io: CliIo): Promise<number> {
  const { request, estimates, slos, protocols, write } = results;
  const answer = slos && largestCluster(slos, estimates, request.asked.at(-1));
  const summary = summarizeCapacity(request, estimates, answer);
  const markdown = capacityMarkdown(summary);
  const directory = write({
    [FILES.csv]: capacityCsv(request, estimates, summary.sizes),
    [FILES.markdown]: markdown,
    [FILES.html]: capacityPage(request, estimates, summary, await loadCharts(), protocols),
  });
  const stream = textStreamOf(io, options);
  stream.write(capacityText(summary, `${join(directory, FILES.html)}, ${FILES.csv}`, terminalOf(io, stream)));
  if (options.markdown) io.stdout.write(markdown);
  if (options.json) io.stdout.write(`${JSON.stringify(capacityJson(request, estimates, answer))}\n`);
  return summary.result.exitCode;
}
