/**
 * Maelstrom's wire format: one JSON object per line, `{"src": "n1", "dest": "n2", "body": {"type": ...}}`. Messages sent to a program also
 * carry a numeric `id`. Bodies between nodes may have any shape.
 */
import type { Data } from '../../../impl/protocol.ts';
import { excerpt } from '../../model/errors.ts';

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
    message = JSON.parse(line) as Partial<MaelstromMessage> | null;
  } catch {
    return `it wrote a line on stdout that is not JSON: ${excerpt(line)} (only messages belong there, all else on stderr)`;
  }
  if (!isObject(message)) return `it wrote a line on stdout that is not a message: ${excerpt(line)}`;
  const { src, dest, body } = message;
  if (typeof dest !== 'string') return `it wrote a message without dest: ${excerpt(line)}`;
  if (typeof src !== 'string') return `it wrote a message without src: ${excerpt(line)}`;
  if (!isObject(body)) return `it wrote a message without a body: ${excerpt(line)}`;
  return { src, dest, body: body.type === 'generate_ok' ? withExactId(body, line) : body };
}

/** Keeps a 64-bit id as its digits. As numbers, neighbouring ids would be rounded to the same value. */
function withExactId(body: MaelstromBody, line: string): MaelstromBody {
  const candidates = [...line.matchAll(/"id"\s*:\s*(-?\d{16,})\s*[,}]/g)].map(([, digits]) => digits);
  const id = candidates.find((digits) => Number(digits) === body.id);
  return id === undefined || Number.isSafeInteger(body.id) ? body : { ...body, id };
}

/** Returns a message's kind, for counters and charts. Programs choose the names, so malformed ones are grouped as `other`. */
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
  if (Array.isArray(data)) return data.map(shiftNumbers);
  if (typeof data !== 'object' || data === null) return data ?? null;
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, shiftNumbers(value)]));
}
