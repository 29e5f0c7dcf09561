/** The cores that this process and its children may use. Node.js counts only whole cores of a quota. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { cpuMounts, groupOf } from '../../../nemesis/linux/cpu.ts';
import { readText } from '../../host/process-stat.ts';

export function usableCores(read = readText): number {
  const quotas = cpuMounts(read('/proc/mounts') ?? '').flatMap((mount) => {
    const names = groupOf(mount, read('/proc/self/cgroup') ?? '').split('/');
    const files = mount.version === 2 ? ['cpu.max'] : ['cpu.cfs_quota_us', 'cpu.cfs_period_us'];
    // The quota of every ancestor applies too.
    return names.flatMap((_, depth) => {
      const text = files.map((file) => read(join(mount.root, ...names.slice(0, depth + 1), file))).join(' ');
      const [quota = 0, period = 0] = text.trim().split(/\s+/).map(Number);
      return quota > 0 && period > 0 ? quota / period : [];
    });
  });
  return Math.min(availableParallelism(), ...quotas);
}
