/** Every build sees the user's local settings, and the copy has the whole working tree. */
import { chmodSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test, vi } from 'vitest';
import { commit, git, writeFiles } from '../../app/subjects/project.testkit.ts';
import { building, oldSide, script } from './builds.testkit.ts';

const INSTALL = 'install -D source bin/app';
const lastLine = (file = ''): string | undefined => readFileSync(file, 'utf8').trim().split('\n').at(-1);

describe.each(['1', '0'])('with HEARSAY_OVERLAY=%s', (overlay) => {
  test('an edited, ignored .env decides each build, although its template has changed', async () => {
    vi.stubEnv('HEARSAY_OVERLAY', overlay);
    const Makefile = `-include .env
image.stamp: source\n\ttest $(FANOUT) = 9 && install -D source $(OUT)/app && touch image.stamp
.env: template\n\tcp template .env`;
    building('make -s image.stamp', { Makefile, template: 'FANOUT=3', '.gitignore': 'bin\n.env\n*.stamp' });
    writeFiles('.', { template: 'FANOUT=4' });
    writeFiles('.', { '.env': `FANOUT=9\nOUT=${resolve('bin')}` });
    await execa('make', ['image.stamp']);
    expect(await oldSide()).toMatchObject({ versions: ['OLD'], log: expect.stringMatching(/local settings: \.env$/m) });
    expect(lastLine('bin/app')).toBe('# NEW');
  });
});

test('an untracked file in a submodule is part of the working tree', async () => {
  building(`sh lib/build.sh && ${INSTALL}`);
  commit('../lib', { 'build.sh': '' });
  git('.', 'submodule', 'add', resolve('../lib'));
  git('.', 'commit', '--message', 'Add the library');
  writeFiles('lib', { 'build.sh': '. lib/new.sh', 'new.sh': '' });
  expect((await oldSide()).versions).toEqual(['OLD']);
});

test('so is an uncommitted chmod', async () => {
  building('sh build.sh', { 'build.sh': INSTALL, step: INSTALL });
  writeFiles('.', { 'build.sh': './step' });
  chmodSync('step', 0o755);
  expect((await oldSide()).versions).toEqual(['OLD']);
  expect(readFileSync('bin/app', 'utf8')).toBe(script('NEW'));
});
