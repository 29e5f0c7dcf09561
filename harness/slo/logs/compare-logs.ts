/** Decides which messages of the new build are regressions. Messages come in bursts, so the unit is the run. */
import { parseLine } from '../../facts/logs/log-formats.ts';
import { templateOf, wordsOf } from '../../facts/logs/templates.ts';
import {
  type AcceptedLogs,
  describeKind,
  LOG_LEVELS,
  type LogKind,
  type LogMessage,
} from '../../model/recorded/run-logs.ts';
import { sumOf } from '../../util/statistics.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import type { RateRise } from '../event-rates.ts';
import { fisherP, isWorthRuns, NOTABLE_P, rareEventLevel } from '../rare-events.ts';
import { floodOf, newCodesOf, risesOf } from './known-kinds.ts';
import { type Occurrences, occurrencesIn } from './occurrences.ts';
import { findRewordings, type Rewording } from './rewording.ts';

const STATUSES = ['regression', 'undecided', 'listed', 'accepted', 'reworded'] as const;

export interface LogChange extends LogKind {
  readonly status: (typeof STATUSES)[number];
  /** The indexes of the runs that have it, among those compared. */
  readonly before: readonly number[];
  readonly after: readonly number[];
  /** From the first of the new runs. */
  readonly example: LogMessage;
  /** It stands out from the messages that differ between runs by chance. */
  readonly isNotable: boolean;
  readonly isSuspected: boolean;
  readonly oldTemplate?: string | undefined;
  /** Why it is accepted. */
  readonly reason?: string | undefined;
  /** It follows more of the faults. */
  readonly rise?: RateRise | undefined;
  /** The messages in a run of each side, if they have multiplied. */
  readonly flood?: readonly [before: number, after: number] | undefined;
  readonly newCodes?: readonly string[] | undefined;
}

/**
 * 8 of 10 runs against none is significant among any number of kinds. At worst, a kind of identical builds gets there
 * once in 10,000 comparisons.
 */
const CERTAIN_P = 0.0004;
/** One stray message of the old build must not excuse an error in every new run. */
const RISE = { factor: 5, suspectedP: 0.01, significantP: 0.0001 };
/** A new error in more runs than this always stands out. */
const RARE_RUNS = 2;
/** So does one in more recoveries than this, unless all are of one cluster. */
const RARE_RECOVERIES = 7;
/** A new error prolongs a repeated scenario unless chance would put more than this many kinds in as many runs. */
const MAX_EXPECTED_KINDS = 0.4;

type Assessment = Pick<LogChange, 'status'> & Partial<LogChange>;

export function compareLogs(selected: SelectedRuns, comparisons: number, accepted: AcceptedLogs = {}): LogChange[] {
  const kinds = occurrencesIn(selected);
  const rewordings = findRewordings(kinds, selected);
  const reasonFor = acceptance(accepted);
  const replaced = new Set([...rewordings.values()].map(({ old }) => old));
  const errors = kinds.filter(
    (kind) => kind.level !== 'warning' && !replaced.has(kind) && !rewordings.has(kind) && !reasonFor(kind),
  );
  const significantP = Math.max(CERTAIN_P, correctedLevel(errors, selected, rareEventLevel(selected, comparisons)));
  // A warning that the old build never logs may be a new statement about something that both builds do.
  const isRated = (kind: Occurrences): boolean =>
    (kind.level !== 'warning' || kind.before.size > 0) && !replaced.has(kind) && !rewordings.has(kind);
  const rises = risesOf(kinds.filter(isRated), selected, comparisons);
  const noise = new Map(
    LOG_LEVELS.map((level) => [
      level,
      noiseOf(
        errors.filter((kind) => kind.level === level),
        selected,
      ),
    ]),
  );
  const assess = (kind: Occurrences): Assessment | undefined => {
    const [rewording, rise] = [rewordings.get(kind), rises.get(kind)];
    if (rewording !== undefined) return assessRewording(kind, rewording, selected);
    const byRuns = assessRuns(kind, selected, significantP, noise.get(kind.level) as Noise);
    if (rise === undefined || byRuns?.status === 'regression') return byRuns ?? assessKnown(kind, selected);
    return {
      status: rise.isConfirmed ? 'regression' : 'undecided',
      rise,
      isNotable: true,
      isSuspected: !rise.isConfirmed,
    };
  };
  const changes = kinds.flatMap((kind): LogChange | [] => {
    const { level, template, frame } = kind;
    const [before, after, [example]] = [[...kind.before.keys()], [...kind.after.keys()], kind.after.values()];
    const assessment = example && assess(kind);
    if (example === undefined || assessment === undefined) return [];
    const [reason, quiet] = [reasonFor(kind), { isNotable: false, isSuspected: false }];
    const change = { level, template, frame, before, after, example, ...quiet, ...assessment };
    return reason === undefined ? change : { ...change, ...quiet, status: 'accepted', reason };
  });
  return changes.sort(
    (a, b) =>
      STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
      LOG_LEVELS.indexOf(a.level) - LOG_LEVELS.indexOf(b.level) ||
      b.after.length - a.after.length,
  );
}

function assessRewording(
  { level, after }: Occurrences,
  { old, isSimilar }: Rewording,
  selected: SelectedRuns,
): Assessment {
  const isError = level !== 'warning' && after.size > RARE_RUNS;
  // If the old message is only absent by chance, more runs bring it back.
  const isSuspected = isError && fisherP(0, old.before.size, selected) > RISE.suspectedP;
  return { status: 'reworded', oldTemplate: describeKind(old), isSuspected, isNotable: isError && !isSimilar };
}

/** Compares the numbers of runs that have a kind. Returns undefined unless it is new, or in far more runs. */
function assessRuns(
  kind: Occurrences,
  selected: SelectedRuns,
  significantP: number,
  noise: Noise,
): Assessment | undefined {
  const { level, before, after } = kind;
  const { isEarly = false, isRepeated = false } = selected.look ?? {};
  if (after.size * selected.before.length < RISE.factor * before.size * selected.after.length) return undefined;
  const p = fisherP(before.size, after.size, selected);
  if (before.size > 0 && p > RISE.suspectedP) return undefined;
  if (level === 'warning') return { status: 'listed', isNotable: p <= NOTABLE_P };
  if (p <= (before.size === 0 ? significantP : RISE.significantP) && !(isEarly && isRepeated))
    return { status: 'regression', isNotable: true };
  // Four runs may miss all rare errors of a build, so any that logs warnings or errors is taken to have one.
  const isNoisy = level === 'error' && selected.before.some(({ logs }) => logs?.messages.length);
  const expectedKinds = p * Math.max(noise.kinds, Number(isNoisy));
  const recurs =
    after.size > 1 && [...after.values()].flatMap(({ recoveries = [] }) => recoveries).length > RARE_RECOVERIES;
  const standsOut = isRepeated
    ? recurs || p <= NOTABLE_P || expectedKinds <= MAX_EXPECTED_KINDS
    : after.size > noise.runs;
  const isNotable = level === 'panic' || standsOut;
  const isSuspected = (isEarly && !isRepeated) || (isNotable && isWorthRuns([...after.keys()], selected));
  return { status: 'undecided', isNotable, isSuspected };
}

/** Lines are no independent events, and a code may be any number, so neither fails a gate. */
function assessKnown(kind: Occurrences, selected: SelectedRuns): Assessment | undefined {
  const [flood, newCodes] = [floodOf(kind, selected), newCodesOf(kind, selected)];
  if (flood === undefined && newCodes.length === 0) return undefined;
  return { status: 'listed', isNotable: true, flood, ...(newCodes.length > 0 && { newCodes }) };
}

/** How much the old build's own messages of one level differ between runs. */
interface Noise {
  /** In so many runs, a new kind may well occur by chance. */
  readonly runs: number;
  /** The kinds that some of its runs have, and others lack. */
  readonly kinds: number;
}

function noiseOf(kinds: readonly Occurrences[], selected: SelectedRuns): Noise {
  const old = kinds.filter(({ before }) => before.size > 0);
  const isOneGone = old.some(({ before, after }) => before.size >= RARE_RUNS && after.size === 0);
  return {
    runs: isOneGone ? RARE_RUNS : Number(old.some(({ before }) => before.size <= RARE_RUNS)),
    kinds: old.filter(({ before }) => before.size < selected.before.length).length,
  };
}

/**
 * Returns the highest p-value that is significant, by the discrete Bonferroni method. Each kind spends only the
 * probability that all of its runs are new ones, so those in very few runs, or in most, cost no power.
 */
function correctedLevel(kinds: readonly Occurrences[], selected: SelectedRuns, level: number): number {
  const all = kinds.map(({ before, after }) => fisherP(0, before.size + after.size, selected));
  return Math.max(0, ...[...new Set(all)].filter((limit) => sumOf(all.filter((p) => p <= limit)) <= level));
}

/** A text may be part of the template, or of a line as it was logged, with any values. */
function acceptance(accepted: AcceptedLogs): (kind: Occurrences) => string | undefined {
  const entries = Object.entries(accepted).map(([text, reason]) => {
    const templates = [text, parseLine(text).text].map((each) => templateOf(each, Infinity));
    // What is left of "failed 3" would match nearly anything.
    return { reason, texts: [text, ...templates.filter((each) => wordsOf(each).length > 1)] };
  });
  return (kind) => {
    const lines = [describeKind(kind), ...[...kind.after.values()].flatMap(({ quote }) => quote.slice(0, 1))];
    return entries.find(({ texts }) => texts.some((text) => lines.some((line) => line.includes(text))))?.reason;
  };
}
