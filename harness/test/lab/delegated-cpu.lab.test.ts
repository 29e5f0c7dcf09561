/** CPU quotas without root. */
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { inDelegatedSubtree } from './hosts.testkit.ts';

const CPU = new URL('../../../nemesis/linux/cpu.ts', import.meta.url);
/** The process throttles itself. It must be another one, since this one could not become root again. */
const PROGRAM = `const { CpuGroup, findCpuControl } = await import('${CPU}');
const group = new CpuGroup(findCpuControl(), 'busy');
group.add(process.pid);
group.limit(0.05);
while (group.throttled() < 3);
console.log(group.directory);
group.remove();`;

it('an ordinary account throttles a process in its delegated subtree, and leaves that as it was', async () => {
  const command = [...inDelegatedSubtree(), process.execPath, '--input-type=module'];
  const { stdout } = await execa('env', command, { input: PROGRAM, timeout: 120_000 });
  expect(stdout).toBe('/sys/fs/cgroup/user.service/hearsay-busy');
});
