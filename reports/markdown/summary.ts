/** Writes the summary of one run or of several as Markdown, for a CI job summary or a pull request. */
import { capitalize, plural, sentence } from '../../util/format.ts';
import { markdownCodeBlock } from '../../util/markdown.ts';
import { firstScreen } from '../summary/findings.ts';
import { propertyHighlights } from '../summary/highlights.ts';
import type { Finding, RunSummary, RunsSummary, SloRow, StepsSummary } from '../summary/model.ts';
import { sloMark } from '../summary/slos.ts';
import * as tables from '../summary/tables.ts';
import { emojiOf, printable } from '../terminal/layout.ts';
import { code, documentOf, folded, joinBlocks, list, table, text } from './layout.ts';

type AnySummary = RunSummary | RunsSummary;

/** GitHub drops a job summary of more than 1 MiB, and a comment may have 65,536 characters. */
const MAX_REASON_LENGTH = 500;
const MAX_RUNS = 5;

export function runMarkdown(summary: RunSummary): string {
  const { counts, faults } = summary;
  const faultTypes = [...new Set(faults.map(({ type }) => type))].join(', ') || 'no faults';
  const held = `${counts.valid} of ${plural(counts.applicable, 'property holds', 'properties hold')}`;
  return documentOf(summary.result, [
    setupLine(summary, summary.steps ? [held] : [faultTypes, held]),
    propertyLine(summary),
    findingList(summary.findings),
    stepsBlock(summary.steps),
    sloTable(summary.slos),
    ...closingBlocks(summary, 'Latency'),
  ]);
}

function propertyLine({ first }: RunSummary): string {
  const parts = propertyHighlights(first.properties).map(
    ({ status = 'unchecked', title, value, detail }) =>
      `${emojiOf(status)} ${reasonText(`${title} ${value} ${status === 'unchecked' ? `(${detail})` : detail}`)}`,
  );
  return parts.join(' · ');
}

/** `comparison` is Markdown that compares the runs with a baseline. */
export function runsMarkdown(summary: RunsSummary, comparison = ''): string {
  const { verdicts, runs, pooledRuns } = summary;
  return documentOf(summary.result, [
    setupLine(summary, [`${verdicts.valid} of ${plural(runs.length, 'run')} valid`]),
    findingList(summary.findings),
    stepsBlock(summary.steps),
    sloTable(summary.slos),
    comparison,
    ...closingBlocks(summary, `Latency, ${plural(pooledRuns, 'run')} pooled`),
  ]);
}

function setupLine({ setup: { subject, version, conditions, build } }: AnySummary, more: readonly string[]): string {
  return text([subject, version, ...conditions, ...more, build].filter(Boolean).join(' · '));
}

const reasonText = (reason: string): string =>
  text(reason.length > MAX_REASON_LENGTH ? `${reason.slice(0, MAX_REASON_LENGTH)}...` : reason);

/** Findings beyond the first screen are folded. */
export function findingList(findings: readonly Finding[]): string {
  const [shown] = firstScreen(findings);
  const others = findings.filter((finding) => !shown.includes(finding));
  const more =
    others.length === 0 ? '' : folded(plural(others.length, 'more finding'), [list(others.map(findingItem))]);
  return [list(shown.map(findingItem)), more].filter(Boolean).join('\n\n');
}

function findingItem({ status, text: title, evidence, effects, runs }: Finding): string {
  const [first = [], ...others] = runs
    .slice(0, MAX_RUNS)
    .map(({ number, seed, detail }) => [`run ${number}, seed ${code(seed)}${detail && `: ${reasonText(detail)}`}`]);
  return [
    `${emojiOf(status)} **${reasonText(title)}**`,
    ...first,
    ...evidence.map((line) => (line.startsWith('| ') ? code(line.slice(2)) : reasonText(line))),
    ...effects.map((line) => `as a result, ${reasonText(line)}`),
    ...others.flat(),
    ...(runs.length > MAX_RUNS ? [`and ${plural(runs.length - MAX_RUNS, 'more run')}`] : []),
  ].join('\n  - ');
}

export function stepsBlock(steps: StepsSummary | undefined): string {
  if (steps === undefined) return '';
  const rows = steps.table.rows.map((row) => ({ ...row, details: row.details?.map(text) ?? [] }));
  return joinBlocks([table({ ...steps.table, rows }, text), ...[...steps.stops, ...steps.recoveries].map(reasonText)]);
}

export function sloTable(slos: readonly SloRow[]): string {
  const rows = slos.map((slo) => {
    const { status, title, name, caveat, reason, isMaximum } = slo;
    const stress = (cell: string): string => (status === 'missed' ? `**${text(cell)}**` : text(cell));
    const [found, threshold, required, metIn] = tables.sloCells(slo);
    const remarks = [isMaximum && tables.MAXIMUM_REMARK, caveat, reason].filter(Boolean).join('; ');
    const cells = [stress(found), text(threshold), metIn && stress(metIn), text(required)];
    return {
      status: sloMark(slo),
      title: stress(title),
      key: name,
      cells,
      details: remarks === '' ? [] : [reasonText(remarks)],
    };
  });
  const columns = tables.hasSeveralRuns(slos)
    ? ['Worst', 'Threshold', 'Met in', 'Required']
    : ['Measured', 'Threshold'];
  return table({ title: 'SLO', columns, rows });
}

function closingBlocks({ notes, next, latency, bandwidth, slos }: AnySummary, latencyHead: string): string[] {
  const replay = next.find(({ label }) => label === 'replay');
  const primary = latency.filter(({ isPrimary }) => isPrimary);
  const bandwidthRows = bandwidth.filter(({ isPrimary }) => isPrimary).map((row) => tables.bandwidthRow(row, '-'));
  const measurements = [
    tables.latencyTable(latencyHead, primary, '-', false),
    { title: 'Bandwidth per member', columns: tables.BANDWIDTH_COLUMNS.map(capitalize), rows: bandwidthRows },
  ].map((each) => table(each, text));
  return [
    ...(notes.length === 0 ? [] : ['Notes:', list(notes.map((note) => text(sentence(note.text))))]),
    ...(replay === undefined ? [] : ['Replay:', markdownCodeBlock(printable(replay.text))]),
    // Without SLOs, these tables are the only measurements.
    ...(slos.length === 0 ? measurements : [folded('Latency and bandwidth', measurements)]),
  ];
}
