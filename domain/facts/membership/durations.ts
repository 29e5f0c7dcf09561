/** The times that observers took to correct their views, including those that never did. */
import { endOf, type UptimeInterval } from '../timeline/uptimes.ts';
import { GRACE_NS } from './separations.ts';

/** How a wait ended: the view was corrected, the run ended, or one of the two members went down. */
export type Outcome = 'completed' | 'never' | 'interrupted';

/** In ns. `never` holds how long each sample that never completed was watched. */
export interface Durations {
  readonly completed: readonly number[];
  readonly never: readonly number[];
  /** When the event of each sample occurred. */
  readonly at: Omit<Durations, 'at'>;
}

export class DurationLog {
  readonly #ns: Record<Outcome, number[]> = { completed: [], never: [], interrupted: [] };
  readonly #at = structuredClone(this.#ns);

  add(outcome: Outcome, ns: number, at: number): void {
    this.#ns[outcome].push(ns);
    this.#at[outcome].push(at);
  }

  /**
   * A crash can interrupt any wait, however fast the protocol is, and a censored sample would leave the maximum unknown
   * by chance. So an interrupted wait counts only if it was already far slower than all that completed.
   */
  end(): Durations {
    const outlierNs = Math.max(GRACE_NS, 2 * maxOf(this.#ns.completed));
    const counted = ({ completed, never, interrupted }: Record<Outcome, number[]>) => ({
      completed,
      never: [...never, ...interrupted.filter((_, index) => (this.#ns.interrupted[index] ?? 0) > outlierNs)],
    });
    return { ...counted(this.#ns), at: counted(this.#at) };
  }
}

/** Unlike `Math.max(...values)`, this takes any number of values. */
export const maxOf = (values: readonly number[], min = 0): number => values.reduce((a, b) => Math.max(a, b), min);

/** Returns when a member crashed, was killed or began to leave, in ns. Infinity if it ran until the end. */
export function downAt(uptime: UptimeInterval): number {
  const end = endOf(uptime);
  return Math.min(uptime.leftAt ?? end, end === Number.POSITIVE_INFINITY ? end : (uptime.killedAt ?? end));
}

/**
 * Returns when and how an observer's wait for an update about a subject ended, given when it corrected its view, if
 * ever.
 */
export function endOfWait(
  observer: UptimeInterval,
  subject: UptimeInterval,
  correctedAt: number | undefined,
  lastTime: number,
): { readonly until: number; readonly outcome: Outcome } {
  const down = Math.min(downAt(observer), downAt(subject));
  if (correctedAt !== undefined && correctedAt <= down) return { until: correctedAt, outcome: 'completed' };
  if (down !== Number.POSITIVE_INFINITY) return { until: down, outcome: 'interrupted' };
  return { until: Math.min(observer.until, lastTime), outcome: 'never' };
}
