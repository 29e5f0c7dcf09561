import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { UnavailableError } from '../../../util/errors.ts';
import { exitedOnDiskError } from './disk-errors.ts';
import { SystemDisk } from './system-disk.ts';
import { ThrottleMeter } from './throttle-meter.ts';

const ENOSPC = 'write db: no space left on device\n';

async function fullDisk() {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-disk-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const log = join(directory, 'n1.log');
  const usage = { freeBytes: 1, modifiedMs: { db: 1 } };
  const disk = new SystemDisk('n1', {
    fill: async () => void Object.assign(usage, { freeBytes: 0 }),
    free: async () => void Object.assign(usage, { freeBytes: 1 }),
    usage: async () => structuredClone(usage),
  });
  await disk.prepare(log, async () => appendFileSync(log, ENOSPC));
  expect(disk.wasRecentlyFull).toBe(false);
  await disk.setFaults(['f']);
  return { disk, usage, log };
}

it('tells an unused disk from writes that fit and writes that failed during the fault', async () => {
  const { disk, usage, log } = await fullDisk();
  await disk.sample();
  expect(disk.effects.take()).toEqual({ f: [0, 0, 0] });
  usage.modifiedMs.db++;
  await disk.sample();
  expect(disk.effects.take()).toEqual({ f: [1, 0, 1] });
  appendFileSync(log, ENOSPC.repeat(2));
  await disk.setFaults([]);
  expect(disk.effects.take()).toEqual({ f: [2, 2, 2] });
});

it("keeps a disk full, except for a new process's files, which are not the member's writes", async () => {
  const { disk, usage, log } = await fullDisk();
  await disk.prepare(log, async () => {
    expect(usage.freeBytes).toBe(1);
    usage.modifiedMs.db++;
  });
  expect(usage.freeBytes).toBe(0);
  usage.freeBytes = 1;
  await disk.sample();
  expect([usage.freeBytes, disk.effects.take()]).toEqual([0, { f: [0, 0, 0] }]);
});

it('does not blame a member for a disk that is too small', async () => {
  const { disk, usage } = await fullDisk();
  await disk.setFaults([]);
  usage.freeBytes = 0;
  await expect(disk.sample()).rejects.toThrow(UnavailableError);
});

it.for([
  ['exit code 1', ENOSPC, true],
  ['exit code 2', `panic: ${ENOSPC}${'main.run()\n'.repeat(50)}`, true],
  ['exit code 2', `${ENOSPC}panic: runtime error: invalid memory address\n`, false],
  ['SIGSEGV', ENOSPC, false],
  ['exit code 1', 'corrupt snapshot\n', false],
  ['exit code 1', `${ENOSPC}${'served a request\n'.repeat(50)}`, false],
] as const)('attributes an exit to the disk only on evidence: %#', ([status, output, expected]) => {
  expect(exitedOnDiskError(status, output)).toBe(expected);
});

it("counts throttled periods for each fault, across a member's containers", async () => {
  const reading = (cgroup: string, periods: number, throttled: number) => ({ cgroup, periods, throttled, usedNs: 0 });
  const readings = [reading('a', 0, 0), reading('a', 10, 4), undefined, reading('b', 3, 1), reading('b', 8, 1)];
  const meter = new ThrottleMeter(async () => readings.shift());
  meter.setQuota({ fault: 'f', fraction: 0.01 });
  await meter.sample();
  await meter.sample();
  meter.setQuota({ fault: 'g', fraction: 0.5 });
  meter.setQuota(undefined);
  await meter.sample();
  expect(meter.effects.take()).toEqual({ f: [13, 5, 0], g: [5, 0, 0] });
});
