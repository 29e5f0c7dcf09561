/** SLOs as a user writes them, from the command to its exit code and files. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { SloResult } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { resolveCall } from '../../library/resolve-options.ts';
import { prepareRun } from '../../library/run.ts';
import { FILES } from '../../run/store/store.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-slos-'));
afterAll(() => rmSync(root, { recursive: true }));

function write(name: string, content: object) {
  const dir = mkdtempSync(join(root, 'case-'));
  writeFileSync(join(dir, name), JSON.stringify(content));
  return { file: join(dir, name), out: join(dir, 'out') };
}

async function runScenario(scenario: object, ...flags: string[]) {
  const { file, out } = write('hearsay.yaml', {
    protocol: 'swim',
    cluster: 'sim',
    members: 4,
    scenarios: { a: scenario },
  });
  const result = await callCli('test', '--file', file, '--out', out, '--seed', '1', ...flags);
  return { ...result, dir: join(out, 'a'), read: (name: string) => readFileSync(join(out, 'a', name), 'utf8') };
}

const statusesIn = (json: string) =>
  JSON.parse(json).slos.map(({ threshold, status }: SloResult) => [threshold, status]);

it('several thresholds of one metric are judged and shown separately, also from the stored runs', async () => {
  const tiers = ['< 1m30s', '< 1ms', '< 2ms in 1 of 2 runs', '< 1m over all runs'];
  const steps = [{ kill: 'one' }, { sleep: '0s' }, { until: 'detected' }, 'heal', 'check'];
  const { code, stdout, dir, read } = await runScenario({ steps, runs: 2, slo: { 'detection_ms.max': tiers } });
  const expected = tiers.map((tier, index) => [tier, ['met', 'missed', 'missed', 'met'][index]]);
  expect(code).toBe(EXIT.slo);
  expect(statusesIn(read('summary.json'))).toEqual(expected);
  expect(stdout).toMatch(/< 1 ms.*< 2 ms/s);
  expect(read(FILES.junit).match(/<testcase [^>]*detection_ms\.max/g)).toHaveLength(4);
  const series = read(FILES.openMetrics).match(/^\S*slo_met.*/gm) ?? [];
  expect(series.map((line) => line.at(-1))).toEqual(['1', '0', '0', '1']);
  expect(new Set(series.map((line) => line.slice(0, -1))).size).toBe(4);
  expect(statusesIn((await callCli('check', join(dir, 'run-1'), '--json')).stdout)).toEqual(expected);
});

it('an SLO after a step is missed although the mean of the whole run meets its threshold', async () => {
  const steps = [{ sleep: '10s' }, { partition: 'all', as: 'cut' }, { sleep: '3s' }];
  const [whole, after] = ['received_bytes_per_member_second', 'after:cut/received_bytes_per_member_second'];
  const { code, read } = await runScenario({ steps, runs: 1, slo: { [whole]: '> 100', [after]: '> 100' } });
  expect([code, statusesIn(read('summary.json'))]).toEqual([
    EXIT.slo,
    [
      ['> 100', 'met'],
      ['> 100', 'missed'],
    ],
  ]);
});

it.each([[[]], [['--list']]])('test %j refuses an SLO that its scenario cannot measure', async (flags) => {
  const { code, stderr } = await runScenario(
    { slo: { 'detection_ms.max': '< 5s', bytes_per_member_second: '> 0' } },
    ...flags,
  );
  expect([code, stderr]).toEqual([EXIT.usage, expect.stringContaining('detection_ms.max')]);
});

it.each<[string, object, boolean]>([
  ['one SLO for other plans', { 'detection_ms.max': '< 5s', bytes_per_member_second: '< 1MB' }, false],
  ['only SLOs for other plans', { 'detection_ms.max': '< 5s' }, true],
  ['what the simulator cannot measure', { memory_bytes: '< 1GB', bytes_per_member_second: '< 1MB' }, true],
  ['a step that does not exist', { 'after:grown/operation_ms.max': '< 1s', bytes_per_member_second: '< 1MB' }, true],
])('an SLO file with %s is refused alike by nemesis and the library', async (_, slos, isRefused) => {
  const { file, out } = write('slo.yaml', slos);
  const { code } = await callCli(
    'nemesis',
    '--protocol',
    'swim',
    '--cluster',
    'sim',
    '--time',
    '2s',
    '--slo',
    file,
    '--out',
    out,
  );
  const options = { protocol: 'swim', cluster: 'sim', slo: file } as const;
  const prepared = resolveCall({ kind: 'run', options, adapter: undefined }, undefined).then(prepareRun);
  expect([
    code,
    await prepared.then(
      () => false,
      () => true,
    ),
  ]).toEqual([isRefused ? EXIT.usage : EXIT.ok, isRefused]);
});

it('a run replays with its own SLO file, although one of them is for another scenario', async () => {
  const scenarios = { a: { time: '2s' }, b: { steps: [{ add: 1, as: 'grown' }, { sleep: '2s' }] } };
  const slo = { bytes_per_member_second: '< 1MB', 'after:grown/bytes_per_member_second': '< 1MB' };
  const { file, out } = write('hearsay.yaml', { protocol: 'swim', cluster: 'sim', runs: 1, slo, scenarios });
  expect((await callCli('test', 'a', '--file', file, '--out', out)).code).toBe(EXIT.ok);
  const stored = ['--plan', join(out, 'a/run-1', FILES.plan), '--slo', join(out, 'a/run-1', FILES.slo)];
  expect((await callCli('nemesis', ...stored, '--cluster', 'sim', '--out', join(out, 'again'))).code).toBe(EXIT.ok);
});
