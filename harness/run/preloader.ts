/**
 * Fills the shared state of protocols and libraries before the first fault. A real system is filled by its driver,
 * before the run.
 */

import { declarationOf, isSystem } from '../../domain/model/claims/declarations.ts';
import { firstFaultMs } from '../../domain/model/plan.ts';
import { PRELOAD } from '../../impl/primitives/preload.ts';
import type { Outcome } from '../../impl/protocol.ts';
import { PRELOAD_VALUE_BYTES } from '../../nemesis/contract/plan-limits.ts';
import type { AdminContext } from './protocol-steps.ts';

export class Preloader {
  readonly #context: AdminContext;
  /** By member that is still starting: the requests to send when it is up. */
  readonly #waiting = new Map<string, (() => void)[]>();

  constructor(context: AdminContext) {
    this.#context = context;
  }

  /**
   * Returns when to fill each channel. The members of a membership protocol must join first, which a large state can
   * prevent.
   */
  schedule(): { readonly channel: string; readonly atMs: number }[] {
    const { plan, protocols } = this.#context;
    return plan.channels.flatMap((channel) => {
      const protocol = declarationOf(channel, protocols.values());
      if (plan.preload?.channels.includes(channel.name) !== true || protocol === undefined || isSystem(protocol))
        return [];
      const atMs = protocol.role === 'membership' ? Math.min(firstFaultMs(plan), plan.closing.healAtMs) / 2 : 0;
      return { channel: channel.name, atMs };
    });
  }

  /**
   * Gives each member the same keys directly, without traffic. Records how many keys the member with the fewest stores.
   */
  fill(channel: string, members: readonly string[]): void {
    const { plan, operations, isRunning, record } = this.#context;
    const { keys = 0 } = plan.preload ?? {};
    let [open, stored] = [members.length, keys];
    let refused: string | undefined;
    const onReply = (member: string, outcome: Outcome): void => {
      const count = outcome.type === 'ok' && Number.isInteger(outcome.value) ? (outcome.value as number) : 0;
      if (count < stored) refused = outcome.type === 'ok' ? `${member} reported too few` : outcome.error;
      stored = Math.min(stored, count);
      if (--open === 0) record(member, channel, { kind: 'preload', stored, refused });
    };
    for (const member of members) {
      const value = { keys, valueBytes: PRELOAD_VALUE_BYTES };
      const send = (): void => operations.send(member, channel, PRELOAD, value, (outcome) => onReply(member, outcome));
      if (isRunning(member)) send();
      else this.#waiting.set(member, [...(this.#waiting.get(member) ?? []), send]);
    }
  }

  /** Sends the requests that waited for this member. */
  up(member: string): void {
    if (!this.#context.isRunning(member)) return;
    for (const send of this.#waiting.get(member) ?? []) send();
    this.#waiting.delete(member);
  }

  isWaitingFor(member: string): boolean {
    return this.#waiting.has(member);
  }
}
