/** Applies expected failures to the results of a run. Stored verdicts never depend on them. */

import { EXIT } from '../../util/exit-codes.ts';
import { describeStep } from '../model/plans/steps.ts';
import { exitCode } from '../model/results/exit-code.ts';
import { type Expectation, type ExpectationResult, expectationLabel } from '../model/results/expectation.ts';
import { formsOf } from '../model/results/violation-forms.ts';
import {
  combineVerdicts,
  type FormResult,
  hasViolation,
  type PropertyResult,
  type RunVerdict,
} from '../model/verdict.ts';

type CheckedRun = Pick<RunVerdict, 'properties'>;

/** No expectation can name this form. */
const UNCLASSIFIED = 'unclassified';

function formsIn({ verdict, forms = [], violations, witness, reason }: PropertyResult): readonly FormResult[] {
  if (verdict !== 'invalid') return [];
  const count = Math.max(1, violations) - sumOf(forms);
  if (count <= 0) return forms;
  return [...forms, { form: UNCLASSIFIED, count, witness: witness ?? { summary: reason, lines: [] } }];
}

const sumOf = (forms: readonly FormResult[]): number => forms.reduce((sum, { count }) => sum + count, 0);

/**
 * Returns the names by which a result can be expected, shortest first. A property of several protocols needs the
 * protocol's name.
 */
function namesOf({ name, channel }: PropertyResult, all: readonly PropertyResult[]): [string, ...string[]] {
  if (channel === undefined) return [name];
  const isShared = all.some((other) => other.name === name && (other.channel ?? channel) !== channel);
  return isShared ? [`${channel}/${name}`] : [name, `${channel}/${name}`];
}

/** Returns the violations that an expectation could cover. */
export function violationsOf({ properties }: CheckedRun) {
  return properties.flatMap((result) =>
    formsIn(result)
      .filter(({ form }) => formsOf(result.name).includes(form))
      .map(({ form, witness }) => ({
        property: namesOf(result, properties)[0],
        form,
        witness: witness.summary,
        result,
      })),
  );
}

/**
 * Returns those that hearsay may expect by itself. A member that does not respond may be the adapter's fault, and hides
 * what the scenario is meant to test.
 */
export const expectableViolationsOf = (run: CheckedRun) =>
  hasViolation(run.properties, 'responsiveness') ? [] : violationsOf(run);

/**
 * Moves the expected violations of each property to `expected`. Its verdict, reason and witness are then those of what
 * remains.
 */
export function applyExpectations<Run extends CheckedRun>(run: Run, expect: readonly Expectation[] | undefined): Run {
  if (expect === undefined) return run;
  const properties = run.properties.map((result) =>
    result.verdict === 'invalid' ? withoutExpected(result, run, expect) : result,
  );
  return { ...run, properties };
}

function withoutExpected(result: PropertyResult, run: CheckedRun, expect: readonly Expectation[]): PropertyResult {
  const names = namesOf(result, run.properties);
  const own = expect.filter(({ property }) => names.includes(property));
  const all = formsIn(result);
  const expected = all.flatMap(({ form, count, witness }) =>
    own.filter((each) => each.form === form && form !== UNCLASSIFIED).map((each) => ({ ...each, count, witness })),
  );
  const forms = all.filter(({ form }) => !expected.some((each) => each.form === form));
  // The witness of the violations without a form is that of another form.
  const unexplained = forms.find(({ form, witness }) => form === UNCLASSIFIED || witness.stall === undefined);
  const first = unexplained ?? forms[0];
  const rest = { ...result, forms, violations: sumOf(forms), witness: first?.witness, expected };
  if (first === undefined) {
    if (result.missing !== undefined) return { ...rest, verdict: 'unknown', reason: result.missing };
    return { ...rest, verdict: 'valid', reason: `expected failure: ${result.reason}` };
  }
  const label = expectationLabel({ property: names[0], form: forms.map(({ form }) => form).join(', ') });
  if (expected.length === 0) return { ...result, reason: `${label} is not expected: ${result.reason}` };
  const reason = `${label} is not expected: ${first.witness.summary.replace(/\.$/, '')}`;
  if (unexplained !== undefined) return { ...rest, reason };
  return { ...rest, verdict: 'unknown', reason: `${first.witness.stall}; ${reason}` };
}

/** Like `applyExpectations`, and decides the run's verdict and exit code again. */
export function verdictExpecting(run: RunVerdict, expect: readonly Expectation[] | undefined): RunVerdict {
  if (expect === undefined || run.verdict !== 'invalid') return run;
  return decidedAgain(applyExpectations(run, expect));
}

/**
 * Makes `steps` valid if the step that ended them gave up on a recovery that is an expected failure. The caller must
 * have other evidence of the steps that did not run.
 */
export function withoutExpectedStop(run: RunVerdict): RunVerdict {
  const stop = run.steps?.stop;
  const isCause = ({ expected = [], isLate, reason }: PropertyResult): boolean =>
    stop !== undefined && expected.length > 0 && isLate === true && reason.endsWith(`; in ${describeStep(stop)}`);
  if (run.verdict !== 'unknown' || !run.properties.some(isCause)) return run;
  const properties = run.properties.map(
    (result): PropertyResult =>
      result.name === 'steps'
        ? { ...result, verdict: 'valid', reason: `an expected failure ended the steps: ${result.reason}` }
        : result,
  );
  return decidedAgain({ ...run, properties });
}

function decidedAgain(run: RunVerdict): RunVerdict {
  const { properties, slos, slosLeftOut = [] } = run;
  const verdict = combineVerdicts(properties);
  const code = run.exitCode === EXIT.interrupted ? run.exitCode : exitCode(verdict, { slos, slosLeftOut });
  return { ...run, verdict, exitCode: code };
}

/** Returns what a run shows about each of the expectations that were applied to it. */
export function expectationResults(
  properties: readonly PropertyResult[],
  expect: readonly Expectation[],
): ExpectationResult[] {
  return expect.map(({ property, form, reason }) => {
    const results = properties.filter((result) => namesOf(result, properties).includes(property));
    const found = results.flatMap(({ expected = [] }) => expected).find((each) => each.form === form);
    const isChecked = results.some(({ verdict }) => verdict === 'valid' || verdict === 'invalid');
    if (found === undefined) return { property, form, reason, occurred: 0, checked: Number(isChecked) };
    return { property, form, reason, occurred: 1, checked: 1, witness: found.witness.summary };
  });
}
