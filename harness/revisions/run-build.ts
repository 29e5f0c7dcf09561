import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Environment, environmentFor } from '../../util/environment.ts';
import { InterruptedError } from '../../util/errors.ts';
import { quoteOutput } from '../../util/mask.ts';
import { signalGroup } from '../../util/signal-group.ts';
import { addProjectSecrets, forgetSearches } from '../app/secrets/project-secrets.ts';
import type { Scratch } from '../host/scratch.ts';

const GRACE_MS = 5000;
/** A daemon that the build starts may keep its output open. */
const OUTPUT_WAIT_MS = 1000;
/** Node's pipes are sockets, which a script cannot open as /dev/stderr. */
const THROUGH_PIPES = `exec bash -ec "$0" > >(trap '' TERM; exec cat) 2> >(trap '' TERM; exec cat >&2)`;

export interface BuildOptions {
  readonly cwd: string;
  readonly variables?: Environment | undefined;
  /** The build's processes end with it. */
  readonly scratch: Scratch;
  readonly signal: AbortSignal;
  readonly output: 'stdout' | 'stderr';
  /** The words before the shell. */
  readonly prefix?: readonly string[];
  readonly onLine?: ((line: string) => void) | undefined;
}

/**
 * Runs the shell command that builds a checkout. Resolves to whether it succeeded, or rejects with an InterruptedError.
 */
export async function runBuild(
  command: string,
  { cwd, variables, scratch, signal, output, prefix = [], onLine }: BuildOptions,
): Promise<boolean> {
  await addProjectSecrets(cwd);
  if (signal.aborted) throw new InterruptedError();
  const [program = '', ...args] = [...prefix, 'bash', '-c', THROUGH_PIPES, command];
  // In its own process group, because a compiler that outlives the shell would write into what is being removed.
  const shell = spawn(program, args, {
    cwd,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    ...environmentFor('command', { ...variables, ...scratch.marker }),
  });
  if (shell.pid !== undefined) scratch.watchGroup(shell.pid);
  const printed = Promise.all([
    printMasked(shell.stdout as Socket, output, onLine),
    printMasked(shell.stderr as Socket, 'stderr', onLine),
  ]);
  const signalBuild = (name: NodeJS.Signals): void => void (shell.pid !== undefined && signalGroup(shell.pid, name));
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    signalBuild('SIGTERM');
    timer = setTimeout(signalBuild, GRACE_MS, 'SIGKILL');
  };
  signal.addEventListener('abort', stop);
  const [code] = await once(shell, 'exit').catch(() => []);
  await Promise.race([printed, sleep(OUTPUT_WAIT_MS)]);
  signal.removeEventListener('abort', stop);
  clearTimeout(timer);
  if (signal.aborted) {
    signalBuild('SIGKILL');
    scratch.killProcesses();
  }
  if (shell.pid !== undefined) scratch.releaseGroup(shell.pid);
  forgetSearches();
  if (signal.aborted) throw new InterruptedError();
  return code === 0;
}

/** Bypasses the escaping of CI commands, which a build may print on purpose. */
async function printMasked(input: Socket, to: BuildOptions['output'], onLine: BuildOptions['onLine']): Promise<void> {
  for await (const line of createInterface({ input: input.unref(), crlfDelay: Number.POSITIVE_INFINITY })) {
    onLine?.(line);
    Object.getPrototypeOf(process[to]).write.call(process[to], `${quoteOutput(line)}\n`);
  }
}
