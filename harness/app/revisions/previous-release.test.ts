import { expect, test } from 'vitest';
import { commit, enterProject, git } from '../subjects/project.testkit.ts';
import { previousRelease } from './previous-release.ts';

const before = (tag: string, cwd = '.') => previousRelease(tag, { cwd });

function release(...tags: string[]): string {
  const hash = commit('.', { VERSION: tags.join() });
  for (const tag of tags) git('.', 'update-ref', `refs/tags/${tag}`, hash);
  return hash;
}

// Spaces separate commits, and commas the tags of one commit. The last tag is the one that was pushed.
test.each([
  ['v1.0.0', undefined],
  ['v1.0.0-rc1 v1.0.0', undefined],
  ['v1.0.0 nightly', undefined],
  ['v1.0.0 v2', undefined],
  ['v1.9.0 v1.10.0 deployed v1 v1.11.0', 'v1.10.0'],
  ['v1.9.0 v2.0.0-rc1 v2.0.0', 'v1.9.0'],
  ['v1.9.0 v1.10.0b1 v2.0.0-rc.1 v2.0.0-rc.2', 'v1.9.0'],
  ['v1.2.2 v1.2,v1.2.3,v1.3.0', 'v1.2.2'],
  ['1.9 v1.9.1', '1.9'],
  ['v1.0.0+build-1 v1.0.1+build-2', 'v1.0.0+build-1'],
  ['s3/v1.0.0 web/v1.1.0 v1.1.0 s3/v1.2.0', 's3/v1.0.0'],
  ['shop-4.1.0.Final shop-4.2.0.CR1 shop-4.3.0.Final', 'shop-4.1.0.Final'],
  ['2026.09.30 2026.10.01', '2026.09.30'],
  ['--all$(a)1.0 --all$(a)1.1', '--all$(a)1.0'],
])('the last of %s follows %s', async (history, expected) => {
  enterProject({});
  for (const tags of history.split(' ')) release(...tags.split(','));
  expect((await before(history.split(/[ ,]/).at(-1) ?? ''))?.tag).toBe(expected);
});

test('versions decide between maintenance branches, and not ancestry or dates', async () => {
  enterProject({});
  const fork = release('v1.9.0');
  release('v2.0.0');
  git('.', 'checkout', fork);
  const patch = release('v1.9.1');
  expect([(await before('v1.9.1'))?.commit, (await before('v2.0.0'))?.commit]).toEqual([fork, patch]);
});

test('an annotated tag gives its commit, despite a branch of that name and the tag of a tree', async () => {
  enterProject({});
  const first = release();
  git('.', 'tag', '--message', 'First', 'v1.0.0');
  release();
  git('.', 'branch', 'v1.0.0');
  git('.', 'tag', 'v1.0.1', 'HEAD^{tree}');
  expect(await before('v1.1.0')).toEqual({ tag: 'v1.0.0', commit: first });
});

test('a shallow clone is refused', async () => {
  const root = enterProject({});
  release('v1.0.0');
  release('v1.1.0');
  git('.', 'clone', '--depth', '1', `file://${root}`, 'shallow');
  await expect(before('v1.1.0', 'shallow')).rejects.toThrow('fetch-depth: 0');
});
