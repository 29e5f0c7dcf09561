/**
 * Maelstrom's wire format: one JSON object per line, `{"src": "n1", "dest": "n2", "body": {"type": ...}}`. Messages
 * sent to a program also carry a numeric `id`. Bodies between nodes may have any shape, and their numbers arrive as
 * they were written.
 */

import type { Data } from '../../impl/protocol.ts';
import { excerpt } from '../../util/errors.ts';
import { exactNumber, literalOf, parseExact, stringifyExact, withPlainNumbers } from '../../util/exact-json.ts';

export interface MaelstromBody {
  readonly type?: string | undefined;
  readonly msg_id?: number | undefined;
  readonly in_reply_to?: number | undefined;
  readonly [field: string]: Data | undefined;
}

export interface MaelstromMessage {
  readonly src: string;
  readonly dest: string;
  readonly body: MaelstromBody;
}

const isObject = (json: unknown): json is object => typeof json === 'object' && json !== null && !Array.isArray(json);

/** Parses a line of a program's stdout. Returns an error message if the line is invalid. */
export function readMessage(line: string): MaelstromMessage | string {
  let message: Partial<MaelstromMessage> | null;
  try {
    message = parseExact(line) as Partial<MaelstromMessage> | null;
  } catch {
    return `it wrote a line on stdout that is not JSON: ${excerpt(line)} (only messages belong there, all else on stderr)`;
  }
  if (!isObject(message)) return `it wrote a line on stdout that is not a message: ${excerpt(line)}`;
  const { src, dest, body } = message;
  if (typeof dest !== 'string') return `it wrote a message without dest: ${excerpt(line)}`;
  if (typeof src !== 'string') return `it wrote a message without src: ${excerpt(line)}`;
  if (!isObject(body)) return `it wrote a message without a body: ${excerpt(line)}`;
  return { src, dest, body };
}

export const writeMessage = (id: number, message: MaelstromMessage): string => stringifyExact({ id, ...message });

/**
 * Responses with ids and offsets, which the program chooses. A large number in any other is one that no client wrote.
 */
const WITH_OWN_NUMBERS = ['generate_ok', 'send_ok', 'poll_ok', 'list_committed_offsets_ok'];

/** Returns a response as clients record it. Ids and offsets beyond 53 bits become strings of digits. */
export const forClient = (body: MaelstromBody): MaelstromBody =>
  withPlainNumbers(body, WITH_OWN_NUMBERS.includes(body.type ?? '') ? String : Number);

/**
 * Returns a message's kind, for counters and charts. Programs choose the names, so malformed ones are grouped as
 * `other`.
 */
export function kindOfMessage({ type }: MaelstromBody): string {
  return typeof type === 'string' && /^[\w-]{1,40}$/.test(type) ? type : 'other';
}

/** Falsifies a body for a Byzantine node: shifts every number except the message ids. */
export function withShiftedNumbers(body: MaelstromBody): MaelstromBody {
  const { type, msg_id, in_reply_to, ...content } = body;
  return { ...(shiftNumbers(content) as object), type, msg_id, in_reply_to };
}

const SHIFT = 1_000_000;

function shiftNumbers(data: Data | undefined): Data {
  if (typeof data === 'number') return data + SHIFT;
  const literal = literalOf(data);
  if (literal !== undefined)
    return /^-?\d+$/.test(literal) ? exactNumber(String(BigInt(literal) + BigInt(SHIFT))) : Number(literal) + SHIFT;
  if (Array.isArray(data)) return data.map(shiftNumbers);
  if (typeof data !== 'object' || data === null) return data ?? null;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, shiftNumbers(value)]));
}
