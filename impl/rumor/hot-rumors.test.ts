import { describe, expect, it } from 'vitest';
import { PendingFeedback } from './contacts.ts';
import { type HotRumors, markHot, nextBatches } from './hot-rumors.ts';
import { DATAGRAM_BYTES, type Rumor, rumorBytes } from './messages.ts';

const LARGE = 'x'.repeat(500);
const rumor = (sequence: number, value = LARGE): Rumor => ['n1', 1, sequence, value];

function hot(...sequences: number[]): HotRumors {
  const rumors: HotRumors = new Map();
  for (const sequence of sequences) markHot(rumors, rumor(sequence));
  return rumors;
}

const batchSequences = (rumors: HotRumors, maxDatagrams: number, to?: string) => {
  const { batches, waiting } = nextBatches(rumors, to, maxDatagrams);
  return { batches: batches.map((batch) => batch.map((one) => one.rumor[2])), waiting };
};

describe('nextBatches', () => {
  it('sends all rumors if they fit, in the order in which they became hot', () => {
    expect(2 * rumorBytes(rumor(1))).toBeLessThanOrEqual(DATAGRAM_BYTES);
    expect(batchSequences(hot(1, 2, 3), 2)).toEqual({ batches: [[1, 2], [3]], waiting: false });
  });

  it('rotates through the rumors if not all fit, least sent first', () => {
    const rumors = hot(1, 2, 3, 4);
    expect(batchSequences(rumors, 1)).toEqual({ batches: [[1, 2]], waiting: true });
    markHot(rumors, rumor(5));
    expect(batchSequences(rumors, 1).batches).toEqual([[3, 4]]);
    expect(batchSequences(rumors, 1).batches).toEqual([[5, 1]]);
  });

  it('omits rumors that came from the recipient', () => {
    const rumors = hot(1, 2);
    rumors.get('n1/1/1')?.senders.add('n2/1');
    expect(batchSequences(rumors, 5, 'n2/1').batches).toEqual([[2]]);
    expect(batchSequences(rumors, 5, 'n2/2').batches).toEqual([[1, 2]]);
  });
});

describe('contacts', () => {
  it('have numbers that wrap around at 2^32', () => {
    const contacts = new PendingFeedback(2 ** 32 - 1);
    expect([contacts.next(), contacts.next()]).toEqual([2 ** 32 - 1, 0]);
  });

  it('are tracked until they end or are evicted', () => {
    const contacts = new PendingFeedback(7);
    contacts.awaitFeedback(['a'], 2);
    const [second, third] = [contacts.awaitFeedback(['b'], 2), contacts.awaitFeedback(['c'], 2)];
    expect([7, second, third].map((contact) => contacts.rumorIdsOf(contact))).toEqual([undefined, ['b'], ['c']]);
    contacts.end(second);
    expect(contacts.rumorIdsOf(second)).toBeUndefined();
  });
});
