import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import {
  type Authenticator,
  crc32,
  decodeFrame,
  encodeFrame,
  encodeStream,
  frameBytes,
  HEADER_BYTES,
  MAX_DATAGRAM_BYTES,
  type WireFrame,
} from './frame.ts';

const CLUSTER = 0xdeadbeef;
const none = () => undefined;

function frame(message: unknown, overrides: Partial<WireFrame> = {}): WireFrame {
  return {
    cluster: CLUSTER,
    from: 'n1',
    life: 1,
    channel: 'swim',
    message,
    ...overrides,
  };
}

/** Recomputes the checksum after a test has modified the frame. */
function withChecksum(bytes: Uint8Array): Uint8Array {
  new DataView(bytes.buffer).setUint32(8, crc32(bytes, 12, bytes.length, crc32(bytes, 0, 8)));
  return bytes;
}

/** Returns an HMAC authenticator with one key per pair of members. */
function authenticatorOf(self: string, members: readonly string[]): Authenticator {
  const mac = (peer: string, bytes: Uint8Array): Uint8Array =>
    createHmac('sha256', `secret of ${[self, peer].sort().join(' and ')}`)
      .update(bytes)
      .digest()
      .subarray(0, 16);
  return {
    tagBytes: 16,
    tag: mac,
    verify: (from, bytes, tag) => members.includes(from) && from !== self && Buffer.from(mac(from, bytes)).equals(tag),
  };
}

describe('crc32', () => {
  it('gives the published check value, also when computed incrementally', () => {
    const bytes = new TextEncoder().encode('123456789');
    expect(crc32(bytes)).toBe(0xcbf43926);
    for (let splitAt = 0; splitAt <= 9; splitAt++)
      expect(crc32(bytes, splitAt, 9, crc32(bytes, 0, splitAt))).toBe(0xcbf43926);
  });
});

describe('frames', () => {
  it('round-trip, and have exactly the predicted length', async () => {
    const message = fc.jsonValue({ maxDepth: 4 }).filter((value) => !JSON.stringify(value).includes('__proto__'));
    await fc.assert(
      fc.property(message, fc.string({ minLength: 1, maxLength: 20 }), fc.integer({ min: 1 }), (value, from, life) => {
        const original = frame(value, { from, life });
        fc.pre(frameBytes(from, 'swim', value, 0) <= MAX_DATAGRAM_BYTES);
        const bytes = encodeFrame(original, 'n2');
        expect(bytes.length).toBe(frameBytes(from, 'swim', value, 0));
        // -0 arrives as 0, as it does through JSON.
        expect(JSON.stringify(decodeFrame(bytes, CLUSTER, none))).toBe(JSON.stringify({ frame: original }));
      }),
      { seed: 2, numRuns: 2000 },
    );
  });

  it('have a length that is independent of the life', () => {
    const early = encodeFrame(frame('x', { life: 1 }), 'n2');
    const late = encodeFrame(frame('x', { life: 2 ** 32 - 1 }), 'n2');
    expect(late.length).toBe(early.length);
  });

  it('are rejected by the sender above exactly 1,400 bytes', () => {
    const room = MAX_DATAGRAM_BYTES - frameBytes('n1', 'swim', '', 0) - 2;
    expect(encodeFrame(frame('x'.repeat(room)), 'n2').length).toBe(MAX_DATAGRAM_BYTES);
    expect(() => encodeFrame(frame('x'.repeat(room + 1)), 'n2')).toThrow(RangeError);
    expect(encodeStream(frame('x'.repeat(room + 1)), 'n2').length).toBe(MAX_DATAGRAM_BYTES + 1);
  });

  it('are dropped with the matching reason', () => {
    const validFrame = () => encodeFrame(frame({ a: [1, 2, 3] }), 'n2');
    const reason = (bytes: Uint8Array) => {
      const decoded = decodeFrame(bytes, CLUSTER, none);
      return 'dropped' in decoded ? decoded.dropped : 'accepted';
    };
    const changed = (change: (bytes: Uint8Array) => void, seal = true) => {
      const bytes = validFrame();
      change(bytes);
      return seal ? withChecksum(bytes) : bytes;
    };
    expect(reason(validFrame())).toBe('accepted');
    expect(reason(new Uint8Array(0))).toBe('truncated');
    expect(reason(validFrame().subarray(0, HEADER_BYTES - 1))).toBe('truncated');
    expect(reason(validFrame().subarray(0, -1))).toBe('truncated');
    expect(reason(encodeStream(frame('x'.repeat(1400)), 'n2'))).toBe('oversized');
    expect(reason(changed((bytes) => bytes.fill(0, 0, 2)))).toBe('foreign');
    expect(reason(encodeFrame(frame(1, { cluster: 5 }), 'n2'))).toBe('foreign');
    expect(reason(changed((bytes) => bytes.fill(9, 2, 3)))).toBe('version');
    expect(reason(changed((bytes) => bytes.fill(1, HEADER_BYTES + 4, HEADER_BYTES + 5), false))).toBe('corrupted');
    expect(reason(changed((bytes) => bytes.fill(0xc1, HEADER_BYTES, HEADER_BYTES + 1)))).toBe('malformed');
    expect(reason(encodeFrame(frame(1, { life: 0 }), 'n2'))).toBe('malformed');
    expect(reason(encodeFrame(frame(1, { from: '' }), 'n2'))).toBe('malformed');
    expect(reason(changed((bytes) => bytes.fill(200, 3, 4)))).toBe('malformed');
    expect(reason(changed((bytes) => bytes.fill(1, 3, 4)))).toBe('malformed');
    expect(reason(encodeFrame(frame(JSON.parse('{"__proto__":1}')), 'n2'))).toBe('malformed');
    expect(reason(Uint8Array.from([...validFrame(), 0]))).toBe('malformed');
  });
});

describe('authenticated channels', () => {
  const members = ['n1', 'n2', 'n3'];
  const of = (self: string) => authenticatorOf(self, members);
  const result = (bytes: Uint8Array, authenticator: Authenticator | undefined) => {
    const decoded = decodeFrame(bytes, CLUSTER, () => authenticator);
    return 'dropped' in decoded ? decoded.dropped : 'accepted';
  };

  it('accept a frame with the right sender and receiver', () => {
    const bytes = encodeFrame(frame({ vote: 1 }), 'n2', of('n1'));
    expect(bytes.length).toBe(frameBytes('n1', 'swim', { vote: 1 }, 16));
    expect(result(bytes, of('n2'))).toBe('accepted');
  });

  it('reject a frame that is spoofed, misdirected, reflected, untagged or unexpectedly tagged', () => {
    expect(result(encodeFrame(frame(1, { from: 'n3' }), 'n2', of('n1')), of('n2'))).toBe('unauthentic');
    expect(result(encodeFrame(frame(1), 'n2', of('n1')), of('n3'))).toBe('unauthentic');
    expect(result(encodeFrame(frame(1), 'n2', of('n1')), of('n1'))).toBe('unauthentic');
    expect(result(encodeFrame(frame(1), 'n2'), of('n2'))).toBe('unauthentic');
    expect(result(encodeFrame(frame(1), 'n2', of('n1')), undefined)).toBe('unauthentic');
    expect(result(encodeFrame(frame(1, { from: 'stranger' }), 'n2', of('stranger')), of('n2'))).toBe('unauthentic');
  });

  it('detect tampering with the cluster, life and body', () => {
    for (let at = 12; at < 45; at++) {
      const bytes = encodeFrame(frame('message'), 'n2', of('n1'));
      bytes[at] = (bytes[at] as number) ^ 1;
      expect(result(withChecksum(bytes), of('n2'))).not.toBe('accepted');
    }
  });
});

describe('fuzz', () => {
  const random = split('wire fuzz');
  const messages: unknown[] = [
    { kind: 'ping', sequence: 3, updates: [['n1', 4, 'alive']] },
    'text',
    [1, -1, 0.5, null],
    {},
  ];

  it('10,000 datagrams of random bytes are all dropped', () => {
    let dropped = 0;
    for (let i = 0; i < 10_000; i++) {
      const bytes = new Uint8Array(random.int(120));
      for (let at = 0; at < bytes.length; at++) bytes[at] = random.int(256);
      if ('dropped' in decodeFrame(bytes, CLUSTER, none)) dropped++;
    }
    expect(dropped).toBe(10_000);
  });

  it('10,000 datagrams with one to sixteen bits flipped are all dropped', () => {
    let dropped = 0;
    for (let i = 0; i < 10_000; i++) {
      const bytes = encodeFrame(frame(messages[i % messages.length], { life: i }), 'n2');
      const flips = new Set<number>();
      for (let flip = 1 + random.int(16); flip > 0; flip--) flips.add(random.int(bytes.length * 8));
      for (const bit of flips) bytes[bit >> 3] = (bytes[bit >> 3] as number) ^ (1 << (bit & 7));
      if ('dropped' in decodeFrame(bytes, CLUSTER, none)) dropped++;
    }
    expect(dropped).toBe(10_000);
  });

  it('10,000 randomly corrupted bodies with a valid checksum never throw', () => {
    let accepted = 0;
    for (let i = 0; i < 10_000; i++) {
      const bytes = encodeFrame(frame(messages[i % messages.length]), 'n2');
      for (let changes = 1 + random.int(4); changes > 0; changes--) {
        bytes[HEADER_BYTES + random.int(bytes.length - HEADER_BYTES)] = random.int(256);
      }
      if ('frame' in decodeFrame(withChecksum(bytes), CLUSTER, none)) accepted++;
    }
    expect(accepted).toBeGreaterThan(0);
    expect(accepted).toBeLessThan(10_000);
  });
});
