/**
 * Start scripts that put a Serf agent in the background. `TestController.end` rejects if a process outlives the run.
 */
// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { TestMachine, whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';

const skipReason = await whySystemCannotRun('serf', 'apt-get install serf');

/** The pause lets the server leave the script's process group. */
const DAEMONIZE = 'setsid -f serf "$@"; sleep 0.05';

async function run(script: string, subject = ['--system', 'serf', '--profile', 'quick', '--binary']) {
  const root = enterProject({});
  const machine = await TestMachine.create();
  onTestFinished(() => machine.end());
  writeFileSync('start.sh', `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const flags = [...subject, join(root, 'start.sh'), '--members', '3', '--time', '8s', '--kill', 'one'];
  const controller = new TestController(join(root, 'run'), flags, {
    prefix: machine.prefix,
    environment: machine.mark,
    survivors: () => machine.survivors(),
  });
  return { ...(await controller.end()), stderr: controller.stderr };
}

describe.skipIf(skipReason !== undefined)('a start script', () => {
  const refusal = { code: EXIT.unavailable, stderr: expect.stringContaining('foreground') };

  it.each(['serf "$@" &', 'setsid -f serf "$@"', DAEMONIZE])(
    'that runs %s must stay in the foreground',
    async (script) => {
      expect(await run(script)).toMatchObject(refusal);
    },
  );

  it('of a Maelstrom program must stay in the foreground', async () => {
    expect(await run('sleep 600 &', ['--workload', 'echo', '--program'])).toMatchObject(refusal);
  });

  it('must stay in the foreground at a restart', async () => {
    const { code } = await run(`[ -e started ] || { touch started; exec serf "$@"; }\n${DAEMONIZE}`);
    expect(code).toBe(EXIT.invalid);
    expect(readFileSync('run/verdict.json', 'utf8')).toContain('foreground');
  });

  it('that fails gets no such advice', async () => {
    expect(await run('exit 3')).toMatchObject({ ...refusal, stderr: expect.not.stringContaining('foreground') });
  });
});
