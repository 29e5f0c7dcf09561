import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commit, enterProject, git } from '../subjects/project.testkit.ts';
import { checkOut } from './checkout.ts';
import { Cleanup } from './cleanup.ts';

test('checks out the nested submodules of a revision in a shallow clone, and leaves no trace', async () => {
  const root = enterProject({});
  commit('inner', { file: 'inner' });
  commit('library', { file: 'old' });
  git('library', 'submodule', 'add', `file://${root}/inner`);
  commit('library');
  commit('origin', { 'app/file': 'old' });
  git('origin', 'submodule', 'add', `file://${root}/library`, 'third party/library');
  const base = commit('origin');
  commit('library', { file: 'new' });
  git('origin', 'submodule', 'update', '--remote');
  commit('origin', { 'app/file': 'new' });
  git(root, 'clone', '--depth=2', '--recurse-submodules', '--shallow-submodules', `file://${root}/origin`, 'work');
  writeFileSync('work/app/file', 'uncommitted');
  const state = () =>
    ['work', 'work/third party/library', 'work/third party/library/inner'].flatMap((repository) =>
      ['diff', 'worktree list', 'config --local --list'].map((command) => git(repository, ...command.split(' '))),
    );
  const [before, cleanup] = [state(), new Cleanup()];
  expect(await checkOut(base, 'work/app', join(root, 'old'), cleanup)).toBe(join(root, 'old/app'));
  const directories = ['app', 'third party/library', 'third party/library/inner'];
  expect(directories.map((name) => readFileSync(`old/${name}/file`, 'utf8'))).toEqual(['old', 'old', 'inner']);
  expect(await cleanup.run()).toEqual([]);
  expect([existsSync('old'), state()]).toEqual([false, before]);
});

test('names what is still there after its removal, and goes on', async () => {
  const cleanup = new Cleanup();
  cleanup.add({ name: 'stays', remove: () => undefined, exists: () => true });
  cleanup.add({ name: 'gone', remove: () => Promise.reject(new Error()), exists: () => false });
  cleanup.add({ name: 'unknown', remove: () => undefined, exists: () => Promise.reject(new Error()) });
  expect(await cleanup.run()).toEqual(['unknown', 'stays']);
});
