/** The lab's kernel has its own cgroups, so these tests can change the root's controllers. */
import { mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { type CpuControl, CpuGroup, findCpuControl } from '../cpu.ts';

const V2: CpuControl = { version: 2, root: '/sys/fs/cgroup' };
const CONTROLLERS = join(V2.root, 'cgroup.subtree_control');
const isEnabled = (): boolean => readFileSync(CONTROLLERS, 'utf8').split(/\s/).includes('cpu');

afterEach(() => {
  writeFileSync(CONTROLLERS, '-cpu');
  expect(readdirSync(V2.root).filter((name) => name.startsWith('hearsay'))).toEqual([]);
});

it('throttles a busy process', async () => {
  expect(findCpuControl()).toEqual(V2);
  const group = new CpuGroup(V2, 'busy');
  const busy = execa('env', [...group.prefix, 'sh', '-c', 'while :; do :; done'], { reject: false });
  onTestFinished(() => void busy.kill('SIGKILL'));
  expect(group.throttled()).toBe(0);
  group.limit(0.05);
  await expect.poll(() => group.usage()?.throttled, { timeout: 30_000 }).toBeGreaterThan(3);
  busy.kill('SIGKILL');
  await busy;
  group.remove();
});

it.each([true, false])('leaves the controller as it was (enabled: %s) when the last run ends', (wasEnabled) => {
  if (wasEnabled) writeFileSync(CONTROLLERS, '+cpu');
  const [first, second] = [new CpuGroup(V2, 'first'), new CpuGroup(V2, 'second')];
  first.remove();
  expect(isEnabled()).toBe(true);
  second.remove();
  expect(isEnabled()).toBe(wasEnabled);
});

it.each([
  ['cpu.max', '50000 100000'],
  ['cpu.weight', '50'],
  ['cgroup.subtree_control', '+cpu'],
])('keeps the controller if another program has set %s', (file, value) => {
  const group = new CpuGroup(V2, 'own');
  const other = join(V2.root, 'other');
  mkdirSync(other);
  writeFileSync(join(other, file), value);
  group.remove();
  expect(isEnabled()).toBe(true);
  rmdirSync(other);
});

it("is refused while the mounted cgroup is a container's, and has processes", () => {
  const container = join(V2.root, 'container');
  const enter = (cgroup: string) => writeFileSync(join(cgroup, 'cgroup.procs'), String(process.pid));
  writeFileSync(CONTROLLERS, '+cpu');
  mkdirSync(container);
  execaSync('mount', ['--bind', container, V2.root]);
  try {
    expect(findCpuControl()).toEqual(V2);
    enter(V2.root);
    expect(findCpuControl()).toHaveProperty('missing');
  } finally {
    execaSync('umount', [V2.root]);
    enter(V2.root);
    rmdirSync(container);
  }
});
