/**
 * The result of a gate on one screen: whether it passed, what failed, what was accepted, what was not tested, and the
 * primary metrics. The terminal, Markdown and the page only lay it out.
 */
import { shorten } from '../../../../reports/html.ts';
import { MAX_COLUMNS } from '../../../../reports/summary/result.ts';
import { EXIT } from '../../../../util/exit-codes.ts';
import { names } from '../../../../util/format.ts';
import { setupChanges } from '../../multi-run/comparison-text.ts';
import { changedFirst, findingsOf, missedText, type SuiteSummary } from '../output/suite-summary.ts';
import type { SuiteResult } from '../suite.ts';
import { acceptedItems } from './accepted.ts';
import { causeItems } from './causes.ts';
import { type Item, plainItem } from './item.ts';
import { metricTable } from './metric-table.ts';
import type { Screen, Section } from './model.ts';
import { screenSections } from './terminal.ts';
import { untestedLines } from './untested.ts';

export const MAX_LINES = 30;
/** Two lines. */
const MAX_TEXT_LENGTH = 180;

const LEAST = { causes: 1, details: 0, accepted: 0, reasons: 0, untested: 0, rows: 0, commands: 0 };
type Room = typeof LEAST;

/** Each part in turn grows up to this many, while the screen has room. */
const GROWTH: readonly (readonly [keyof Room, number])[] = [
  ['accepted', 1],
  ['untested', 1],
  ['commands', 1],
  ['causes', 3],
  ['details', 3],
  ['accepted', 3],
  ['untested', 3],
  ['rows', 4],
  ['causes', 5],
  ['accepted', 5],
  ['untested', 5],
  ['details', 5],
  ['rows', 7],
  ['reasons', 1],
  ['commands', 5],
  ...(['causes', 'accepted', 'untested', 'details', 'rows', 'reasons'] as const).map((part) => [part, 20] as const),
];

const clipped = (text: string): string => shorten(text.replace(/\s*\n\s*/g, ' '), MAX_TEXT_LENGTH);

function sectionOf(all: readonly Item[], count: number, details: number, commands: number): Section {
  const items = all.slice(0, count).map((item, index) => {
    const lines = item.details.slice(0, details).map(clipped);
    const isFirst = all.findIndex(({ command }) => command?.text === item.command?.text) === index;
    return {
      ...item,
      text: clipped(item.text),
      // A line that only introduces a quote goes with it.
      details: /^(?!\| ).*:$/.test(lines.at(-1) ?? '') ? lines.slice(0, -1) : lines,
      command: isFirst && index < commands ? item.command : undefined,
    };
  });
  return { items, hidden: all.length - items.length };
}

function changedText({ changedFiles = [] }: SuiteResult, { rows }: SuiteSummary): string | undefined {
  const settings = rows.flatMap(({ series: { compared } = {} }) =>
    compared ? setupChanges(compared.before, compared.after) : [],
  );
  const all = [...new Set(settings), ...changedFirst(changedFiles)];
  return all.length === 0 ? undefined : shorten(names(all, 3), MAX_COLUMNS - 12);
}

function missedItems({ missedChanges }: SuiteResult): Item[] {
  if (missedChanges === undefined) return [];
  const details = [
    'make build in hearsay.yaml rebuild what has changed, without a cache that ignores it',
    'if a file has no effect on what the members run, list it under noEffect',
  ];
  return [{ status: 'unknown', text: missedText(missedChanges, 'names'), details }];
}

export function screenOf(suite: SuiteResult, summary: SuiteSummary): Screen {
  const { result, facts, rows } = summary;
  const findings = findingsOf(summary);
  const having = (...statuses: string[]) => findings.filter(({ status }) => statuses.includes(status));
  const [failures, doubts] = [having('invalid', 'missed'), having('unknown')];
  // A gate that has failed ends early, which leaves other scenarios undecided. An error is a finding of its own.
  const undecided = failures.length === 0 ? [] : doubts.filter(({ scenario }) => scenario.word !== 'error');
  const found = [
    ...causeItems(failures),
    ...missedItems(suite),
    ...causeItems(doubts.filter((each) => !undecided.includes(each))),
  ];
  // `init` passes with failures, which it writes into the file as expected.
  const [causes, tolerated] = result.exitCode === EXIT.ok ? [[], found] : [found, []];
  const accepted = [
    ...tolerated.map((item): Item => ({ ...item, status: 'allowed' })),
    ...acceptedItems(rows, having('allowed')),
  ];
  const untested = untestedLines(
    suite,
    rows,
    undecided.filter(({ scenario }) => scenario.status === 'unknown'),
  ).map((text) => plainItem('unchecked', text));
  const changed = failures.length > 0 ? changedText(suite, summary) : undefined;
  const within = (room: Room): Screen => ({
    result,
    facts: clipped(facts.filter((fact) => fact !== suite.notCompared).join(' · ')),
    causes: sectionOf(causes, room.causes, room.details, room.commands),
    changed,
    accepted: sectionOf(accepted, room.accepted, room.reasons, result.exitCode === EXIT.ok ? room.commands : 0),
    untested: sectionOf(untested, room.untested, 0, 0),
    metrics: metricTable(rows, room.rows),
  });
  const terminal = { columns: MAX_COLUMNS, paint: (_: unknown, text: string) => text };
  const fits = (room: Room): boolean =>
    screenSections(within(room), terminal, '').reduce((sum, lines) => sum + lines.length + 1, -1) <= MAX_LINES;
  const room = { ...LEAST };
  for (const [part, most] of GROWTH)
    while (room[part] < most && fits({ ...room, [part]: room[part] + 1 })) room[part]++;
  return within(room);
}
