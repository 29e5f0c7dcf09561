import { expect, it, vi } from 'vitest';
import { PendingCalls } from './pending-calls.ts';

it('gives each call its own response, in any order, and ignores a late one', async () => {
  const calls = new PendingCalls<string>();
  const ids: number[] = [];
  const results = [1, 2].map(() => calls.call((id) => ids.push(id)).catch((error: Error) => error.message));
  const [first = 0, second = 0] = ids;
  calls.reject(second, new Error('timeout'));
  calls.resolve(second, 'late');
  calls.resolve(first, 'value');
  expect(await Promise.all(results)).toEqual(['value', 'timeout']);
});

it('rejects waiting and later calls with the first reason for closing, and sends nothing more', async () => {
  const calls = new PendingCalls<string>();
  const send = vi.fn();
  const waiting = calls.call(send);
  calls.close(new Error('first'));
  calls.close(new Error('second'));
  await expect(waiting).rejects.toThrow('first');
  await expect(calls.call(send)).rejects.toThrow('first');
  expect(send).toHaveBeenCalledOnce();
});
