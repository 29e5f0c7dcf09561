/** Reports a cycle of lock waits soon after it has formed, so that a later kill of the process does not hide it. */
import { formatExitReason } from '../../../../domain/model/recorded/exit-reason.ts';
import { describeFrame } from './call-sites.ts';
import type { LockTable, LockUse, LockWait } from './lock-table.ts';

/**
 * In Go, a goroutine outside the cycle may unlock. So a cycle must last, and longer if a lock's site has never shown
 * who unlocks.
 */
const [CONFIRM_MS, CONFIRM_UNKNOWN_MS] = [200, 10_000];

export interface Deadlock {
  readonly reason: string;
  /** For the member's log. */
  readonly stacks: string;
}

export class DeadlockDetector {
  readonly #locks: LockTable;
  readonly #checkAfter: (delayMs: number) => void;
  #suspected: { readonly cycle: readonly LockWait[]; readonly untilMs: number } | undefined;

  constructor(locks: LockTable, checkAfter: (delayMs: number) => void) {
    this.#locks = locks;
    this.#checkAfter = checkAfter;
  }

  get isConfirming(): boolean {
    return this.#suspected !== undefined;
  }

  /** Call while no goroutine is runnable or descheduled. */
  check(nowMs: number): Deadlock | undefined {
    if (this.#suspected?.cycle.every((wait) => this.#locks.isCurrent(wait)))
      return nowMs < this.#suspected.untilMs ? undefined : describe(this.#suspected.cycle);
    this.#suspected = undefined;
    const cycle = this.#locks.findCycle();
    if (cycle === undefined) return undefined;
    const waitMs = cycle.every(({ holder }) => holder.site.releasedBy === 'holder') ? CONFIRM_MS : CONFIRM_UNKNOWN_MS;
    this.#suspected = { cycle, untilMs: nowMs + waitMs };
    this.#checkAfter(waitMs);
    return undefined;
  }
}

function describe(cycle: readonly LockWait[]): Deadlock {
  const nameOf = ({ site }: LockUse): string => site.frames.map(describeFrame)[0] ?? 'the standard library';
  const stackOf = ({ goroutine, site }: LockUse, what: string): string =>
    `goroutine ${goroutine} ${what}:\n${site.frames.map(({ name, file, line }) => `${name}()\n\t${file}:${line}\n`).join('')}`;
  const waits = cycle.map(({ request, holder }) => `${nameOf(request)} waits for a lock that ${nameOf(holder)} took`);
  const reason = formatExitReason({ cause: 'deadlock', detail: waits.sort().join(', and ') });
  const stacks = cycle.map(({ request, holder }) => stackOf(request, 'waits for a lock') + stackOf(holder, 'took it'));
  return { reason, stacks: `${reason}\n\n${stacks.join('\n')}` };
}
