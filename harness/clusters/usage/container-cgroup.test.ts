import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cgroupReader } from './container-cgroup.ts';

const ID = 'a'.repeat(64);
const V1 = {
  'memory/cgroup.procs': '7\n',
  'memory/memory.usage_in_bytes': '9000\n',
  'memory/memory.stat': 'cache 5000\ninactive_file 1\ntotal_inactive_file 2000\n',
  'cpuacct/cgroup.procs': '7\n',
  'cpuacct/cpuacct.usage': '1500000000\n',
};
const v2 = (directory = '', inactive = 2000) => ({
  [`${directory}cgroup.procs`]: '70\n7\n',
  [`${directory}memory.current`]: '9000\n',
  [`${directory}memory.stat`]: `active_file 3000\ninactive_file ${inactive}\n`,
  [`${directory}cpu.stat`]: 'usage_usec 1500000\nuser_usec 1000000\n',
});

/** Returns the reader for process 7 of a fake /proc, whose container has `files` in /sys/fs/cgroup. */
function readerOf(cgroup: string, files: Record<string, string>) {
  const proc = mkdtempSync(join(tmpdir(), 'hearsay-proc-'));
  onTestFinished(() => rmSync(proc, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    const path = join(proc, '7/root/sys/fs/cgroup', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
  }
  writeFileSync(join(proc, '7/cgroup'), cgroup);
  return cgroupReader(7, ID, proc);
}

it.for([
  ['cgroup v1', `4:memory:/docker/${ID}\n2:cpu,cpuacct:/docker/${ID}\n0::/\n`, V1],
  ['cgroup v2', `0::/system.slice/docker-${ID}.scope\n`, v2()],
  ["cgroup v2, from an agent's cgroup namespace", `0::/../../pod1/cri-containerd-${ID}.scope\n`, v2()],
  ["cgroup v2, in the host's cgroup namespace", `0::/docker/${ID}\n`, { ...v2('', 0), ...v2(`docker/${ID}/`) }],
] as const)('reads the CPU time, and the memory without inactive files: %s', ([, cgroup, files]) => {
  expect(readerOf(cgroup, files)?.()).toEqual({ cpuMs: 1500, memoryBytes: 7000 });
});

it('subtracts nothing if the inactive files exceed the usage, as docker stats does', () => {
  expect(readerOf(`0::/${ID}\n`, v2('', 9001))?.()?.memoryBytes).toBe(9000);
});

it.for([
  ['that containers share', '4:memory:/user.slice\n2:cpuacct:/\n0::/\n', V1],
  ['of other processes', `0::/../${ID}\n`, { ...v2(), 'cgroup.procs': '70\n' }],
  ['without the memory controller', `0::/${ID}\n`, { 'cgroup.procs': '7\n', 'cpu.stat': 'usage_usec 1\n' }],
] as const)('does not read a cgroup %s', ([, cgroup, files]) => {
  expect(readerOf(cgroup, files)).toBeUndefined();
});
