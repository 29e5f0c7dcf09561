/** Counts the violations of a property, and keeps a witness of each form. */

import type { Data } from '../../impl/protocol.ts';
import type { Form } from '../model/properties/catalogue.ts';
import type { FormResult, PropertyResult, Witness } from '../model/verdict.ts';

const MAX_WITNESS_LINES = 10;
/** For each form, so that a frequent one cannot crowd out another. */
const MAX_LOCATED = 10_000;

/** The members that a violation involves, and when it occurred, ns. */
export interface Location {
  readonly members: readonly string[];
  readonly time: number;
  /** The stall of the host that can explain it. */
  readonly stall?: string | undefined;
}

export type LocatedViolation = Location & { readonly form: Form; readonly witness: Witness };

type Lines = () => readonly (Data | undefined)[];

const witnessOf = (summary: () => string, lines: Lines, stall?: string): Witness => ({
  summary: summary(),
  lines: lines()
    .filter((line): line is Data => line !== undefined)
    .slice(0, MAX_WITNESS_LINES),
  ...(stall !== undefined && { stall }),
});

/** Whether a violation replaces a witness: one that no stall explains comes first, and then the earliest. */
const replaces = (known: Witness, isEarlier: boolean, stall: string | undefined): boolean =>
  (known.stall === undefined) === (stall === undefined) ? isEarlier : stall === undefined;

/** Makes a violated property `unknown` if stalls of the host can explain each of its violations. */
export function discountStalls(property: PropertyResult): PropertyResult {
  const { verdict, isLate, forms = [], reason } = property;
  const witnesses = forms.length > 0 ? forms.map(({ witness }) => witness) : [property.witness];
  if (verdict !== 'invalid' || witnesses.every((each) => each?.stall === undefined)) return property;
  const witness = (witnesses.find((each) => each?.stall === undefined) ?? witnesses[0]) as Witness;
  if (witness.stall !== undefined && isLate)
    return { ...property, verdict: 'unknown', reason: `${witness.stall}; ${reason}`, witness };
  return { ...property, witness };
}

/** Marks violations that one stall explains, if there is one. */
export const explainedBy = (stall: string | undefined, forms: readonly FormResult[]): readonly FormResult[] =>
  stall === undefined ? forms : forms.map((form) => ({ ...form, witness: { ...form.witness, stall } }));

/** Groups violations by form. `describe` returns the witness of one group, and `stallOf` what explains a violation. */
export function groupByForm<Violation>(
  violations: readonly Violation[],
  formOf: (violation: Violation) => Form,
  describe: (first: Violation, group: readonly Violation[]) => Witness,
  stallOf: (violation: Violation) => string | undefined = () => undefined,
): FormResult[] {
  const groups = Map.groupBy(violations, formOf);
  return [...groups].map(([form, group]) => {
    const unexplained = group.filter((violation) => stallOf(violation) === undefined);
    const shown = unexplained.length > 0 ? unexplained : group;
    const [witness, stall] = [describe(shown[0] as Violation, shown), stallOf(shown[0] as Violation)];
    return { form, count: group.length, witness: stall === undefined ? witness : { ...witness, stall } };
  });
}

/** Adds up the results of the same form, and keeps the first witness. */
export function mergeForms(results: readonly FormResult[]): FormResult[] {
  const merged = new Map<string, FormResult>();
  for (const result of results) {
    const known = merged.get(result.form);
    const shown = known === undefined || replaces(known.witness, false, result.witness.stall) ? result : known;
    merged.set(result.form, { ...shown, count: (known?.count ?? 0) + result.count });
  }
  return [...merged.values()];
}

export class Violations {
  readonly located: LocatedViolation[] = [];
  count = 0;
  witness: Witness | undefined;
  #witnessAt = Number.POSITIVE_INFINITY;
  readonly #forms = new Map<Form, { count: number; readonly witness: Witness; readonly at: number }>();

  /**
   * Counts a violation and keeps the earliest as the witness, since later ones often follow from it. `at` is in ns; by
   * default, last. `stall` is the one that can explain the violation.
   */
  add(form: Form, summary: () => string, lines: Lines, at = Number.POSITIVE_INFINITY, stall?: string): void {
    this.count++;
    this.addForm(form, summary, lines, at, stall);
    if (this.witness !== undefined && !replaces(this.witness, at < this.#witnessAt, stall)) return;
    this.#witnessAt = at;
    this.witness = this.#forms.get(form)?.witness;
  }

  /** Records a further form of a violation that is already counted. */
  addForm(form: Form, summary: () => string, lines: Lines, at = Number.POSITIVE_INFINITY, stall?: string): void {
    const known = this.#forms.get(form);
    if (known !== undefined && !replaces(known.witness, at < known.at, stall)) known.count++;
    else this.#forms.set(form, { count: (known?.count ?? 0) + 1, witness: witnessOf(summary, lines, stall), at });
  }

  /** Like `add`, but the violation still counts if an exemption covers only other members or times. */
  addAt(form: Form, location: Location, summary: () => string, lines: Lines, at?: number): void {
    this.add(form, summary, lines, at, location.stall);
    if ((this.#forms.get(form)?.count ?? 0) <= MAX_LOCATED)
      this.located.push({ ...location, form, witness: witnessOf(summary, lines, location.stall) });
  }

  get forms(): FormResult[] {
    return [...this.#forms].map(([form, { count, witness }]) => ({ form, count, witness }));
  }

  /** The fields of a checker's `Findings` that come from these violations. */
  get findings(): Pick<Violations, 'witness' | 'located' | 'forms'> & { violations: number } {
    return { violations: this.count, witness: this.witness, located: this.located, forms: this.forms };
  }
}
