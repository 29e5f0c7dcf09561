/** A benchmark of two builds of Serf never shows the stored runs of another build. */
// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { ROOT } from '../../../harness/clusters/common/context.testkit.ts';
import { netnsSkipReason } from '../../../harness/clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../../harness/clusters/requirements.ts';
import { watchHostLoad } from '../../../harness/test/e2e/host-load.testkit.ts';

const skipReason = !hasProgram(process.env, 'serf')
  ? 'apt-get install serf'
  : (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
if (skipReason !== undefined) console.error(`SKIPPED: the benchmark of two builds: ${skipReason}`);

const SERF = 'exec serf "$@"';
const IDLE = { question: 'Idle?', members: 3, seconds: 3, clients: false, shows: ['idle'], faults: [] };

it.skipIf(skipReason !== undefined)('refuses the runs of a binary that has changed', async (context) => {
  const skipIfOverloaded = watchHostLoad(context);
  const cwd = mkdtempSync(join(tmpdir(), 'hearsay-builds-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  const install = (name: string, script: string) =>
    writeFileSync(join(cwd, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  for (const name of ['old', 'next']) install(name, SERF);
  for (const name of ['short.json', 'other.json']) writeFileSync(join(cwd, name), JSON.stringify(IDLE));
  const flags = 'benchmark --system serf --binary ./next --baseline-binary ./old --runs 1 --default-only --out out';
  const benchmark = (cases = 'short.json') =>
    execa(process.execPath, [join(ROOT, 'dist', 'cli.js'), ...flags.split(' '), '--cases', cases], {
      cwd,
      reject: false,
    });
  const refused = { exitCode: 64, stdout: '', stderr: expect.stringMatching(/another build.*out\/next\//) };

  const first = await benchmark();
  skipIfOverloaded(first.exitCode === 2 && first.stderr.includes(OVERLOADED));
  expect(first.exitCode, first.stderr).toBe(0);
  install('next', 'exit 1');
  expect(await benchmark()).toMatchObject(refused);
  expect(await benchmark('other.json')).toMatchObject(refused);
  rmSync(join(cwd, 'next'));
  expect(await benchmark()).toMatchObject({ exitCode: 69, stdout: '' });
  install('next', SERF);
  expect(await benchmark()).toMatchObject({ stdout: first.stdout, stderr: expect.stringContaining('reusing 2') });
});
