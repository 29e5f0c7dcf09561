/** Summarizes and stores the results of `capacity`. */
import { join } from 'node:path';
import type { Slo } from '../../domain/slo/slo-file.ts';
import { loadCharts } from '../../reports/chart.ts';
import type { Terminal } from '../../reports/terminal/layout.ts';
import { mask } from '../../util/mask.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { costPartsOf } from './cost-parts.ts';
import { capacityCsv } from './csv.ts';
import { CPU, HEADLINE_METRICS, MEAN, MEMORY, PEAK, payloadOf } from './estimates.ts';
import { largestCluster, type SloAnswer } from './largest-cluster.ts';
import { isSameLoad } from './load.ts';
import { capacityPage } from './page.ts';
import { phaseOf } from './rows.ts';
import { heaviest, type Study } from './study.ts';
import { type CapacitySummary, summarizeCapacity } from './summary.ts';
import { capacityMarkdown, capacityText } from './text.ts';
import { validationRows, verdictOn } from './validation.ts';

export const FILES = { html: 'capacity.html', csv: 'capacity.csv', markdown: 'summary.md' } as const;

export interface CapacityContext {
  readonly protocols: ProtocolSet;
  /** Without it, Ctrl-C interrupts. */
  readonly signal?: AbortSignal | undefined;
  /** Takes notes, with their line ends. */
  log(text: string): void;
  /** Takes a line about the current run. */
  readonly progress?: (line: string) => void;
}

export interface CapacityResults extends Study {
  readonly slos: readonly Slo[] | undefined;
  /** Stores the files, and returns the directory's path to print. */
  write(files: Readonly<Record<string, string>>): string;
}

export async function storeCapacity(results: CapacityResults) {
  const { request, rate, slos, write } = results;
  const answer = rate ? undefined : slos && largestCluster(slos, heaviest(results), request.asked.at(-1));
  const summary = summarizeCapacity(results, answer);
  const markdown = capacityMarkdown(summary);
  const directory = write({
    [FILES.csv]: capacityCsv(results, summary.sizes),
    [FILES.markdown]: markdown,
    [FILES.html]: capacityPage(results, summary, await loadCharts()),
  });
  return {
    exitCode: summary.result.exitCode,
    directory,
    markdown,
    text: (terminal: Terminal) => capacityText(summary, `${join(directory, FILES.html)}, ${FILES.csv}`, terminal),
    json: () => capacityJson(results, answer, summary),
  };
}

/**
 * The output of `capacity --json`. `answers` has the metrics of the whole cluster at the requested sizes and at the
 * answer to the SLOs; `answersByScope` has their parts.
 */
export function capacityJson(study: Study, slo: SloAnswer | undefined, summary?: CapacitySummary) {
  const { request, byLoad, rate, failed } = study;
  const { runs: _, ...capacity } = heaviest(study).capacity;
  const sizes = [...new Set([...request.asked, ...(slo?.largest ? [slo.largest] : [])])];
  const all = byLoad.flatMap((estimates) =>
    estimates.all(sizes).map((estimate) => {
      const { members, figure, scope } = estimate;
      if ('declined' in estimate) {
        const { cause: _, ...stored } = estimate;
        return { ...stored, ...estimates.load };
      }
      const event = scope === '' && figure.startsWith('peak_') ? estimates.peakEvent(members, figure) : undefined;
      const validation = verdictOn(request, estimates, estimate)?.status;
      const phase = event ?? phaseOf(estimate);
      return { ...estimate, ...costPartsOf(estimates, estimate), ...estimates.load, phase, event, validation };
    }),
  );
  const answers = all.filter((estimate) => 'value' in estimate);
  const tested = [...HEADLINE_METRICS, PEAK.received, payloadOf(MEAN.sent), payloadOf(PEAK.sent), CPU, MEMORY];
  return {
    ...request,
    ...(request.flags && { flags: request.flags.map(mask) }),
    ...capacity,
    rows: byLoad.flatMap(({ rows }) => rows),
    rowsOfOtherLoads:
      request.system && heaviest(study).allRows.filter((row) => byLoad.every(({ load }) => !isSameLoad(row, load))),
    sent: Object.fromEntries(capacity.sent),
    sentOnWire: Object.fromEntries(capacity.sentOnWire),
    answers: answers.filter(({ scope }) => scope === ''),
    answersByScope: answers.filter(({ scope }) => scope !== ''),
    declined: all.filter((estimate) => 'declined' in estimate),
    holdOut: tested.flatMap((figure) => {
      const test = heaviest(study).growth(figure)?.holdOut;
      return test ? { figure, ...test } : [];
    }),
    validation: validationRows(request),
    slo,
    catchUp: study.catchUp,
    stop: heaviest(study).sampled?.stop,
    isFullMesh: request.system && heaviest(study).isFullMesh,
    warnings: summary?.caveats.flatMap(({ text, isWarning }) => (isWarning ? text : [])),
    highestRatePerSecond: rate?.highestRatePerSecond,
    rateSearch: rate,
    failedRuns: failed?.map(({ spec, ...run }) => ({ ...spec, ...run })),
  };
}
