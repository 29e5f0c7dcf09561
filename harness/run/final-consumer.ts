/**
 * The final read of the workload `kafka` through an adapter. Members poll each log until some poll has returned every
 * acknowledged message. Without it, such a message could be either lost or just not requested yet.
 */

import { fieldsOf } from '../../domain/facts/data-fields.ts';
import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { servingAmong } from '../../domain/model/plans/groups.ts';
import type { Data } from '../../impl/protocol.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { Load } from './load.ts';
import type { Coroutine } from './phases/coroutine.ts';
import type { RunState } from './run-state.ts';

const RETRY_MS = 200;

export class FinalConsumer {
  readonly #channel: string;
  readonly #sending = new Map<number, Data>();
  /** By log and message, whether a poll has returned it. It has those that were acknowledged or returned. */
  readonly #logs = new Map<string, Map<Data, boolean>>();

  /** A Maelstrom program has a consumer in each node's session. */
  static of({ workloads, channels }: Plan): FinalConsumer | undefined {
    const name = workloads.find(({ hasFinalRead }) => hasFinalRead)?.channel;
    const channel = channels.find((each) => each.name === name);
    return channel?.system && channel.protocol !== MAELSTROM_PROTOCOL ? new FinalConsumer(channel.name) : undefined;
  }

  private constructor(channel: string) {
    this.#channel = channel;
  }

  tee(record: HistorySink): HistorySink {
    return (line) => {
      record(line);
      if (line.type === 'invoke' && line.f === 'send') this.#sending.set(line.op, line.value);
      if (line.type !== 'ok') return;
      if (line.f === 'send') {
        const { key, msg = null } = fieldsOf(this.#sending.get(line.op));
        this.#sending.delete(line.op);
        if (!this.#logOf(key).has(msg)) this.#logOf(key).set(msg, false);
      } else if (line.f === 'poll')
        for (const [key, messages] of Object.entries(fieldsOf(fieldsOf(line.value).msgs)))
          for (const entry of Array.isArray(messages) ? messages : []) this.#logOf(key).set(entry?.[1], true);
    };
  }

  #logOf(key: Data | undefined): Map<Data, boolean> {
    return this.#logs.getOrInsertComputed(String(key), () => new Map());
  }

  /** Polls until the run's deadline at most. Each member's consumer has one poll open at a time. */
  *poll(run: RunState, { clients }: Load): Coroutine {
    const { healAtMs, deadlineMs } = run.plan.closing;
    const busy = new Set<string>();
    while (clients !== undefined && run.now() < (healAtMs + deadlineMs) * NS_PER_MS) {
      const value = [...this.#logs].filter(([, log]) => [...log.values()].includes(false)).map(([key]) => key);
      if (value.length === 0) return;
      for (const member of servingAmong(run.plan, run.members.namesIn('up')).filter((name) => !busy.has(name))) {
        busy.add(member);
        const poll = { member, workload: 'kafka', channel: this.#channel, f: 'poll', value };
        clients.send({ ...poll, atMs: run.now() / NS_PER_MS, isCheck: true }, () => busy.delete(member));
      }
      yield (resume) => run.after(RETRY_MS, resume);
    }
  }
}
