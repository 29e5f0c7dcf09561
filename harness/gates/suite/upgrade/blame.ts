/**
 * Counts the upgrades and the controls that have each failure of a path, for the rule on recurrence. The controls run
 * the same plans from the old build to itself.
 */
import { PRIORITIES, type Priority, RUNS } from '../../../../domain/slo/decision/levels.ts';
import { judgeRecurrence, type Recurrence } from '../../../../domain/slo/decision/recurrence.ts';
import { type Failure, isAboutMetric, isFatal, type PathRun, type PathRuns } from './failure.ts';
import { hasMeasured, medianBandwidth, missesOf } from './while-mixed.ts';

export interface Judged extends Recurrence {
  /** Its first occurrence. */
  readonly failure: Failure;
  /** The indexes of the upgrades that have it. */
  readonly runs: readonly number[];
  /** For each control that got that far, how much it lost in the same place. */
  readonly controls: readonly number[];
  /** The controls have this loss too, but a smaller one. */
  readonly isExcess: boolean;
}

/** A failure that fails the gate has the status `regression`, also if it is only flaky. */
export function judge(given: PathRuns, failsOnFlaky: boolean): Judged[] {
  const usual = medianBandwidth(given.control);
  const withMisses = (run: PathRun): PathRun => ({ ...run, failures: [...run.failures, ...missesOf(run, usual)] });
  const [upgrade, control] = [given.upgrade.map(withMisses), given.control.map(withMisses)];
  const all = upgrade.flatMap(({ failures }, run) =>
    failures.flatMap((failure) => {
      const controls = fractionsOf(failure, control);
      const one = { failure, run, controls, isOld: !failure.phase || controls.some(Boolean), isExcess: false };
      // A larger loss must exceed that of the controls by more than they differ among themselves.
      const isExcess = controls.some(Boolean) && failure.fraction > 2 * Math.max(...controls) - Math.min(...controls);
      return isExcess && failure.phase ? [one, { ...one, isExcess }] : one;
    }),
  );
  // One break may end one run with a crash, and the next a step later with split views.
  const fatal = all.filter(({ failure, isOld, controls }) => isFatal(failure) && !isOld && controls.length > 0);
  const groups = Map.groupBy(all, ({ failure, isOld, isExcess }) => {
    const phase = failure.source === 'property' ? !failure.phase : failure.phase;
    return [failure.form, phase, isExcess || (isOld && placeOf(failure))].join();
  });
  return [...groups.values()].map((group): Judged => {
    const [first] = group as [(typeof all)[number]];
    const { failure, controls, isOld, isExcess } = first;
    const runsOf = (some: typeof group) => [...new Set(some.map(({ run }) => run))];
    const found = { failure, runs: runsOf(group), controls, isExcess };
    if (failure.phase === undefined) return { ...found, status: 'known', priority: undefined };
    if (controls.length === 0)
      return { ...found, status: 'undecided', priority: control.length < RUNS.recurrences ? 'minimum' : undefined };
    const failed = runsOf(fatal.includes(first) ? [...group, ...fatal] : group);
    const reached = upgrade.filter((run, index) => failed.includes(index) || passes(run, failure));
    const before = { count: isExcess ? 0 : controls.filter(Boolean).length, runs: controls.length };
    const isControlled = before.count === 0 && before.runs >= RUNS.recurrences;
    // Beside controls that all lose the same, a larger loss is another incident.
    const isKnown = isOld && !(isControlled && new Set(controls).size === 1);
    const { status, priority } = judgeRecurrence(before, { count: failed.length, runs: reached.length }, isKnown);
    const isNoisy = isKnown || failure.mustRecur === true;
    if (failsOnFlaky && !isNoisy && (isControlled || status === 'flaky'))
      return { ...found, status: 'regression', priority: isControlled ? undefined : priority };
    const isByDesign = before.count === before.runs && before.count > 1;
    const isOutlier = isNoisy && isControlled && status !== 'undecided' && failed.length === 1;
    return { ...found, status, priority: isByDesign || isOutlier ? undefined : priority };
  });
}

/**
 * Whether a run got far enough to have the failure. A cluster that does not form again still shows that its members
 * start, and what they have kept.
 */
function passes(run: PathRun, failure: Failure): boolean {
  const [{ stoppedAt, hasReadAtStop, length }, { source, form, position }] = [run, failure];
  if (isAboutMetric(failure)) return hasMeasured(run, form);
  if (source === 'property') return stoppedAt === Infinity && length >= position;
  if (stoppedAt === position) return source === 'crash' || (hasReadAtStop && form.startsWith('lost-'));
  return Math.min(stoppedAt, length) >= position + Number(source !== 'crash');
}

/** Returns how much each control lost in the same place, unless it did not get there. */
const fractionsOf = (failure: Failure, controls: readonly PathRun[]): number[] =>
  controls.flatMap((run) => {
    const same = run.failures.filter((other) => other.form === failure.form && placeOf(other) === placeOf(failure));
    return same.length > 0 || passes(run, failure) ? Math.max(0, ...same.map(({ fraction }) => fraction)) : [];
  });

/** Checkers keep one witness of each form, and a best-effort broadcast can be lost in any step. */
function placeOf({ source, form, phase, position }: Failure): string {
  if (source === 'property' || form === 'undelivered' || form === 'at-shutdown') return 'anywhere';
  return `${source === 'crash' ? phase : position}`;
}

/** Returns how much further pairs are worth, or undefined if these suffice. An excused failure needs no repetition. */
export function priorityOf(
  runs: PathRuns,
  isExcused: (failure: Failure) => boolean,
  failsOnFlaky: boolean,
): Priority | undefined {
  const open = judge(runs, failsOnFlaky).filter(({ failure }) => !isExcused(failure));
  if (open.some(({ status, priority }) => status === 'regression' && priority === undefined)) return undefined;
  const isUntested = runs.upgrade.every(({ phases }) => phases.size === 0);
  if (isUntested && runs.upgrade.length < RUNS.toDismiss) return 'minimum';
  return PRIORITIES.find((wanted) => open.some(({ priority }) => priority === wanted));
}
