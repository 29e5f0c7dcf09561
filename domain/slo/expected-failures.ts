/** Expected failures in generated plans, whose faults differ from those of the scenario that expects them. */

import type { Plan } from '../model/plan.ts';
import {
  type ExpectationResult,
  expectationLabel,
  type ScopedExpectation,
  sumExpectationResults,
} from '../model/results/expectation.ts';
import type { PropertyResult, RunVerdict } from '../model/verdict.ts';
import { applyExpectations, expectationResults } from './expectations.ts';
import { sampledKindOf } from './fault-kinds.ts';

/** Applies the expectations whose kinds of fault the plan has, and adds what the run shows about each expectation. */
export function withExpectedFailures<Run extends Pick<RunVerdict, 'properties'>>(
  run: Run,
  plan: Pick<Plan, 'faults'>,
  expect: readonly ScopedExpectation[] = [],
): Run & { readonly expectations?: readonly ExpectationResult[] } {
  if (expect.length === 0) return run;
  const kinds = new Set(plan.faults.map(sampledKindOf));
  const applicable = expect.filter(({ faults = [] }) => faults.every((kind) => kinds.has(kind)));
  const distinct = [...new Map(applicable.map((each) => [expectationLabel(each), each])).values()];
  const applied = applyExpectations(run, distinct);
  const results = [...expectationResults([], expect), ...expectationResults(applied.properties, distinct)];
  return { ...applied, expectations: sumExpectationResults(results) };
}

/**
 * Whether a smaller plan's violation is still the original one, and not another form that was expected in the larger
 * plan.
 */
export function isSameForm(original: PropertyResult, { name, channel, forms = [] }: PropertyResult): boolean {
  if (name !== original.name || channel !== original.channel) return false;
  const [first] = original.forms ?? [];
  return first === undefined || forms.some(({ form }) => form === first.form);
}
