import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import { testKubectl } from './fake-kubectl.testkit.ts';
import { toStartupError } from './kubectl.ts';

const dir = stubProgramsDir();
const stubKubectl = (script: string): void =>
  writeFileSync(join(dir, 'kubectl'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

test('an idle watch exits when its stdin closes, as happens when hearsay is killed', async () => {
  stubKubectl('echo watching; exec sleep 600');
  const watch = testKubectl().stream(['get', 'pods', '--watch']);
  await once(watch.stdout, 'data');
  watch.stdin.end();
  expect((await watch).signal).toBe('SIGTERM');
});

test("a failing watch has kubectl's exit code and message, and its arguments are not shell-expanded", async () => {
  stubKubectl('for last; do :; done; echo "$last" >&2; exit 3');
  const watch = testKubectl().stream(['logs', '$(echo a) "b"']);
  watch.stdout.resume();
  expect(await watch).toMatchObject({ exitCode: 3, stderr: '$(echo a) "b"' });
});

test.each([
  ['NotFound', 'namespaces "hearsay" not found', 'this Kubernetes cluster has no namespace hearsay; create it'],
  ['Forbidden', 'pods is forbidden', 'Kubernetes denied a request'],
])('a pod that is refused as %s gets a message that names the cause', async (reason, cause, message) => {
  stubKubectl(`echo 'Error from server (${reason}): error when creating "STDIN": ${cause}' >&2; exit 1`);
  const error = await testKubectl().run(['create']).catch(toStartupError);
  expect(error).toMatchObject({ exitCode: 69, message: expect.stringContaining(message) });
});
