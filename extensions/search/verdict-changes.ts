/** What changed in the verdicts between two searches of the same plans. */
import { ALPHA } from '../../domain/slo/compare.ts';
import { holm, mannWhitneyP } from '../../domain/slo/rank-tests.ts';
import { names, plural } from '../../util/format.ts';
import { type ExploreFile, haveSamePlans } from './explore-file.ts';
import { type FailureGroup, type SearchTally, trialCount } from './tally.ts';

export interface VerdictChange {
  /** `unclear` keeps the comparison from passing. `same` is a known failure that moved to other trials. */
  readonly change: 'worse' | 'better' | 'unclear' | 'same';
  readonly text: string;
}

const MAX_TRIALS_NAMED = 5;
/** The tests are one-sided, and `ALPHA` is for both directions. */
const LEVEL = ALPHA / 2;

const keyOf = ({ channel, property }: FailureGroup): string => (channel === null ? property : `${channel}/${property}`);
const trialsIn = (groups: readonly FailureGroup[]): Set<number> => new Set(groups.flatMap(({ trials }) => trials));

function trialsText(trials: readonly number[]): string {
  const listed = names(trials.toSorted((a, b) => a - b).map(String), MAX_TRIALS_NAMED);
  return `${trials.length === 1 ? 'trial' : 'trials'} ${listed}`;
}

/** Returns the one-sided p-value that something became more frequent. */
function increaseP(before: readonly [count: number, of: number], after: readonly [count: number, of: number]): number {
  const valuesOf = ([count, length]: typeof before) => Array.from({ length }, (_, index) => Number(index < count));
  return mannWhitneyP(valuesOf(before), valuesOf(after));
}

/** Whether `search` ran every trial that `other` did. */
const covers = (search: ExploreFile, other: ExploreFile): boolean =>
  search.complete &&
  (search.all || search.tally.invalid === 0) &&
  trialCount(search.tally) >= trialCount(other.tally) &&
  JSON.stringify(search.shards) === JSON.stringify(other.shards);

/** Returns a test of whether `search` ran the plan of a trial of `other`. */
function ranIn(search: ExploreFile, other: ExploreFile): (trial: number) => boolean {
  const listed = new Set([...search.tally.figures.map(([trial]) => trial), ...trialsIn(search.tally.groups)]);
  return (trial) => haveSamePlans(search, other) && (listed.has(trial) || covers(search, other));
}

function violationChanges(before: ExploreFile, after: ExploreFile): VerdictChange[] {
  const [ranBefore, ranAfter] = [ranIn(before, after), ranIn(after, before)];
  return [...new Set([...after.tally.groups, ...before.tally.groups].map(keyOf))].flatMap((key) => {
    const groupsOf = ({ tally }: ExploreFile) => tally.groups.filter((group) => keyOf(group) === key);
    const [older, newer] = [trialsIn(groupsOf(before)), trialsIn(groupsOf(after))];
    const known = groupsOf(before).map(({ shape }) => shape);
    const withNewSignature = trialsIn(groupsOf(after).filter(({ shape }) => !known.includes(shape)));
    const added = [...newer].filter((trial) => !older.has(trial) && ranBefore(trial));
    const fixed = [...older].filter((trial) => !newer.has(trial) && ranAfter(trial));
    const unmatched = [...withNewSignature].filter((trial) => !ranBefore(trial));
    // Any change of timing moves a known failure from some trials to others.
    const hasMoved =
      fixed.length > 0 &&
      !added.some((trial) => withNewSignature.has(trial)) &&
      increaseP([fixed.length, before.tally.tried], [added.length, before.tally.tried]) > LEVEL;
    const changeOf = (change: VerdictChange['change'], what: string, trials: number[]): VerdictChange[] =>
      trials.length === 0 ? [] : [{ change, text: `${key} ${what} in ${trialsText(trials)}` }];
    return [
      ...changeOf(hasMoved ? 'same' : 'worse', 'is newly violated', added),
      ...changeOf(added.length > 0 ? 'same' : 'better', 'is no longer violated', fixed),
      ...changeOf('unclear', 'is violated where the older search did not run,', unmatched),
    ];
  });
}

interface Count {
  readonly what: string;
  /** What a significant increase means. */
  readonly change: VerdictChange['change'];
  of(tally: SearchTally): number;
  /** It needs no test. */
  readonly isCertain?: boolean;
}

function countsOf(before: ExploreFile, after: ExploreFile): Count[] {
  const [a, b] = [before.tally, after.tally];
  const tested = ({ claims }: SearchTally, key: string): number => claims[key]?.tested ?? 0;
  const unchecked = Object.keys(a.claims).map(
    (key): Count => ({
      what: `${key} is not checked`,
      change: 'worse',
      of: (tally) => tally.tried - tested(tally, key),
      isCertain: tested(a, key) > 0 && tested(b, key) === 0 && covers(after, before),
    }),
  );
  const excused = Object.keys(b.excused).map(
    (key): Count => ({
      what: `violations of ${key} are excused`,
      change: 'worse',
      of: (tally) => tally.excused[key] ?? 0,
    }),
  );
  return [
    ...unchecked,
    ...excused,
    { what: 'the verdict is unknown', change: 'unclear', of: ({ unknown }) => unknown },
  ];
}

function frequencyChanges(before: ExploreFile, after: ExploreFile): VerdictChange[] {
  if (before.generator !== after.generator) return [];
  const [a, b] = [before.tally, after.tally];
  const counts = countsOf(before, after).filter(({ of, isCertain }) => isCertain || of(a) !== of(b));
  const isSignificant = holm(counts, ({ of }) => increaseP([of(a), a.tried], [of(b), b.tried]), counts.length, LEVEL);
  return counts
    .filter(({ isCertain }, index) => isCertain || isSignificant[index])
    .map(({ what, change, of }) => ({
      change,
      text: `${what} in ${of(b)} of ${plural(b.tried, 'trial')} (was ${of(a)} of ${a.tried})`,
    }));
}

export function verdictChanges(before: ExploreFile, after: ExploreFile): VerdictChange[] {
  return [...violationChanges(before, after), ...frequencyChanges(before, after)];
}
