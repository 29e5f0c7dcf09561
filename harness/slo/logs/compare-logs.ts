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
import { fisherP, isWorthRuns, rareEventLevel } from '../rare-events.ts';
import { type Occurrences, occurrencesIn } from './occurrences.ts';
import { findRewordings } from './rewording.ts';

/** A warning is only `listed`. */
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
}

/**
 * 8 of 10 runs against none is significant among any number of kinds. At worst, a kind of identical builds gets there
 * once in 10,000 comparisons.
 */
const CERTAIN_P = 0.0004;
/** One stray message of the old build must not excuse an error in every new run. */
const RISE = { factor: 5, suspectedP: 0.01, significantP: 0.0001 };
/** 4 of 10 runs against none. */
const NOTABLE_P = 0.05;
/** A new error in more runs than this always stands out. */
const RARE_RUNS = 2;

export function compareLogs(selected: SelectedRuns, comparisons: number, accepted: AcceptedLogs = {}): LogChange[] {
  const kinds = occurrencesIn(selected);
  const rewordings = findRewordings(kinds, selected);
  const reasonFor = acceptance(accepted);
  const replaced = new Set([...rewordings.values()].map(({ old }) => old));
  const errors = kinds.filter(
    (kind) => kind.level !== 'warning' && !replaced.has(kind) && !rewordings.has(kind) && !reasonFor(kind),
  );
  const significantP = Math.max(CERTAIN_P, correctedLevel(errors, selected, rareEventLevel(selected, comparisons)));
  const chanceRuns = new Map(
    LOG_LEVELS.map((level) => [level, runsByChance(errors.filter((kind) => kind.level === level))]),
  );
  const changes = kinds.flatMap((kind): LogChange | [] => {
    const { level, template, frame } = kind;
    const [before, after, [example]] = [[...kind.before.keys()], [...kind.after.keys()], kind.after.values()];
    const hasRisen = after.length * selected.before.length >= RISE.factor * before.length * selected.after.length;
    if (example === undefined || !hasRisen) return [];
    const p = fisherP(before.length, after.length, selected);
    if (before.length > 0 && p > RISE.suspectedP) return [];
    const change = { level, template, frame, before, after, example, isNotable: false, isSuspected: false };
    const [reason, rewording] = [reasonFor(kind), rewordings.get(kind)];
    if (reason !== undefined) return { ...change, status: 'accepted', reason };
    if (rewording !== undefined) {
      const { old, isSimilar } = rewording;
      const isError = level !== 'warning' && after.length > RARE_RUNS;
      // If the old message is only absent by chance, more runs bring it back.
      const isSuspected = isError && fisherP(0, old.before.size, selected) > RISE.suspectedP;
      const oldTemplate = describeKind(old);
      return { ...change, status: 'reworded', oldTemplate, isSuspected, isNotable: isError && !isSimilar };
    }
    if (level === 'warning') return { ...change, status: 'listed', isNotable: p <= NOTABLE_P };
    if (p <= (before.length === 0 ? significantP : RISE.significantP))
      return { ...change, status: 'regression', isNotable: true };
    const isNotable = level === 'panic' || after.length > (chanceRuns.get(level) ?? 0);
    const isSuspected = selected.look?.isEarly === true || (isNotable && isWorthRuns(after, selected));
    return { ...change, status: 'undecided', isNotable, isSuspected };
  });
  return changes.sort(
    (a, b) =>
      STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
      LOG_LEVELS.indexOf(a.level) - LOG_LEVELS.indexOf(b.level) ||
      b.after.length - a.after.length,
  );
}

/** Returns in how many runs a new kind may well occur by chance, given the old build's own rare ones. */
function runsByChance(kinds: readonly Occurrences[]): number {
  if (kinds.some(({ before, after }) => before.size >= RARE_RUNS && after.size === 0)) return RARE_RUNS;
  return Number(kinds.some(({ before }) => before.size > 0 && before.size <= RARE_RUNS));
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
