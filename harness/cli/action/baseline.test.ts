import { writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { commit, enterProject, git } from '../../app/subjects/project.testkit.ts';
import { baselineCommit } from './baseline.ts';

test('the default baseline is the base of what is checked out', async () => {
  const root = enterProject({});
  const [fork, first, head] = [commit(root), commit(root, { a: '1' }), commit(root, { a: '2' })];
  git(root, 'checkout', fork);
  const base = commit(root, { b: '1' });
  git(root, 'merge', '--no-edit', head);
  const merge = git(root, 'rev-parse', 'HEAD');
  const baselineAt = (checkout: string, event: object, BASELINE = 'auto') => {
    git('.', 'checkout', checkout);
    writeFileSync('event.json', JSON.stringify(event));
    return baselineCommit({ BASELINE, GITHUB_EVENT_PATH: 'event.json', GITHUB_SHA: merge });
  };
  const request = (sha: string, commits = 2) => ({
    pull_request: { head: { sha: head }, base: { sha, ref: 'main' }, commits },
  });
  const queue = { merge_group: { base_sha: fork } };
  expect(await baselineAt(merge, request(fork))).toBe(base);
  expect(await baselineAt(head, request(base))).toBe(fork);
  expect(await baselineAt(head, queue)).toBe(fork);
  expect(await baselineAt(head, queue, 'HEAD^1')).toBe(first);
  expect(await baselineAt(head, {})).toBe(first);

  git(root, 'checkout', '-B', 'request');
  git(root, 'clone', '--depth', '2', `file://${root}`, 'shallow');
  process.chdir('shallow');
  expect(await baselineAt(head, request(base, 1))).toBe(first);
  for (const event of [request(base), queue]) await expect(baselineAt(head, event)).rejects.toThrow('fetch-depth: 0');
});

test("a tag's default baseline is the previous release, or else the previous commit", async () => {
  const root = enterProject({});
  const [released, parent] = [commit(root), commit(root), commit(root)];
  git(root, 'tag', 'v1.0.0', released);
  const warn = vi.fn();
  const baselineOf = (ref: string, BASELINE = 'auto') => baselineCommit({ BASELINE, GITHUB_REF: `refs/${ref}` }, warn);
  expect(await baselineOf('tags/v1.1.0')).toBe(released);
  expect(await baselineOf('tags/v1.1.0', 'HEAD^1')).toBe(parent);
  for (const ref of ['tags/v0.1.0', 'tags/nightly', 'heads/v1.1.0']) expect(await baselineOf(ref)).toBe(parent);
  expect(warn.mock.calls.splice(0)).toEqual(['v0.1.0', 'nightly'].map((tag) => [expect.stringContaining(tag)]));

  git(root, 'clone', '--depth', '2', `file://${root}`, 'shallow');
  process.chdir('shallow');
  expect(await baselineOf('tags/v1.1.0')).toBe(parent);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('fetch-depth: 0')]]);
});
