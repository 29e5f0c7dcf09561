import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { flagsOf } from './calibration.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-convergence-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

let count = 0;
function nemesis(slo: string, ...flags: string[]) {
  const path = join(root, String(count++));
  writeFileSync(`${path}.yaml`, slo);
  return callCli('nemesis', ...flags, '--slo', `${path}.yaml`, '--out', path);
}
const store = (repairAtMs: number, ...flags: string[]): string[] =>
  flagsOf({ protocol: 'exact-store', settings: { repairAtMs }, flags: ['--partition', ...flags] });

test('an SLO on convergence applies to a membership protocol', async () => {
  const flags = ['--cluster', 'sim', '--protocol', 'swim', '--partition', '--seed', 'x', '--runs', '3'];
  const { code } = await nemesis('convergence_ms.max: "< 1ms"\nbytes_per_member_second: "< 20 kB/s"', ...flags);
  expect(code).toBe(3);
});

test('convergence counts from the end of the partition, unless the scope is the load', async () => {
  expect((await nemesis('convergence_ms.max: "< 1s"', ...store(19_000))).code).toBe(3);
  expect((await nemesis('convergence_ms.max: "< 1s"', ...store(14_100))).code).toBe(0);
  expect((await nemesis('after:load/convergence_ms.max: "< 1s"', ...store(19_000))).code).toBe(0);
});

test('a partition that begins before convergence leaves the sample between two bounds', async () => {
  // Partitions last from 4 s to 7 s and from 14 s to 17 s; the repair takes effect at 18.205 s.
  const flags = store(18_000, '--fault-every', '10s', '--fault-for', '3s', '--json');
  const { code, stdout } = await nemesis('convergence_ms.max: "< 10s"', ...flags);
  const { low, high } = readMetric(JSON.parse(stdout), 'after:partition/convergence_ms.max') ?? {};
  expect([code, low, Math.floor(high ?? 0)]).toEqual([2, 7000, 11_205]);
});
