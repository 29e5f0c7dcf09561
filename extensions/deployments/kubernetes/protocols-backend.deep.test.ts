/** The fake kubectl runs the pods of two nodes as local processes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeEach, expect, test } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { readHistoryLines } from '../../../harness/cli/command-run.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { kubeconfigOf } from './fake-kubectl.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-pods-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** A custom protocol, which must be shipped to the pods too. */
const EXAMPLE = join(dirname(programPath('cli.js')), '../examples/my-protocol.mjs');

const KUBECTL = `#!${process.execPath}
const { appendFileSync, mkdirSync, readFileSync, writeFileSync } = require('node:fs');
const { spawnSync } = require('node:child_process');
const [verb, ...words] = process.argv.slice(2).filter((word) => !/^--[a-z-]+=/.test(word));
const namespace = process.argv.find((word) => word.startsWith('--namespace='))?.split('=')[1];
const say = (answer) => console.log(JSON.stringify(answer));
appendFileSync('calls', [namespace, verb, words[0]].join(' ') + '\\n');
const node = (name, type) => ({ metadata: { name }, spec: {}, status: { conditions: [{ type, status: 'True' }] } });
const fileOf = (name) => name + '/pod.json';
if (verb === 'config') say(${JSON.stringify(kubeconfigOf())});
else if (verb === 'create') {
  const pod = JSON.parse(readFileSync(0, 'utf8'));
  mkdirSync(pod.metadata.name);
  writeFileSync(fileOf(pod.metadata.name), JSON.stringify(pod.spec));
} else if (verb === 'get' && words[0] === 'nodes') say({ items: [node('a', 'Ready'), node('b', 'Ready'), node('c', 'DiskPressure')] });
else if (verb === 'get' && words[0] === 'pods') say({ items: [] });
else if (verb === 'get') say({ status: { podIP: '127.0.0.1' } });
else if (verb === 'attach') {
  const name = words.at(-1);
  const [{ command, image }] = JSON.parse(readFileSync(fileOf(name), 'utf8')).containers;
  const old = image === 'node:24' ? ['--import', "data:text/javascript,Object.defineProperty(process, 'version', { value: 'v24.1.0' })"] : [];
  spawnSync(process.execPath, [...old, ...command.slice(1).map((word) => word.replaceAll('$$', () => '$'))], { cwd: name, stdio: 'inherit' });
}
`;

beforeEach(() => {
  writeFileSync(join(dir, 'kubectl'), KUBECTL, { mode: 0o755 });
  writeFileSync(join(dir, 'package.json'), '{}');
  writeFileSync(join(dir, 'calls'), '');
});

const nemesis = (...args: string[]) =>
  execa(process.execPath, [programPath('cli.js'), 'nemesis', ...args], {
    cwd: dir,
    reject: false,
    env: { PATH: `${dir}:${process.env.PATH}` },
  });

test('an image with an older Node.js is refused, and its pods are removed', async () => {
  const { exitCode, stderr } = await nemesis('--cluster', 'kubernetes', '--image', 'node:24', '--protocol', 'swim');
  expect(exitCode, stderr).toBe(EXIT.unavailable);
  expect(stderr).toMatch(/needs Node\.js 26.*v24\.1\.0.*--image node:26-slim/s);
  expect(readFileSync(join(dir, 'calls'), 'utf8')).toContain('hearsay delete pods,configmaps');
});

test('members run in one pod per schedulable node, and faults take effect there', { tags: ['slow'] }, async () => {
  const args = [
    '--cluster',
    'kubernetes',
    '--image',
    'node:26-slim',
    '--protocol',
    `swim,${EXAMPLE}`,
    '--members',
    '5',
    '--time',
    '10s',
    '--out',
    'run',
  ];
  const faults = ['--partition', '--kill', 'one', '--pause', 'one', '--loss', '5%', '--seed', 'k1'];
  const { stdout, stderr } = await nemesis(...args, ...faults);
  const verdict = JSON.parse(readFileSync(join(dir, 'run/verdict.json'), 'utf8')) as RunVerdict;
  expect([verdict.cluster, verdict.properties.filter((one) => one.verdict === 'invalid')], stdout + stderr).toEqual([
    'kubernetes',
    [],
  ]);
  expect(verdict.properties.find(({ name }) => name === 'fault-effect')).toMatchObject({ verdict: 'valid' });
  const measured = readHistoryLines(join(dir, 'run')).flatMap((line) =>
    line.type === 'usage' && line.memoryBytes !== undefined ? line.member : [],
  );
  expect(new Set(measured).size).toBe(process.platform === 'linux' ? 5 : 0);
  const calls = readFileSync(join(dir, 'calls'), 'utf8').trim().split('\n');
  expect(calls.filter((call) => call === 'hearsay attach --stdin')).toHaveLength(2);
  expect(calls.at(-1)).toBe('hearsay delete pods,configmaps');
});
