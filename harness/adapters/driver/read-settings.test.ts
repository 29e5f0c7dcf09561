import { expect, it, onTestFinished, vi } from 'vitest';
import type { Member } from '../../../domain/model/system.ts';
import { readAllSettings } from './read-settings.ts';

it('retries, waits for a slow member, and says why the others report nothing', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let attempts = 0;
  const readSettings = async ({ name }: Member): Promise<object> => {
    if (name === 'locked') throw new Error('NOAUTH');
    if (name === 'slow' && attempts++ === 0) throw new Error('timeout');
    return new Promise((resolve) => name === 'slow' && setTimeout(resolve, 15_000, { timeoutMs: 5 }));
  };
  const reports = readAllSettings(
    { readSettings },
    ['paused', 'slow', 'locked'].map((name) => ({ name }) as Member),
  );
  await vi.advanceTimersByTimeAsync(30_000);
  expect(await reports).toEqual([
    { settings: {}, problem: expect.stringContaining('no response') },
    { settings: { timeoutMs: 5 } },
    { settings: {}, problem: expect.stringContaining('HEARSAY_USERNAME') },
  ]);
});
