/** Whatever the old build leaves outside its checkout, both sides are right and the user's next build is new. */
// @module-tag slow
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { execa, execaNode } from 'execa';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { commit, writeFiles } from '../../app/subjects/project.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { PIP_INSTALL, PYPROJECT, VENV } from '../../test/repository/build-systems.testkit.ts';
import { building, oldSide, script, suiteOf, unknownFor } from './builds.testkit.ts';

const INSTALL = 'install -D source bin/app';
/** Keeps its object at a path that it computes. */
const INCREMENTAL =
  'out=$(printenv CACHE)/object; [ $out -nt source ] || install -D source $out; install -D $out bin/app';
const read = (file: string): string => readFileSync(file, 'utf8');
const plainTest = () => oldSide(undefined, { against: undefined });

function incremental(then = 'true', files = {}): void {
  building(`${INCREMENTAL}; ${then}`, files);
  vi.stubEnv('CACHE', resolve('../cache'));
}

test.each([
  ['~/.cache is a mount', '~/.cache', ''],
  ['another mount is below ~/.cache', '~/.cache/other', ''],
  ['the build mentions podman', '~/other', 'echo podman'],
])('each build has its own code if %s', async (_, mount, then) => {
  const build = `${INCREMENTAL.replace('CACHE)', 'HOME)/.cache/new')}; cat bin/app; ${then}`;
  building('', suiteOf(`protocol: swim\ncluster: sim\nmembers: 3\ntime: 6s\nbuild: ${build}`));
  const steps = `mkdir -p ${mount} && mount -t tmpfs tmpfs ${mount} && "$@"; exec >&2; ${build}`;
  const command = [
    process.execPath,
    programPath('cli.js'),
    'test',
    '--against',
    'HEAD',
    '--runs',
    '2',
    '--max-runs',
    '2',
  ];
  const { stderr } = await execa('unshare', ['-rm', 'bash', '-c', steps, 'bash', ...command], {
    env: { HOME: resolve('../home') },
  });
  expect(stderr.match(/(?<=^# )\w+/gm), stderr).toEqual(['OLD', 'NEW', 'NEW', 'NEW']);
});

test('a stamp does not hide that the working tree has a stale build', async () => {
  const build = `test -e bin/object || install -D source bin/object; install bin/object bin/app; git rev-parse HEAD >> bin/app`;
  building(build, { 'bin/object': script('OLD') });
  commit('.');
  await expect(oldSide(undefined, { against: 'HEAD^' })).rejects.toMatchObject(unknownFor('stale'));
});

test('a build whose stamp alone is out of date is not stale', async () => {
  building('make -s', { Makefile: `bin/app: source\n\t${INSTALL}; git rev-parse HEAD | cksum >> bin/app\n` });
  commit('.');
  await execa('make');
  commit('.', { notes: '' });
  expect((await oldSide(undefined, { against: 'HEAD^' })).untestedChanges).toEqual(['notes']);
});

test('a build that fails because of the overlay runs without one, unless that is required', async () => {
  incremental(`test "$(readlink /proc/self/ns/mnt)" = "$(readlink /proc/${process.pid}/ns/mnt)" || ls "$REASON"`);
  await expect(oldSide()).rejects.toMatchObject(unknownFor('HEARSAY_OVERLAY=0'));
  vi.stubEnv('REASON', 'Invalid cross-device link');
  expect([(await oldSide()).versions, read('bin/app')]).toEqual([['OLD'], script('NEW')]);
  vi.stubEnv('HEARSAY_OVERLAY', '1');
  await expect(oldSide()).rejects.toMatchObject(unknownFor('its build failed'));
});

test.each([
  ['its script', '. ~/.libraries/lib-$v.sh'],
  ['a list beside its script', '. \\$(cat \\$(dirname \\$0)/paths)'],
])('the old side has a library that its build downloads, and that %s names', async (_, load) => {
  const download = 'v=$(cat version); install -D source ~/.libraries/lib-$v.sh';
  building('sh build.sh', {
    version: '1',
    'build.sh': `${download}; ${INSTALL}; echo ~/.libraries/lib-$v.sh > bin/paths; echo "${load}" >> bin/app`,
  });
  writeFiles('.', { version: '2' });
  vi.stubEnv('HOME', resolve('..'));
  await oldSide();
  expect(read('../.libraries/lib-1.sh')).toBe(script('OLD'));
});

describe('without an overlay', () => {
  beforeEach(() => void vi.stubEnv('HEARSAY_OVERLAY', '0'));

  test('a build may read any path', async () => {
    const Makefile = 'TOOL := @/go/bin/tool\nall:\n\t$(TOOL) --secret src=@/token -DFILE=@/tools/env\n';
    const suite = suiteOf('system: serf\nbinary: ./source\nbuild: . @/tools/env && LIBRARIES=@/tools make -s');
    building('', { ...suite, Makefile, '../go/bin/tool': script(''), '../tools/env': '', '../token': '' });
    expect((await oldSide()).versions).toEqual(['OLD']);
  });

  test('shared objects follow a change of the flags, and a shared file that the user has edited stays', async () => {
    const Makefile = `all: @/object @/settings\n\tinstall -D @/object bin/app\n@/object: a.c\n\tinstall source @/object\n@/settings: example\n\tcp example @/settings\n`;
    building('make -s', { Makefile, 'a.c': '', example: '' });
    writeFiles('..', { settings: 'mine' });
    expect([(await oldSide()).versions, read('bin/app'), read('../settings')]).toEqual([
      ['OLD'],
      script('NEW'),
      'mine',
    ]);
  });

  test('shared output follows a file that only one revision has', async () => {
    const Makefile =
      'all: @/object\n\tinstall -D @/object bin/app\n@/object: $(wildcard parts/*)\n\tcat $^ > @/object\n';
    building('make -s', { Makefile, 'parts/a': script('OLD') });
    commit('.', { 'parts/b': script('NEW') });
    await execa('make');
    expect([(await oldSide(undefined, { against: 'HEAD^' })).versions, read('bin/app')]).toEqual([
      ['OLD'],
      script('OLD') + script('NEW'),
    ]);
  });

  test('shared prerequisites do not lead into a removed checkout', async () => {
    const Makefile = `bin/app: source\n\t${INSTALL}; echo 'bin/app: $(CURDIR)/source' > @/app.d\n-include @/app.d\n`;
    building('make -s', { Makefile });
    await execa('make');
    await oldSide();
    expect(read('../app.d')).toBe(`bin/app: ${resolve('source')}\n`);
  });

  test("a loosened pin does not leave the old version in the user's environment", async () => {
    const files = { 'lib/pyproject.toml': PYPROJECT, 'lib/service.py': '', 'requirements.txt': 'service==1' };
    building(`${INSTALL}; @/venv/bin/python ${PIP_INSTALL} -f @/wheels -r requirements.txt`, files);
    const wheel = `../venv/bin/python ${PIP_INSTALL.replace('install', 'wheel')} -w ../wheels ./lib`;
    await execa('sh', ['-ec', `${VENV} ../venv; ${wheel}; sed -i 's/"1"/"2"/' lib/pyproject.toml; ${wheel}`]);
    writeFiles('.', { 'requirements.txt': 'service>=1' });
    await oldSide();
    expect((await execa('../venv/bin/python', ['-m', 'pip', 'freeze', '--local'])).stdout).toBe('service==2');
  });

  test('an untracked stamp file does not make the copy skip its build', async () => {
    building('make -s', { Makefile: `stamp: source\n\t${INSTALL} && cp source @/installed && touch stamp\n` });
    await execa('make');
    await oldSide();
    expect(read('../installed')).toBe(script('NEW'));
  });

  test.each(['SIGINT', 'SIGKILL'] as const)('the next command repairs what %s leaves, once', async (signal) => {
    incremental('eval "$THEN"');
    const child = execaNode(programPath('cli.js'), ['test', '--against', 'HEAD'], {
      reject: false,
      env: { THEN: 'echo built; sleep 600' },
    });
    for await (const line of child.iterable({ from: 'stderr' })) if (line === 'built') child.kill(signal);
    expect([/repair.* test /.test((await child).stderr), read('../cache/object')]).toEqual([
      signal === 'SIGINT',
      script('OLD'),
    ]);
    // An overlay would keep the repair from the cache.
    vi.stubEnv('HEARSAY_OVERLAY', '1');
    expect([(await plainTest()).log, read('bin/app')]).toEqual([expect.stringContaining('a copy'), script('NEW')]);
    expect((await plainTest()).log).not.toContain('a copy');
  });

  test('an old build that fails halfway is overwritten too', async () => {
    incremental('grep -q NEW source');
    expect(await oldSide(undefined, { allowRegression: true })).toHaveProperty('notCompared');
    expect([read('bin/app'), existsSync('../state')]).toEqual([script('NEW'), false]);
  });

  test('if the new code does not build, the repair waits until it does', async () => {
    building(`sh check; ${INCREMENTAL}`, { check: 'true' });
    vi.stubEnv('CACHE', resolve('../cache'));
    writeFiles('.', { check: 'false' });
    await expect(oldSide()).rejects.toMatchObject({ exitCode: EXIT.invalid });
    writeFiles('.', { check: 'true' });
    await plainTest();
    expect(read('bin/app')).toBe(script('NEW'));
  });

  test('if only the copy does not build, nothing is compared', async () => {
    building(`sh check; ${INSTALL}`, { check: 'true' });
    writeFiles('.', { check: 'test -e bin/ignored', 'bin/ignored': '' });
    await expect(oldSide()).rejects.toMatchObject(unknownFor('copy'));
  });

  test('a link that only the first build makes does not give both sides the old code', async () => {
    building('test -L @/link || ln -s $PWD/source @/link; mkdir -p bin; ln -sf @/link bin/app');
    await expect(oldSide()).rejects.toMatchObject(unknownFor('working tree'));
    expect(read('../link')).toBe(script('NEW'));
  });

  test('a generated script that loads a shared directory is not compared with itself', async () => {
    building('install -D source @/classes/main; install -D start bin/app; git rev-parse HEAD >> bin/app', {
      start: '#!/bin/sh\nrun-parts @/classes\n',
    });
    await expect(oldSide()).rejects.toMatchObject(unknownFor('/classes/main'));
  });

  test('an editable install that only the first build makes leads to the working tree', {}, async () => {
    const build = `test -e @/venv || { ${VENV} @/venv && @/venv/bin/python ${PIP_INSTALL} -e .; }; ${INSTALL}`;
    building(build, { 'pyproject.toml': PYPROJECT, 'src/service.py': 'print("OLD")' });
    writeFiles('.', { 'src/service.py': 'print("NEW")' });
    await oldSide();
    expect((await execa('../venv/bin/python', ['-m', 'service'])).stdout).toBe('NEW');
  });
});
