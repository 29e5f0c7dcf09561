/** An adapter that blocks hides no latency, and is not taken for a stall of the host. */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { ROOT } from '../../clusters/common/context.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-blocking-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Runs the relay with an adapter whose `hook` executes `code` once, early in the load. */
async function runWith(hook: string, code: string) {
  const directory = mkdtempSync(join(root, 'run-'));
  const [adapter, slo, out] = [join(directory, 'adapter.mjs'), join(directory, 'slo.yaml'), join(directory, 'out')];
  writeFileSync(slo, 'operation_ms.p90: "< 1s"');
  writeFileSync(
    adapter,
    `import { execFileSync, spawn } from 'node:child_process';
    import relay from ${JSON.stringify(join(ROOT, 'harness/test/load/adapter.mjs'))};
    const { wait } = Atomics;
    let [operations, isDone] = [0, false];
    export default { ...relay, connect(member) {
      const client = relay.connect(member);
      const counting = { ...client, operate: (...args) => (operations++, client.operate(...args)) };
      return Object.freeze({ ...counting, async ${hook}(...args) {
        if (operations > 10 && !isDone) { isDone = true; ${code} }
        return counting.${hook}(...args);
      } });
    } };`,
  );
  const load = ['--workload', 'broadcast', '--rate', '20/s', '--time', '6s', '--seed', '1'];
  const { stdout, stderr } = await callCli(
    'nemesis',
    '--system',
    adapter,
    ...load,
    '--slo',
    slo,
    '--json',
    '--out',
    out,
  );
  if (stdout === '') throw new Error(stderr);
  const lines = readHistoryLines(out);
  const longestMs = (type: 'traffic' | 'lateness'): number =>
    Math.max(0, ...lines.map((line) => (line.type === type && line.lateMs) || 0));
  return { ...(JSON.parse(stdout) as RunVerdict), driverMs: longestMs('traffic'), controllerMs: longestMs('lateness') };
}

const SLEEP = "execFileSync('sleep', ['2.5'])";

describe.skipIf(await whySystemCannotRun('node', 'install Node.js'))('an adapter', () => {
  it.for([
    ['in operate()', 'operate', SLEEP, 'operate'],
    ['in view()', 'view', SLEEP, 'view'],
    ['after an await', 'view', `await client.view(); ${SLEEP}`, 'execFileSync'],
    ['in unknown code', 'view', 'await 0; wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500)', undefined],
  ] as const)('that blocks %s leaves a latency SLO unknown', async ([, hook, code, call], { skip }) => {
    const run = await runWith(hook, code);
    skip(run.controllerMs > 500, OVERLOADED);
    expect([run.exitCode, run.slos[0]?.status]).toEqual([EXIT.unknown, 'unknown']);
    expect(run.fromPlan?.lag).toEqual({ by: 'adapter', call });
    expect(run.driverMs).toBeLessThan(2000);
  });

  it('is not blamed if the driver is stopped during its call', async () => {
    const stop = "spawn('sh', ['-c', 'sleep 3; kill -CONT $PPID']); process.kill(process.pid, 'SIGSTOP')";
    const run = await runWith('view', stop);
    expect([run.fromPlan?.lag.by, run.isOverloaded]).toEqual(['host', true]);
  });
});
