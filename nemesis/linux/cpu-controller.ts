/**
 * Enables the cpu controller of cgroup v2 only while hearsay needs it, because it changes how the host's other cgroups
 * share the CPU.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const CGROUP_PREFIX = 'hearsay-';
/** This empty cgroup tells the last of several concurrent runs that the controller was disabled before the first. */
const MARKER = 'hearsay.enabled-cpu';

export function enableCpuController(cgroup: string): void {
  if (existsSync(join(cgroup, 'cpu.max'))) return;
  const root = dirname(cgroup);
  mkdirSync(join(root, MARKER), { recursive: true });
  writeFileSync(join(root, 'cgroup.subtree_control'), '+cpu');
}

/** Call after a cgroup was removed. The controller stays enabled if another program has begun to use it. */
export function restoreCpuController(cgroup: string): void {
  const root = dirname(cgroup);
  if (!existsSync(join(root, MARKER))) return;
  const groups = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  if (groups.some(({ name }) => name.startsWith(CGROUP_PREFIX))) return;
  const settingsOf = (name: string): string =>
    ['cpu.max', 'cpu.weight'].map((file) => readFileSync(join(root, name, file), 'utf8')).join();
  try {
    if (groups.every(({ name }) => settingsOf(name) === settingsOf(MARKER)))
      writeFileSync(join(root, 'cgroup.subtree_control'), '-cpu');
  } catch {
    // A cgroup has enabled the controller for its own children, or it is disabled already.
  }
  try {
    rmdirSync(join(root, MARKER));
  } catch {
    // Another run ended at the same time.
  }
}
