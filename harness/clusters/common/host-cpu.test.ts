import { expect, it } from 'vitest';
import { enterProject, writeFiles } from '../../app/subjects/project.testkit.ts';
import { hostCpuReader } from './host-cpu.ts';

it('counts all but idle time, waits for I/O, and the time of guests, which user time includes', () => {
  enterProject({ stat: 'cpu  1 1 1 1 1 1 1 1 1 1\ncpu0 0 0 0 0 0 0 0 0 0 0\n', 'self/schedstat': '1 2000000 1\n' });
  const read = hostCpuReader('.');
  writeFiles('.', { stat: 'cpu  2 3 5 900 900 9 17 33 900 900\n', 'self/schedstat': '9 7000000 9\n' });
  expect([read(), read()]).toMatchObject([
    { busyMs: 630, queuedMs: 5 },
    { busyMs: 0, queuedMs: 0 },
  ]);
  expect(hostCpuReader('missing')()).toBeUndefined();
});
