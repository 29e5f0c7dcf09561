/** The `kafka` workload as Maelstrom messages. Each node has one consumer, which resumes from its last position. */

import { higher, isOffset, type StoredOffset } from '../../domain/model/recorded/log-offsets.ts';
import type { Data } from '../../impl/protocol.ts';
import { exactNumber, withPlainNumbers } from '../../util/exact-json.ts';
import type { Request } from './clients.ts';
import type { MaelstromBody } from './messages.ts';
import type { NodeRequestContext, NodeWorkload, Positions } from './node-workload.ts';

/** The `msgs` of a poll's response, by log. Go encodes an empty map or list as null. */
export type PolledMessages = {
  readonly [key: string]: readonly (readonly [offset: StoredOffset, message: Data])[] | null;
};

export const offsetToSend = (offset: bigint): Data => exactNumber(String(offset));

/** Returns the position after `messages` of a consumer that was at `from`. */
export const positionAfter = (messages: PolledMessages[string], from: bigint): bigint =>
  (messages ?? []).reduce((next, [offset]) => higher(next, BigInt(offset) + 1n), from);

function request(_: number | undefined, value: Data, { f, positions }: NodeRequestContext): Request | undefined {
  const keys = value as readonly string[];
  switch (f) {
    case 'send':
      return { type: f, ...(value as { readonly [field: string]: Data }) };
    case 'poll':
      return { type: f, offsets: Object.fromEntries(keys.map((key) => [key, offsetToSend(positions.get(key) ?? 0n)])) };
    case 'commit': {
      const polled = keys.flatMap((key) =>
        positions.has(key) ? [[key, offsetToSend((positions.get(key) as bigint) - 1n)]] : [],
      );
      return polled.length === 0 ? undefined : { type: 'commit_offsets', offsets: Object.fromEntries(polled) };
    }
    default:
      return { type: 'list_committed_offsets', keys: [...keys] };
  }
}

/**
 * Advances the consumer. Returns the requested offsets (`asked`) for the history, so that the checker knows which
 * messages to expect.
 */
function onResponse({ type, offsets }: Request, { msgs }: MaelstromBody, positions: Positions): MaelstromBody {
  if (offsets === undefined) return {};
  if (type === 'poll') {
    for (const [key, messages] of Object.entries((msgs ?? {}) as PolledMessages)) {
      const next = positionAfter(messages, positions.get(key) ?? 0n);
      if (next > 0n) positions.set(key, next);
    }
  }
  return { asked: withPlainNumbers(offsets, String) };
}

const isMapOf = (map: Data | undefined, isValue: (value: Data) => boolean): boolean =>
  map === null ||
  (typeof map === 'object' && !Array.isArray(map) && Object.values(map).every((value) => isValue(value as Data)));

const isMessage = (entry: Data): boolean => Array.isArray(entry) && entry.length === 2 && isOffset(entry[0]);

function isWellFormed({ type, offset, msgs, offsets }: MaelstromBody): boolean {
  switch (type) {
    case 'send_ok':
      // The checker reports a missing offset.
      return typeof offset !== 'number' || Number.isInteger(offset);
    case 'poll_ok':
      return isMapOf(msgs ?? null, (list) => list === null || (Array.isArray(list) && list.every(isMessage)));
    default:
      return isMapOf(offsets ?? null, isOffset);
  }
}

export const kafka: NodeWorkload = { request, isWellFormed, onResponse };
