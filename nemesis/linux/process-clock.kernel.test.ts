// @module-tag host
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ProcessClock } from './process-clock.ts';

/** For each input line, prints the time in seconds from each clock function. */
const CLOCKS = `
use Time::HiRes qw(gettimeofday clock_gettime CLOCK_REALTIME CLOCK_MONOTONIC);
$| = 1;
while (<STDIN>) {
  printf("[%f, %f, %d, %f]\\n", clock_gettime(CLOCK_REALTIME), scalar(gettimeofday()), time(), clock_gettime(CLOCK_MONOTONIC));
}`;

const skipReason =
  process.arch !== 'x64' || process.platform !== 'linux'
    ? 'needs Linux on x86-64'
    : process.getuid?.() !== 0
      ? 'needs root'
      : spawnSync('perl', ['-MTime::HiRes', '-e', '1']).status === 0
        ? undefined
        : 'apt-get install perl';
if (skipReason !== undefined) console.warn(`SKIPPED: clocks of running programs: ${skipReason}`);

describe.skipIf(skipReason !== undefined)('the wall clock of a running process', () => {
  let child: ChildProcess;
  let lines: Interface;
  beforeEach(() => {
    child = spawn('perl', ['-e', CLOCKS], { stdio: ['pipe', 'pipe', 'inherit'] });
    lines = createInterface({ input: child.stdout as NodeJS.ReadableStream });
  });
  afterEach(async () => {
    child.kill('SIGKILL');
    if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
  });

  /** Returns each clock's offset from this process's clock, in seconds, as precisely as it can be measured. */
  async function clockOffsets(): Promise<readonly number[]> {
    const line = once(lines, 'line');
    const wallBefore = Date.now() / 1000;
    const monotonic = Number(process.hrtime.bigint()) / 1e9;
    child.stdin?.write('\n');
    const [real = 0, day = 0, seconds = 0, steady = 0] = JSON.parse(String((await line)[0])) as number[];
    return [real - wallBefore, day - wallBefore, seconds - wallBefore, steady - monotonic];
  }

  /** Far smaller than any offset tested here, but larger than a busy machine's response time. */
  const TOLERANCE_S = 30;

  it('is shifted for every function that reads it, while the monotonic clock is unaffected', async () => {
    await clockOffsets();
    const clock = new ProcessClock(child.pid ?? 0);
    expect(clock.read()).toBe(0);
    for (const aheadS of [0, -3600.5, 86_400, 0]) {
      clock.set(aheadS * 1000);
      expect(clock.read()).toBe(aheadS * 1000);
      const [real = 0, day = 0, seconds = 0, steady = 0] = await clockOffsets();
      for (const error of [real, day, seconds]) expect(Math.abs(error - aheadS)).toBeLessThan(TOLERANCE_S);
      expect(Math.abs(steady)).toBeLessThan(TOLERANCE_S);
      // All three functions show the same clock, read in sequence.
      expect(day).toBeGreaterThanOrEqual(real - 0.001);
      expect(seconds + 1).toBeGreaterThan(real);
    }
  });

  it('cannot be set after the process has exited', async () => {
    await clockOffsets();
    const clock = new ProcessClock(child.pid ?? 0);
    child.kill('SIGKILL');
    await once(child, 'exit');
    expect(() => clock.set(1000)).toThrow();
    expect(() => new ProcessClock(child.pid ?? 0)).toThrow();
  });
});
