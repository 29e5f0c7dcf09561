import { cpus } from 'node:os';
import { expect, test } from 'vitest';
import { hostCpuWaitMs } from './host-load.testkit.ts';

test('adds stolen time to the CPU pressure', () => {
  const files: Record<string, string> = {
    '/proc/pressure/cpu': 'some avg10=1.00 avg60=2.00 avg300=3.00 total=5000\nfull avg10=0.00 total=9\n',
    '/proc/stat': `cpu  1 2 3 4 5 6 7 ${8 * cpus().length} 9 10\n`,
  };
  expect(hostCpuWaitMs((path) => files[path] ?? '')).toBe(5 + 80);
});

test('measures no wait on a host without these counters', () => {
  const read = (): never => {
    throw new Error('ENOENT');
  };
  expect(hostCpuWaitMs(read)).toBe(0);
});
