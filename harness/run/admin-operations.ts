/**
 * Operations that the director sends to protocols on its own behalf. They are not in the history, so no workload's
 * checker sees them.
 */

import type { Cluster } from '../../domain/model/cluster.ts';
import type { Data, Outcome } from '../../impl/protocol.ts';

/** Above the id of every client operation. */
const FIRST_ID = 2 ** 30;

interface PendingOperation {
  readonly member: string;
  readonly onReply: (outcome: Outcome) => void;
}

export class AdminOperations {
  readonly #cluster: Pick<Cluster, 'invoke' | 'at' | 'now'>;
  readonly #pending = new Map<number, PendingOperation>();
  #nextId = FIRST_ID;

  constructor(cluster: Pick<Cluster, 'invoke' | 'at' | 'now'>) {
    this.#cluster = cluster;
  }

  static owns(id: number): boolean {
    return id >= FIRST_ID;
  }

  /**
   * The member must be up. `onReply` is never called from within a member's step, so it may send the next operation.
   */
  send(member: string, channel: string, f: string, value: Data, onReply: (outcome: Outcome) => void): void {
    const id = this.#nextId++;
    this.#pending.set(id, { member, onReply });
    this.#cluster.invoke(member, id, channel, f, value);
  }

  reply(id: number, outcome: Outcome): void {
    const pending = this.#pending.get(id);
    this.#pending.delete(id);
    if (pending !== undefined) this.#cluster.at(this.#cluster.now(), () => pending.onReply(outcome));
  }

  memberDown(name: string): void {
    for (const [id, { member }] of this.#pending)
      if (member === name) this.reply(id, { type: 'info', error: `${name} went down` });
  }
}
