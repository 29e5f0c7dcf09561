/** A failure that a team knows and accepts in one scenario. */
import { plural } from '../../../util/format.ts';

export interface Expectation {
  /** `PROTOCOL/PROPERTY` if several protocols of the run have the property. */
  readonly property: string;
  /** The form of the violation. Any other violation of the property still fails. */
  readonly form: string;
  readonly reason: string;
}

/** An expectation for generated plans. */
export interface ScopedExpectation extends Expectation {
  /** It applies only to plans with all these kinds of fault. */
  readonly faults?: readonly string[] | undefined;
}

export interface ExpectationResult extends Expectation {
  /** The number of runs in which it occurred. */
  readonly occurred: number;
  /** The number of runs in which the property was checked. */
  readonly checked: number;
  /** The witness of one occurrence. */
  readonly witness?: string | undefined;
}

export const expectationLabel = ({ property, form }: Omit<Expectation, 'reason'>): string => `${property} (${form})`;

/** `unit` is what was counted. */
export function describeExpectation(result: ExpectationResult, unit: 'run' | 'trial' = 'run'): string {
  const { occurred, checked } = result;
  const reason = result.reason.replace(/\.$/, '');
  const name = `expected failure ${expectationLabel(result)}`;
  if (occurred > 0) return `${name} occurred in ${occurred} of ${plural(checked, unit)}: ${reason}`;
  if (checked === 0) return `${name} was not checked in any ${unit}: ${reason}`;
  return `${name} did not occur in ${plural(checked, unit)}: ${reason}`;
}

/** Returns the phrase for a result line, or none if no expected failure occurred. */
export function expectedPhrase(results: readonly ExpectationResult[] = []): string[] {
  const { length } = results.filter(({ occurred }) => occurred > 0);
  return length === 0 ? [] : [plural(length, 'expected failure')];
}

export function noViolationText(results: readonly ExpectationResult[] | undefined): string {
  const [expected] = expectedPhrase(results);
  return expected === undefined ? 'no violation' : `${expected} and no other violation`;
}

export function areExpectationResults(stored: unknown): stored is ExpectationResult[] {
  const isIntact = (each: Partial<ExpectationResult> | null): boolean =>
    [each?.property, each?.form, each?.reason].every((text) => typeof text === 'string') &&
    [each?.occurred, each?.checked].every(Number.isInteger);
  return Array.isArray(stored) && stored.every(isIntact);
}

/** Adds up the results of the same expectation. */
export function sumExpectationResults(results: readonly ExpectationResult[]): ExpectationResult[] {
  const sums = new Map<string, ExpectationResult>();
  for (const result of results) {
    const key = expectationLabel(result);
    const sum = sums.get(key) ?? { occurred: 0, checked: 0 };
    sums.set(key, {
      ...result,
      ...sum,
      occurred: sum.occurred + result.occurred,
      checked: sum.checked + result.checked,
    });
  }
  return [...sums.values()];
}
