/**
 * Decides which failures of a path are the release's. The controls run the same plans from the old build to itself.
 *
 * A failure is blamed once three upgrades have it, and no control. If both builds have it in a fraction p of their
 * runs, the first three pairs blame it with a probability of p³(1 - p)³, which is at most 1 in 64.
 */
import { groupBy } from '../../../../impl/primitives/entries.ts';
import type { Failure, PathRun } from './path-run.ts';

export const CONFIRMING_PAIRS = 3;
export const MAX_PAIRS = 6;

export type PathRuns = Readonly<Record<'upgrade' | 'control', readonly PathRun[]>>;

export interface Judged {
  /** Its first occurrence. */
  readonly failure: Failure;
  /** The indexes of the upgrades that have it. */
  readonly runs: readonly number[];
  /** `shared`: a control has it too. `uncontrolled`: no control got that far. `rare`: it did not recur enough. */
  readonly status: 'blamed' | 'shared' | 'uncontrolled' | 'rare' | 'undecided';
}

/** Whether it ends its run. */
export const isFatal = ({ source, form }: Failure): boolean => source === 'step' || form === 'crash';

export function judge({ upgrade, control }: PathRuns): Judged[] {
  const all = upgrade.flatMap(({ failures }, run) =>
    failures.map((failure) => {
      return { failure, run, isFatal: isFatal(failure), isShared: isShared(failure, control) };
    }),
  );
  // One break may end one run with a crash, and the next a step later with split views.
  const fatal = all.filter((one) => one.isFatal && !one.isShared && control.some((run) => passes(run, one.failure)));
  const groups = groupBy(all, ({ failure: { source, phase, form }, isShared }) =>
    [isShared, form, source === 'property' ? '' : phase].join(),
  );
  return [...groups.values()].flatMap((group): Judged | [] => {
    const [first] = group;
    if (first === undefined) return [];
    const runsOf = (some: typeof group) => [...new Set(some.map(({ run }) => run))];
    const found = { failure: first.failure, runs: runsOf(group) };
    if (first.isShared) return { ...found, status: 'shared' };
    if (upgrade.length < CONFIRMING_PAIRS) return { ...found, status: 'undecided' };
    const controls = control.filter((run) => passes(run, first.failure)).length;
    if (controls === 0) return { ...found, status: 'uncontrolled' };
    const count = runsOf(fatal.includes(first) ? [...group, ...fatal] : group).length;
    // Three controls say little about a loss that varies.
    const isSteady = controls >= CONFIRMING_PAIRS && new Set(fractionsOf(first.failure, control)).size === 1;
    const isLast = upgrade.length >= MAX_PAIRS;
    if (count >= CONFIRMING_PAIRS && (isSteady || isLast)) return { ...found, status: 'blamed' };
    return { ...found, status: isLast || (count === 1 && !first.isFatal) ? 'rare' : 'undecided' };
  });
}

/**
 * Whether a control got far enough to have the failure. A cluster that does not form again still shows that its members
 * start, and what they have kept.
 */
function passes({ stoppedAt, hasReadAtStop, length }: PathRun, { source, form, position }: Failure): boolean {
  if (source === 'property') return stoppedAt === Infinity && length >= position;
  if (stoppedAt === position) return source === 'crash' || (hasReadAtStop && form.startsWith('lost-'));
  return Math.min(stoppedAt, length) >= position + Number(source !== 'crash');
}

/** Returns how much each control lost in the same place, unless it did not get there. */
export const fractionsOf = (failure: Failure, controls: readonly PathRun[]): number[] =>
  controls.flatMap((run) => {
    const same = run.failures.filter((other) => other.form === failure.form && isSamePlace(failure, other));
    return same.length > 0 || passes(run, failure) ? Math.max(0, ...same.map(({ fraction }) => fraction)) : [];
  });

/** A loss must exceed that of the controls by more than they differ among themselves. */
function isShared(failure: Failure, controls: readonly PathRun[]): boolean {
  if (failure.phase === undefined) return true;
  const fractions = fractionsOf(failure, controls);
  return fractions.length > 0 && failure.fraction <= 2 * Math.max(...fractions) - Math.min(...fractions);
}

/** Checkers keep one witness of each form, and a best-effort broadcast can be lost in any step. */
function isSamePlace({ source, form, phase, position }: Failure, other: Failure): boolean {
  if (source === 'property' || form === 'undelivered' || form === 'at-shutdown') return true;
  return source === 'crash' ? phase === other.phase : position === other.position;
}

/** Returns the number of pairs to go on to, or undefined if these suffice. An intended break needs no repetition. */
export function pairsNeeded(runs: PathRuns, isExcused: (failure: Failure) => boolean): number | undefined {
  const { length } = runs.upgrade;
  const open = judge(runs).filter(({ failure }) => !isExcused(failure));
  if (length >= MAX_PAIRS || open.some(({ status }) => status === 'blamed')) return undefined;
  if (open.some(({ status }) => status === 'undecided'))
    return length < CONFIRMING_PAIRS ? CONFIRMING_PAIRS : MAX_PAIRS;
  const isUntested = runs.upgrade.every(({ phases }) => phases.size === 0);
  return isUntested && length < CONFIRMING_PAIRS ? length + 1 : undefined;
}
