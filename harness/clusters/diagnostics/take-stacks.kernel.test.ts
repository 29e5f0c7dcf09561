/** Takes the stacks of real processes, each in namespaces like those of a member. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, it, type TestContext } from 'vitest';
import { isRunning } from '../../host/process-stat.ts';
import { programPath } from '../../host/program-path.ts';
import { Scratch } from '../../host/scratch.ts';
import { until } from '../common/context.testkit.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { FOR_STACKS, takeStacks } from './take-stacks.ts';

const node = (code: string, ...flags: string[]): string[] => [process.execPath, ...flags, '-e', code];
const WAIT = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)';
const HANGS = `function culprit() { console.log('ready'); for (;;) ${WAIT}; } culprit()`;
const EXITS = "process.on('SIGUSR1', () => process.exit()); setInterval(() => {}, 100); console.log('ready')";
const BLOCKED = "child_process.execSync('echo ready; read line', { stdio: 'inherit' })";
/** Like a worker of Gunicorn, it handles SIGABRT. */
const PYTHON = `import signal, sys
signal.signal(signal.SIGABRT, lambda *_: sys.exit())
def culprit():
    print('ready', flush=True)
    sys.stdin.readline()
culprit()`;

async function inspect(command: readonly string[], mayEnd: boolean, { onTestFinished }: TestContext) {
  const scratch = new Scratch();
  const log = join(scratch.path, 'log');
  const script = 'ip link set lo up; exec "$@" >> "$0" 2>&1';
  writeFileSync(log, '');
  const member = execa('unshare', ['--net', '--uts', 'sh', '-c', script, log, ...command], {
    env: FOR_STACKS,
    reject: false,
  });
  onTestFinished(async () => {
    member.stdin.end();
    member.kill('SIGKILL');
    await member;
    await scratch.remove();
  });
  await until(() => readFileSync(log, 'utf8').includes('ready'), 'the member hangs', 60_000);
  const inspector = ['--target', String(member.pid), '--net', process.execPath, programPath('inspector.js')];
  const runInspector = async (args: readonly string[]) => (await execa('nsenter', [...inspector, ...args])).stdout;
  const [sections = {}] = await takeStacks([{ log, access: Promise.resolve({ runInspector }) }], mayEnd);
  const { 'Missing stacks': missing = '', ...taken } = sections;
  return { missing, hasStack: Object.values(taken).join().includes('culprit'), runs: isRunning(member.pid ?? 0) };
}

describe.skipIf((await netnsSkipReason('root')) !== undefined).concurrent('stacks', () => {
  it.for<[string, string[]]>([
    ['Node with another port for its inspector', node(HANGS, '--inspect-port=9230')],
    ['Python with a handler for SIGABRT', ['python3', '-c', PYTHON]],
  ])('are taken of %s', async ([, command], context) => {
    context.expect(await inspect(command, true, context)).toMatchObject({ hasStack: true, missing: '' });
  });

  it.for<[string, string[], string]>([
    ['Node that exits on SIGUSR1', node(EXITS), 'exited'],
    ['Node in execSync', node(BLOCKED), 'execSync'],
    ['isolated Python', ['python3', '-I', '-c', PYTHON], '-X faulthandler'],
    ['a shell', ['sh', '-c', 'echo ready; read line'], '(sh)'],
  ])('of %s are missing with a reason', async ([, command, reason], context) => {
    const { hasStack, missing } = await inspect(command, true, context);
    context.expect([hasStack, missing]).toEqual([false, context.expect.stringContaining(reason)]);
  });

  it.for<[string, string[], string]>([
    ['Node that exits on SIGUSR1', node(EXITS), 'SIGUSR1'],
    ['Python', ['python3', '-c', PYTHON], 'SIGBUS'],
  ])('never end a kept member: %s', async ([, command, signal], context) => {
    const { runs, missing } = await inspect(command, false, context);
    context.expect([runs, missing]).toEqual([true, context.expect.stringContaining(signal)]);
  });

  it('are taken of a kept member whose inspector is open', async (context) => {
    const result = await inspect(node(HANGS, '--inspect=127.0.0.1:9230'), false, context);
    context.expect(result).toEqual({ hasStack: true, missing: '', runs: true });
  });
});
