/** The fake kubectl drops its port-forward quickly, and then reports a new pod address. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import type { AttachedMember } from '../attached/find-members.ts';
import { testKubectl } from './fake-kubectl.testkit.ts';
import { watchPods } from './port-forward.ts';

const dir = stubProgramsDir();
const SCRIPT = `#!/bin/sh
case "$*" in
  *port-forward*) echo 'Forwarding from 127.0.0.1:4000 -> 6379'; sleep 0.2 ;;
  *) echo '{"status":{"podIP":"10.0.0.2"}}' ;;
esac
`;
beforeAll(() => {
  writeFileSync(join(dir, 'kubectl'), SCRIPT, { mode: 0o755 });
});

test('a replacement pod is reported once, with its new address', async () => {
  const member = { name: 'redis-0', id: 'redis-0', network: { addresses: { pods: '10.0.0.1' } } };
  const members = [member as unknown as AttachedMember];
  const watched = await watchPods(testKubectl(), { systemSpec: 'redis', members, port: 6379 });
  const replaced: string[] = [];
  watched.onReplaced = (name, address) => replaced.push(`${name} ${address}`);
  await expect.poll(() => replaced, { timeout: 20_000 }).toEqual(['redis-0 10.0.0.2']);
  await new Promise((resolve) => setTimeout(resolve, 1500));
  expect(replaced).toHaveLength(1);
  await watched.end();
});
