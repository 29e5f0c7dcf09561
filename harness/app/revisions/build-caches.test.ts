import { statSync, utimesSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../subjects/project.testkit.ts';
import { touchSources, withOwnCacheMounts } from './build-caches.ts';

test.each([
  ['--mount=type=cache,target=/app/target make', '--mount=id=old-/app/target,type=cache,target=/app/target make'],
  ['--mount=dst=$HOME/.m2,uid=1,type=cache', '--mount=dst=$HOME/.m2,uid=1,id=old-$HOME/.m2,type=cache'],
  ['--mount=type=cache,\\\r\nid=go,target=/go', '--mount=type=cache,\\\r\nid=old-go,target=/go'],
  ['--mount=type=secret,id=token', '--mount=type=secret,id=token'],
])('gives only cache mounts another id: %j', (given, expected) => {
  expect(withOwnCacheMounts(`RUN ${given}`, 'old-')).toBe(`RUN ${expected}`);
});

test('touches sources in their order, and restores those that neither differ nor were edited since', async () => {
  const names = ['same', 'edited', 'changed'];
  const root = enterProject({ same: '', edited: '', changed: '', output: '' });
  for (const [index, name] of names.entries()) utimesSync(name, 1, 3 - index);
  const timeOf = (name: string): number => statSync(name).mtimeMs;
  const sources = { trees: { working: root, old: '' }, names: [...names, 'gone'], changed: ['changed', 'gone'] };
  const { restore, refused } = await touchSources(sources, root);
  expect([...names, 'output'].sort((a, b) => timeOf(a) - timeOf(b))).toEqual(['output', 'changed', 'edited', 'same']);
  const touchedMs = timeOf('changed');
  utimesSync('edited', 1, 9);
  restore();
  expect([names.map(timeOf), refused]).toEqual([[3000, 9000, touchedMs], undefined]);
});
