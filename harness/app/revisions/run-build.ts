import { execa } from 'execa';
import { type Environment, environmentFor } from '../../host/environment.ts';
import type { Scratch } from '../../host/scratch.ts';
import { signalGroup } from '../../host/signal-group.ts';
import { InterruptedError } from '../../model/errors.ts';

const GRACE_MS = 5000;
const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

export interface BuildOptions {
  readonly cwd: string;
  readonly variables?: Environment | undefined;
  /** The build's processes end with it. */
  readonly scratch: Scratch;
  readonly signal: AbortSignal;
  readonly output: keyof typeof DESCRIPTORS;
}

/**
 * Runs the shell command that builds a checkout. Resolves to whether it succeeded, or rejects with an InterruptedError.
 */
export async function runBuild(
  command: string,
  { cwd, variables, scratch, signal, output }: BuildOptions,
): Promise<boolean> {
  if (signal.aborted) throw new InterruptedError();
  // In its own process group, because a compiler that outlives the shell would write into what is being removed.
  const shell = execa('bash', ['-ec', command], {
    cwd,
    detached: true,
    stdio: ['ignore', DESCRIPTORS[output], 'inherit'],
    reject: false,
    ...environmentFor('command', { ...variables, ...scratch.marker }),
  });
  scratch.watchGroup(shell.pid);
  const signalBuild = (name: NodeJS.Signals): void => void (shell.pid !== undefined && signalGroup(shell.pid, name));
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    signalBuild('SIGTERM');
    timer = setTimeout(signalBuild, GRACE_MS, 'SIGKILL');
  };
  signal.addEventListener('abort', stop);
  const { failed } = await shell;
  signal.removeEventListener('abort', stop);
  clearTimeout(timer);
  if (signal.aborted) {
    signalBuild('SIGKILL');
    scratch.killProcesses();
  }
  scratch.watchGroup(undefined);
  if (signal.aborted) throw new InterruptedError();
  return !failed;
}
