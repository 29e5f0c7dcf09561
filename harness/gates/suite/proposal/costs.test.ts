import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { expect, it } from 'vitest';
import { ownCpuMs } from '../../../host/process-stat.ts';
import { clustersAtOnce, overheadCores } from './costs.ts';
import type { MeasuredScenario } from './propose.ts';

/** Three members use 0.02 cores each. */
const own = {
  runs: [{ metrics: { cpu_cores: 0.02 } }],
  plan: { members: ['n1', 'n2', 'n3'] },
} as unknown as MeasuredScenario;

it('counts the CPU time that the members did not use against each cluster', () => {
  const overhead = overheadCores(25_000, [{ own, wallMs: 100_000 }]);
  expect(overhead).toBeCloseTo(0.19);
  expect(clustersAtOnce(own, Infinity, overhead)).toBeCloseTo((0.75 * availableParallelism()) / 0.25);
});

it('assumes some overhead for runs that were reused, and so took no CPU time', () => {
  expect(overheadCores(0, [{ own, wallMs: 100_000 }])).toBe(0.045);
});

it.runIf(process.platform === 'linux')('measures the CPU time of child processes too', () => {
  const beforeMs = ownCpuMs();
  spawnSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 300_000);']);
  expect(ownCpuMs() - beforeMs).toBeGreaterThanOrEqual(280);
});
