import { appendFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Scratch } from '../../host/scratch.ts';
import { FileFollower } from './file-follower.ts';

test('follows a file that appears, is rotated and is truncated, but no link', () => {
  const scratch = new Scratch();
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    scratch.remove();
  });
  const [path, old] = [join(scratch.path, 'a.log'), join(scratch.path, 'a.log.1')];
  const texts: string[] = [];
  const follower = new FileFollower(path, (text) => texts.push(text));
  for (const change of [
    () => appendFileSync(path, 'one\ntw'),
    () => appendFileSync(path, 'o\nthree'),
    () => renameSync(path, old),
    () => writeFileSync(path, 'four and more\n'),
    () => writeFileSync(path, 'five\n'),
    () => renameSync(path, old),
    () => symlinkSync(old, path),
  ]) {
    change();
    vi.advanceTimersByTime(20);
  }
  follower.close();
  expect(texts.join('')).toBe('one\ntwo\nthree\nfour and more\nfive\n');
});
