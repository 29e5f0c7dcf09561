import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { commit, enterProject, git, protocolWithFanout } from '../../app/subjects/project.testkit.ts';
import { readSection, readSuite } from '../../gates/suite/file/read-suite.ts';
import { runSuite } from '../../gates/suite/run-suite.ts';
import { callCli } from '../call-cli.testkit.ts';

const read = (path: string): string => readFileSync(path, 'utf8');
const init = (flags = '') => callCli('init', ...flags.split(' ').filter(Boolean));

test('the written file passes with other seeds, and results stay out of git', { tags: ['slow'] }, async () => {
  const root = enterProject({});
  commit(root);
  expect(await init('--protocol swim --members 4 --runs 3 --seed 1')).toMatchObject({ code: 0 });
  expect(
    readSuite()
      .scenarios.filter(({ slos }) => slos.length > 0)
      .map(({ name }) => name),
  ).toEqual(['steady', 'partition', 'crash']);
  expect(readSuite().scenarios.at(-1)).toMatchObject({ name: 'upgrade', slos: [], expect: [] });
  expect(readSuite().timeLimitMs).toBe(600_000);
  expect(readSection('capacity').options).toHaveProperty('members');
  const quiet = { log: () => undefined, onRun: () => undefined };
  expect(await runSuite(readSuite(), { seed: '2', ...quiet })).toMatchObject({ exitCode: 0 });
  expect(git(root, 'ls-files', '--others', '--exclude-standard').split('\n')).toEqual([
    '.github/workflows/hearsay.yml',
    'hearsay.yaml',
    'runs/.gitignore',
  ]);
});

test('an existing file is measured and left alone, and its failure is proposed for review', async () => {
  const text = 'cluster: sim\nmembers: 4\nscenarios: { split: { protocol: textbook/swim, partition: true } }\n';
  enterProject({ 'hearsay.yaml': text });
  const { stdout } = await init('--runs 3 --seed 1 --parallel 2');
  expect(await init('--protocol swim')).toMatchObject({ code: 64 });
  expect(read('hearsay.yaml')).toBe(text);
  const [, page = ''] =
    /Failures that the runs met\n {2}split: .*?\(convergence\).*?report {2}(\S+)/s.exec(stdout) ?? [];
  expect(read(page)).toContain('INVALID');
  const own = read(/^report: (\S+)/m.exec(stdout)?.[1] ?? '');
  expect(own).toMatch(/"word">VALID<.*this is no gate; exit code 0.*Accepted.*split: views did not converge/s);
  expect(stdout).toMatch(/^created: .*marked REVIEW.*split: convergence/ms);
  const {
    scenarios: [scenario],
    timeLimitMs,
  } = readSuite(/cp (\S+)/.exec(stdout)?.[1]);
  expect([timeLimitMs, scenario?.options.parallel]).toEqual([600_000, 2]);
  expect(scenario?.expect).toContainEqual(
    expect.objectContaining({ property: 'convergence', reason: expect.stringMatching(/^REVIEW/) }),
  );
});

test('an existing file is offered what it lacks, keeps its bytes, and passes with the offer', {
  tags: ['slow'],
}, async () => {
  const text =
    '\ufeffprotocol:  swim # ours\r\ncluster: sim\r\nmembers: 3\r\nslo: { convergence_ms.max: "< 1ms" }\r\nscenarios:\r\n    Bridge: { slo: false }\r\n';
  enterProject({ 'hearsay.yaml': text });
  const { stdout, code } = await init('--runs 3 --seed 1');
  expect([code, read('hearsay.yaml')]).toEqual([0, text]);
  const [extended = ''] = /\S+extended\.yaml/.exec(stdout) ?? [];
  expect(read(extended).slice(0, text.length)).toBe(text);
  const suite = readSuite(extended);
  expect(suite.scenarios.map(({ name }) => name)).toEqual([
    'Bridge',
    'repeated-partition',
    'repeated-crash',
    'second-fault',
    'join-leave',
    'upgrade',
  ]);
  expect(await runSuite(suite, { seed: '2', log: () => undefined, onRun: () => undefined })).toMatchObject({
    exitCode: 0,
  });
});

test.each(['', '--image registry', '--binary ./bin/server'])('init %s first writes only an adapter', async (flags) => {
  const root = enterProject({ 'package.json': '\ufeff{ "scripts": { "start": "node lib/run.js" } }' });
  const { code, stdout } = await init(flags);
  expect(code).toBe(0);
  expect(stdout.trim().endsWith(`init ${flags}`.trim())).toBe(true);
  expect(existsSync('hearsay.yaml')).toBe(false);
  const { default: adapter } = await import(`${root}/hearsay/adapter.mjs`);
  expect(adapter.command({ name: 'n1', address: '', others: [] }).args).toEqual(flags ? [] : [`${root}/lib/run.js`]);
});

test('a project in a subdirectory is built first, and gets a workflow at the root', async () => {
  commit(enterProject({ 'package-lock.json': '{}', 'apps/a/source.mjs': protocolWithFanout(3) }));
  process.chdir('apps/a');
  const result = await callCli(
    'init',
    '--protocol',
    './built.mjs',
    '--build',
    'cp source.mjs built.mjs',
    '--no-measure',
  );
  expect(result).toMatchObject({ code: 0 });
  expect(parse(read('hearsay.yaml'))).toMatchObject({
    timeLimit: '10m',
    protocol: './built.mjs',
    build: 'cp source.mjs built.mjs',
  });
  const {
    defaults,
    steps,
    'timeout-minutes': minutes,
  } = parse(read('../../.github/workflows/hearsay-apps-a.yml')).jobs.scenario;
  expect(minutes).toBe(60);
  expect(defaults.run['working-directory']).toBe('apps/a');
  expect(steps).toContainEqual({ run: 'npm ci', 'working-directory': '.' });
});

test('an existing workflow is kept', async () => {
  enterProject({ '.github/workflows/hearsay.yml': 'ours' });
  expect(await init('--protocol swim --no-measure')).toMatchObject({ code: 0 });
  expect(read('.github/workflows/hearsay.yml')).toBe('ours');
});

test.each([
  '',
  '--system sref',
  '--system serf --protocol swim',
  '--protocol swim --runs 2',
  '--protocol swim --set swim.no=1',
  '--protocol swim --no-measure',
])('init %s leaves nothing behind if it fails', async (flags) => {
  enterProject({ '.github': 'not a directory' });
  expect(await init(flags)).toMatchObject({ code: 64 });
  expect(readdirSync('.')).toEqual(['.github']);
});
