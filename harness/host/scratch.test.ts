import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { enterProject, writeFiles } from '../app/subjects/project.testkit.ts';
import { removeAbandoned, Scratch, UNDO_FILE } from './scratch.ts';

test("removes only the directories of a dead hearsay in this machine's pid space", () => {
  const root = enterProject({ 'theirs/file': '' });
  const running = new Scratch(root);
  const [space = ''] = /(?<=-)[0-9a-f]{6}(?=[0-9a-f]{6}$)/.exec(running.path) ?? [];
  const dead = (suffix: string): string => `hearsay-${spawnSync('true').pid}-${suffix}`;
  const [abandoned, pending, link] = [dead(`${space}000000`), dead(`${space}000001`), dead(`${space}000002`)];
  const others = [`${abandoned}.copy`, dead(`${space === '000000' ? '111111' : '000000'}000000`), 'hearsay-results'];
  for (const name of others) mkdirSync(name);
  writeFiles('.', { [`${abandoned}/deep/file`]: '', [`${pending}/${UNDO_FILE}`]: '{}' });
  symlinkSync('theirs', link);
  expect(removeAbandoned(root)).toEqual([join(root, pending)]);
  expect(readdirSync('.').sort()).toEqual([...others, pending, link, 'theirs', basename(running.path)].sort());
  running.remove();
  expect([existsSync(running.path), existsSync('theirs/file')]).toEqual([false, true]);
});
