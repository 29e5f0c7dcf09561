/** The comparison of logs, from a program's stderr to each command's result. */
// @module-tag slow
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';
import { commit, enterProject } from '../../../harness/app/subjects/project.testkit.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import type { Compare } from '../../../harness/library/types.ts';

const { compare }: { compare: Compare } = createRequire(import.meta.url)('../../../entry/index.cjs');
const PROGRAM = readFileSync(new URL('../../../examples/nodes/broadcast-once.mjs', import.meta.url), 'utf8');
const logging = (...lines: string[]): string =>
  PROGRAM.replace('me = node_id;', `$& console.error(${JSON.stringify(lines.join('\n'))});`);
const FILE = 'program: ./node.mjs\ncluster: sim\nmembers: 2\ntime: 1s\nscenarios: { a: {} }\n';
const GATE = ['--against', 'HEAD', '--seed', '1'];
const ERROR = 'ERROR the clean-up task has ended: TypeError: no entry for n2';

function enterChanged(...lines: string[]): void {
  const old = logging('ERROR lost contact with n2');
  commit(enterProject({ 'hearsay.yaml': FILE, 'node.mjs': old, '.gitignore': 'out*\nruns\n' }));
  writeFileSync('node.mjs', logging(...lines));
}

it('fails and quotes a new stack trace beside a rewording, until the file accepts it', async () => {
  enterChanged('ERROR peer n2 was unreachable', ERROR, '    at clean (/a/node.mjs:1:2)');
  const flags = [...GATE, '--runs', '6'];
  const failure = { code: 3, stdout: expect.stringContaining(`| ${ERROR}`) };
  expect(await callCli('test', ...flags, '--out', 'out')).toMatchObject(failure);
  expect(await callCli('test', ...flags, '--combine', 'out')).toMatchObject(failure);
  const sides = ['out/a/before', 'out/a/after'] as const;
  expect((await compare(...sides)).logs).toMatchObject([{ status: 'regression' }, { status: 'reworded' }]);

  // An older summary has no messages, and its runs may or may not have their logs.
  const path = `${sides[0]}/summary.json`;
  const summary = JSON.parse(readFileSync(path, 'utf8'), (key, value) => (key === 'logs' ? undefined : value));
  writeFileSync(path, JSON.stringify(summary));
  expect(await callCli('compare', ...sides)).toMatchObject(failure);
  for (const run of readdirSync(sides[0]).filter((name) => name.startsWith('run-')))
    rmSync(`${sides[0]}/${run}/members`, { recursive: true });
  expect(await callCli('compare', ...sides)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('logs not compared'),
  });

  appendFileSync('hearsay.yaml', 'acceptLogs: { clean-up task has ended: it is restarted }\n');
  expect((await callCli('test', ...flags, '--out', 'out2')).code).toBe(0);
  expect((await callCli('test', ...flags, '--combine', 'out2')).code).toBe(0);
});

it('says that the runs are too few before the first of them', async () => {
  enterChanged();
  const { stderr } = await callCli('test', ...GATE, '--runs', '3', '--max-runs', '3', '--verbose');
  expect(stderr.slice(0, stderr.search(/run 1\b/))).toContain('too few runs to detect a regression');
  expect(stderr).toMatch(/run 1\b/);
});
