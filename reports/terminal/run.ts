/** Prints the summary of one run. */
import { formatNumber, plural } from '../../harness/util/format.ts';
import type { FaultRow, PropertyRow, RunSummary } from '../summary/model.ts';
import { propertyGroups, worstFirst } from '../summary/properties.ts';
import { effectText } from '../summary/setup.ts';
import { joinSections, markOf, paintMark, printable, type Terminal, widthOf, wrap } from './layout.ts';
import {
  bandwidthLines,
  closingLines,
  findingSections,
  latencyLines,
  noteLines,
  resourceLines,
  setupLines,
  sloLines,
} from './sections.ts';

/** The report lists all faults. */
const MAX_FAULTS = 8;
const BANDWIDTH_LEGEND = "Payload, unless on the wire. Mean: over the load. Peak: the busiest member's busiest second.";

/** `remarks` are the caller's own lines, such as a similar known failure. They follow the failures. */
export function runText(summary: RunSummary, terminal: Terminal, remarks: readonly string[] = []): string {
  // With --verbose, the list of properties has the reasons of the others.
  const findings = summary.findings.filter(({ harm }) => !terminal.isVerbose || harm === 'data' || harm === 'recovery');
  return joinSections([
    setupLines(summary.setup, terminal),
    faultLines(summary.faults, terminal),
    propertyLines(summary.properties, terminal),
    latencyLines('Latency', summary.latency, terminal),
    bandwidthLines(summary.bandwidth, BANDWIDTH_LEGEND, terminal),
    resourceLines(summary.resources, terminal),
    noteLines(summary.notes, terminal),
    sloLines(summary.slos, terminal),
    ...findingSections(findings, terminal),
    remarks.flatMap((text) => wrap('', text, terminal, 2)),
    closingLines(summary.next, summary.result, terminal),
  ]);
}

function faultLines(faults: readonly FaultRow[], terminal: Terminal): string[] {
  const heading = terminal.paint('bold', 'Faults');
  if (faults.length === 0) return [`${heading}  none`];
  const shown = terminal.isVerbose ? faults : faults.slice(0, MAX_FAULTS);
  const rows = shown.map((fault) => ({
    id: fault.id,
    window: `${formatNumber(fault.fromMs / 1000)}-${formatNumber(fault.untilMs / 1000)} s`,
    parameters: printable(fault.parameters),
    effect: effectText(fault),
  }));
  const width = (column: keyof (typeof rows)[number]): number => Math.max(...rows.map((row) => row[column].length));
  const lines = rows.flatMap(({ id, window, parameters, effect }) => {
    const prefix = `  ${id.padEnd(width('id'))}  ${window.padStart(width('window'))}  `;
    const isAligned = prefix.length + width('parameters') + 2 + width('effect') <= widthOf(terminal);
    if (isAligned) return [`${printable(prefix)}${parameters.padEnd(width('parameters'))}  ${effect}`];
    return wrap(prefix, parameters === '' ? effect : `${parameters}; ${effect}`, terminal);
  });
  const hidden = faults.length - shown.length;
  return [heading, ...lines, ...(hidden === 0 ? [] : [`  and ${plural(hidden, 'more fault')} (--verbose)`])];
}

function propertyLines(properties: readonly PropertyRow[], terminal: Terminal): string[] {
  if (properties.length === 0) return [];
  const heading = terminal.paint('bold', 'Properties');
  if (terminal.isVerbose) return [heading, ...worstFirst(properties).flatMap((row) => reasonLines(row, terminal))];
  const groups = propertyGroups(properties);
  const width = Math.max(...groups.map(({ label }) => label.length));
  const lines = groups.flatMap(({ status, label, names }) => {
    const [first = '', ...rest] = wrap(`  ${markOf(status)} ${label.padEnd(width)}  `, names.join(', '), terminal);
    return [paintMark(first, status, terminal), ...rest];
  });
  const legend = groups.some(({ status }) => status === 'allowed')
    ? `  (${markOf('allowed')} partly checked or excused)`
    : '';
  return [heading + legend, ...lines];
}

function reasonLines({ name, protocol, status, reason, witness }: PropertyRow, terminal: Terminal) {
  const label = protocol === undefined ? name : `${name} (${protocol})`;
  const [first = '', ...rest] = wrap(`  ${markOf(status)} `, `${label}: ${reason}`, terminal);
  const witnessLines = witness === undefined ? [] : wrap('      ', witness.summary, terminal);
  return [paintMark(first, status, terminal), ...rest, ...witnessLines];
}
