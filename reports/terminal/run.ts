/** Prints the summary of one run. */
import { formatNumber, plural } from '../../util/format.ts';
import type { FaultRow, Highlight, PropertyRow, RunSummary } from '../summary/model.ts';
import { createExplainer, propertyGroups, worstFirst } from '../summary/properties.ts';
import { effectText } from '../summary/setup.ts';
import { joinSections, markOf, paintMark, printable, type Terminal, tableLines, widthOf, wrap } from './layout.ts';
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

/** The report lists all faults. */
const MAX_FAULTS = 8;
const BANDWIDTH_LEGEND = "Payload, unless on the wire. Mean: over the load. Peak: the busiest member's busiest second.";

/** `remarks` are the caller's own lines, such as a similar known failure. They follow the failures and `logs`. */
export function runText(
  summary: RunSummary,
  terminal: Terminal,
  remarks: readonly string[] = [],
  logs: readonly string[] = [],
): string {
  // With --verbose, the list of properties has the reasons of the others.
  const findings = summary.findings.filter(({ harm }) => !terminal.isVerbose || harm === 'data' || harm === 'recovery');
  const { first, setup, slos } = summary;
  const measurements = terminal.isVerbose
    ? [
        latencyLines('Latency', summary.latency, terminal),
        bandwidthLines(summary.bandwidth, BANDWIDTH_LEGEND, terminal),
        resourceLines(summary.resources, terminal),
        noteLines(summary.notes, terminal),
      ]
    : [
        recoveryLines(first.recovery, terminal),
        latencyLines('Latency', first.latency, terminal),
        resourceLines(costText(summary), terminal),
        noteLines(first.notes, terminal),
      ];
  return joinSections([
    setupLines(terminal.isVerbose ? setup : { ...setup, build: first.build }, terminal),
    summary.steps ? stepLines(summary.steps, terminal) : faultLines(summary.faults, terminal),
    byzantineLines(summary, terminal),
    propertyLines(first.properties, terminal),
    ...measurements,
    terminal.isVerbose || slos.length > 0 ? sloLines(slos, terminal) : [],
    ...findingSections(findings, terminal),
    logs,
    remarks.flatMap((text) => wrap('', text, terminal, 2)),
    closingLines(summary.next, summary.result, terminal),
  ]);
}

function byzantineLines({ byzantine }: RunSummary, terminal: Terminal): string[] {
  if (byzantine === undefined) return [];
  const { rule, table, remarks } = byzantine;
  return [
    ...tableLines({ ...table, title: 'Byzantine members' }, terminal),
    ...[...remarks, rule].flatMap((text) => wrap('  ', text, terminal, 4)),
  ];
}

function recoveryLines(rows: readonly Highlight[], terminal: Terminal): string[] {
  if (rows.length === 0) return [];
  const width = (column: 'title' | 'value'): number => Math.max(...rows.map((row) => row[column]?.length ?? 0));
  const lines = rows.flatMap(({ title, value = '', detail }) => {
    const prefix = `  ${title.padEnd(width('title'))}  ${value.padStart(width('value'))}  `;
    return wrap(prefix, detail, terminal);
  });
  return [`${terminal.paint('bold', 'Recovery')}  (the longest time observed)`, ...lines];
}

function costText({ bandwidth, resources }: RunSummary): string | undefined {
  const [total] = bandwidth;
  const crossRegion = bandwidth.map(
    ({ sentMean, crossRegionFraction: fraction }) =>
      sentMean && fraction && `${sentMean.text} to other regions, ${fraction.text} of the payload between members`,
  );
  const sent = [
    total?.sentMean && `${total.sentMean.text} of payload sent on average`,
    total?.sentPeak && `${total.sentPeak.text} at peak`,
    total?.messages?.text.replace('/', ' messages/'),
  ];
  return [sent.filter(Boolean).join(', '), ...crossRegion, resources].filter(Boolean).join('\n') || undefined;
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
  const heading = terminal.paint('bold', 'Properties');
  if (terminal.isVerbose) return [heading, ...worstFirst(properties).flatMap((row) => reasonLines(row, terminal))];
  const groups = propertyGroups(properties);
  const width = Math.max(...groups.map(({ label }) => label.length));
  const explain = createExplainer();
  const lines = groups.flatMap(({ status, label, names }) => {
    const text = (status === 'valid' ? names.map(explain) : names).join(', ');
    const [first = '', ...rest] = wrap(`  ${markOf(status)} ${label.padEnd(width)}  `, text, terminal);
    return [paintMark(first, status, terminal), ...rest];
  });
  const legend = groups.some(({ status }) => status === 'allowed')
    ? `${markOf('allowed')} partly checked or excused; `
    : '';
  return [`${heading}  (${legend}--verbose shows the evidence and more metrics)`, ...lines];
}

function reasonLines({ name, protocol, status, reason, witness }: PropertyRow, terminal: Terminal) {
  const label = protocol === undefined ? name : `${name} (${protocol})`;
  const [first = '', ...rest] = wrap(`  ${markOf(status)} `, `${label}: ${reason}`, terminal);
  const witnessLines = witness === undefined ? [] : wrap('      ', witness.summary, terminal);
  return [paintMark(first, status, terminal), ...rest, ...witnessLines];
}
