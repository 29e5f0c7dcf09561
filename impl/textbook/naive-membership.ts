/** Helpers shared by the naive membership protocols: client operations, and restoring a boot counter. */

import type { OperationEvent } from '../primitives/steps.ts';
import type { Context, Data } from '../protocol.ts';

type Replier = Pick<Context<never>, 'reply'>;

/** Responds to the `members` operation with `value`, and fails any other operation. */
export function handleMembersOperation({ id, f }: OperationEvent, value: () => Data, ctx: Replier): void {
  if (f === 'members') ctx.reply(id, { type: 'ok', value: value() });
  else ctx.reply(id, { type: 'fail', error: `no operation ${f}` });
}

/**
 * Returns the highest number that an earlier boot of this life persisted (a uid or generation), or 0 if there is none.
 */
export function maxPersisted(records: readonly Data[]): number {
  return records.reduce<number>((max, record) => (typeof record === 'number' && record > max ? record : max), 0);
}
