/** Builds that reach outside their checkout. */
// @module-tag slow

import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { adapterOf, commit, writeFiles } from '../../app/subjects/project.testkit.ts';
import { readSuite } from '../../gates/suite/file/read-suite.ts';
import type { Scenario } from '../../gates/suite/suite.ts';
import { programPath } from '../../host/program-path.ts';
import { PIP_INSTALL, PYPROJECT, VENV } from '../../test/repository/build-systems.testkit.ts';
import { POMS } from '../../test/repository/modules.testkit.ts';
import {
  ADAPTER,
  building,
  commandOf,
  type Files,
  oldSide,
  project,
  script,
  suiteOf,
  unknownFor,
} from './builds.testkit.ts';
import { withBuilds } from './builds.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';

test('keeps a binary that the build installs elsewhere, where only the new one arrives', async () => {
  project({ source: script('OLD') });
  const installed = join(process.cwd(), '../app');
  writeFiles('.', {
    source: script('NEW'),
    ...suiteOf(`system: serf\nbinary: ${installed}\nbuild: cp source ${installed}`),
  });
  await expect(oldSide(undefined, { build: false })).rejects.toMatchObject({ exitCode: EXIT.usage });
  expect(existsSync(installed)).toBe(false);
  expect((await oldSide()).versions).toEqual(['OLD']);
  expect(readFileSync(installed, 'utf8')).toBe(script('NEW'));
});

test("refuses an old side whose binary the working tree's build replaces", async () => {
  project({ source: script('OLD') });
  const app = resolve('../app');
  writeFiles('.', {
    source: script('NEW'),
    '../app': script('OLD'),
    ...suiteOf(`system: serf\nbinary: ${app}\nbuild: cmp -s source ${app} || cp source ${app}`),
  });
  await expect(oldSide()).rejects.toMatchObject({ exitCode: EXIT.unknown, message: expect.stringContaining(app) });
});

test.each([
  ['an editable install by path', 'src/service', '-e .', false],
  ['an editable install by import hook', 'service', '-e .', false],
  ['an editable install that each build repeats', 'service', '-e .', true],
  ['a copy that each build installs', 'src/service', '.', true],
])('members of each side import their own code from %s', async (_, directory, what, isBuilt) => {
  const install = `python ${PIP_INSTALL} ${what}`;
  const main = (word: string): Files => ({ [`${directory}/__main__.py`]: `print("${word}")` });
  project(
    {
      ...suiteOf(`system: ./a.mjs${isBuilt ? `\nbuild: ${install}` : ''}`),
      'a.mjs': adapterOf('python', '').replace(/args: .*\]/, "args: ['-m', 'service']"),
      'pyproject.toml': PYPROJECT,
      [`${directory}/__init__.py`]: '',
      ...main('OLD'),
    },
    main('NEW'),
  );
  vi.stubEnv('PATH', `${resolve('.venv/bin')}:${process.env.PATH}`);
  await execa('sh', ['-c', `${VENV} .venv && ${install}`]);
  const outputOf = async (side: LocatedSide): Promise<string> => {
    const { args, environment: env = {} } = commandOf(side);
    return (await execa(resolve('.venv/bin/python'), args, { env, cwd: '../tmp' })).stdout;
  };
  const suite = readSuite();
  const scenario = suite.scenarios[0] as Scenario;
  await withBuilds(suite, { against: 'HEAD', build: true, log: () => undefined }, async (builds) => {
    expect([await outputOf(builds.baselineOf?.(scenario) as LocatedSide), builds.untestedChanges]).toEqual([
      'OLD',
      undefined,
    ]);
  });
  expect(await outputOf(await locateSide(scenario.options))).toBe('NEW');
});

describe.each(['1', '0'])('with HEARSAY_OVERLAY=%s', (value) => {
  beforeEach(() => void vi.stubEnv('HEARSAY_OVERLAY', value));

  test('a file that the user has edited is not generated again', async () => {
    const Makefile = 'all: .env\n\tinstall -D source bin/app\n.env: template\n\tcp template .env\n';
    building('make -s', { Makefile, template: '' });
    writeFiles('.', { '.env': 'mine' });
    expect([(await oldSide()).versions, readFileSync('.env', 'utf8')]).toEqual([['OLD'], 'mine']);
  });

  test('absolute paths into the working tree lead the old build to its own', async () => {
    building('cd @/work && sh make.sh', { 'make.sh': 'install -D @/work/source @/work/bin/app' });
    writeFiles('.', { 'bin/app': script('mine') });
    expect((await oldSide(undefined, { build: false })).versions).toEqual(['OLD']);
    expect(readFileSync('bin/app', 'utf8')).toBe(script('mine'));
  });

  test('a cache that no text names never gives both sides the old code', async () => {
    building('out=$(printenv TMPDIR)/out; [ $out -nt source ] || cp source $out; install -D $out bin/app');
    expect([(await oldSide()).versions, readFileSync('bin/app', 'utf8')]).toEqual([['OLD'], script('NEW')]);
    expect(readFileSync('../tmp/out', 'utf8')).toBe(script('NEW'));
    commit('.', { README: 'old' });
    writeFiles('.', { README: 'new' });
    expect((await oldSide()).untestedChanges).toEqual(['README']);
  });

  test.each([
    ['a directory', 'ln -sfn @/shared bin; cp source bin/app'],
    ['a file', 'cp source @/shared/app; mkdir -p bin; ln -sf @/shared/app bin/app'],
  ])("a link to %s outside leads to the old build's output", async (_, build) => {
    building(`mkdir -p @/shared; ${build}`);
    expect([(await oldSide()).versions, (await oldSide()).versions]).toEqual([['OLD'], ['OLD']]);
    expect(readFileSync('bin/app', 'utf8')).toBe(script('NEW'));
  });

  test.each([
    ['starts', '#!/bin/sh\nexec @/installed'],
    ['finds by itself', '#!/bin/sh\nexec "$APP"'],
  ])('an installed file that a script %s is not compared with itself', async (_, start) => {
    building('', { start, ...suiteOf('system: serf\nbinary: ./start\nbuild: cp source @/installed') });
    await expect(oldSide()).rejects.toMatchObject(unknownFor('/installed'));
  });
});

test('an old build that finds the working tree reads its own revision there, and removes nothing', async () => {
  building('work=$(cat @/path); install -D $work/source bin/app; rm -r $work/bin $work/source', {
    '../path': '@/work',
  });
  writeFiles('.', { 'bin/app': script('mine') });
  expect((await oldSide(undefined, { build: false })).versions).toEqual(['OLD']);
  expect(['bin/app', 'source'].map((file) => readFileSync(file, 'utf8'))).toEqual(['mine', 'NEW'].map(script));
});

test('a working tree whose own build misses the change is not compared', async () => {
  building('test -e bin/app || install -D source bin/app', { 'bin/app': script('OLD') });
  await expect(oldSide()).rejects.toMatchObject(unknownFor('stale'));
});

test('a noexec temporary directory is named as the cause', async () => {
  building('', suiteOf('protocol: swim\nbuild: ./source'));
  const mount = 'mount -t tmpfs -o noexec tmpfs "$TMPDIR" && exec "$@"';
  const command = [process.execPath, programPath('cli.js'), 'test', '--against', 'HEAD'];
  const { exitCode, stderr } = await execa('unshare', ['-rm', 'sh', '-c', mount, 'sh', ...command], { reject: false });
  expect({ exitCode, message: stderr }).toEqual(unknownFor('set TMPDIR'));
});

test('an outdated copy of a package in node_modules is not compared with itself', async () => {
  const lib = (dir: string) => ({ [`${dir}/package.json`]: '{"name": "lib"}', [`${dir}/index.js`]: '// OLD' });
  const files = { 'service.mjs': "import 'lib';", 'package.json': '{"dependencies": {"lib": "file:lib"}}' };
  project({ ...ADAPTER, ...files, ...lib('lib'), ...lib('node_modules/lib') }, { 'lib/index.js': '// NEW' });
  await expect(oldSide()).rejects.toMatchObject(unknownFor('lib/index.js'));
});

test('a Python package that only the user installs is not compared with itself', async () => {
  const files = { 'a.mjs': adapterOf('python', 'none'), 'lib/pyproject.toml': PYPROJECT, 'lib/service.py': '# OLD' };
  project({ ...suiteOf('system: ./a.mjs'), ...files }, { 'lib/service.py': '# NEW' });
  vi.stubEnv('PATH', `${resolve('../venv/bin')}:${process.env.PATH}`);
  await execa('sh', ['-c', `${VENV} ../venv && python ${PIP_INSTALL} ./lib`]);
  await expect(oldSide()).rejects.toMatchObject(unknownFor('lib/service.py'));
});

test('a Maven module that only the user installs is not compared with itself', async () => {
  project({ ...POMS, ...suiteOf('protocol: swim\nbuild: cd server && mvn -B -q package') });
  vi.stubEnv('MAVEN_OPTS', `-Dmaven.repo.local=${resolve('../m2')}`);
  await execa('sh', ['-c', 'mvn -B -q install']);
  await expect(oldSide()).rejects.toMatchObject(unknownFor('invalid.example:lib'));
});
