/** The benchmark's own values, against reference protocols with flaws of known size. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { recheckStoredRun } from '../../../harness/app/execution/stored-run.ts';
import { isProtocolFile, loadProtocols } from '../../../harness/app/load-custom-protocols.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { flagsOf } from '../../../harness/test/calibration/calibration.testkit.ts';
import type { BenchmarkScenario } from './definitions.ts';
import { FIGURES, summarizeForBenchmark } from './run-figures.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-run-figures-'));
afterAll(() => rmSync(root, { recursive: true }));

let count = 0;
async function figuresOfRun(flags: string[], scenario = {}) {
  const out = join(root, `${count++}`);
  await callCli('nemesis', ...flags, '--out', out);
  const { protocols } = await loadProtocols(flags.filter(isProtocolFile), {});
  const contexts: CheckContext[] = [];
  const onChecked = (context: CheckContext) => contexts.push(context);
  const { verdict } = await recheckStoredRun(out, { partial: false, write: false, slo: null, protocols, onChecked });
  return summarizeForBenchmark(verdict, contexts[0] as CheckContext, scenario as BenchmarkScenario).figures;
}

/** Runs five members of a reference protocol. */
const figuresOf = (protocol: string, settings: Record<string, number>, flags: string[], scenario = {}) =>
  figuresOfRun(flagsOf({ protocol, settings, flags }), scenario);

it('counts one mistake of four observers once, and their entries as not recovered', async () => {
  expect(await figuresOf('exact-detector', { mistakeAtMs: 5000 }, ['--time', '10s'])).toMatchObject({
    [FIGURES.falsePositives]: 1,
    [FIGURES.markedDead]: 1,
    [FIGURES.viewEntries]: 20,
    [FIGURES.aliveEntries]: 16,
  });
});

it('counts a stall beyond the timeout only where stalls are included, and no crash', async () => {
  const countsOf = async (timeoutMs: number, fault: string) => {
    const figures = await figuresOf('exact-detector', { timeoutMs }, ['--time', '10s', fault, 'n2']);
    return [figures[FIGURES.falsePositives], figures[FIGURES.markedDead]];
  };
  expect(await countsOf(20_000, '--pause')).toEqual([0, 0]);
  expect(await countsOf(1000, '--kill')).toEqual([0, 0]);
  const [strict, withStalls] = await countsOf(1000, '--pause');
  expect(strict).toBe(0);
  expect(withStalls).toBe(1);
});

it('times the last view entry from the end of the partition', async () => {
  const figures = await figuresOf('exact-detector', { readmitMs: 2000 }, ['--time', '20s', '--partition']);
  expect([figures[FIGURES.aliveEntries], figures[FIGURES.viewEntries]]).toEqual([20, 20]);
  // The next heartbeat comes within 100 ms.
  expect(figures[FIGURES.lastAliveMs]).toBeGreaterThanOrEqual(2000);
  expect(figures[FIGURES.lastAliveMs]).toBeLessThan(2110);
});

it('measures idle bandwidth with headers, after the warm-up', async () => {
  const scenario = { warmupSeconds: 4, seconds: 10 };
  const figures = await figuresOf('exact-traffic', { firstBeatMs: 1250 }, ['--time', '10s'], scenario);
  // Each second: eight datagrams of 100 bytes, and 3,000 bytes in three TCP segments.
  expect(figures[FIGURES.idle]).toBeCloseTo(8 * (100 + 28) + 3000 + 3 * 52);
});

it('measures the outage in a fault, and not a longer one before it', async () => {
  const outageOf = async (downAtMs: number) => {
    const figures = await figuresOf('exact-store', { downAtMs, downForMs: 2000 }, ['--time', '20s', '--kill', 'n5']);
    expect(figures.write_outage_ms).toBeGreaterThan(1800);
    return figures[FIGURES.outage];
  };
  expect(await outageOf(500)).toBe(0);
  expect(await outageOf(8000)).toBeCloseTo(2000, -2.4);
});

it('counts lost writes that the fault model allows, and reports none only if writes were checked', async () => {
  const load = ['--cluster', 'sim', '--protocol', 'anti-entropy', '--time', '10s', '--seed', 'x'];
  const kept = await figuresOfRun(load);
  expect(kept[FIGURES.lostWrites]).toBe(0);
  expect(kept[FIGURES.checkedWrites]).toBeGreaterThan(0);
  const wiped = await figuresOfRun([...load, '--kill', 'all', '--restart-without-state']);
  expect(wiped[FIGURES.lostWrites]).toBeGreaterThan(0);
  expect(await figuresOf('exact-detector', {}, ['--time', '10s'])).not.toHaveProperty(FIGURES.lostWrites);
});
