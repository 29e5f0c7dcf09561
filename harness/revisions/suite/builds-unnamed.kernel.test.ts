/** Output outside the repository that only an overlay shows. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test, vi } from 'vitest';
import { commit, writeFiles } from '../../app/subjects/project.testkit.ts';
import { building, oldSide, script, suiteOf, unknownFor } from './builds.testkit.ts';

/** No text has the path of the directory `shared`. */
function computing(build: string): void {
  const start = '#!/bin/sh\nexec sh "$(printenv SHARED)/app.sh"';
  building('', { start, ...suiteOf(`system: serf\nbinary: ./start\nbuild: out=$(printenv SHARED); ${build}`) });
  writeFiles('..', { 'shared/.keep': '' });
  vi.stubEnv('SHARED', resolve('../shared'));
}

test('code whose path both the build and the members compute is not compared with itself', async () => {
  computing('install source $out/app.sh');
  // The second time, the file exists before the old build.
  for (const _ of [1, 2]) await expect(oldSide().then(() => 'compared')).rejects.toMatchObject(unknownFor('app.sh'));
});

test('such code is no obstacle if it is unchanged, and neither are temporary files and statistics', async () => {
  computing('install source $out/app.sh; install source $(mktemp $out/XXXXXX.sh); date +%N > $out/statistics');
  commit('.', { README: 'old' });
  writeFiles('.', { README: 'new' });
  expect((await oldSide()).untestedChanges).toEqual(['README']);
});

test('the old build does not fill a cache that is written only once', async () => {
  building('test -e @/cache || cp source @/cache; install -D @/cache bin/app');
  expect([(await oldSide()).versions, readFileSync('bin/app', 'utf8')]).toEqual([['OLD'], script('NEW')]);
});
