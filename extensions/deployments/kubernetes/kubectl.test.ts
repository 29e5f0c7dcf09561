import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stubProgramsDir } from '../../../harness/clusters/stub-programs.testkit.ts';
import { testKubectl } from './fake-kubectl.testkit.ts';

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
