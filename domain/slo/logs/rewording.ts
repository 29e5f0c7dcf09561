/**
 * Tells a reworded message from a new one. The two wordings may share no word, so the evidence is that an old message
 * is gone, and that the new one occurs as the old one did. Similar words alone prove nothing, since a new cause of a
 * known failure has them too.
 */

import { meanOf } from '../../../util/statistics.ts';
import { loggerOf } from '../../facts/logs/log-formats.ts';
import { wordsOf } from '../../facts/logs/templates.ts';
import { LOG_LEVELS, type LogKind, type LogMessage } from '../../model/recorded/run-logs.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import type { Occurrences } from './occurrences.ts';

/** The numbers of runs with either wording may differ by this factor. */
const MAX_RUNS_RATIO = 2.5;
/** A message that fewer old runs had may be absent by chance, so it explains only a similar text. */
const MIN_RUNS = 3;
/** Only a message of most old runs explains one that nearly all new runs have. */
const REGULAR = { old: 0.6, added: 0.8 };
/** Dice's coefficient of the words, from which two texts are similar. */
const SIMILAR = 0.6;
/** The factor by which the messages per run may differ beyond their noise. Similar messages may have been merged. */
const MAX_COUNT_RATIO = { similar: 3, other: 1.5 };
const STANDARD_ERRORS = 3.5;
/** Each new kind is tried with each old one, so only this many of the most frequent take part. */
const MAX_KINDS = 300;

export interface Rewording {
  readonly old: Occurrences;
  readonly isSimilar: boolean;
}

/** The words of a message's statement, and of each of its causes. */
const partsOf = ({ template }: LogKind): string[][] =>
  template
    .split(': ')
    .map(wordsOf)
    .filter(({ length }) => length > 0);

function profileOf(
  kind: Occurrences,
  runs: ReadonlyMap<number, LogMessage>,
  allRuns: number,
  partsOfOtherBuild: ReadonlySet<string>,
) {
  const logCounts = [...runs.values()].map(({ count }) => Math.log(count));
  const logCount = meanOf(logCounts);
  const variance = meanOf(logCounts.map((each) => (each - logCount) ** 2));
  const parts = partsOf(kind);
  return {
    kind,
    runs,
    cause: parts.at(-1) ?? [],
    hasOwnText: parts.some((part) => !partsOfOtherBuild.has(String(part))),
    fraction: runs.size / allRuns,
    words: new Set(wordsOf(kind.template)),
    loggers: [...new Set([...runs.values()].flatMap(({ quote: [line = ''] }) => loggerOf(line) ?? []))],
    logCount,
    variance,
  };
}
type Profile = ReturnType<typeof profileOf>;

/** Returns the old wording of each kind that has one. `isOfBoth`: the other build logs it too, outside these runs. */
export function findRewordings(
  kinds: readonly Occurrences[],
  selected: SelectedRuns,
  isOfBoth: (kind: Occurrences) => boolean,
): Map<Occurrences, Rewording> {
  const onlyOn = (side: 'before' | 'after', other: typeof side): Profile[] => {
    const parts = new Set(kinds.flatMap((kind) => (kind[other].size > 0 ? partsOf(kind).map(String) : [])));
    return kinds
      .filter((kind) => kind[other].size === 0 && !isOfBoth(kind))
      .sort((a, b) => b[side].size - a[side].size)
      .slice(0, MAX_KINDS)
      .map((kind) => profileOf(kind, kind[side], selected[side].length, parts));
  };
  const gone = onlyOn('before', 'after');
  const allAdded = onlyOn('after', 'before');
  const matches = allAdded
    .flatMap((added) => gone.flatMap((old) => matchOf(old, added, selected) ?? []))
    .sort((a, b) => b.score - a.score);
  const [found, used] = [new Map<Occurrences, Rewording>(), new Map<Profile, boolean>()];
  for (const { old, added, isSimilar, isExtended } of matches) {
    // An old message explains one new one, unless it has gained a detail that tells several apart.
    if (!isSimilar || found.has(added.kind) || (used.has(old) && !(isExtended && used.get(old)))) continue;
    found.set(added.kind, { old: old.kind, isSimilar });
    used.set(old, isExtended);
  }
  const open = matches.filter(({ old, added }) => !used.has(old) && !found.has(added.kind));
  for (const [old, added] of largestMatching(open)) found.set(added.kind, { old: old.kind, isSimilar: false });
  return found;
}

/**
 * Without similar texts, the best match of one message may be the only one of another. Returns the new message of each
 * old one, by Kuhn's algorithm. `matches` has the best first.
 */
function largestMatching(matches: readonly { old: Profile; added: Profile }[]): Map<Profile, Profile> {
  const [options, partners] = [Map.groupBy(matches, ({ added }) => added), new Map<Profile, Profile>()];
  const assign = (added: Profile, tried: Set<Profile>): boolean => {
    const olds = (options.get(added) ?? []).map(({ old }) => old);
    const choice =
      olds.find((old) => !partners.has(old)) ??
      olds.find((old) => !tried.has(old) && assign(partners.get(old) as Profile, tried.add(old)));
    if (choice !== undefined) partners.set(choice, added);
    return choice !== undefined;
  };
  for (const added of [...options.keys()].sort((a, b) => b.runs.size - a.runs.size)) assign(added, new Set());
  return partners;
}

function matchOf(old: Profile, added: Profile, { pairs }: SelectedRuns) {
  const shared = [...old.words].filter((word) => added.words.has(word)).length;
  const similarity = (2 * shared) / Math.max(1, old.words.size + added.words.size);
  // If both builds log each statement and each cause, no text has changed: another operation fails, or fails otherwise.
  if (similarity < 1 && !old.hasOwnText && !added.hasOwnText) return undefined;
  const isExtended = shared > 1 && shared === old.words.size && added.words.size > shared;
  // A long prefix must not make two causes look alike.
  const isSimilar = isExtended || (similarity >= SIMILAR && added.cause.some((word) => old.words.has(word)));
  if (!canBecome(old.kind, added.kind, isSimilar) || (!isSimilar && hasOtherLogger(old, added))) return undefined;
  const [runsRise, countRise] = [Math.log(added.fraction / old.fraction), added.logCount - old.logCount];
  const noise =
    STANDARD_ERRORS * Math.sqrt(Math.max(old.variance, added.variance) * (1 / old.runs.size + 1 / added.runs.size));
  const isWithin = (rise: number, limit: number): boolean => (isSimilar ? rise : Math.abs(rise)) <= limit;
  const isGone = old.runs.size >= MIN_RUNS && (added.fraction < REGULAR.added || old.fraction >= REGULAR.old);
  const occursAlike =
    isWithin(runsRise, Math.log(MAX_RUNS_RATIO)) &&
    isWithin(countRise, Math.max(noise, Math.log(MAX_COUNT_RATIO[isSimilar ? 'similar' : 'other']))) &&
    (isSimilar || (isGone && !(pairs > 0 && isElsewhere(old, added))));
  if (!occursAlike) return undefined;
  const distance = Math.abs(runsRise) + Math.abs(countRise) + Number(old.kind.frame !== added.kind.frame);
  return { old, added, isSimilar, isExtended, score: similarity - distance / 10 };
}

/** A bug often makes the same event fail in another place, and so just as often. */
const hasOtherLogger = ({ loggers: old }: Profile, { loggers: added }: Profile): boolean =>
  old.length > 0 && added.length > 0 && !added.some((logger) => old.includes(logger));

const exceptionOf = ({ template }: LogKind) => /\w+(?:Error|Exception)\b|runtime error: \w+/.exec(template)?.[0];

/** The runtime words these, so an equal text says nothing about their cause. */
const isCrashOrRace = ({ level, template }: LogKind): boolean =>
  level === 'panic' || /DATA RACE|Sanitizer:/.test(template);

function canBecome(old: LogKind, added: LogKind, isSimilar: boolean): boolean {
  const hasStack = added.level === 'panic' || added.level === 'stack trace';
  if (old.level !== added.level)
    return isSimilar && (!hasStack || LOG_LEVELS.indexOf(old.level) < LOG_LEVELS.indexOf(added.level));
  if (!hasStack) return true;
  if (isCrashOrRace(added) && old.frame !== added.frame) return false;
  return (
    exceptionOf(old) === exceptionOf(added) && (isSimilar || (old.frame !== undefined && old.frame === added.frame))
  );
}

/** Chance would give no match at all in fewer than 1 of 100 cases. */
const MIN_EXPECTED_MATCHES = 5;

/** The runs of a pair share their victims, so a reworded message must sometimes come from the same member in both. */
function isElsewhere(old: Profile, added: Profile): boolean {
  const placesOf = ({ runs }: Profile): string[] =>
    [...runs].flatMap(([run, { members }]) => members.map((member) => `${run} ${member}`));
  const [before, after] = [new Set(placesOf(old)), placesOf(added)];
  if (after.some((place) => before.has(place))) return false;
  const members = new Set([...old.runs.values(), ...added.runs.values()].flatMap((message) => message.members));
  const places = (members.size * old.runs.size) / old.fraction;
  return (before.size * after.length) / places >= MIN_EXPECTED_MATCHES;
}
