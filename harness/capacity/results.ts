/** Summarizes and stores the results of `capacity`. */
import { join } from 'node:path';
import { loadCharts } from '../../reports/chart.ts';
import type { Terminal } from '../../reports/terminal/layout.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { Slo } from '../slo/slo-file.ts';
import { capacityCsv } from './csv.ts';
import type { Estimates } from './estimates.ts';
import { HEADLINE_METRICS, MEAN, PEAK, payloadOf } from './estimates.ts';
import { largestCluster, type SloAnswer } from './largest-cluster.ts';
import { capacityPage } from './page.ts';
import type { CapacityRequest } from './request.ts';
import { summarizeCapacity } from './summary.ts';
import { capacityMarkdown, capacityText } from './text.ts';
import { validationRows, verdictOn } from './validation.ts';

export const FILES = { html: 'capacity.html', csv: 'capacity.csv', markdown: 'summary.md' } as const;
export const OUT_HINT = 'choose a new or empty directory with --out';

export interface CapacityContext {
  readonly protocols: ProtocolSet;
  /** Without it, Ctrl-C interrupts. */
  readonly signal?: AbortSignal | undefined;
  /** Takes progress and notes, with their line ends. */
  log(text: string): void;
}

export interface CapacityResults {
  readonly request: CapacityRequest;
  readonly estimates: Estimates;
  readonly slos: readonly Slo[] | undefined;
  readonly protocols: ProtocolSet;
  /** Stores the files, and returns the directory's path to print. */
  write(files: Readonly<Record<string, string>>): string;
}

export async function storeCapacity(results: CapacityResults) {
  const { request, estimates, slos, protocols, write } = results;
  const answer = slos && largestCluster(slos, estimates, request.asked.at(-1));
  const summary = summarizeCapacity(request, estimates, answer);
  const markdown = capacityMarkdown(summary);
  const directory = write({
    [FILES.csv]: capacityCsv(request, estimates, summary.sizes),
    [FILES.markdown]: markdown,
    [FILES.html]: capacityPage(request, estimates, summary, await loadCharts(), protocols),
  });
  return {
    exitCode: summary.result.exitCode,
    directory,
    markdown,
    text: (terminal: Terminal) => capacityText(summary, `${join(directory, FILES.html)}, ${FILES.csv}`, terminal),
    json: () => capacityJson(request, estimates, answer),
  };
}

/**
 * The output of `capacity --json`. `answers` has the metrics of the whole cluster at the requested sizes and at the
 * answer to the SLOs; `answersByScope` has their parts.
 */
export function capacityJson(request: CapacityRequest, estimates: Estimates, slo: SloAnswer | undefined) {
  const { capacity } = estimates;
  const sizes = [...new Set([...request.asked, ...(slo?.largest ? [slo.largest] : [])])];
  const all = estimates.all(sizes);
  const answers = all.flatMap((estimate) => {
    if ('declined' in estimate) return [];
    const { members, figure, scope } = estimate;
    const event = scope === '' && figure.startsWith('peak_') ? estimates.peakEvent(members, figure) : undefined;
    return [{ ...estimate, event, validation: verdictOn(request, estimates, estimate)?.status }];
  });
  const tested = [...HEADLINE_METRICS, PEAK.received, payloadOf(MEAN.sent), payloadOf(PEAK.sent)];
  return {
    ...request,
    ...capacity,
    sent: Object.fromEntries(capacity.sent),
    sentOnWire: Object.fromEntries(capacity.sentOnWire),
    answers: answers.filter(({ scope }) => scope === ''),
    answersByScope: answers.filter(({ scope }) => scope !== ''),
    declined: all.filter((estimate) => 'declined' in estimate),
    holdOut: tested.flatMap((figure) => {
      const holdOut = estimates.growth(figure)?.holdOut;
      return holdOut === undefined ? [] : [{ figure, ...holdOut }];
    }),
    validation: validationRows(request),
    slo,
  };
}
