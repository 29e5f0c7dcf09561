import { statSync, utimesSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { enterProject } from '../project.testkit.ts';
import { digestOfFiles, sha256 } from './digest.ts';

test('an old file is read again after a change that keeps its size and its time of modification', async () => {
  enterProject({ program: 'old' });
  utimesSync('program', 1, 1);
  const { ctimeMs } = statSync('program');
  const clock = vi.spyOn(Date, 'now').mockReturnValue(ctimeMs + 60_000);
  onTestFinished(() => clock.mockRestore());
  expect(await digestOfFiles(['program'])).toBe(sha256('old'));
  await vi.waitUntil(() => {
    writeFileSync('program', 'new');
    utimesSync('program', 1, 1);
    return statSync('program').ctimeMs > ctimeMs;
  }, 10_000);
  expect(await digestOfFiles(['program'])).toBe(sha256('new'));
});
