/** The sections that one run and several runs share. */
import { plural, sentence } from '../../util/format.ts';
import { firstScreen } from '../summary/findings.ts';
import type {
  BandwidthRow,
  Finding,
  LatencyRow,
  NextStep,
  Note,
  Result,
  Setup,
  SloRow,
  StepsSummary,
} from '../summary/model.ts';
import { sloMark } from '../summary/slos.ts';
import * as tables from '../summary/tables.ts';
import { markOf, paintMark, printable, type Terminal, table, tableLines, wrap, wrapCommand } from './layout.ts';

export function setupLines({ subject, conditions, version, build }: Setup, terminal: Terminal): string[] {
  const line = [subject, ...conditions].filter((part) => part !== '').join(' · ');
  return [
    ...wrap('', line, terminal, 2),
    ...(version === undefined ? [] : wrap('tested: ', version, terminal)),
    ...(build === undefined ? [] : wrap('build: ', build, terminal)),
  ];
}

export function stepLines(steps: StepsSummary | undefined, terminal: Terminal, scenario?: string): string[] {
  if (steps === undefined) return [];
  const title = scenario === undefined ? steps.table.title : `${steps.table.title} in ${scenario}`;
  const sentences = [...steps.stops, ...steps.recoveries].flatMap((text) => wrap('  ', text, terminal, 4));
  return [...tableLines({ ...steps.table, title }, terminal), ...sentences];
}

export function latencyLines(heading: string, all: readonly LatencyRow[], terminal: Terminal): string[] {
  const shown = all.filter(({ isPrimary }) => isPrimary || terminal.isVerbose);
  return shown.length === 0 ? [] : tableLines(tables.latencyTable(heading, shown, '-'), terminal);
}

export function bandwidthLines(all: readonly BandwidthRow[], legend: string, terminal: Terminal): string[] {
  const rows = all
    .filter(({ isPrimary }) => isPrimary || terminal.isVerbose)
    .map((row) => tables.bandwidthRow(row, ''));
  if (rows.length === 0) return [];
  return [...table('Bandwidth per member', tables.BANDWIDTH_COLUMNS, rows, terminal), ...wrap('  ', legend, terminal)];
}

export function resourceLines(text: string | undefined, terminal: Terminal): string[] {
  const heading = 'Cost per member';
  const lines = text === undefined ? [] : wrap(`${heading}  `, text, terminal);
  return lines.map((line) => line.replace(heading, terminal.paint('bold', heading)));
}

/** A finding lists this many of its runs. */
const MAX_RUNS = 5;

/** Returns a section for each finding of the first screen. `closingOf` adds lines to one. */
export function findingSections<Each extends Finding>(
  findings: readonly Each[],
  terminal: Terminal,
  closingOf: (finding: Each, next: Each | undefined) => readonly string[] = () => [],
): string[][] {
  const [shown, hidden] = firstScreen(findings, terminal.isVerbose ? Infinity : undefined);
  const sections = shown.map((finding, index) => [
    ...findingLines(finding, terminal),
    ...closingOf(finding, shown[index + 1]),
  ]);
  return hidden === 0 ? sections : [...sections, [`and ${plural(hidden, 'more finding')} (--verbose)`]];
}

function findingLines({ status, text, evidence, effects, runs }: Finding, terminal: Terminal): string[] {
  const [first = '', ...rest] = wrap(`${markOf(status)} `, text, terminal);
  const shown = terminal.isVerbose ? runs : runs.slice(0, MAX_RUNS);
  const width = String(shown.at(-1)?.number ?? '').length;
  const examples = shown.map(({ number, seed, report, detail }) =>
    wrap(
      `    run ${String(number).padEnd(width)}  `,
      [detail, `seed ${seed}`, report].filter(Boolean).join(' · '),
      terminal,
    ),
  );
  return [
    paintMark(first, status, terminal),
    ...rest,
    ...(examples[0] ?? []),
    // The evidence is that of the first run.
    ...evidence.flatMap((line) => wrap('    ', line, terminal, line.startsWith('| ') ? 6 : 4)),
    ...effects.flatMap((line) => wrap('    as a result, ', line, terminal, 6)),
    ...examples.slice(1).flat(),
    ...(runs.length > shown.length ? [`    and ${plural(runs.length - shown.length, 'more run')}`] : []),
  ];
}

export function noteLines(notes: readonly Note[], terminal: Terminal): string[] {
  if (notes.length === 0) return [];
  return [terminal.paint('bold', 'Notes'), ...notes.flatMap(({ text }) => wrap('  ', sentence(text), terminal, 4))];
}

/** With more runs than this, the marks of the single runs would not fit. */
const MAX_MARKS = 20;

export function sloLines(slos: readonly SloRow[], terminal: Terminal): string[] {
  if (slos.length === 0) return [`${terminal.paint('bold', 'SLOs')}  none (the command init proposes some)`];
  const rows = slos.map((slo) => {
    const { status, title, name, reason, caveat, isMaximum, overRuns } = slo;
    const [found, ...others] = tables.sloCells(slo);
    const each = overRuns?.each ?? [];
    const marks = each.length > MAX_MARKS ? '' : each.map((run) => markOf(run.status)).join('');
    const details = [caveat, reason && (status === 'unknown' ? `unknown: ${reason}` : reason)];
    return {
      status: sloMark(slo),
      title,
      key: name,
      cells: [isMaximum ? `*${found}` : found, ...others, marks],
      details: details.filter((text) => text !== undefined),
    };
  });
  const heads = [...tables.sloColumns(slos), ...(tables.hasSeveralRuns(slos) ? [''] : [])];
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
    if (label === 'adapter')
      return [
        ...wrap(prefix, 'this tells whether the adapter or the service is wrong:', terminal),
        ...wrapCommand(' '.repeat(8), text, terminal),
      ];
    if (label === 'packets') {
      const [path = '', ...remarks] = text.split('\n');
      return [printable(prefix + path), ...wrap(' '.repeat(8), remarks.join(' '), terminal)];
    }
    return ['report', 'runs', 'stacks'].includes(label)
      ? [printable(prefix + text)]
      : wrapCommand(prefix, text, terminal);
  });
  return [...steps, resultLine(result, terminal)];
}
