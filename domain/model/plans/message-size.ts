/** `--message-size`: the size of the values that clients broadcast and write. sized-values.ts makes them. */
import type { Data } from '../../../impl/protocol.ts';
import { MAX_MESSAGE_BYTES, MIN_MESSAGE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { bytesText, parseBytes } from '../../../util/units.ts';
import type { Plan, PlannedOperation } from '../plan.ts';

/** The workloads whose values get the size. The others have numbers, or no values. */
export const SIZED_WORKLOADS: readonly string[] = ['broadcast', 'reliable-broadcast', 'register'];

export const parseMessageSize = (text: string): number =>
  parseBytes(text, '--message-size', MIN_MESSAGE_BYTES, MAX_MESSAGE_BYTES);

/** Returns what an operation broadcasts or writes. */
export function carriedValue({ f, value }: Pick<PlannedOperation, 'f' | 'value'>): Data | undefined {
  if (f === 'broadcast') return value;
  return f === 'write' ? (value as { readonly value?: Data } | null)?.value : undefined;
}

/** Returns a text such as `1 kB`, or undefined if the plan sets no size. An edited plan may have several. */
export function describeMessageSize({ channels }: Pick<Plan, 'channels'>): string | undefined {
  return (
    [...new Set(channels.flatMap(({ messageBytes }) => messageBytes ?? []))].map(bytesText).join(', ') || undefined
  );
}
