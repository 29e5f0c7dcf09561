import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { MemberFiles } from './member-files.ts';

let root = '';
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'hearsay-files-'));
  vi.stubEnv('TMPDIR', root).useFakeTimers();
  return () => {
    vi.unstubAllEnvs().useRealTimers();
    rmSync(root, { recursive: true });
  };
});

test('the results never have data, or a part of a password', () => {
  const files = new MemberFiles(join(root, 'run'));
  const copy = (): string => readFileSync(join(root, 'run/members/n1.log'), 'utf8');
  appendFileSync(join(files.path, 'state/keyring'), 'key');
  appendFileSync(join(files.path, 'members/n1.log'), 'first\nredis://:pass');
  vi.advanceTimersByTime(1000);
  expect([copy(), readdirSync(join(root, 'run'))]).toEqual(['first\n', ['members']]);
  appendFileSync(join(files.path, 'members/n1.log'), `word@db${' redis://:password@db'.repeat(100_000)}`);
  files.remove();
  expect(copy() === `first\nredis://:[masked]@db${' redis://:[masked]@db'.repeat(100_000)}`).toBe(true);
  expect(readdirSync(root)).toEqual(['run']);
});

test('keeps the data of the newest failures, within both limits', () => {
  mkdirSync(join(root, 'hearsay-state-mine'));
  const fail = (bytes: number): string => {
    const files = new MemberFiles(undefined);
    appendFileSync(join(files.path, 'state/data'), Buffer.alloc(bytes, 1));
    const note = files.keepState({ runs: 2, bytes: 1e6 });
    files.remove();
    vi.advanceTimersByTime(1);
    return note?.split('\n')[0] ?? '';
  };
  const kept = [1, 1, 6e5].map(fail);
  expect(fail(2e6)).toContain('too large');
  expect(kept.map(existsSync)).toEqual([false, true, true]);
  expect([...kept, fail(6e5), join(root, 'hearsay-state-mine')].map(existsSync)).toEqual([
    false,
    false,
    false,
    true,
    true,
  ]);
});
