import { mkdirSync, mkdtempSync, readdirSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { enterProject } from '../subjects/project.testkit.ts';
import { linkLatest, resolveLatest } from './latest-link.ts';

const parent = mkdtempSync(join(tmpdir(), 'hearsay-latest-'));
afterAll(() => rmSync(parent, { recursive: true, force: true }));

function rootWith(...directories: string[]): string {
  const root = mkdtempSync(join(parent, 'runs-'));
  for (const name of directories) mkdirSync(join(root, name), { recursive: true });
  return root;
}

test('links to the newest directory by a relative path, also after the previous one was deleted', () => {
  const root = rootWith('a', 'v2/b');
  const link = join(root, 'latest');
  expect([linkLatest(join(root, 'a'), root), readlinkSync(link)]).toEqual([link, 'a']);
  rmSync(join(root, 'a'), { recursive: true });
  expect(resolveLatest(link)).toBe(link);
  expect([linkLatest(join(root, 'v2/b'), root), readlinkSync(link)]).toEqual([link, 'v2/b']);
  expect(readdirSync(root)).toEqual(['latest', 'v2']);
  expect([link, `${link}/`].map(resolveLatest)).toEqual([join(root, 'v2/b'), join(root, 'v2/b')]);
});

test('does not link to itself if the directory was named through the link', () => {
  const root = rootWith('a/b');
  linkLatest(join(root, 'a'), root);
  linkLatest(join(root, 'latest/b'), root);
  expect(readlinkSync(join(root, 'latest'))).toBe('a/b');
});

test('leaves a real directory or file of that name alone', () => {
  const [withDirectory, withFile] = [rootWith('a', 'latest'), rootWith('a')];
  writeFileSync(join(withFile, 'latest'), 'mine');
  for (const root of [withDirectory, withFile]) {
    expect(linkLatest(join(root, 'a'), root)).toBeUndefined();
    expect(() => readlinkSync(join(root, 'latest'))).toThrow('EINVAL');
  }
});

test('does nothing for a directory elsewhere, or if no link can be made', () => {
  const root = rootWith('a');
  expect([linkLatest(rootWith(), root), linkLatest(root, root), readdirSync(root)]).toEqual([
    undefined,
    undefined,
    ['a'],
  ]);
  symlinkSync('a', join(root, `latest.${process.pid}.tmp`));
  expect(linkLatest(join(root, 'a'), root)).toBeUndefined();
});

test.each([
  ['nemesis --system serf --byzantine 9 --plan-only', true],
  ['test --list', true],
  ['nemesis --protocol ./missing.mjs --help', true],
  ['nemesis --loss 10', false],
  ['test', false],
])('the link survives a usage error of %s: %s', async (command, survives) => {
  enterProject({ 'runs/a/junit.xml': '' });
  linkLatest('runs/a');
  expect((await callCli(...command.split(' '))).code).toBe(64);
  expect(readdirSync('runs').includes('latest')).toBe(survives);
});
