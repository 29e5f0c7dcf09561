/** Runs hearsay from its packed files in a user's project, and then the commands that it prints. */
// @module-tag slow
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, test } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { EXIT } from '../../../util/exit-codes.ts';
import { protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { packedFiles } from './packed.testkit.ts';

const project = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-installed-')));
const cwd = join(project, 'sub directory');
afterAll(() => rmSync(project, { recursive: true, force: true }));

beforeAll(async () => {
  const modules = join(project, 'node_modules');
  for (const file of await packedFiles()) cpSync(join(ROOT, file), join(modules, 'hearsay', file));
  const link = (target: string, name: string): void => {
    mkdirSync(dirname(join(modules, name)), { recursive: true });
    symlinkSync(target, join(modules, name));
  };
  for (const name of [...Object.keys(manifest.dependencies), '@esbuild']) link(join(ROOT, 'node_modules', name), name);
  link(`../hearsay/${manifest.bin.hearsay}`, '.bin/hearsay');
  cpSync(join(ROOT, 'reports/empty-vega.mjs'), join(modules, 'hearsay/dist/vega.js'));
  writeFiles(project, {
    'package.json': '{}',
    'my protocol.mjs': protocolWithFanout(1),
    'hearsay.yaml':
      '{ protocol: ./my protocol.mjs, cluster: sim, runs: 1, slo: { messages_per_member_second: "< 0.001" }, scenarios: { short: { time: 2s } } }',
  });
  mkdirSync(cwd);
});

async function shell(command: string, dir = cwd) {
  const env = { PATH: process.env.PATH, HOME: project, npm_config_offline: 'true' };
  const { all, exitCode } = await execa('bash', ['-c', command], {
    cwd: dir,
    env,
    extendEnv: false,
    all: true,
    reject: false,
  });
  expect(all).not.toMatch(/npm run|npm exec|npm error/);
  return { all, exitCode };
}

const hearsay = (args: string) => shell(`../node_modules/.bin/hearsay ${args}`);

const commandsIn = (text: string): string[] => [
  ...new Set(
    text.replace(/\\\n */g, '').match(/(HEARSAY_PROTOCOLS=('.*?'|\S+) )?npx --no hearsay .*?(?=, or |; |$)/gm),
  ),
];

test.each([
  ['', { nemesis: EXIT.ok, help: EXIT.ok }],
  ['list swin', { list: EXIT.ok }],
  ['new protocol mine', { nemesis: EXIT.ok }],
  [
    'nemesis --cluster sim --protocol textbook/swim --members 3 --partition --seed 1',
    { nemesis: EXIT.invalid, shrink: EXIT.ok },
  ],
  ['nemesis --cluster sim --protocol swim,rumor --members 4 --byzantine 1:accuse --seed 1', { list: EXIT.ok }],
  ['test --file .. --seed 1', { nemesis: EXIT.slo }],
])('the commands that `hearsay %s` prints work', async (args, expected) => {
  const { all } = await hearsay(args);
  const codes: Record<string, number | undefined> = {};
  for (const command of commandsIn(all)) {
    expect(command).not.toContain(project);
    const name = /--no hearsay (\S+)/.exec(command)?.[1] ?? '';
    const isRealTime = name === 'nemesis' && !command.includes('--cluster');
    codes[name] = (await shell(isRealTime ? `${command} --cluster sim --seed 1` : command)).exitCode;
  }
  expect(codes, all).toEqual(expected);
});

test('the commands that init prints and writes work', async () => {
  const dir = join(project, 'new');
  mkdirSync(dir);
  const { all } = await shell('npx --no hearsay init --protocol swim --members 3 --runs 3 --seed 1', dir);
  const commands = commandsIn(`${all}\n${readFileSync(join(dir, 'hearsay.yaml'), 'utf8')}`);
  expect(commands.map((command) => command.split(' ')[3])).toEqual(['test', 'init', 'capacity']);
  // With --runs, `test` would not add the runs that its SLOs on recoveries need.
  const small: Record<string, string> = { init: '--runs 3', capacity: '--members 5 --runs 1' };
  for (const command of commands) {
    const flags = small[command.split(' ')[3] ?? ''] ?? '';
    expect(await shell(`${command} ${flags} --seed 1`, dir), command).toMatchObject({ exitCode: EXIT.ok });
  }
});

test('the commands that a search prints work', async () => {
  const { all } = await hearsay('explore --protocol textbook/swim --runs 30 --parallel 1 --seed 1');
  const commands = commandsIn(all);
  expect(commands, all).not.toEqual([]);
  for (const command of commands) expect((await shell(command)).exitCode, command).toBeLessThanOrEqual(EXIT.invalid);
});

test('list explains the adapter that new has written', async () => {
  await hearsay('new system service');
  expect(await hearsay('list ./service.mjs')).toEqual({
    exitCode: EXIT.ok,
    all: expect.stringContaining('convergence'),
  });
});

test('a message names the files of the package where they are', async () => {
  writeFiles(cwd, { 'broken.json': '{' });
  const { all } = await hearsay('benchmark --cases ./broken.json');
  expect(existsSync(join(cwd, /see the files in (\S+)/.exec(all)?.[1] ?? 'none')), all).toBe(true);
});

test('names its version through npx, and in every result', async () => {
  expect((await shell('npx --no -- hearsay --version')).all).toBe(manifest.version);
  await hearsay('test --file .. --out versions');
  const formats = ['report.html', 'junit.xml', 'summary.md', 'metrics.prom'];
  const files = ['.', 'short', 'short/run-1'].flatMap((dir) => formats.map((name) => join(dir, name)));
  files.push('suite.json', 'short/summary.json', 'short/run-1/verdict.json');
  expect(files.filter((file) => !readFileSync(join(cwd, 'versions', file), 'utf8').includes(manifest.version))).toEqual(
    [],
  );
});
