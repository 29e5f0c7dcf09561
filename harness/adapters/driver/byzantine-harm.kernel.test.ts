// @module-tag slow
/** Byzantine members harm etcd and Redis, which tolerate none. The same plans without them are valid. */
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { SystemTestRunner } from './system-runs.testkit.ts';

const ETCD = fileURLToPath(new URL('../../../examples/systems/etcd.mjs', import.meta.url));
const noEtcd = await whySystemCannotRun('etcd', 'apt-get install etcd-server');
const noRedis = await whySystemCannotRun('redis-server', 'apt-get install redis-server');

async function runnerOf(...common: readonly string[]) {
  const runs = await SystemTestRunner.create();
  onTestFinished(() => runs.end());
  return (...flags: readonly string[]) => runs.run(...common, '--time', '14s', ...flags);
}

it.skipIf(noEtcd !== undefined)('one twin across a partition splits etcd', async () => {
  const run = await runnerOf('--system', ETCD, '--members', '3', '--rate', '30', '--partition');
  const { verdict, verdictOf } = await run('--byzantine', 'n1:twin');
  expect(verdictOf('fault-effect')).toBe('valid');
  expect(['convergence', 'final-availability', 'no-crash'].map(verdictOf)).toContain('invalid');
  expect(verdict.byzantine?.processes.find(({ name }) => name === 'n1-twin')?.acknowledged).toBeGreaterThan(0);
  expect((await run()).verdict.verdict).toBe('valid');
});

it.skipIf(noRedis !== undefined)("Redis loses the writes of a master's twin, and recovers", async () => {
  const run = await runnerOf('--system', 'redis', '--profile', 'quick', '--rate', '50');
  const { verdict } = await run('--byzantine', 'n1:twin');
  expect(verdict.verdict).toBe('valid');
  expect(verdict.byzantine?.processes.find(({ name }) => name === 'n1-twin')?.lost).toBeGreaterThan(0);
  expect((await run('--byzantine', 'n1:twin', '--strict')).verdictOf('lost-writes')).toBe('invalid');
  expect((await run('--strict')).verdict.verdict).toBe('valid');
});
