import { execa } from 'execa';
import { environmentOf } from '../../host/environment.ts';
import { InterruptedError } from '../../model/errors.ts';

const GRACE_MS = 5000;
const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

/** Runs the shell command that builds a checkout. Resolves to whether it succeeded, or rejects with an InterruptedError. */
export async function runBuild(
  command: string,
  cwd: string,
  signal: AbortSignal,
  output: keyof typeof DESCRIPTORS,
): Promise<boolean> {
  if (signal.aborted) throw new InterruptedError();
  // In its own process group, because a compiler that outlives the shell would write into what is being removed.
  const shell = execa('bash', ['-ec', command], {
    cwd,
    detached: true,
    stdio: ['ignore', DESCRIPTORS[output], 'inherit'],
    reject: false,
    ...environmentOf(),
  });
  const signalGroup = (name: NodeJS.Signals): void => {
    try {
      if (shell.pid !== undefined) process.kill(-shell.pid, name);
    } catch {
      // All its processes have ended.
    }
  };
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    signalGroup('SIGTERM');
    timer = setTimeout(signalGroup, GRACE_MS, 'SIGKILL');
  };
  signal.addEventListener('abort', stop);
  const { failed } = await shell;
  signal.removeEventListener('abort', stop);
  clearTimeout(timer);
  if (!signal.aborted) return !failed;
  signalGroup('SIGKILL');
  throw new InterruptedError();
}
