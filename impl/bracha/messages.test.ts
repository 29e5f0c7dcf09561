import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { frameBytes, MAX_DATAGRAM_BYTES, messageBytes } from '../wire/frame.ts';
import { bracha } from './bracha.ts';
import { type BrachaMessage, decodeMessage, kindOfMessage, MAX_VALUE_BYTES, validateValue } from './messages.ts';
import { createScenario } from './scenario.testkit.ts';

const valid: BrachaMessage = { votes: [[1, 0, 1, 1, 'x']], acks: [[2, 3, 1, 9]], ackedLife: 1 };

describe('decode', () => {
  it('accepts valid messages', () => {
    expect(decodeMessage(valid)).toBe(valid);
    expect(decodeMessage({ votes: [], acks: [], ackedLife: 0 })).toBeDefined();
  });

  it('rejects malformed messages', () => {
    const bad: unknown[] = [
      null,
      1,
      'x',
      [],
      {},
      { ...valid, extra: 1 },
      { votes: [], acks: [] },
      { ...valid, ackedLife: -1 },
      { ...valid, ackedLife: 1.5 },
      { ...valid, votes: 'x' },
      { ...valid, acks: {} },
      ...[
        [3, 0, 1, 1, 'x'],
        [1, -1, 1, 1, 'x'],
        [1, 0, 0, 1, 'x'],
        [1, 0, 1, 0, 'x'],
        [1, 0, 1, 1.5, 'x'],
        [1, 0, 1, 1],
        [1, 0, 1, 1, 5],
        [1, 0, 1, 1, 'x', 1],
        [1, 0, 1, 1, 'x'.repeat(MAX_VALUE_BYTES)],
        [1, 0, 1, 1, '\udc00'],
        ['1', 0, 1, 1, 'x'],
        [1, 0, 2 ** 32, 1, 'x'],
        null,
      ].map((vote) => ({ ...valid, votes: [vote] })),
      ...[[2, 0, 1], [2, 0, 1, 1, 1], [2, 70_000, 1, 1], 7].map((ack) => ({ ...valid, acks: [ack] })),
    ];
    for (const raw of bad) expect(decodeMessage(raw), JSON.stringify(raw)).toBeUndefined();
  });

  it("never throws, and one sender's arbitrary messages cause no delivery", async () => {
    const number = fc.oneof(fc.integer({ min: -1, max: 9 }), fc.constantFrom(0.5, 2 ** 32, 2 ** 53 - 1, Number.NaN));
    const vote = fc.oneof(
      fc.tuple(fc.integer({ min: 0, max: 2 }), fc.integer({ min: 0, max: 6 }), fc.constant(1), number, fc.string()),
      fc.array(fc.oneof(number, fc.string(), fc.anything()), { maxLength: 6 }),
    );
    // Keep the list short, because one invalid vote invalidates the whole message.
    const votes = fc.array(vote, { maxLength: 2 });
    const raw = fc.oneof(
      fc.anything(),
      fc.record({ votes, acks: fc.array(fc.array(number, { maxLength: 5 })), ackedLife: number }),
      fc.record({ votes, acks: fc.constant([]), ackedLife: fc.constant(1) }),
    );
    const { cluster } = createScenario(4);
    cluster.latency = () => undefined;
    let accepted = 0;
    await fc.assert(
      fc.property(raw, (value) => {
        if (decodeMessage(value) !== undefined) accepted++;
        // Every message comes from one Byzantine member, which is too few for any quorum.
        cluster.inject('n1', 'n4', 1, value);
        cluster.sent.length = 0;
      }),
      { seed: 3, numRuns: 7000 },
    );
    expect(accepted).toBeGreaterThan(1000);
    expect(cluster.view('n1')).toEqual([]);
  });
});

describe('values and kinds', () => {
  it('accepts text up to 1,028 encoded bytes', () => {
    expect(validateValue('x'.repeat(MAX_VALUE_BYTES - 3))).toBeUndefined();
    expect(validateValue('x'.repeat(MAX_VALUE_BYTES - 2))).toMatch(/1028/);
    expect(validateValue('ü'.repeat(600))).toMatch(/1028/);
    expect(validateValue('\u{1f600}')).toBeUndefined();
  });

  it('classifies a message by its earliest phase', () => {
    expect(kindOfMessage(valid)).toBe('echo');
    expect(kindOfMessage({ ...valid, votes: [] })).toBe('ack');
    expect(
      kindOfMessage({
        ...valid,
        votes: [
          [2, 0, 1, 1, 'x'],
          [0, 0, 1, 1, 'x'],
        ],
      }),
    ).toBe('send');
  });

  it('keeps every message within a datagram, even with an auth tag, long names and many votes', () => {
    const scenario = createScenario(4);
    for (let i = 0; i < 60; i++) scenario.broadcast('n1', 'v'.repeat(1 + ((i * 37) % (MAX_VALUE_BYTES - 3))));
    scenario.cluster.run(3000);
    const sizes = scenario.cluster.sent.map((sent) =>
      frameBytes('a-member-of-a-long-name', bracha.name, sent.message, 32),
    );
    expect(Math.max(...sizes)).toBeLessThanOrEqual(MAX_DATAGRAM_BYTES);
    expect(Math.max(...scenario.cluster.sent.map((sent) => messageBytes(sent.message)))).toBeGreaterThan(1000);
  });
});
