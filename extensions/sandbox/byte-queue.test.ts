import { expect, it } from 'vitest';
import { ByteQueue } from './byte-queue.ts';

it('returns the pushed bytes in chunks of any size', () => {
  const input = new ByteQueue();
  for (const text of ['abc', '', 'defgh', 'i']) input.push(Buffer.from(text));
  const read = [2, 4, 10].map((length) => {
    const buffer = Buffer.alloc(length);
    return buffer.subarray(0, input.take(buffer)).toString();
  });
  expect(read).toEqual(['ab', 'cdef', 'ghi']);
  expect(input.length).toBe(0);
  expect(input.take(Buffer.alloc(3))).toBe(0);
});
