import { expect, onTestFinished, test, vi } from 'vitest';
import { adapterOf, commit, enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import { POMS } from '../../test/repository/modules.testkit.ts';
import { buildOf } from './find-build.ts';
import { ADAPTER, chooseInitSubject } from './init-subject.ts';

type Files = Record<string, string>;

const manifest = (fields: object): Files => ({ 'package.json': JSON.stringify(fields) });
const COMPILED = manifest({ scripts: { build: 'tsc', start: 'node dist/server.js' } });
const PYTHON = { 'pyproject.toml': '[project]\r\nname = "a"\r\n[project.scripts]\r\nserve = "a:main"\r\n' };
const choose = (given: Options = {}) => chooseInitSubject({ cluster: 'netns', ...given }, undefined);

test.each<[string, Files, string | undefined, RegExp, string]>([
  ['a build script', COMPILED, undefined, /^npm run build$/, 'node ./dist/server.js'],
  [
    'TypeScript that is not built yet',
    { ...manifest({ main: 'lib/a.js' }), 'tsconfig.json': '{}' },
    undefined,
    /tsc --build$/,
    'node ./lib/a.js',
  ],
  [
    'JavaScript that is only checked',
    { 'app.js': '', 'tsconfig.json': '{"noEmit": true}' },
    undefined,
    /^$/,
    'node ./app.js',
  ],
  [
    'NestJS',
    manifest({ scripts: { build: 'nest build', start: 'nest start', 'start:prod': 'node dist/main' } }),
    undefined,
    /^npm run build$/,
    'node ./dist/main.js',
  ],
  ['a jar alone', { 'app.jar': '' }, 'app.jar', /^$/, 'java -jar ./app.jar'],
  [
    'Maven',
    { 'pom.xml': '', 'target/a.jar': 'large', 'target/original-a.jar': '' },
    undefined,
    /^mvn .*package$/,
    'java -jar ./target/a.jar',
  ],
  [
    'Gradle',
    { 'build.gradle.kts': '', gradlew: '' },
    'build/libs/a.jar',
    /^\.\/gradlew assemble$/,
    'java -jar ./build/libs/a.jar',
  ],
  ['a Python package', PYTHON, undefined, /venv.*-e \.$/, './.venv/bin/python ./.venv/bin/serve'],
  ['uv', { ...PYTHON, 'uv.lock': '' }, 'run.py', /^uv sync/, './.venv/bin/python ./run.py'],
  ['a Python script', { 'main.py': '' }, undefined, /^$/, 'python3 ./main.py'],
  ['cargo', { 'Cargo.toml': '' }, 'target/release/a', /^cargo build --release/, 'target/release/a'],
  ['Go', { 'go.mod': '', 'cmd/a/main.go': '' }, 'bin/a', /^go build -o bin\/a \.\/cmd\/a$/, 'bin/a'],
  ['make', { Makefile: 'deploy:\nbin/a: a.c\n' }, './bin/a', /^make bin\/a$/, './bin/a'],
  ['an installed program', { ...COMPILED, Makefile: 'build:' }, 'etcd', /^$/, 'etcd'],
])('init finds the build and the command of %s', async (_, files, binary, build, command) => {
  const root = enterProject(files);
  const given = binary === undefined ? {} : { binary };
  const first = await choose(given);
  writeFiles('.', { [ADAPTER]: first.scaffold?.files[0]?.text ?? '' });
  const second = await choose(given);
  for (const each of [first, second]) expect(each.build ?? '').toMatch(build);
  const { default: adapter } = await import(`${root}/${ADAPTER}`);
  const words = [second.options.binary ?? adapter.program, ...adapter.command({ others: [] }).args];
  expect(words.join(' ').replaceAll(root, '.')).toBe(command);
});

test("a module's build includes the modules of its repository that it needs", async () => {
  const member = (name: string, dependencies = {}): Files => ({
    [`${name}/package.json`]: JSON.stringify({ name, dependencies, scripts: { build: 'tsc' } }),
  });
  const members = { ...member('server', { lib: '*', wire: '*' }), ...member('lib', { wire: '*' }), ...member('wire') };
  commit(enterProject({ ...POMS, ...members, ...member('other') }));
  process.chdir('server');
  expect(await buildOf('target/a.jar')).toContain('-f ../pom.xml -pl server -am package');
  expect(await buildOf('dist/a.js')).toBe(
    '(cd ../wire && npm run build) && (cd ../lib && npm run build) && npm run build',
  );
});

test('an existing adapter says which build is needed, and a built-in system needs none', async () => {
  enterProject({ ...COMPILED, 'pom.xml': '', 'a.mjs': adapterOf('java', './target/a.jar') });
  expect((await choose({ system: './a.mjs' })).build).toMatch(/^mvn /);
  expect((await choose({ system: 'serf' })).build).toBeUndefined();
});

test('the image of a compiled Node service builds it, with the development packages', async () => {
  const root = enterProject({ ...COMPILED, 'bin/docker': '#!/bin/sh\n' });
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { containers } = await choose({ cluster: 'docker' });
  expect(containers?.files?.[0]?.text).toMatch(/^RUN export NODE_ENV=development && npm install && npm run build$/m);
});
