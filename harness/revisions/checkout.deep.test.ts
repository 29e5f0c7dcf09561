// @module-tag slow
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { commit, enterProject, git, writeFiles } from '../app/subjects/project.testkit.ts';
import { hasProgram } from '../clusters/requirements.ts';
import { snapshot } from '../test/repository/world.testkit.ts';
import { checkOut } from './checkout.ts';
import { Cleanup } from './cleanup.ts';
import { type Repository, repositoryOf } from './git.ts';

function stubEnvironment(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

const ALLOWS_FILE_URLS = { GIT_CONFIG_PARAMETERS: "'protocol.file.allow=always'" };

/**
 * Calls `use` in a checkout of the repository at `directory`, and asserts that nothing in the project has changed
 * afterwards.
 */
async function inCheckout<T>(revision: string, directory: string, use: (old: string) => T): Promise<T> {
  const [before, cleanup] = [snapshot('.'), new Cleanup()];
  onTestFinished(async () => void (await cleanup.run()));
  const repository = (await repositoryOf(directory)) as Repository;
  const { old } = await checkOut(revision, repository, cleanup.scratch(), new AbortController().signal);
  const result = use(old);
  expect([await cleanup.run(), existsSync(old)]).toEqual([[], false]);
  expect(snapshot('.')).toEqual(before);
  return result;
}

const textOf = (file: string) => (old: string) => readFileSync(join(old, file), 'utf8');

test('checks out the nested submodules of a revision in a shallow clone, and fetches nothing into it', async () => {
  const root = enterProject({});
  stubEnvironment(ALLOWS_FILE_URLS);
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
  const directories = ['app', 'third party/library', 'third party/library/inner'];
  const texts = await inCheckout(base, 'work/app', (old) => directories.map((name) => textOf(`${name}/file`)(old)));
  expect(texts).toEqual(['old', 'old', 'inner']);
});

test.each([
  ['moved, and its remote is gone', ['mv', 'library', 'vendor'], 'library'],
  ['removed, and its remote is gone', ['rm', 'library'], 'library'],
  ['removed, and only its remote has it', ['rm', 'library'], 'work/.git/modules'],
])('checks out a submodule that was since %s', async (_, change, gone) => {
  const root = enterProject({});
  stubEnvironment(ALLOWS_FILE_URLS);
  commit('library', { file: 'old' });
  commit('work');
  git('work', 'submodule', 'add', `file://${root}/library`);
  const base = commit('work');
  git('work', ...change);
  commit('work');
  rmSync(gone, { recursive: true });
  expect(await inCheckout(base, 'work', textOf('library/file'))).toBe('old');
});

test('a build can ask git, and what it tells git stays in the checkout', async () => {
  enterProject({});
  commit('work', { file: 'one' });
  git('work', 'tag', '--annotate', '--message', 'release', 'v1.0');
  git('work', 'remote', 'add', 'origin', '../a "remote"');
  git('work', 'config', 'app.release.name', 'line\n"two" \\ # text');
  const base = commit('work', { file: 'two' });
  commit('work', { file: 'three' });
  const answers = await inCheckout(base, 'work', (old) => {
    const questions = [
      'describe',
      'rev-list --count HEAD',
      'status --porcelain',
      'remote get-url origin',
      'config app.release.name',
    ];
    const said = questions.map((question) => git(old, ...question.split(' ')));
    for (const command of [
      'config core.hooksPath .husky',
      'tag built',
      'commit --allow-empty -m built',
      'gc --prune=now',
    ])
      git(old, ...command.split(' '));
    return said;
  });
  expect(answers).toEqual([`v1.0-1-g${base.slice(0, 7)}`, '2', '', resolve('a "remote"'), 'line\n"two" \\ # text']);
});

test("none of the user's hooks fires, wherever they are configured", async () => {
  const root = enterProject({});
  const base = commit('work', { file: 'old' });
  const hook = `#!/bin/sh\necho >> '${root}/fired'\n`;
  for (const directory of ['work/.git/hooks', 'hooks', 'template/hooks'])
    writeFiles(directory, { 'post-checkout': hook, 'reference-transaction': hook, 'post-index-change': hook });
  writeFiles('.', { gitconfig: `[core]\nhooksPath = ${root}/hooks\n[init]\ntemplateDir = ${root}/template\n` });
  git('work', 'config', 'core.fsmonitor', join(root, 'hooks/post-checkout'));
  stubEnvironment({ GIT_CONFIG_GLOBAL: join(root, 'gitconfig') });
  await inCheckout(base, 'work', (old) => git(old, 'checkout', '-b', 'by-the-build'));
  expect(existsSync('fired')).toBe(false);
});

test('a partial clone gets the missing files from its remote', async () => {
  const root = enterProject({});
  const base = commit('origin', { file: 'old' });
  commit('origin', { file: 'new' });
  git('origin', 'config', 'uploadpack.allowFilter', 'true');
  git(root, 'clone', '--filter=blob:none', `file://${root}/origin`, 'work');
  expect(await inCheckout(base, 'work', textOf('file'))).toBe('old');
});

test('a sparse checkout stays sparse, also with SHA-256', async () => {
  enterProject({});
  git('.', 'init', '--object-format=sha256', 'work');
  const base = commit('work', { 'app/file': 'old', 'huge/file': '' });
  git('work', 'sparse-checkout', 'set', 'app');
  const has = (old: string) => ['app', 'huge'].map((name) => existsSync(join(old, name)));
  expect(await inCheckout(base, 'work', has)).toEqual([true, false]);
});

test('a working tree without .git is found by GIT_DIR, even inside another repository', async () => {
  const root = enterProject({});
  commit('.');
  const base = commit('work', { file: 'old' });
  renameSync('work/.git', 'separate.git');
  stubEnvironment({ GIT_DIR: 'separate.git', GIT_WORK_TREE: join(root, 'work') });
  expect(await inCheckout(base, 'work', textOf('file'))).toBe('old');
});

test('a commit that is still in the quarantine of a push is found', async () => {
  enterProject({});
  commit('work');
  const pushed = commit('other', { file: 'pushed' });
  stubEnvironment({ GIT_OBJECT_DIRECTORY: 'other/.git/objects', GIT_QUARANTINE_PATH: 'other/.git/objects' });
  expect(await inCheckout(pushed, 'work', textOf('file'))).toBe('pushed');
});

test.runIf(hasProgram(process.env, 'git-lfs')).each(['the repository', 'lfs.storage', 'the remote'])(
  'an LFS file arrives from %s',
  async (place) => {
    const root = enterProject({});
    commit('work');
    git('work', 'lfs', 'install', '--local');
    if (place === 'lfs.storage') git('work', 'config', 'lfs.storage', join(root, 'storage'));
    git('work', 'lfs', 'track', '*.bin');
    const base = commit('work', { 'data.bin': 'old' });
    commit('work', { 'data.bin': 'new' });
    if (place === 'the remote') {
      git('.', 'init', '--bare', 'origin');
      git('work', 'remote', 'add', 'origin', `file://${root}/origin`);
      git('work', 'push', 'origin', 'HEAD');
      rmSync('work/.git/lfs', { recursive: true });
    }
    expect(execFileSync('git', ['show', `${base}:data.bin`], { cwd: 'work', encoding: 'utf8' })).toContain(
      'oid sha256',
    );
    const state = (old: string) => [textOf('data.bin')(old), git(old, 'status', '--porcelain')];
    expect(await inCheckout(base, 'work', state)).toEqual(['old', '']);
  },
);

test.runIf(hasProgram(process.env, 'git-lfs')).each(['none', 'a.bin', '*.bin'])(
  'has LFS pointers where the working tree has them, which has pulled %s',
  async (pulled) => {
    const root = enterProject({});
    commit('origin');
    git('origin', 'lfs', 'install', '--local');
    git('origin', 'lfs', 'track', '*.bin');
    const base = commit('origin', { 'a.bin': 'a', 'b.bin': 'b' });
    stubEnvironment({ GIT_LFS_SKIP_SMUDGE: '1' });
    git('.', 'clone', `file://${root}/origin`, 'work');
    vi.unstubAllEnvs();
    git('work', 'lfs', 'install', '--local', ...(pulled === '*.bin' ? ['--skip-smudge'] : []));
    git('work', 'lfs', 'pull', '--include', pulled);
    const texts = (tree: string): string[] => ['a.bin', 'b.bin'].map((name) => textOf(name)(tree));
    expect(await inCheckout(base, 'work', texts)).toEqual(texts('work'));
  },
);

test.runIf(hasProgram(process.env, 'git-crypt'))('decrypts the files of git-crypt', async () => {
  enterProject({});
  commit('work');
  git('work', 'crypt', 'init');
  const base = commit('work', { '.gitattributes': 'file filter=git-crypt', file: 'plain' });
  expect(git('work', 'cat-file', 'blob', `${base}:file`)).not.toContain('plain');
  expect(await inCheckout(base, 'work', textOf('file'))).toBe('plain');
});

test('names what is still there after its removal, and goes on', async () => {
  const cleanup = new Cleanup();
  cleanup.add({ name: 'stays', remove: () => undefined, exists: () => true });
  cleanup.add({ name: 'gone', remove: () => Promise.reject(new Error()), exists: () => false });
  cleanup.add({ name: 'unknown', remove: () => undefined, exists: () => Promise.reject(new Error()) });
  expect(await cleanup.run()).toEqual(['unknown', 'stays']);
});
