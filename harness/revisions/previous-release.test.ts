import { expect, onTestFinished, test, vi } from 'vitest';
import { commit, enterProject, git } from '../app/subjects/project.testkit.ts';
import { previousRelease, uncomparedRelease } from './previous-release.ts';

async function before(tag: string, cwd = '.') {
  const release = await previousRelease(tag, { cwd });
  return release.type === 'found' ? release : { tag: release.type, commit: undefined };
}

function release(...tags: string[]): string {
  const hash = commit('.', { VERSION: tags.join() });
  for (const tag of tags) git('.', 'update-ref', `refs/tags/${tag}`, hash);
  return hash;
}

// Spaces separate commits, and commas the tags of one commit. The last tag is the one that was pushed.
test.each([
  ['v1.0.0', 'first'],
  ['v1.0.0-rc1 v1.0.0', 'none-fits'],
  ['v1.0.0 nightly', 'none-fits'],
  ['v1.0.0 v2', 'none-fits'],
  ['s3-1.0.0 s4-1.1.0', 'none-fits'],
  ['v24.3.1.2672-lts v24.4.1.2088-stable v24.5.1.1763-stable', 'v24.4.1.2088-stable'],
  ['v1.0.0 v1.1.0-eksbuild.1 v1.2.0-eksbuild.1', 'v1.1.0-eksbuild.1'],
  ['v1.0.0-beta.9 v1.0.0-beta.10 v1.0.0-beta.11', 'v1.0.0-beta.10'],
  ['v1.28.2+k3s1 v1.28.3+k3s1 v1.28.3+k3s2', 'v1.28.3+k3s1'],
  ['1.2.2 1.2.3 1.2.3.post1', '1.2.3'],
  ['v1.2.0 v1.2.0-1 v1.2.0-2 v1.3.0', 'v1.2.0'],
  ['RELEASE.2026-12-01T10-00-00Z RELEASE.2027-01-04T10-00-00Z', 'RELEASE.2026-12-01T10-00-00Z'],
  ['v9 v41 v42', 'v41'],
  ['REL_16_1 REL_17_BETA1 REL_17_0', 'REL_16_1'],
  ['core_2.13-1.0.0 core_2.13-1.1.0', 'core_2.13-1.0.0'],
  ['prod-03-11-2026 prod-30-11-2026 prod-15-12-2026 prod-04-01-2027', 'prod-15-12-2026'],
  ['build-7-1a2b3c4 build-8-ffe0912', 'build-7-1a2b3c4'],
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
  expect(await before('v1.1.0')).toEqual({ type: 'found', tag: 'v1.0.0', commit: first });
});

test('a shallow clone is refused', async () => {
  const root = enterProject({});
  release('v1.0.0');
  release('v1.1.0');
  git('.', 'clone', '--depth', '1', `file://${root}`, 'shallow');
  await expect(before('v1.1.0', 'shallow')).rejects.toThrow('fetch-depth: 0');
});

test('a test without a baseline says so if it is that of a release with earlier tags', async () => {
  enterProject({});
  onTestFinished(() => void vi.unstubAllEnvs());
  const noteFor = (ref: string) => {
    vi.stubEnv('GITHUB_REF', ref);
    return uncomparedRelease('hearsay.yaml');
  };
  release('one');
  expect([await noteFor(''), await noteFor('refs/tags/one')]).toEqual([undefined, undefined]);
  release('v1');
  for (const ref of ['', 'refs/tags/v1']) expect(await noteFor(ref)).toMatch(/^not compared.*v1/);
  release('v2');
  expect([await noteFor(''), await noteFor('refs/tags/v2')]).toEqual([undefined, expect.stringContaining('v2')]);
});
