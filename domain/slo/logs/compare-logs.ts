/** Decides which messages of the new build are regressions. Messages come in bursts, so the unit is the run. */
import { parseLine } from '../../facts/logs/log-formats.ts';
import { templateOf, wordsOf } from '../../facts/logs/templates.ts';
import {
  type AcceptedLogs,
  describeKind,
  kindKey,
  LOG_LEVELS,
  type LogKind,
  type LogMessage,
} from '../../model/recorded/run-logs.ts';
import type { Total } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import { gravityOf, type Judged, judgeSignals, type Scope, shownOf } from '../decision/judge-signals.ts';
import { shapeOfRun } from '../decision/metric-signals.ts';
import { rateSignals } from '../decision/recovery-signals.ts';
import { type Signal, samplesOf } from '../decision/signal.ts';
import { floodOf, NOTABLE_P, newCodesOf, runsP } from './known-kinds.ts';
import { type Occurrences, occurrencesIn } from './occurrences.ts';
import { findRewordings } from './rewording.ts';

const STATUSES = ['regression', 'undecided', 'listed', 'accepted', 'reworded'] as const;

/** How often an event followed a fault. */
export interface RateRise {
  /** Undefined if the totals are those of all recoveries. */
  readonly shape: string | undefined;
  readonly before: readonly [events: number, recoveries: number];
  readonly after: readonly [events: number, recoveries: number];
}

export function riseOf({ signal: { shape }, row: { totals } }: Judged): RateRise | undefined {
  const pairOf = ([events, recoveries = 0]: Total) => [events, recoveries] as const;
  return totals && { shape, before: pairOf(totals[0]), after: pairOf(totals[1]) };
}

export interface LogChange extends LogKind {
  readonly status: (typeof STATUSES)[number];
  /** The indexes of the runs that have it, among those compared. */
  readonly before: readonly number[];
  readonly after: readonly number[];
  /** From the first of the new runs. */
  readonly example: LogMessage;
  /** It stands out from the messages that differ between runs by chance. */
  readonly isNotable: boolean;
  readonly oldTemplate?: string | undefined;
  /** Why it is accepted. */
  readonly reason?: string | undefined;
  /** It follows more of the faults. */
  readonly rise?: RateRise | undefined;
  /** The messages in a run of each side, if they have multiplied. */
  readonly flood?: readonly [before: number, after: number] | undefined;
  readonly newCodes?: readonly string[] | undefined;
}

/** One stray message of the old build must not excuse an error in every new run. */
const RISE_FACTOR = 5;
/** An error in more runs than this stands out even if it may be a rewording. */
const RARE_RUNS = 2;
/** Five of six old runs against none. */
const GONE_P = 0.01;

type Assessment = Pick<LogChange, 'status' | 'isNotable'> & Partial<LogChange>;

/**
 * Returns the changes, each with the signal that decided it, and all signals. `loggedByBoth` has the keys of kinds that
 * one build lacks only in these runs. They are neither new nor gone.
 */
export function compareLogs(
  selected: SelectedRuns,
  scope: Scope,
  accepted: AcceptedLogs = {},
  loggedByBoth: readonly string[] = [],
) {
  const kinds = occurrencesIn(selected);
  const ofBoth = new Set(loggedByBoth);
  const isOfBoth = (kind: Occurrences): boolean => ofBoth.has(kindKey(kind));
  const [rewordings, reasonFor] = [findRewordings(kinds, selected, isOfBoth), acceptance(accepted)];
  // A warning that the old build never logs may be a new statement about something that both builds do.
  const isNewWarning = (kind: Occurrences): boolean =>
    kind.level === 'warning' && kind.before.size === 0 && !isOfBoth(kind);
  const tested = kinds.filter(
    (kind) => kind.after.size > 0 && !isNewWarning(kind) && !rewordings.has(kind) && !reasonFor(kind),
  );
  const kindOf = new Map(tested.flatMap((kind) => signalsOf(kind, selected).map((signal) => [signal, kind] as const)));
  const judged = judgeSignals([...kindOf.keys()], scope);
  const shown = shownOf(judged).sort((a, b) => gravityOf(b) - gravityOf(a));
  const assess = (kind: Occurrences, finding: Judged | undefined): Assessment | undefined => {
    const { level, before, after } = kind;
    const rewording = rewordings.get(kind);
    if (rewording !== undefined) {
      // Two rare messages can be alike without any change of text.
      const isRare = Math.max(after.size, rewording.old.before.size) <= RARE_RUNS && after.size < selected.after.length;
      if (isRare) return { status: 'listed', isNotable: false };
      const isNotable = level !== 'warning' && after.size > RARE_RUNS && !rewording.isSimilar;
      return { status: 'reworded', oldTemplate: describeKind(rewording.old), isNotable };
    }
    if (finding?.row.change === 'worse') return { status: 'regression', isNotable: true, rise: riseOf(finding) };
    const isNotable = level === 'panic' || runsP(before.size, after.size, selected) <= NOTABLE_P;
    if (finding !== undefined)
      return { status: 'undecided', isNotable: isNotable || finding.row.p <= 2 * NOTABLE_P, rise: riseOf(finding) };
    if (before.size === 0) return { status: level === 'warning' ? 'listed' : 'undecided', isNotable };
    // Lines are no independent events, and a code may be any number, so neither fails a gate.
    const [flood, newCodes] = [floodOf(kind, selected), newCodesOf(kind, selected)];
    if (flood === undefined && newCodes.length === 0) return undefined;
    return { status: 'listed', isNotable: true, flood, ...(newCodes.length > 0 && { newCodes }) };
  };
  const changes = kinds.flatMap((kind) => {
    const { level, template, frame } = kind;
    const [before, after, [example]] = [[...kind.before.keys()], [...kind.after.keys()], kind.after.values()];
    const [reason, finding] = [reasonFor(kind), shown.find(({ signal }) => kindOf.get(signal) === kind)];
    const assessment = example && assess(kind, finding);
    if (example === undefined || assessment === undefined) return [];
    const found: LogChange = { level, template, frame, before, after, example, ...assessment };
    const change: LogChange = reason === undefined ? found : { ...found, status: 'accepted', isNotable: false, reason };
    return { change, row: finding?.row };
  });
  changes.sort(
    ({ change: a }, { change: b }) =>
      STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status) ||
      LOG_LEVELS.indexOf(a.level) - LOG_LEVELS.indexOf(b.level) ||
      b.after.length - a.after.length,
  );
  // If an old error is only absent by chance, more runs bring it back, and what seemed its rewording is new.
  const mayHideError = [...rewordings.values()].some(
    ({ old, isSimilar }) => !isSimilar && old.level !== 'warning' && runsP(0, old.before.size, selected) > GONE_P,
  );
  return { changes, judged, mayHideError };
}

/** One chance event logs a burst of lines, so these count the runs and the recoveries in which a kind occurs. */
function signalsOf(kind: Occurrences, selected: SelectedRuns): Signal[] {
  const rates = rateSignals('logs', kind.template, selected, (_, index, run, side) =>
    Number(kind[side].get(run)?.recoveries?.includes(index) === true),
  );
  if (kind.level === 'warning') return rates;
  const samples = samplesOf(selected, (run, index, side) => [
    { value: Number(kind[side].has(index)), shape: shapeOfRun(run) },
  ]);
  const figure = { name: 'logs', doc: kind.template, least: 0, isFrequency: true as const };
  const isFailure = kind.level === 'panic';
  return [{ figure, test: 'count', ...samples, margin: RISE_FACTOR - 1, isFailure, isQuiet: true }, ...rates];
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
