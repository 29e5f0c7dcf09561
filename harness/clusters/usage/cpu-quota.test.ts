import { availableParallelism } from 'node:os';
import { expect, test } from 'vitest';
import { usableCores } from './cpu-quota.ts';

const V1 = { '/proc/mounts': 'cgroup /c cgroup rw,cpu', '/proc/self/cgroup': '1:cpu:/a' };
const V2 = { '/proc/mounts': 'cgroup2 /c cgroup2 rw', '/proc/self/cgroup': '0::/a/b' };

test.each<[string, Record<string, string>, number?]>([
  ['a quota of version 1', { ...V1, '/c/a/cpu.cfs_quota_us': '50000\n', '/c/a/cpu.cfs_period_us': '100000\n' }, 0.5],
  ['none of version 1', { ...V1, '/c/a/cpu.cfs_quota_us': '-1\n', '/c/a/cpu.cfs_period_us': '100000\n' }],
  ["a parent's quota", { ...V2, '/c/a/cpu.max': '25000 100000\n', '/c/a/b/cpu.max': '75000 100000\n' }, 0.25],
  ['none of version 2', { ...V2, '/c/a/b/cpu.max': 'max 100000\n' }],
  ['no cgroups', {}],
])('counts the cores with %s', (_, files, cores = availableParallelism()) => {
  expect(usableCores((path) => files[path])).toBe(cores);
});
