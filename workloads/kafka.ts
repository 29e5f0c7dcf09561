/**
 * Maelstrom's `kafka` workload, for `--program`: messages are appended to logs, and consumers poll from their last
 * offset.
 */
import type { Workload, WorkloadContext, WorkloadOperation } from '../domain/model/workload.ts';
import { arrivals, sampleMember, serialOf, startedBy } from './open-loop.ts';

/**
 * Few logs, so that each gets many messages. Their names are numeric, as in Maelstrom, because some programs rely on
 * that.
 */
const MAX_KEYS = 4;
const OPERATIONS_PER_KEY = 20;
/** The workload ends with this many polls, so that sent messages are read. */
const FINAL_POLLS = 2;

function plan(context: WorkloadContext): WorkloadOperation[] {
  const { random } = context;
  const times = arrivals(context, { minCount: 2 * FINAL_POLLS });
  const keys = Math.min(MAX_KEYS, Math.ceil(times.length / OPERATIONS_PER_KEY));
  return times.map((atMs, msg): WorkloadOperation => {
    const key = random.int(keys);
    const name = String(key);
    const roll = random.next();
    const member = sampleMember(context, atMs);
    if (msg >= times.length - FINAL_POLLS) return { atMs, member, f: 'poll', value: [name] };
    if (roll < 0.5) return { atMs, member, f: 'send', value: { key: name, msg: serialOf(context, msg) } };
    if (roll < 0.8) return { atMs, member, f: 'poll', value: [name] };
    // Each log is committed through a single member, so its committed offset should never decrease.
    const started = startedBy(context, atMs);
    const owner = started[key % started.length] ?? member;
    if (roll < 0.9) return { atMs, member: owner, f: 'commit', value: [name] };
    return { atMs, member: random.next() < 0.5 ? owner : member, f: 'list-committed', value: [name] };
  });
}

export const kafka: Workload = {
  name: 'kafka',
  summary: 'messages appended to logs, polled in order, and committed',
  operations: [
    { f: 'send', doc: '{ key, msg }, every message a unique number -> { offset }' },
    { f: 'poll', doc: "keys -> { asked, msgs }: the messages from the position of this member's consumer" },
    { f: 'commit', doc: "keys -> { asked }: the last offsets that this member's consumer polled" },
    { f: 'list-committed', doc: 'keys -> { offsets }' },
  ],
  hasFinalRead: true,
  defaultRate: () => 40,
  plan,
};
