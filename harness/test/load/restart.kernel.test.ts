/** What a relay's restart costs shows in the metric that is named for it, and in no other. */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-restart-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function runWith(flaw: string) {
  const relay = ['--system', fileURLToPath(new URL('adapter.mjs', import.meta.url)), '--set', `relay.flaw=${flaw}`];
  const plan = ['--workload', 'broadcast', '--host-failure', 'n3', '--time', '30s', '--seed', '1'];
  const { stdout, stderr } = await callCli('nemesis', ...relay, ...plan, '--json', '--out', join(root, flaw));
  expect(stdout, stderr).not.toBe('');
  const verdict: RunVerdict = JSON.parse(stdout);
  return (name: string): number => readMetric(verdict, name)?.high ?? Number.NaN;
}

it.skipIf(await whySystemCannotRun('node', 'install Node.js'))('a host failure of a relay', async () => {
  const [sound, flawed, leaking] = await Promise.all([runWith('none'), runWith('restart'), runWith('memory')]);
  for (const read of [sound, flawed]) {
    expect(read('broadcast_all_ms.p50')).toBeLessThan(Number.POSITIVE_INFINITY);
    // What is sent before the peers have connected again is lost to a running member.
    expect(read('missed_while_down')).toBeGreaterThan(5 * read('missed_deliveries'));
  }
  expect(flawed('return_ms.min')).toBeGreaterThan(2000);
  expect(flawed('convergence_ms.max')).toBeGreaterThan(2000);
  expect(flawed('retained_open_files')).toBeGreaterThan(sound('retained_open_files') + 10);
  expect(flawed('disk_growth_bytes_per_second')).toBeGreaterThan(sound('disk_growth_bytes_per_second') + 30e3);
  expect(leaking('memory_bytes')).toBeGreaterThan(sound('memory_bytes') + 20e6);
});
