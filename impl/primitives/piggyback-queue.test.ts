import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ListSizeCache, messageBytes } from '../wire/data.ts';
import { PiggybackQueue } from './piggyback-queue.ts';

function take(queue: PiggybackQueue<string>, entries: number, maxTransmissions: number, bytes = 1000): string[] {
  return queue.take(entries, bytes, maxTransmissions);
}

describe('PiggybackQueue', () => {
  it('returns the least transmitted updates first', () => {
    const queue = new PiggybackQueue<string>();
    queue.put('a', 'a', 1);
    queue.put('b', 'b', 1);
    expect(take(queue, 1, 3)).toEqual(['a']);
    expect(take(queue, 1, 3)).toEqual(['b']);
    queue.put('c', 'c', 1);
    expect(take(queue, 2, 3)).toEqual(['c', 'a']);
    expect(take(queue, 3, 3)).toEqual(['b', 'c', 'a']);
  });

  it('drops an update once it reaches the transmission limit', () => {
    const queue = new PiggybackQueue<string>();
    queue.put('a', 'a', 1);
    for (let i = 0; i < 3; i++) expect(take(queue, 5, 3)).toEqual(['a']);
    expect(take(queue, 5, 3)).toEqual([]);
    expect(queue.size).toBe(0);
  });

  it('replaces an older update about the same subject, and resets its count', () => {
    const queue = new PiggybackQueue<string>();
    queue.put('a', 'old', 1);
    take(queue, 1, 2);
    queue.put('a', 'new', 1);
    expect(queue.size).toBe(1);
    expect([take(queue, 1, 2), take(queue, 1, 2), take(queue, 1, 2)]).toEqual([['new'], ['new'], []]);
  });

  it('declares the exact size of the updates that it returns', () => {
    const queue = new PiggybackQueue<string>();
    for (let i = 0; i < 40; i++) queue.put(`n${i % 30}`, 'é'.repeat(i), 1);
    while (queue.size > 0) {
      const message = { u: take(queue, 17, 2) };
      expect(messageBytes(message, new ListSizeCache())).toBe(messageBytes(message));
    }
  });

  it('matches a reference list sorted by transmission count', async () => {
    const step = fc.oneof(
      fc.record({ subject: fc.constantFrom(...'abcdefgh') }),
      fc.record({ entries: fc.integer({ min: 0, max: 9 }), maxTransmissions: fc.integer({ min: 1, max: 5 }) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const queue = new PiggybackQueue<number>();
        let list: { subject: string; update: number; sent: number }[] = [];
        for (const [update, each] of steps.entries()) {
          if ('subject' in each) {
            queue.put(each.subject, update, 1);
            list = [...list.filter(({ subject }) => subject !== each.subject), { ...each, update, sent: 0 }];
          } else {
            const taken = list.splice(0, each.entries);
            expect(queue.take(each.entries, 100, each.maxTransmissions)).toEqual(taken.map((one) => one.update));
            list.push(...taken.filter((one) => ++one.sent < each.maxTransmissions));
          }
          list.sort((a, b) => a.sent - b.sent);
          expect(queue.size).toBe(list.length);
        }
      }),
    );
  });

  it('respects the entry, byte and transmission limits', async () => {
    const step = fc.oneof(
      fc.record({ put: fc.constantFrom('a', 'b', 'c', 'd', 'e'), bytes: fc.integer({ min: 1, max: 9 }) }),
      fc.record({ entries: fc.nat(4), room: fc.nat(20) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const queue = new PiggybackQueue<string>();
        const sizes = new Map<string, number>();
        const sent = new Map<string, number>();
        let version = 0;
        for (const one of steps) {
          if ('put' in one) {
            const update = `${one.put}${version++}`;
            sizes.set(update, one.bytes);
            queue.put(one.put, update, one.bytes);
            continue;
          }
          const out = take(queue, one.entries, 3, one.room);
          expect(out.length).toBeLessThanOrEqual(one.entries);
          expect(out.reduce((sum, update) => sum + (sizes.get(update) ?? 0), 0)).toBeLessThanOrEqual(one.room);
          expect(new Set(out.map((update) => update[0])).size).toBe(out.length);
          for (const update of out) sent.set(update, (sent.get(update) ?? 0) + 1);
        }
        for (const times of sent.values()) expect(times).toBeLessThanOrEqual(3);
      }),
    );
  });
});
