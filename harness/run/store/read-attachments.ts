/** Parses the files that a run stores next to its history. A damaged file causes a one-line error. */
import type { ZodType } from 'zod';
import { COUNTERS_FORMAT, COUNTERS_VERSION, type KernelCounters } from '../../../domain/model/recorded/counters.ts';
import type { ViolationMessages } from '../../../domain/model/recorded/run-attachments.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { migrateMessages } from '../../migrations/messages.ts';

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
  return validate(schema, parseJson(text, fileName), fileName);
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
  return validate(fileSchema, migrateMessages(parseJson(text, fileName)), fileName);
}

function parseJson(text: string, fileName: string): unknown {
  const raw = attempt((): unknown => JSON.parse(text));
  if (raw === undefined) throw new UserError(`${fileName} is not JSON`, text.trim().slice(0, 40), HINT);
  return raw;
}

function validate<T>(schema: ZodType<T>, raw: unknown, fileName: string): T {
  const parsed = schema.safeParse(raw);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const parts = (issue?.path ?? []).map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`));
  const where = parts.join('').replace(/^\./, '') || 'the top level';
  throw new UserError(`${fileName}: ${where} is invalid`, issue?.message, HINT);
}
