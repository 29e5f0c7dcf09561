/** Three relays that take 20 ms for each message from a peer carry 1000 / 20 × 3 / 2 = 75 broadcasts a second. */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-backlog-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const slo = join(directory, 'slo.yaml');
writeFileSync(slo, 'broadcast_all_ms.p99: "< 10s"');
const RELAY = ['--system', fileURLToPath(new URL('adapter.mjs', import.meta.url)), '--set', 'relay.paceMs=20'];

async function runAt(rate: string): Promise<RunVerdict> {
  const load = ['--workload', 'broadcast', '--rate', rate, '--seed', '1', '--slo', slo];
  const { stdout, stderr } = await callCli(
    'nemesis',
    ...RELAY,
    ...load,
    '--json',
    '--out',
    mkdtempSync(join(directory, 'run-')),
  );
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout);
}

describe.skipIf(await whySystemCannotRun('node', 'install Node.js')).concurrent('a relay', () => {
  it('above its limit has a backlog, carries its limit, and meets no SLO on latency', async (context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    const { verdict, exitCode, backlog, metrics, stalledMs } = await runAt('100/s');
    skipIfOverloaded(stalledMs !== undefined || backlog?.limit === 'host');
    expect(backlog).toMatchObject({ limit: 'service', stage: 'propagation', workload: 'broadcast' });
    expect(metrics.offered_per_second).toBeCloseTo(100, 0);
    expect(Math.abs(Number(metrics.carried_per_second) / 75 - 1)).toBeLessThan(0.05);
    expect([verdict, exitCode]).toEqual(['valid', EXIT.unknown]);
  });

  it('below its limit carries what is offered', async (context) => {
    const { expect } = context;
    const skipIfOverloaded = watchHostLoad(context);
    const { exitCode, backlog, metrics, stalledMs } = await runAt('60/s');
    skipIfOverloaded(stalledMs !== undefined);
    expect([exitCode, backlog, metrics.carried_share]).toEqual([EXIT.ok, undefined, 1]);
    expect(metrics.carried_per_second).toBeCloseTo(60, 0);
  });
});
