import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { programPath } from '../../host/program-path.ts';
import { until } from '../common/context.testkit.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';

/** Prints the name of each signal. A line on stdin makes it print `done` once it has handled the earlier signals. */
const WATCHER = `
import signal, sys
for each in (signal.SIGABRT, signal.SIGBUS, signal.SIGQUIT, signal.SIGUSR1):
    signal.signal(each, lambda number, _: print(signal.Signals(number).name, flush=True))
print('ready', flush=True)
sys.stdin.readline()
print('done', flush=True)`;

async function startWatcher(...prefix: string[]) {
  const [program = '', ...args] = [...prefix, 'python3', '-c', WATCHER];
  const watcher = execa(program, args, { reject: false });
  onTestFinished(() => void watcher.kill('SIGKILL'));
  let output = '';
  watcher.stdout.on('data', (chunk) => (output += chunk));
  await until(() => output.includes('ready'), 'the watcher has its handlers');
  const signals = async (): Promise<string[]> => {
    watcher.stdin.end('\n');
    const { stdout } = await watcher;
    expect(stdout).toMatch(/done$/);
    return stdout.match(/SIG\w+/g) ?? [];
  };
  return { pid: String(watcher.pid), signals };
}

test.skipIf((await netnsSkipReason('root')) !== undefined)(
  'only the member is signalled, and no process that shares its network or its host',
  async () => {
    const member = await startWatcher('unshare', '--net', '--uts');
    const inItsNetwork = ['--target', member.pid, '--net'];
    const others = await Promise.all([
      startWatcher('nsenter', ...inItsNetwork),
      startWatcher('unshare', '--net', '--uts'),
      startWatcher(),
    ]);
    for (const command of ['describe', 'abort'])
      await execa('nsenter', [...inItsNetwork, process.execPath, programPath('inspector.js'), command]);
    expect(await Promise.all([member, ...others].map(({ signals }) => signals()))).toEqual([['SIGBUS'], [], [], []]);
  },
);
