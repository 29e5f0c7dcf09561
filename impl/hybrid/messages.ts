import { decodeMessage as decodePart, type AntiEntropyMessage as Part } from '../anti-entropy/messages.ts';
import { groupsThatFit } from '../primitives/datagram-groups.ts';
import { areItems, entriesOf, entryBytes, type Items, itemsOf } from '../primitives/map-entry.ts';
import { fieldsOf, isIntegerIn } from '../primitives/message-shape.ts';
import type { MapEntry } from '../primitives/versioned-map.ts';

/** Maximum encoded size of a push's entries, so that the whole message fits in 1,200 bytes. */
const PUSH_BYTES = 1130;
const MAX_ITEMS = 600;

/** The two parts of a member's store: its map and its delivered broadcasts. */
export type Collection = 'map' | 'broadcasts';
export const COLLECTIONS: readonly Collection[] = ['map', 'broadcasts'];

/** `contact` is the exchange id that the initiator assigns to a push or pull. All resulting messages carry it. */
export type HybridMessage =
  /** Items that the sender learned recently. */
  | { readonly type: 'push'; readonly contact: number; readonly map: Items; readonly broadcasts: Items }
  /** Acks one datagram of a push: `fresh` of its `of` entries were new. */
  | { readonly type: 'taken'; readonly contact: number; readonly fresh: number; readonly of: number }
  /**
   * Requests what the sender is missing. `hashes` are the high and low halves of the root hashes of its map and its
   * broadcasts.
   */
  | { readonly type: 'pull'; readonly contact: number; readonly hashes: readonly number[] }
  /** Responds to a pull if both root hashes match. */
  | { readonly type: 'same'; readonly contact: number }
  /** One anti-entropy message (`part`) about the collection `shelf`. */
  | { readonly type: 'compare'; readonly contact: number; readonly shelf: Collection; readonly part: Part };

/** A pushed entry and the collection (`shelf`) that it belongs to. */
export interface PushItem {
  readonly shelf: Collection;
  readonly entry: MapEntry;
}

/** Splits the items, in order, into at most `maxDatagrams` self-contained datagrams. */
export function pushGroups<T extends PushItem>(items: readonly T[], maxDatagrams: number): T[][] {
  return groupsThatFit(items, ({ entry }) => entryBytes(entry), PUSH_BYTES, maxDatagrams);
}

export function pushMessage(contact: number, items: readonly PushItem[]): HybridMessage {
  const of = (wanted: Collection) => itemsOf(items.flatMap(({ shelf, entry }) => (shelf === wanted ? [entry] : [])));
  return { type: 'push', contact, map: of('map'), broadcasts: of('broadcasts') };
}

export function* itemsIn(message: HybridMessage & { type: 'push' }): Generator<PushItem> {
  for (const shelf of COLLECTIONS) for (const entry of entriesOf(message[shelf])) yield { shelf, entry };
}

/** Returns undefined if the input is not a message of this protocol. */
export function decodeMessage(raw: unknown): HybridMessage | undefined {
  const { type, contact, map, broadcasts, fresh, of, hashes, shelf, part } = fieldsOf(raw);
  if (!isUint32(contact)) return undefined;
  switch (type) {
    case 'push':
      return areItems(map, MAX_ITEMS) && areItems(broadcasts, MAX_ITEMS) && map.length + broadcasts.length > 0
        ? { type, contact, map, broadcasts }
        : undefined;
    case 'taken':
      return isUint32(fresh) && isUint32(of) && of > 0 && of <= MAX_ITEMS && fresh <= of
        ? { type, contact, fresh, of }
        : undefined;
    case 'pull':
      return Array.isArray(hashes) && hashes.length === 2 * COLLECTIONS.length && hashes.every(isUint32)
        ? { type, contact, hashes }
        : undefined;
    case 'same':
      return { type, contact };
    case 'compare': {
      const decoded = decodePart(part);
      return decoded !== undefined && (shelf === 'map' || shelf === 'broadcasts')
        ? { type, contact, shelf, part: decoded }
        : undefined;
    }
    default:
      return undefined;
  }
}

export function kindOf(message: HybridMessage): string {
  return message.type === 'compare' ? message.part.type : message.type;
}

function isUint32(value: unknown): value is number {
  return isIntegerIn(value, 0, 0xffffffff);
}
