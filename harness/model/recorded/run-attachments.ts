/**
 * Optional files that a run stores next to its history. The report shows their measurements, but no verdict depends on
 * them. A damaged file causes a one-line error.
 */
import type { ZodType } from 'zod';
import { attempt } from '../../util/attempt.ts';
import { UserError } from '../errors.ts';
import { COUNTERS_FORMAT, COUNTERS_VERSION, type KernelCounters } from './counters.ts';

export interface RunAttachments {
  readonly counters?: KernelCounters | undefined;
  /** See diagnostics.ts. */
  readonly diagnostics?: string | undefined;
  /** The messages around a property violation, if the run recorded them. */
  readonly messages?: ViolationMessages | undefined;
}

/** The messages that the diagram of a violation shows. */
export interface ViolationMessages {
  readonly messages: readonly DiagramMessage[];
  /** Undefined if the violation is not about a value, or an older version recorded the run. */
  readonly trace?: ValueTrace | undefined;
}

/** The messages (`sendings`) that carried one value to members that lacked it, and to Maelstrom services. */
export interface ValueTrace {
  readonly value: number;
  /** Whether the payloads were decoded. If not, it is uncertain whether these messages carried the value. */
  readonly isRead: boolean;
  readonly sendings: readonly Transmission[];
}

/** The messages that one member sent to another. Times are in ns. */
export interface Transmission {
  readonly from: string;
  readonly to: string;
  readonly sent: number;
  /** How many of the sent messages arrived. */
  readonly arrived: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** When the first message arrived. Undefined if none did. */
  readonly arrivedAt?: number | undefined;
}

/** A message as shown in the report's diagrams. Times are in ns. */
export interface DiagramMessage {
  readonly from: string;
  readonly to: string;
  readonly channel: string;
  readonly kind: string;
  readonly sentAt: number;
  /** Empty if the message was lost. */
  readonly deliveredAt: readonly number[];
}

const HINT = 'restore the original file, or remove it to build the report without it';

/** Parses a run's kernel counters file. Throws UserError if it is damaged. */
export async function parseCounters(text: string, fileName: string): Promise<KernelCounters> {
  const z = await import('zod');
  const counter = z.strictObject({ packets: z.number(), bytes: z.number() });
  const schema: ZodType<KernelCounters> = z.strictObject({
    format: z.literal(COUNTERS_FORMAT),
    version: z.literal(COUNTERS_VERSION),
    members: z.array(z.strictObject({ member: z.string(), sent: counter, received: counter })),
  });
  return parse(schema, text, fileName);
}

/**
 * Parses a run's messages file (`sendings`: transmissions; `isRead`: payloads were decoded). Throws UserError if it is
 * damaged.
 */
export async function parseMessages(text: string, fileName: string): Promise<ViolationMessages> {
  const z = await import('zod');
  const [name, time] = [z.string(), z.number().nonnegative()];
  const message = z.strictObject({
    from: name,
    to: name,
    channel: name,
    kind: name,
    sentAt: time,
    deliveredAt: z.array(time),
  });
  const transmission = z.strictObject({
    from: name,
    to: name,
    sent: z.number(),
    arrived: z.number(),
    firstAt: time,
    lastAt: time,
    arrivedAt: time.optional(),
  });
  const trace = z.strictObject({ value: z.number(), isRead: z.boolean(), sendings: z.array(transmission) });
  const fileSchema = z.strictObject({ messages: z.array(message), trace: trace.optional() });
  // The legacy format is a bare array of messages.
  const isLegacy = text.trimStart().startsWith('[');
  return isLegacy ? { messages: parse(z.array(message), text, fileName) } : parse(fileSchema, text, fileName);
}

function parse<T>(schema: ZodType<T>, text: string, fileName: string): T {
  const raw = attempt((): unknown => JSON.parse(text));
  if (raw === undefined) throw new UserError(`${fileName} is not JSON`, text.trim().slice(0, 40), HINT);
  const parsed = schema.safeParse(raw);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const parts = (issue?.path ?? []).map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`));
  const where = parts.join('').replace(/^\./, '') || 'the top level';
  throw new UserError(`${fileName}: ${where} is invalid`, issue?.message, HINT);
}
