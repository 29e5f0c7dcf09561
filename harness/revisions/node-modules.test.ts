import { expect, test } from 'vitest';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { neededInstall } from './node-modules.ts';

const lockOf = (entry: object): string =>
  JSON.stringify({ packages: { 'node_modules/a': { version: '1', ...entry } } });

function installerOf(files: Record<string, string>, changed: string[] = []): string | undefined {
  enterProject({ 'old/node_modules/a/package.json': '{"version": "1"}', ...files });
  return neededInstall('.', { trees: { old: 'old', working: 'new' }, names: changed, changed })?.command;
}

test.each([
  ['another commit', { resolved: 'git+ssh://a#1' }, { resolved: 'git+ssh://a#2' }, true],
  ['another archive', { resolved: 'file:a.tgz', integrity: '1' }, { resolved: 'file:a.tgz', integrity: '2' }, true],
  ['a mirror', { resolved: 'https://a', integrity: '1' }, { resolved: 'https://b', integrity: '1' }, false],
])('the same version from %s', (_, locked, installed, isInstalled) => {
  const files = { 'old/package-lock.json': lockOf(locked), 'old/node_modules/.package-lock.json': lockOf(installed) };
  expect(installerOf(files) !== undefined).toBe(isInstalled);
});

test.each([
  ['yarn.lock', 'yarn install'],
  ['patches/a+1.patch', 'yarn install'],
  ['README.md', undefined],
])('after a change to %s, a project with yarn.lock runs %s', (name, expected) => {
  expect(installerOf({ 'old/yarn.lock': '' }, [name])).toBe(expected);
});
