import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa, execaNode } from 'execa';
import { expect, test, vi } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { adapterOf, commit, git, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import {
  ADAPTER,
  BUILD,
  commandOf,
  type Files,
  oldSide,
  project,
  script,
  suiteOf,
  unknownFor,
} from './builds.testkit.ts';
import { type LocatedSide, locateSide } from './locate-side.ts';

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
  [
    'a scenario whose runs differ',
    suiteOf('program: sh node.sh\nvary: [duration]\nfaultShift: 1s'),
    (word) => ({ 'node.sh': script(word) }),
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
  expect(await oldSide()).toMatchObject({ against: same, log: same, untestedChanges: ['README'] });
});

test("refuses an adapter that would run the working tree's service", async () => {
  const adapter = adapterOf('sh', 'service.mjs').replace('import.meta.url', "'file://' + process.cwd() + '/'");
  project({ ...ADAPTER, 'hearsay/adapter.mjs': adapter, 'service.mjs': '' });
  await expect(oldSide()).rejects.toThrow(/file of the working tree.*service\.mjs/);
});

test('names a program that only the working tree has', async () => {
  project({ ...ADAPTER, 'hearsay/adapter.mjs': adapterOf('./.venv/python', 'none') }, { '.venv/python': script('') });
  await expect(oldSide()).rejects.toThrow(/lacks the program \(given: \.venv\/python\); let `build`/);
});

test.each([
  ['false', 'true', EXIT.unknown],
  ['true', 'false', EXIT.invalid],
])('a failed build leaves nothing behind (old: %s, new: %s)', { tags: ['slow'] }, async (old, next, exitCode) => {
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

test('Ctrl-C ends a build with its children, whose output went to stderr', { tags: ['slow'] }, async () => {
  const expectUnchanged = project(suiteOf('protocol: swim\nbuild: echo $((6 * 7)); sleep 600; true'));
  const child = execaNode(programPath('cli.js'), ['test', '--against', 'HEAD'], { reject: false });
  for await (const line of child.iterable({ from: 'stderr' })) if (line === '42') child.kill('SIGINT');
  expect(await child).toMatchObject({ exitCode: EXIT.interrupted, stdout: '', stderr: expect.stringMatching(/^42$/m) });
  expectUnchanged();
});

test("variables that name the working tree lead the old build to the old one's files", { tags: ['slow'] }, async () => {
  const build = 'build: mkdir -p bin && cp "$SOURCES/source" bin/app && echo "$PWD" >> "$GITHUB_ENV"';
  project(
    {
      ...suiteOf(`system: ./a.mjs\nbinary: bin/app\n${build}`),
      'a.mjs': adapterOf('app', 'none'),
      'src/source': script('OLD'),
    },
    { 'src/source': script('NEW') },
  );
  for (const name of ['SOURCES', 'PYTHONPATH']) vi.stubEnv(name, join(process.cwd(), 'src'));
  vi.stubEnv('GITHUB_ENV', join(process.cwd(), '../variables'));
  const { versions, side } = await oldSide();
  expect(versions).toEqual(['OLD']);
  expect(commandOf(side as LocatedSide).environment?.PYTHONPATH).toMatch(/\/tmp\/hearsay-\d+-\w+\/work\/src$/);
  expect(readFileSync('../variables', 'utf8')).toBe(`${process.cwd()}\n`);
});

test('a git dependency is installed at its old commit, although its version is the same', {
  tags: ['slow'],
}, async () => {
  project({ ...ADAPTER, 'service.mjs': "import 'gossip';", 'package.json': '{}' });
  for (const [name, value] of Object.entries({ cache: resolve('../npm'), loglevel: 'silent', allow_git: 'all' }))
    vi.stubEnv(`npm_config_${name}`, value);
  for (const word of ['OLD', 'NEW']) {
    commit('.');
    const id = commit('../gossip', {
      'package.json': '{"name": "gossip", "version": "1.0.0"}',
      'index.js': `// ${word}`,
    });
    await execa('npm', ['install', '--no-audit', `git+file://${resolve('../gossip')}#${id}`]);
  }
  expect((await oldSide()).versions).toEqual(['OLD']);
});

test.each(['relative', 'absolute'])(
  'a committed %s link to node_modules becomes a copy',
  { tags: ['slow'] },
  async (kind) => {
    const build = 'build: echo "// OLD" > node_modules/gossip/index.js';
    project({ ...ADAPTER, ...suiteOf(`system: ./hearsay/adapter.mjs\n${build}`), '.gitignore': '' });
    writeFiles('..', { 'packages/gossip/index.js': '// NEW' });
    symlinkSync(kind === 'relative' ? '../packages' : resolve('../packages'), 'node_modules');
    commit('.', { 'service.mjs': "import 'gossip';" });
    expect((await oldSide(undefined, { build: false })).versions).toEqual(['OLD']);
    expect(readFileSync('../packages/gossip/index.js', 'utf8')).toBe('// NEW');
  },
);

test.runIf(process.getuid?.() === 0)(
  "reads another user's repository only if hearsay.yaml is that user's too",
  async () => {
    project({ ...ADAPTER, 'service.mjs': '// OLD' }, { 'service.mjs': '// NEW' });
    vi.stubEnv('GIT_CONFIG_GLOBAL', '/dev/null');
    vi.stubEnv('GIT_CONFIG_NOSYSTEM', '1');
    await execa('chown', ['-R', '12345', '.']);
    expect((await oldSide()).versions).toEqual(['OLD']);
    await execa('chown', ['0', 'hearsay.yaml']);
    await expect(oldSide()).rejects.toThrow('safe.directory');
  },
);

/** A service on the package `gossip`, of which the old revision tracks version 1. */
function dependingOn(service: string, index: string, next: Files): void {
  const root = { dependencies: { gossip: '*' } };
  project(
    {
      ...ADAPTER,
      '.gitignore': '',
      'service.mjs': service,
      'package.json': JSON.stringify(root),
      ...locked('1'),
      ...installed('1'),
      'node_modules/gossip/index.js': index,
    },
    next,
  );
}
const installed = (version: string): Files => ({
  'node_modules/gossip/package.json': JSON.stringify({ name: 'gossip', version }),
});
const locked = (version: string): Files => ({
  'package-lock.json': JSON.stringify({ packages: { 'node_modules/gossip': { version } } }),
});
const OPTIONAL = "exports.connect = () => require('not-installed');";

test.each<[string, string, Files]>([
  ['version', "import 'gossip';", installed('2')],
  ['version behind a computed import', 'await import(process.env.NAME);', installed('2')],
  ['file', "import 'gossip';", { 'node_modules/gossip/index.js': `${OPTIONAL} // patched` }],
])(
  "a dependency's new %s is a new build, also if it has optional imports",
  { tags: ['slow'] },
  async (_, service, next) => {
    dependingOn(service, OPTIONAL, {});
    expect((await oldSide()).against).toContain('the same build');
    writeFiles('.', next);
    expect((await oldSide()).against).not.toContain('the same build');
  },
);

test.each<[string, (version: string) => Files]>([
  ['npm', locked],
  ['pnpm', (version) => ({ 'pnpm-lock.yaml': `packages:\n  gossip@${version}: {}` })],
  [
    'Yarn',
    (version) => ({ 'yarn.lock': `gossip@*:\n  resolved "https://example.invalid/gossip/-/gossip-${version}.tgz#0"` }),
  ],
])("an update of %s's lock file is compared only once it is installed", { tags: ['slow'] }, async (_, lockOf) => {
  dependingOn("import 'gossip';", '', {});
  commit('.', lockOf('1'));
  writeFiles('.', lockOf('12'));
  await expect(oldSide()).rejects.toMatchObject(unknownFor('gossip@1'));
  writeFiles('.', installed('12'));
  expect((await oldSide()).against).not.toContain('the same build');
});

test.each([
  ['build: echo installing', undefined],
  ['', ['uv.lock']],
])(
  "a script's lock file changes its build if something installs it: %j",
  { tags: ['slow'] },
  async (build, untested) => {
    project(
      { ...suiteOf(`system: serf\nbinary: ./start\n${build}`), start: script(''), 'uv.lock': '1' },
      { 'uv.lock': '2' },
    );
    expect((await oldSide()).untestedChanges).toEqual(untested);
  },
);

test('the copy of the working tree has its staged files and its .env', { tags: ['slow'] }, async () => {
  const suite = suiteOf('protocol: swim\nbuild: sh -e $(git ls-files src)');
  project({ ...suite, '.gitignore': '.env', 'src/a': '' }, { '.env': '', 'src/a': '. ./.env' });
  git('.', 'mv', 'src/a', 'src/b');
  expect((await oldSide()).side).toBeDefined();
});
