import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, vi } from 'vitest';
import type { PlannedFault } from '../registry.ts';
import { FaketimeFile, faketimeContent, faketimeEnvironment, findFaketime, TRUE_TIME } from './clock.ts';

const TARGETS = { atMs: 0, untilMs: 1, targets: ['n1'] } as const;
const skew = (skewMs: number): PlannedFault => ({ type: 'clock-skew', id: `s${skewMs}`, ...TARGETS, skewMs });
const drift = (factor: number): PlannedFault => ({ type: 'clock-drift', id: `d${factor}`, ...TARGETS, factor });
const strobe: PlannedFault = { type: 'clock-strobe', id: 'l', ...TARGETS, skewMs: 60_000, everyMs: 20 };

it('writes the sum of all clock faults, and continues a drift when another fault begins', () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-clock-'));
  const file = join(directory, 'clock');
  const content = (): string => readFileSync(file, 'utf8');
  vi.useFakeTimers({ now: 11_000, toFake: ['Date'] });
  try {
    const clock = new FaketimeFile(file, 1000);
    expect(content()).toBe('+0.000000 x1\n');
    clock.set([skew(5000), skew(-200)], 11_000);
    expect(content()).toBe('+4.800000 x1\n');
    clock.set([drift(1.1)], 11_000);
    // libfaketime scales the process's full age of 10 s, which the offset cancels.
    expect(content()).toBe('-1.000000 x1.1\n');
    vi.setSystemTime(21_000);
    // After 10 s of drift the clock has gained 1 s, plus 5 s of skew: 1 + 5 - 0.1 * 20.
    clock.set([drift(1.1), skew(5000)], 21_000);
    expect(content()).toBe('+4.000000 x1.1\n');
    clock.set([], 22_000);
    expect(content()).toBe('+0.000000 x1\n');
  } finally {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  }
});

const library = findFaketime();
if (library === undefined)
  console.warn('SKIPPED: clocks by libfaketime: it is not installed (apt-get install libfaketime)');

/**
 * For each input line, prints the wall clock's error against the monotonic clock, initially 0. Samples both clocks
 * several times and uses the closest pair.
 */
const WATCH = `
function difference() {
  let best = { tookMs: Infinity, ms: 0, ageMs: 0 };
  for (let tries = 0; tries < 50; tries++) {
    const before = performance.now();
    const wallMs = Date.now();
    const tookMs = performance.now() - before;
    if (tookMs < best.tookMs) best = { tookMs, ms: wallMs - before, ageMs: before };
  }
  return best;
}
const base = difference().ms;
require('node:readline').createInterface({ input: process.stdin }).on('line', () => {
  const { ms, ageMs } = difference();
  console.log(JSON.stringify({ errorMs: ms - base, ageMs }));
}).on('close', () => process.exit());`;

it.skipIf(library === undefined)("shifts a process's wall clock without affecting its timers", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-clock-'));
  const file = join(directory, 'clock');
  writeFileSync(file, faketimeContent(TRUE_TIME));
  const clock = new FaketimeFile(file, Date.now());
  const child = spawn(process.execPath, ['-e', WATCH], {
    env: { ...process.env, ...faketimeEnvironment(library ?? '', file) },
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const lines = createInterface({ input: child.stdout });
  const readClock = async (): Promise<{ errorMs: number; ageMs: number }> => {
    const line = once(lines, 'line');
    child.stdin.write('\n');
    return JSON.parse(String((await line)[0])) as { errorMs: number; ageMs: number };
  };
  const expectError = async (errorMs: number): Promise<void> => {
    expect(Math.abs((await readClock()).errorMs - errorMs)).toBeLessThan(50);
  };
  try {
    await expectError(0);
    clock.set([skew(5000)], Date.now());
    await expectError(5000);
    clock.set([drift(3)], Date.now());
    await expect.poll(async () => (await readClock()).errorMs, { timeout: 20_000 }).toBeGreaterThan(1000);
    // The clock gains 2 s per second, so the rate between any two readings is exact.
    const first = await readClock();
    await expect.poll(async () => (await readClock()).ageMs, { timeout: 20_000 }).toBeGreaterThan(first.ageMs + 200);
    const last = await readClock();
    expect((last.errorMs - first.errorMs) / (last.ageMs - first.ageMs)).toBeCloseTo(2, 1);
    clock.set([strobe], Date.now());
    const seen = new Set<number>();
    await expect
      .poll(async () => seen.add(Math.round((await readClock()).errorMs / 60_000)).size, {
        timeout: 20_000,
        interval: 7,
      })
      .toBe(2);
    clock.set([], Date.now());
    await expectError(0);
  } finally {
    clock.close();
    child.stdin.end();
    if (child.exitCode === null) await once(child, 'exit');
    rmSync(directory, { recursive: true });
  }
});
