import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { claim, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import { evidenceOf } from '../../../domain/model/results/harm.ts';
import { Sequence, START, withReferences } from './sequences.ts';
import { createTotalOrderChecker } from './total-order.ts';

/** Each word is a member's deliveries. `|` is a restart, and `/` a rewrite. A digit is a broadcast of that member. */
function check(logs: string, options: Partial<TestOptions> = {}) {
  const words = logs.split(' ');
  const test = new TestHistory({
    members: words.map((_, i) => `n${i + 1}`),
    channels: [{ name: 'b', role: 'dissemination', claims: [claim('total-order')], hasAdapterDeliveries: true }],
    ...options,
  }).planned(0, 'n1', 'broadcast', 'b', 'broadcast', 'a');
  words.forEach((word, i) => {
    const member = `n${i + 1}`;
    [...word].forEach((value, step) => {
      const atMs = 100 * (step + 1);
      const id = { origin: /\d/.test(value) ? `n${value}` : 'n0', originLife: 1, sequence: value.charCodeAt(0) };
      if (value === '|') test.member(member, atMs, 'crash').up(member, atMs + 1, 1, step + 2);
      else if (value === '/') test.observe(atMs, member, 'b', { kind: 'relist' });
      else
        test.observe(atMs, member, 'b', {
          kind: /[|/]/.test(word) && word.indexOf(value) < step ? 'redeliver' : 'deliver',
          ...id,
          value,
        });
    });
  });
  return test.phase(10_000, 'heal').phase(12_000, 'final').end(12_100).property(createTotalOrderChecker, 'total-order');
}

describe('total-order', () => {
  it.each([
    ['equal sequences', 'abcd abcd abcd', 8],
    ['a member that lags, and one that joins late', 'abcd ab cd', 4],
    ['a restart with a replay', 'abcd ab|abcd', 6],
    ['a replay of more than the member had', 'abcd cd|ab', 4],
    ['a restart that resumes', 'abcd ab|cd', 4],
    ['a gap at a restart, beside a member that lags', 'abcde ab|de abc', 7],
    ['an early and a late part that no member has both of', 'ab abcd cdef ||||ef', 6],
    ['a duplicate', 'abc abac', 3],
    ['members that leave out their own broadcasts', 'a23b a13b a12b', 6],
  ])('passes %s', (_, logs, judged) => {
    expect(check(logs)).toMatchObject({ verdict: 'valid', judged });
  });

  it.each([
    ['a swap', 'abcd acbd', ['reordered']],
    ['a swap of the only two', 'ab ba', ['reordered']],
    ['a swap in a member that lags', 'abcdef acb', ['reordered']],
    ['a swap in a member that joins late', 'abcde dce', ['reordered']],
    ['a swap that only two of four can see', 'a2bcd a1bcd a12b a21b', ['reordered']],
    ['a fork', 'abcd abcd abxy', ['forked']],
    ['a fork that ends', 'abcd abxd', ['forked']],
    ['a fork without a common prefix', 'ab xy', ['forked']],
    ['a fork without a common prefix, whose sides others join', 'ab xy bz yz', ['forked']],
    ['a fork at a restart', 'abcd ab|xy', ['forked']],
    ['a fork beyond the longest sequences', 'abcd abcd abcd dx dy', ['forked']],
    ['different beginnings', 'abz xz', ['forked']],
    ['a replay in another order', 'abc abc|acb', ['reordered']],
    ['a log that all members rewrite', 'ab/ax ab/ax', ['forked']],
    ['a gap', 'abcd abd', ['skipped']],
    ['each of several forms', 'abcdefgh acdfegx', ['skipped', 'reordered', 'forked']],
  ])('finds %s', (_, logs, forms) => {
    const result = check(logs);
    expect(result.verdict).toBe('invalid');
    expect(result.forms?.map(({ form }) => form)).toEqual(forms);
  });

  it.each(['abc bcde def', 'abc 1a bc'])('finds no fork between parts that other members link: %s', (logs) => {
    expect(check(logs).verdict).not.toBe('invalid');
  });

  it('passes any chain of overlapping parts of one order, and finds a fork in any of them', async () => {
    const order = 'abcdefghijklmnopqrstuvw';
    const part = fc.record({ advance: fc.integer({ min: 1, max: 3 }), overlap: fc.integer({ min: 2, max: 4 }) });
    const property = fc.property(fc.array(part, { minLength: 2, maxLength: 6 }), fc.nat(), (parts, pick) => {
      let from = 0;
      const logs = parts.map(({ advance, overlap }) => {
        from += advance;
        return order.slice(from - advance, from + overlap);
      });
      expect(check(logs.join(' ')).verdict).toBe('valid');
      // The second broadcast of each later part is also in the part before it.
      const index = 1 + (pick % (logs.length - 1));
      const forked = logs.map((log, at) => (at === index ? `${log[0]}z${log.slice(2)}` : log));
      expect(check(forked.join(' ')).verdict).toBe('invalid');
    });
    await fc.assert(property, { seed: 1, numRuns: 200 });
  });

  it('shows both sequences where they diverge', () => {
    expect(evidenceOf(check('abcdefg abcxy').witness)).toMatchInlineSnapshot(
      `
      [
        "The sequences fork: where n1 delivered "d" at 0.400 s, n2 delivered "x" at 0.400 s.",
        "| n1: "b" "c" ["d"] "e" "f"",
        "| n2: "b" "c" ["x"] "y"",
      ]
    `,
    );
  });

  it('ignores Byzantine members', () => {
    expect(check('abc abc cba', { conditions: { byzantine: ['n3'] } }).verdict).toBe('valid');
  });

  it.each(['a a', 'abc ', 'abc|abc a'])('is unknown if no order can be compared: %s', (logs) => {
    expect(check(logs).verdict).toBe('unknown');
  });

  it('compares each sequence with a number of others that does not grow with the cluster', () => {
    const sequences = Array.from({ length: 300 }, (_, i) => {
      const sequence = new Sequence(`n${i}`, START);
      for (let broadcast = 0; broadcast < 100 + i; broadcast++) sequence.add(broadcast, 0);
      return sequence;
    });
    expect(Math.max(...[...withReferences(sequences)].map(([, { size }]) => size))).toBe(3);
  });
});
