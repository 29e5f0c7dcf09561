/** A failure that a team knows and accepts in one scenario. */

export interface Expectation {
  readonly property: string;
  /** The form of the violation. Any other violation of the property still fails. */
  readonly form: string;
  readonly reason: string;
}

export interface ExpectationResult extends Expectation {
  /** The number of runs in which it occurred. */
  readonly occurred: number;
  /** The number of runs in which the property was checked. */
  readonly checked: number;
  /** The witness of one occurrence. */
  readonly witness?: string | undefined;
}
