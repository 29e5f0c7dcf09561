/** Explains a lack of evidence by the subject's own error. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { OK, OPEN } from '../../../domain/facts/operations.ts';
import { MEMBER_DOWN } from '../../../domain/model/history.ts';
import { MIN_MESSAGE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { excerptOf } from '../../../util/errors.ts';

/** Returns the most frequent error of a protocol's operations `f`, unless one of them succeeded. */
function commonError(
  { facts: { operations }, channels }: CheckContext,
  channel: string,
  f: string,
): string | undefined {
  const counts = new Map<string, number>();
  for (let op = 0; op < operations.size; op++) {
    if (operations.kinds[operations.kind.get(op)]?.f !== f) continue;
    if (channels[operations.channel.get(op)]?.name !== channel) continue;
    const outcome = operations.outcome.get(op);
    if (outcome === OK) return undefined;
    if (outcome !== OPEN) counts.set(operations.errorOf(op), (counts.get(operations.errorOf(op)) ?? 0) + 1);
  }
  // Neither is a response. The second stands for the errors beyond the limit of `Operations`.
  for (const text of [MEMBER_DOWN, 'other errors']) counts.delete(text);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/** Appends the error with which the operations `f` ended, if none succeeded. */
export function withError(reason: string, context: CheckContext, channel: string, f: string): string {
  const error = commonError(context, channel, f);
  return error === undefined ? reason : `${reason}: ${excerptOf(error, 200)}`;
}

/**
 * Returns why a check of writes lacks evidence. If all large values were rejected, it cannot pass on the deletes and
 * the keys that were stored before the run.
 */
export function whyNoWrite(context: CheckContext, channel: string, checked: number): string | undefined {
  const hasLargeValues = (context.conditions.load.get('write')?.valueBytes ?? 0) >= MIN_MESSAGE_BYTES;
  const isMissing = checked === 0 || (hasLargeValues && commonError(context, channel, 'write') !== undefined);
  return isMissing ? withError('no write was acknowledged', context, channel, 'write') : undefined;
}
