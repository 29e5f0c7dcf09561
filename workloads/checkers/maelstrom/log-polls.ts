/** Reads the polls of Maelstrom's `kafka` workload from a history. */

import type { ObserveLine } from '../../../domain/model/history.ts';
import type { StoredOffset } from '../../../domain/model/recorded/log-offsets.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { ClientOperation } from './client-operation.ts';

export interface KafkaPoll {
  readonly operation: ClientOperation;
  readonly batches: readonly {
    readonly key: string;
    readonly fromOffset: bigint;
    readonly messages: readonly (readonly [offset: bigint, message: Data])[];
  }[];
}

/** Includes logs that the response has although the poll did not ask for them, from their first returned offset. */
export function pollOf(operation: ClientOperation): KafkaPoll {
  const { asked: offsets = {}, msgs } = (operation.ended?.value ?? {}) as {
    readonly asked?: { readonly [key: string]: StoredOffset };
    readonly msgs?: { readonly [key: string]: readonly (readonly [StoredOffset, Data])[] | null } | null;
  };
  const batches = Object.keys({ ...offsets, ...msgs }).map((key) => {
    const messages = (msgs?.[key] ?? []).map(([offset, message]) => [BigInt(offset), message] as const);
    return { key, fromOffset: BigInt(offsets[key] ?? messages[0]?.[0] ?? 0), messages };
  });
  return { operation, batches };
}

/** Converts a poll of the final read to an operation. It is not in the plan, so it has no id. */
export function finalPollOf(line: Extract<ObserveLine, { kind: 'poll' }>): ClientOperation {
  const { time, member, channel, key, from, messages } = line;
  const common = { time, member, process: -1, op: -1, f: 'poll' };
  return {
    invoked: { type: 'invoke', ...common, workload: 'kafka', channel, value: [key], planned: time },
    ended: { type: 'ok', ...common, value: { asked: { [key]: from }, msgs: { [key]: messages } } },
  };
}
