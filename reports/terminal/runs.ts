/** Prints the summary of several runs. */
import { plural } from '../../util/format.ts';
import type { RunsSummary } from '../summary/model.ts';
import { joinSections, type Terminal, wrap } from './layout.ts';
import {
  bandwidthLines,
  closingLines,
  findingSections,
  latencyLines,
  noteLines,
  resourceLines,
  setupLines,
  sloLines,
  stepLines,
} from './sections.ts';

const BANDWIDTH_LEGEND =
  'Payload, unless on the wire. Mean: the median of the runs. Peak: the busiest second of any run.';

/** `remarks` are the caller's own lines, such as a comparison with a baseline. They follow the failures as they are. */
export function runsText(summary: RunsSummary, terminal: Terminal, remarks: readonly string[] = []): string {
  return joinSections([
    setupLines(summary.setup, terminal),
    verdictLines(summary, terminal),
    stepLines(summary.steps, terminal),
    latencyLines(`Latency, ${plural(summary.pooledRuns, 'run')} pooled`, summary.latency, terminal),
    bandwidthLines(summary.bandwidth, BANDWIDTH_LEGEND, terminal),
    resourceLines(summary.resources, terminal),
    noteLines(summary.notes, terminal),
    sloLines(summary.slos, terminal),
    ...findingSections(summary.findings, terminal),
    remarks,
    closingLines(summary.next, summary.result, terminal),
  ]);
}

/** What `compare --gate` prints about the newer runs, below the comparison. */
export function gateText(summary: RunsSummary, terminal: Terminal): string {
  return joinSections([
    verdictLines(summary, terminal),
    stepLines(summary.steps, terminal),
    noteLines(summary.notes, terminal),
    summary.slos.length === 0 ? [] : sloLines(summary.slos, terminal),
    ...findingSections(summary.findings, terminal),
  ]);
}

function verdictLines(
  { verdicts: { valid, invalid, unknown }, properties }: RunsSummary,
  terminal: Terminal,
): string[] {
  const runs = `Runs        ${valid} valid, ${invalid} invalid, ${unknown} unknown`;
  if (properties === undefined) return [runs];
  const { held, unchecked } = properties;
  const others = unchecked.length === 0 ? '' : `; not checked: ${unchecked.join(', ')}`;
  const text = `${held} ${held === 1 ? 'holds' : 'hold'} in every run in which ${held === 1 ? 'it applies' : 'they apply'}`;
  return [runs, ...wrap('Properties  ', text + others, terminal)];
}
