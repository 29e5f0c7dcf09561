/** A gate whose two sides ran the same build has not tested the change. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { commit, enterProject, protocolWithFanout, writeFiles } from '../../app/subjects/project.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { lastLine } from '../../cli/wording.testkit.ts';
import { jsonIn } from './projects.testkit.ts';

const FILE =
  'protocol: ./out/protocol.mjs\ncluster: sim\nmembers: 3\ntime: 3s\nruns: 4\ntimeLimit: 10m\nslo: slo.yaml\n';
const ONE = 'scenarios: { steady: {} }\n';
const SLO = 'bytes_per_member_second: "< 1 MB/s"\n';
const CACHED = 'build: cp "$APP_CACHE/protocol.mjs" out\n';
const AGAINST = ['--against', 'HEAD', '--seed', '1'];

/** `out/` is committed, and nothing builds it. */
function change(keys: string, changes: Readonly<Record<string, string>>): void {
  const sources = { 'protocol.mjs': protocolWithFanout(5), 'out/protocol.mjs': protocolWithFanout(5) };
  const others = { 'README.md': '', 'src/docs/api.go': '', 'src/gossip_test.go': '', '.github/workflows/ci.yml': '' };
  const own = { 'hearsay.yaml': FILE + keys, 'slo.yaml': SLO, 'other.mjs': protocolWithFanout(5) };
  enterProject({});
  commit('work', { ...sources, ...others, ...own, '.gitignore': 'results*\nruns\n' });
  process.chdir('work');
  writeFiles('.', changes);
}

test.each([
  ['no build', ONE],
  ['a cache that ignores the sources', CACHED + ONE],
])('with %s, the result is unknown in every format', async (_, keys) => {
  vi.stubEnv('APP_CACHE', enterProject({ 'protocol.mjs': protocolWithFanout(5) }));
  onTestFinished(() => void vi.unstubAllEnvs());
  change(keys, {
    'protocol.mjs': protocolWithFanout(15),
    'README.md': 'more',
  });
  const { code, stdout } = await callCli('test', ...AGAINST, '--out', 'results');
  expect([code, lastLine(stdout)]).toEqual([2, expect.stringMatching(/^unknown: .*same build/)]);
  expect(jsonIn('results/suite.json')).toMatchObject({ exitCode: 2, missedChanges: ['protocol.mjs'] });
  expect(readFileSync('results/summary.md', 'utf8')).toContain('noEffect');
  expect(readFileSync('results/junit.xml', 'utf8')).toMatch(/<(error|failure) .*same build/);
  expect((await callCli('test', ...AGAINST, '--combine', 'results', '--out', 'results-2')).code).toBe(2);
});

test.each<[string, string, Record<string, string>]>([
  [
    'documents, tests and CI files',
    '',
    { 'README.md': '1', 'src/gossip_test.go': '1', '.github/workflows/ci.yml': '1' },
  ],
  [
    'the files of the gate',
    'noEffect: []\n',
    { 'slo.yaml': `${SLO}\n`, 'hearsay.yaml': `${FILE}noEffect: []\n${ONE}\n` },
  ],
  ['a listed directory', 'noEffect: ./src\n', { 'src/docs/api.go': '1' }],
])('a change to %s passes, with nothing to compare', async (_, keys, changes) => {
  change(keys + ONE, changes);
  const { code, stdout } = await callCli('test', ...AGAINST);
  expect([code, lastLine(stdout)]).toEqual([0, expect.stringContaining('nothing to compare')]);
});

test.each([
  ['', 'src/docs/api.go'],
  ['noEffect: [src/]\n', 'README.md'],
  ['noEffect: ["*.go", "!gossip_test.go"]\n', 'src/gossip_test.go'],
])('with %j, a change to %s must change the build', async (keys, name) => {
  change(keys + ONE, { [name]: 'more' });
  expect((await callCli('test', ...AGAINST)).code).toBe(2);
});

test('a changed setting does not hide a stale build', async () => {
  const scenarios = (fanout: number) => `scenarios: { steady: {}, wide: { set: { my-protocol.fanout: ${fanout} } } }\n`;
  change(scenarios(6), { 'hearsay.yaml': FILE + scenarios(7) });
  expect((await callCli('test', 'steady', ...AGAINST)).code).toBe(0);
  writeFiles('.', { 'protocol.mjs': protocolWithFanout(15) });
  expect((await callCli('test', 'steady', ...AGAINST)).code).toBe(2);
});

test.each([
  ['is absent', {}],
  ['is new', { 'added.mjs': protocolWithFanout(6) }],
])('one scenario passes alone if the subject of another %s', async (_, files) => {
  change('scenarios: { steady: {}, other: { protocol: ./added.mjs } }\n', files);
  expect((await callCli('test', 'steady', ...AGAINST)).code).toBe(0);
});

test('one scenario passes alone if the change is to the subject of another', async () => {
  change('scenarios: { steady: {}, other: { protocol: ./other.mjs } }\n', { 'other.mjs': protocolWithFanout(6) });
  expect((await callCli('test', 'steady', ...AGAINST)).code).toBe(0);
});
