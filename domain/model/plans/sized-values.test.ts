import { brotliCompressSync, deflateSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { SizedValues } from './sized-values.ts';

const values = new SizedValues(100);
const full = values.expandText('n3:17');

it.each([64, 65, 66, 67, 1000, 50_000])('expands a value to %i bytes, and back', (bytes) => {
  const sized = new SizedValues(bytes);
  for (const short of ['n1:0', 'n1#2', 'a.b.', `hearsay-01234567-${'m'.repeat(32)}:4999999`]) {
    const text = sized.expandText(short);
    expect(Buffer.byteLength(text)).toBe(bytes);
    expect(text.slice(short.length + 3)).toMatch(/^[\w-]*$/);
    expect(sized.shortenText(text)).toBe(short);
  }
});

it('makes the same value in every release, so that stored plans can be replayed', () => {
  expect(full).toMatchInlineSnapshot(
    `"v.n3:17.YxXM0bAD5iAOLVE6d_3if0n0KcYIjGKw67DtdBjEnAHVVbx68FwA3t_TD3EaAq2lot02giutth2i-ylftesfyBiTFExs"`,
  );
});

it('makes values that keep the 6 bits of each character when they are compressed together', () => {
  const sized = new SizedValues(1000);
  const all = Array.from({ length: 30 }, (_, serial) => sized.expandText(`n1:${serial}`)).join('');
  for (const compress of [deflateSync, brotliCompressSync])
    expect(compress(all).length).toBeGreaterThan((6 / 8) * 30 * (1000 - 'v.n1:29.'.length));
});

it('takes no truncated, altered or lengthened value for a planned one, and tells them apart', () => {
  const damaged = [...full].flatMap((character, at) => [
    full.slice(0, at),
    `${full.slice(0, at)}${character === '8' ? '9' : '8'}${full.slice(at + 1)}`,
    `${full.slice(0, at)}${character === '.' ? ',' : '.'}${full.slice(at + 1)}`,
    full.slice(at + 1),
  ]);
  const distinct = [...new Set([...damaged, `${full}x`, new SizedValues(99).expandText('n3:17')])];
  const results = distinct.map((text) => values.shortenText(text));
  expect(results.filter((text) => /^n\d:\d+$/.test(text) || text.length > 140)).toEqual([]);
  expect(new Set(results).size).toBe(distinct.length);
});

it('describes the damage', () => {
  expect(values.shortenText(full.slice(0, 99))).toBe('n3:17 truncated to 99 of 100 bytes');
  expect(values.shortenText(`${full.slice(0, 49)}!${full.slice(50)}`)).toMatch(/^n3:17 altered at byte 50 of 100 /);
  expect(values.shortenText(`[${full}]`)).toMatch(/^\[v\.n3:17\..*\(102 bytes, /);
});

it('expands only what is broadcast or written', () => {
  expect(values.expand('broadcast', 'n3:17')).toBe(full);
  expect(values.expand('write', { key: 'k', value: 'n3:17' })).toEqual({ key: 'k', value: full });
  expect(values.expand('write', { key: 'k', value: 7 })).toEqual({ key: 'k', value: 7 });
  expect(values.expand('set', { key: 'k', value: 'n3:17' })).toEqual({ key: 'k', value: 'n3:17' });
});

it('shortens values anywhere in a view, and no other text', () => {
  const ranges = '1-3,'.repeat(25);
  expect(values.shorten({ k: ['version', full], [full]: null, ranges })).toEqual({
    k: ['version', 'n3:17'],
    'n3:17': null,
    ranges,
  });
  expect(values.shorten({ error: `${full} is too large` })).toEqual({ error: 'v.n3:17.... is too large' });
});
