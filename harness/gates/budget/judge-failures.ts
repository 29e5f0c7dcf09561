/** Applies the rule for recurrence to the violations of a scenario, and to its runs that are unknown. */
import { type Expectation, expectationLabel } from '../../../domain/model/results/expectation.ts';
import { explainingViolation, harmOfViolation, isMemberFailure, titleOf } from '../../../domain/model/results/harm.ts';
import { hasViolation, type RunVerdict } from '../../../domain/model/verdict.ts';
import { judgeRecurrence } from '../../../domain/slo/decision/recurrence.ts';
import { applyExpectations, violationsOf } from '../../../domain/slo/expectations.ts';
import type { JudgedFailure, SummarizedRun } from '../../../domain/slo/summary.ts';
import type { OpenFailure } from '../multi-run/comparison-result.ts';

type Run = Pick<RunVerdict, 'properties' | 'verdict' | 'isInterrupted'> & { readonly seed?: string };

/** Violations of one run are one incident if they do the same kind of harm, or if one follows from the other. */
function incidentsIn({ properties }: Pick<Run, 'properties'>) {
  return violationsOf({ properties }).map(({ property, form, result }) => {
    const cause = explainingViolation(result, properties) ?? result;
    const incident = isMemberFailure(cause) ? 'process' : harmOfViolation(cause);
    return {
      violation: { property, form },
      label: expectationLabel({ property, form }),
      incident,
      title: titleOf(result),
    };
  });
}

/** Returns the labels of the violations that the file does not expect. */
export const unexpectedIn = (run: Run, expect: readonly Expectation[]): string[] =>
  incidentsIn(applyExpectations(run, expect)).map(({ label }) => label);

/** The verdicts have no expectation applied. `elsewhere` has the labels that the old build has shown in any scenario. */
export function judgeViolations(
  sides: { readonly before: readonly Run[]; readonly after: readonly Run[] },
  expect: readonly Expectation[],
  elsewhere: ReadonlySet<string>,
): OpenFailure[] {
  // A member that never responds may be the adapter's fault, and hides what the scenario is meant to test.
  if (
    sides.after.every(({ properties }) => hasViolation(properties, 'responsiveness')) &&
    sides.before.some(({ properties }) => hasViolation(properties, 'responsiveness'))
  )
    return [];
  const oldRuns = sides.before.filter(({ verdict }) => verdict !== 'unknown');
  const [before, after] = [oldRuns.map(incidentsIn), sides.after.map(incidentsIn)];
  const unexpected = new Set(sides.after.flatMap((run) => unexpectedIn(run, expect)));
  return [...unexpected].flatMap((label): OpenFailure | [] => {
    const has = (run: (typeof after)[number]): boolean => run.some((each) => each.label === label);
    const [first] = after.flat().filter((each) => each.label === label);
    if (first === undefined) return [];
    const forms = [...before, ...after].flatMap((run) => {
      const incident = run.find((each) => each.label === label)?.incident;
      return run.flatMap((each) => (each.incident === incident ? each.label : []));
    });
    const inAnyForm = before.filter((run) => run.some((each) => forms.includes(each.label))).length;
    // An interrupted run does not show that it lacks a violation.
    const frequencyIn = (incidents: typeof after, runs: readonly Run[]): JudgedFailure['after'] => ({
      count: incidents.filter(has).length,
      runs: incidents.filter((run, index) => has(run) || !runs[index]?.isInterrupted).length,
    });
    const [old, next] = [frequencyIn(before, oldRuns), frequencyIn(after, sides.after)];
    const index = after.findIndex(has);
    // The time limit prefers runs with a violation, and then leaves no time to show that it does not recur.
    const { isInterrupted, seed } = sides.after[index] as Run;
    const isUnrepeated = isInterrupted && !sides.after.some((run) => !run.isInterrupted && run.seed === seed);
    const { status, priority } = judgeRecurrence(old, next, inAnyForm > 0 || forms.some((form) => elsewhere.has(form)));
    return {
      violation: first.violation,
      text: first.title,
      // What the old build did in another scenario only asks for more evidence.
      status:
        status === 'known' && inAnyForm === 0 ? 'flaky' : status === 'flaky' && isUnrepeated ? 'undecided' : status,
      priority,
      before: { ...old, count: status === 'known' ? inAnyForm : old.count, runs: Math.max(old.runs, inAnyForm) },
      after: next,
      run: index + 1,
    };
  });
}

/** A run that an accepted violation has left unknown is no further failure. */
export function judgeUnknownRuns(before: readonly SummarizedRun[], after: readonly SummarizedRun[]): OpenFailure[] {
  const isUnknown = ({ verdict, expected, isInterrupted }: SummarizedRun): boolean =>
    verdict === 'unknown' && expected === undefined && !isInterrupted;
  const frequencyIn = (runs: readonly SummarizedRun[]) => ({ count: runs.filter(isUnknown).length, runs: runs.length });
  const index = after.findIndex(isUnknown);
  if (index < 0) return [];
  const [old, next] = [frequencyIn(before), frequencyIn(after)];
  const text = `${after[index]?.why?.name ?? 'a property'} lacked evidence`;
  return [{ ...judgeRecurrence(old, next), text, before: old, after: next, run: index + 1 }];
}
