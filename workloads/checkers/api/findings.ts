/** What one of the API's checkers has counted. */

import type { ApiLine } from '../../../domain/facts/api-log.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { Form, PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatTimestamp, names } from '../../../util/format.ts';

export class ApiFindings {
  /** The cases that held. */
  passed = 0;
  /** A longer run would decide another case. */
  isPending = false;
  readonly #violations = new Violations();
  readonly #causes = new Set<string>();

  /** `cause` is the action, topic or assertion. */
  violate(form: Form, cause: string, what: string, line: ApiLine, ...more: readonly (ApiLine | undefined)[]): void {
    this.#causes.add(cause);
    const summary = () => `${cause}: at ${formatTimestamp(line.time)}, ${what}`;
    this.#violations.add(form, summary, () => [line, ...more], line.time);
  }

  /** `held` describes the cases that passed. */
  result(name: PropertyName, held: string, details: PropertyResult['details'] = {}): PropertyResult {
    const { count: violations, witness, forms } = this.#violations;
    const counts = { name, judged: this.passed + violations, violations };
    if (violations === 0)
      return { ...counts, verdict: this.passed > 0 ? 'valid' : 'not-applicable', reason: held, details };
    const causes = [...this.#causes].sort();
    const reason = `${violations} of ${counts.judged} checks failed: ${names(causes)}`;
    return { ...counts, verdict: 'invalid', reason, witness, forms, details: { ...details, causes } };
  }
}
