/**
 * A short random plan may give a property no chance to be tested: every crashed member is back before it must be
 * detected, or every write goes to a member that is down. A single run is then unknown, since its user planned that
 * test. In a search, other trials make it, and the search is unknown if none does.
 */

import { type HistoryLine, MEMBER_DOWN } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { definitionOf } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';

export class UntestedProperties {
  readonly #writes: ReadonlySet<number>;
  #undelivered = 0;

  constructor({ operations }: Pick<Plan, 'operations'>) {
    this.#writes = new Set(operations.filter(({ f }) => f === 'write').map(({ id }) => id));
  }

  line(line: HistoryLine): void {
    if (line.type === 'fail' && line.error === MEMBER_DOWN && this.#writes.has(line.op)) this.#undelivered++;
  }

  /** Returns the result as not applicable if it is unknown only because the plan did not test it. */
  discount(result: PropertyResult): PropertyResult {
    const { name, verdict, judged, details } = result;
    if (verdict !== 'unknown' || judged > 0) return result;
    const isUntested =
      name === 'detection'
        ? details?.boundMs !== undefined
        : definitionOf(name).checks === 'writes' && this.#undelivered === this.#writes.size;
    return isUntested ? { ...result, verdict: 'not-applicable' } : result;
  }
}
