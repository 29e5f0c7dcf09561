/** The sections that one run and several runs share. */
import { formatNumber, sentence } from '../../harness/util/format.ts';
import type { BandwidthRow, LatencyRow, NextStep, Note, Result, Setup, SloRow, Value } from '../summary/model.ts';
import { markOf, printable, type TableRow, type Terminal, table, wrap, wrapCommand } from './layout.ts';

const textOf = (value: Value | undefined): string => value?.text ?? '-';

export function setupLines({ subject, conditions, version, build }: Setup, terminal: Terminal): string[] {
  const line = [subject, ...conditions].filter((part) => part !== '').join(' · ');
  return [
    ...wrap('', line, terminal, 2),
    ...(version === undefined ? [] : wrap('tested: ', version, terminal)),
    ...(build === undefined ? [] : wrap('build: ', build, terminal)),
  ];
}

export function latencyLines(heading: string, all: readonly LatencyRow[], terminal: Terminal): string[] {
  const shown = all.filter(({ isPrimary }) => isPrimary || terminal.isVerbose);
  if (shown.length === 0) return [];
  const hasRuns = shown.some(({ runMedians }) => runMedians !== undefined);
  const rows = shown.map(({ title, key, count, never, p50, p95, p99, max, runMedians = '' }) => ({
    title,
    key,
    cells: [formatNumber(count), ...[p50, p95, p99, max].map(textOf), formatNumber(never), runMedians],
  }));
  const heads = ['n', 'p50', 'p95', 'p99', 'max', 'never', ...(hasRuns ? ['p50 by run'] : [])];
  return table(heading, heads, rows, terminal);
}

export function bandwidthLines(all: readonly BandwidthRow[], legend: string, terminal: Terminal): string[] {
  const rows = all
    .filter(({ isPrimary }) => isPrimary || terminal.isVerbose)
    .map(({ title, sentMean, sentPeak, receivedMean, receivedPeak, messages }) => ({
      title,
      cells: [sentMean, sentPeak, receivedMean, receivedPeak, messages].map((value) => value?.text ?? ''),
    }));
  if (rows.length === 0) return [];
  const heads = ['sent mean', 'sent peak', 'received mean', 'received peak', 'messages'];
  return [...table('Bandwidth per member', heads, rows, terminal), ...wrap('  ', legend, terminal)];
}

export function noteLines(notes: readonly Note[], terminal: Terminal): string[] {
  if (notes.length === 0) return [];
  return [terminal.paint('bold', 'Notes'), ...notes.flatMap(({ text }) => wrap('  ', sentence(text), terminal, 4))];
}

/** With more runs than this, the marks of the single runs would not fit. */
const MAX_MARKS = 20;

export function sloLines(slos: readonly SloRow[], terminal: Terminal): string[] {
  if (slos.length === 0) return [`${terminal.paint('bold', 'SLOs')}  none (the command init proposes some)`];
  const hasRuns = slos.some(({ overRuns }) => overRuns !== undefined);
  const rows = slos.map((slo): TableRow => {
    const { status, title, name, measured, threshold, reason, caveat, isMaximum, overRuns } = slo;
    const found = measured === undefined ? (status === 'not-due' ? 'not due' : 'none') : measured;
    const { tally, required = '', each = [] } = overRuns ?? {};
    const marks = each.length > MAX_MARKS ? '' : each.map((run) => markOf(run.status)).join('');
    const runCells = [required, tally === undefined ? '' : `${tally.met} of ${tally.due}`, marks];
    const details = [caveat, reason && (status === 'unknown' ? `unknown: ${reason}` : reason)];
    return {
      status,
      title,
      key: name,
      cells: [isMaximum ? `*${found}` : found, threshold, ...runCells],
      details: details.filter((text) => text !== undefined),
    };
  });
  const heads = hasRuns ? ['worst', 'threshold', 'required', 'met in', ''] : ['measured', 'threshold'];
  const legend = '* The maximum: there are too few samples for the percentile.';
  return [
    ...table('SLOs', heads, rows, terminal),
    ...(slos.some(({ isMaximum }) => isMaximum) ? wrap('  ', legend, terminal) : []),
  ];
}

const RESULT_COLOURS = { valid: 'green', invalid: 'red', failed: 'red', unknown: 'yellow' } as const;

export function resultLine({ word, line, hasWarning }: Result, { paint }: Terminal): string {
  return paint('bold', paint(RESULT_COLOURS[hasWarning ? 'unknown' : word], printable(line)));
}

export function closingLines(next: readonly NextStep[], result: Result, terminal: Terminal): string[] {
  const steps = next.flatMap(({ label, text }) => {
    const prefix = label.padEnd(8);
    return label === 'report' || label === 'runs' ? [printable(prefix + text)] : wrapCommand(prefix, text, terminal);
  });
  return [...steps, resultLine(result, terminal)];
}
