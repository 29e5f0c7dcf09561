/**
 * SLOs on membership: what never completed misses them, and a partition or a pause is not held against the failure
 * detector.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { planOf } from '../e2e/scenario.testkit.ts';
import { flagsOf } from './calibration.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-membership-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const detector = (settings: Record<string, number>, ...flags: string[]): string[] =>
  flagsOf({ protocol: 'exact-detector', settings, flags });

async function run(name: string, flags: readonly string[], slos: Record<string, string>) {
  const [out, sloFile] = [join(root, name), join(root, `${name}.yaml`)];
  writeFileSync(sloFile, JSON.stringify(slos));
  const { stdout } = await callCli('nemesis', ...flags, '--slo', sloFile, '--out', out);
  const verdict: RunVerdict = JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8'));
  return { stdout, verdict, exitCode: verdict.exitCode, statuses: verdict.slos.map(({ status }) => status) };
}

it('partition recovery waits for suspicions', async () => {
  const flags = ['--cluster', 'sim', '--protocol', 'akka', '--partition', '--seed', 'x'];
  expect(await run('6', flags, { 'merge_ms.max': '< 1ms' })).toMatchObject({ exitCode: 3, statuses: ['missed'] });
});

it('observers that never detect a crash count in every statistic', async () => {
  const slos = Object.fromEntries(['p50', 'p95', 'mean'].map((statistic) => [`detection_ms.${statistic}`, '< 4s']));
  const result = await run('10', detector({ blind: 3 }, '--kill', 'n2'), { ...slos, 'detection_ms.max': '< 15s' });
  expect(result).toMatchObject({ exitCode: 3, statuses: ['missed', 'missed', 'missed', 'unknown'] });
});

it('a crash that nobody detects misses the SLO on first detection', async () => {
  const result = await run('11', detector({ blind: 5 }, '--kill', 'n2'), { 'first_detection_ms.max': '< 4s' });
  expect(result).toMatchObject({ exitCode: 3, statuses: ['missed'] });
});

it('a mistake that is never refuted misses the SLO on refutation', async () => {
  const { statuses } = await run('12', detector({ mistakeAtMs: 5000 }), { 'refutation_ms.max': '< 1s' });
  expect(statuses).toEqual(['missed']);
});

it('a partition is no mistake', async () => {
  const result = await run('19', detector({}, '--partition', '--verbose'), { false_deaths_per_member_hour: '< 1/h' });
  expect(result).toMatchObject({ exitCode: 0, statuses: ['met'] });
  expect(result.verdict.members).toMatchObject({ falsePositives: 0, connectedDeaths: 0, separatedDeaths: 12 });
  expect(result.stdout.replace(/\s+/g, ' ')).toContain(
    'False positives: 0. Members marked each other dead 12 times because of a partition, which is not a false positive',
  );
});

it('a mistake that four observers share is one', async () => {
  const flags = detector({ mistakeAtMs: 5000, mistakeForMs: 2000 });
  const { verdict, stdout } = await run('25', flags, { 'refutation_ms.max': '< 3s' });
  expect(verdict.members).toMatchObject({ falsePositives: 1, connectedDeaths: 4, separatedDeaths: 0 });
  expect(stdout).toContain('wrongly marked dead (1 false positive)');
});

it('case f: paused observers are left out of detection', async () => {
  const faults = [
    { id: 'pause-1', type: 'pause', targets: ['n2', 'n3', 'n4'], atMs: 4000, untilMs: 24_000 },
    { id: 'kill-1', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 5000, untilMs: 28_000 },
  ];
  const plan = join(root, 'paused.json');
  writeFileSync(plan, JSON.stringify({ ...planOf('1', {}, { nodes: 5, protocols: ['swim'] }), faults }));
  const { verdict, statuses } = await run('f', ['--cluster', 'sim', '--plan', plan], { 'detection_ms.max': '< 10s' });
  expect(statuses).toEqual(['met']);
  expect(readMetric(verdict, 'detection_ms.count')?.value).toBe(1);
});

it('the screen names a partition that some members did not notice', async () => {
  const { stdout } = await run('blind', detector({ blind: 2 }, '--partition', 'n2'), { 'merge_ms.max': '< 1s' });
  expect(stdout.replace(/\s+/g, ' ')).toMatch(
    /did not notice a partition of .*n4 still listed n2 as alive \(2 of 8 views/,
  );
});
