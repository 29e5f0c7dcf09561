import { encode } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { utf8Bytes } from '../wire/data.ts';
import { texts } from '../wire/texts.testkit.ts';
import { isWellFormed, packedTextBytes } from './text-size.ts';

describe('string helpers', () => {
  it('utf8Bytes matches TextEncoder', async () => {
    await fc.assert(
      fc.property(texts(20), (text) => {
        expect(utf8Bytes(text)).toBe(new TextEncoder().encode(text).length);
      }),
    );
    expect(utf8Bytes('a\ud800b')).toBe(5);
    expect(utf8Bytes('\udc00\ud800')).toBe(6);
  });

  it('packedTextBytes is an upper bound on the encoded size', async () => {
    await fc.assert(
      fc.property(texts(400), (text) => {
        expect(encode(text).length).toBeLessThanOrEqual(packedTextBytes(text));
      }),
    );
  });

  it('isWellFormed detects lone surrogates', () => {
    expect(isWellFormed('a😀b')).toBe(true);
    expect(isWellFormed('a\ud83db')).toBe(false);
    expect(isWellFormed('\ude00')).toBe(false);
  });
});
