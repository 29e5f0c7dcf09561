import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaNode } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import {
  adapterOf,
  commit,
  enterProject,
  git,
  protocolWithFanout,
  writeFiles,
} from '../../app/subjects/project.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { EXIT } from '../../model/verdict.ts';
import { type LocatedSide, locateSide } from './baseline/locate-side.ts';
import { withBuilds } from './builds.ts';
import { readSuite } from './file/read-suite.ts';
import type { Scenario } from './suite.ts';

type Files = Readonly<Record<string, string>>;

const suiteOf = (text: string): Files => ({ 'hearsay.yaml': `${text}\nscenarios:\n  crash: { kill: one }\n` });
const ADAPTER = {
  ...suiteOf('system: ./hearsay/adapter.mjs'),
  'hearsay/adapter.mjs': adapterOf('sh', '../service.mjs'),
};
const BUILD = 'build: mkdir -p bin && cp source bin/app';
const script = (word: string): string => `#!/bin/sh\n# ${word}\n`;

/** Commits `old`, and leaves `changes` uncommitted. Returns a check that nothing has changed since. */
function project(old: Files, changes: Files = {}): () => void {
  const root = enterProject({});
  commit('work', { '.gitignore': 'bin\nnode_modules\nruns\n', ...old });
  writeFiles('work', changes);
  mkdirSync('tmp');
  vi.stubEnv('TMPDIR', join(root, 'tmp'));
  onTestFinished(() => void vi.unstubAllEnvs());
  process.chdir('work');
  const state = () => [
    ...['status --porcelain', 'diff', 'ls-files --stage', 'worktree list'].map((args) =>
      git(join(root, 'work'), ...args.split(' ')),
    ),
    readdirSync(join(root, 'tmp')).filter((name) => name.startsWith('hearsay-')),
  ];
  const before = state();
  return () => expect(state()).toEqual(before);
}

/** `versions` has the words OLD and NEW in the files that the old side runs, once both sides are built. */
function oldSide(file?: string, flags = {}) {
  const [suite, lines] = [readSuite(file), [] as string[]];
  return withBuilds(
    suite,
    { against: 'HEAD', build: true, log: (line) => lines.push(line), ...flags },
    async (builds) => {
      const side = builds.baselineOf?.(suite.scenarios[0] as Scenario) as LocatedSide | undefined;
      const files = [
        side?.build?.parts.flatMap(({ files = [] }) => files) ?? [],
        side?.request?.planning.config ?? [],
      ].flat();
      const versions = new Set(files.flatMap((path) => readFileSync(path, 'utf8').match(/(?<= )(OLD|NEW)$/gm) ?? []));
      return { ...builds, side, versions: [...versions], log: lines.join('\n') };
    },
  );
}

test.each<[string, Files, (word: string) => Files]>([
  ['a service behind an adapter', ADAPTER, (word) => ({ 'service.mjs': `// ${word}` })],
  ['a built binary', suiteOf(`system: serf\nbinary: bin/app\n${BUILD}`), (word) => ({ source: script(word) })],
  [
    "an adapter's relative program",
    { ...suiteOf(`system: ./a.mjs\n${BUILD}`), 'a.mjs': adapterOf('bin/app', 'none') },
    (word) => ({ source: script(word) }),
  ],
  [
    'a built protocol module',
    suiteOf('protocol: ./bin/p.mjs\nbuild: mkdir bin && cp source bin/p.mjs'),
    (word) => ({ source: `${protocolWithFanout(2)}// ${word}` }),
  ],
  ['a program', suiteOf('program: sh node.sh'), (word) => ({ 'node.sh': script(word) })],
  [
    'a configuration file',
    suiteOf('system: redis\nbinary: sh\nconfig: r.conf'),
    (word) => ({ 'r.conf': `# ${word}\ncluster-node-timeout ${word.charCodeAt(0)}00\n` }),
  ],
  ['a changed key', { OLD: script('OLD'), NEW: script('NEW') }, (word) => suiteOf(`system: serf\nbinary: ./${word}`)],
])('runs the old code of %s', async (_, shared, filesOf) => {
  const expectUnchanged = project({ ...shared, ...filesOf('OLD') }, filesOf('NEW'));
  const head = git('.', 'rev-parse', '--short=7', 'HEAD');
  expect(await oldSide()).toMatchObject({ versions: ['OLD'], against: `HEAD (${head})`, revision: `${head}-dirty` });
  expectUnchanged();
});

test('the old side is its commit whatever its build writes, and a changed working tree is not', async () => {
  const build = 'build: mkdir -p bin && touch bin/app untracked && echo rewritten > package-lock.json';
  project(
    {
      ...ADAPTER,
      ...suiteOf(`system: ./hearsay/adapter.mjs\n${build}`),
      'service.mjs': '',
      'package.json': '{}',
      'package-lock.json': '{}',
    },
    { 'service.mjs': '// NEW' },
  );
  mkdirSync('../packages');
  symlinkSync('../packages', 'node_modules');
  const { side, revision } = await oldSide();
  expect(side?.build.revision).toEqual({ commit: git('.', 'rev-parse', 'HEAD') });
  expect(revision).toMatch(/-dirty$/);
  expect((await locateSide({ system: './hearsay/adapter.mjs' })).build.revision).toHaveProperty('changes');
});

test("the old side does not get the working tree's revision from an interpreter there", async () => {
  project(
    { ...ADAPTER, 'hearsay/adapter.mjs': adapterOf('interpreter', 'none'), README: 'old' },
    { README: 'new', 'bin/interpreter': script('') },
  );
  vi.stubEnv('PATH', `${join(process.cwd(), 'bin')}:${process.env.PATH}`);
  const { side } = await oldSide();
  expect(side?.build.parts[0]?.path).toBe(join(process.cwd(), 'bin/interpreter'));
  expect(side?.build.revision).toEqual({ commit: git('.', 'rev-parse', 'HEAD') });
});

test('keeps a binary that the build installs elsewhere, and ends with the new one even with --no-build', async () => {
  project({ source: script('OLD') });
  const installed = join(process.cwd(), '../app');
  writeFiles('.', {
    source: script('NEW'),
    ...suiteOf(`system: serf\nbinary: ${installed}\nbuild: cp source ${installed}`),
  });
  expect((await oldSide(undefined, { build: false })).versions).toEqual(['OLD']);
  expect(readFileSync(installed, 'utf8')).toBe(script('NEW'));
});

test('a revision without the file and the adapter gets them, the packages, and its own workspaces', async () => {
  project(
    {
      'app/package.json': '{}',
      'app/service.mjs': "import 'installed'; import 'linked';",
      'linked/index.js': '// OLD',
    },
    { 'linked/index.js': '// NEW', 'app/node_modules/installed/index.js': '' },
  );
  writeFiles('app', ADAPTER);
  symlinkSync('../../linked', 'app/node_modules/linked');
  expect(await oldSide('app')).toMatchObject({
    versions: ['OLD'],
    log: expect.stringContaining('app/hearsay/adapter.mjs'),
  });
});

test('an upgraded dependency is installed in its old version', async () => {
  const manifest = (version: string) => JSON.stringify({ name: 'gossip', version });
  const root = { dependencies: { gossip: 'file:gossip.tgz' } };
  const packages = { '': root, 'node_modules/gossip': { version: '1.0.0', resolved: 'file:gossip.tgz' } };
  project(
    {
      ...ADAPTER,
      'service.mjs': "import 'gossip';",
      'package/package.json': manifest('1.0.0'),
      'package/index.js': '// OLD',
    },
    { 'node_modules/gossip/package.json': manifest('2.0.0'), 'node_modules/gossip/index.js': '// NEW' },
  );
  await execa('tar', ['-czf', 'gossip.tgz', 'package']);
  commit('.', {
    'package.json': JSON.stringify(root),
    'package-lock.json': JSON.stringify({ lockfileVersion: 3, packages }),
  });
  vi.stubEnv('npm_config_offline', 'true');
  vi.stubEnv('npm_config_loglevel', 'silent');
  expect((await oldSide()).versions).toEqual(['OLD']);
  expect(readFileSync('node_modules/gossip/index.js', 'utf8')).toBe('// NEW');
});

test('a new scenario has the old settings, but for those that it sets', async () => {
  project(suiteOf('protocol: swim\nset: { swim.probeIntervalMs: 300 }'), {
    'hearsay.yaml':
      'protocol: swim\nset: { swim.probeIntervalMs: 600 }\nscenarios:\n  other: { set: { swim.probeTimeoutMs: 90 } }',
  });
  expect((await oldSide()).side?.request.planning.set?.map(({ text }) => text)).toEqual(['300', '90']);
});

test('says that both sides are the same build', async () => {
  project({ ...ADAPTER, 'service.mjs': '', README: 'old' }, { README: 'new' });
  const same = expect.stringContaining('the same build');
  expect(await oldSide()).toMatchObject({ against: same, log: same });
});

test("refuses an adapter that would run the working tree's service", async () => {
  const adapter = adapterOf('sh', 'service.mjs').replace('import.meta.url', "'file://' + process.cwd() + '/'");
  project({ ...ADAPTER, 'hearsay/adapter.mjs': adapter, 'service.mjs': '' });
  await expect(oldSide()).rejects.toThrow(/file of the working tree.*service\.mjs/);
});

test.each([
  ['false', 'true', EXIT.unknown],
  ['true', 'false', EXIT.invalid],
])('a failed build leaves nothing behind (old: %s, new: %s)', async (old, next, exitCode) => {
  const expectUnchanged = project({ ...suiteOf('protocol: swim\nbuild: sh make'), make: old }, { make: next });
  await expect(oldSide()).rejects.toMatchObject({ exitCode });
  if (next === 'true') expect((await oldSide(undefined, { allowRegression: true })).side).toBeUndefined();
  expectUnchanged();
});

test('tells an unknown revision from a value of nemesis --against', async () => {
  project(suiteOf('protocol: swim'));
  expect((await oldSide(undefined, { against: 'fanout=2' })).side).toEqual(['fanout=2']);
  git('.', 'tag', 'stable');
  await expect(oldSide(undefined, { against: 'stabel' })).rejects.toThrow(/unknown revision.*did you mean stable/);
  commit('.');
  git('..', 'clone', '--depth=1', `file://${process.cwd()}`, 'shallow');
  await expect(oldSide('../shallow', { against: 'HEAD^1' })).rejects.toThrow(/shallow.*fetch-depth/);
});

test('Ctrl-C ends a build with its children, whose output went to stderr', async () => {
  const expectUnchanged = project(
    suiteOf('protocol: swim\nbuild: echo $((6 * 7)); touch $TMPDIR/began; sleep 600; true'),
  );
  const child = execaNode(programPath('cli.js'), ['test', '--against', 'HEAD'], { reject: false });
  await vi.waitUntil(() => existsSync('../tmp/began'), { timeout: 60_000 });
  child.kill('SIGINT');
  expect(await child).toMatchObject({ exitCode: EXIT.interrupted, stdout: '', stderr: expect.stringMatching(/^42$/m) });
  expectUnchanged();
});

test("variables that name the working tree lead the old build to the old one's files", async () => {
  const build = 'build: mkdir -p bin && cp "$SOURCES/source" bin/app && echo "$PWD" >> "$GITHUB_ENV"';
  project(
    { ...suiteOf(`system: serf\nbinary: bin/app\n${build}`), 'src/source': script('OLD') },
    { 'src/source': script('NEW') },
  );
  for (const name of ['SOURCES', 'PYTHONPATH']) vi.stubEnv(name, join(process.cwd(), 'src'));
  vi.stubEnv('GITHUB_ENV', join(process.cwd(), '../variables'));
  expect(await oldSide()).toMatchObject({ versions: ['OLD'], log: expect.stringContaining('warning: PYTHONPATH') });
  expect(readFileSync('../variables', 'utf8')).toBe(`${process.cwd()}\n`);
});
