/** Controller-side client of the injector agent (injector.ts). */
import { type KernelCapabilities, probeKernel } from '../../../nemesis/linux/capabilities.ts';
import type { NamespaceCommandResult } from '../../../nemesis/linux/fault-removal.ts';
import { CommandError, type NamespaceShell, type RunningProgram } from '../../../nemesis/linux/shell.ts';
import { LineSplitter } from '../../../util/line-splitter.ts';
import { NODE_PATH, PROGRAM_DIRECTORY } from '../common/image-layout.ts';
import { type AgentClient, agentArguments } from './agent-client.ts';
import { type Scope, scopeKey } from './container-processes.ts';
import type { InjectorMethods } from './injector.ts';

export type Injector = AgentClient<InjectorMethods>;

/** A container or pod, together with the injector on its host. */
export interface InjectionTarget {
  readonly injector: Injector;
  readonly scope: Scope;
}

/**
 * Needed, in order, to enter network namespaces, open those of other users' processes, configure them, and send
 * signals.
 */
export const INJECTOR_CAPABILITIES = ['SYS_ADMIN', 'SYS_PTRACE', 'NET_ADMIN', 'KILL'] as const;
/** Must be backed by a volume that survives a restart of the injector's container. */
export const JOURNAL_DIRECTORY = '/journal';

/** Starts the NFQUEUE program (nemesis/linux/queue.ts) from the injector's image. */
export const QUEUE_COMMAND = [NODE_PATH, `${PROGRAM_DIRECTORY}/queue.js`];

export const injectorArguments = (): string[] => agentArguments('injector', JOURNAL_DIRECTORY);

const STOP_TIMEOUT_MS = 2000;

function stdoutOrThrow(command: readonly string[], { exitCode, stdout, stderr }: NamespaceCommandResult): string {
  if (exitCode !== 0) throw new CommandError(command, stderr || stdout);
  return stdout.trimEnd();
}

/** Returns the packet faults that the host's kernel supports. Rejects if the injector does not respond. */
export async function probeHost(injector: Injector): Promise<KernelCapabilities> {
  await injector.call('ping', undefined);
  return probeKernel(async (script) => stdoutOrThrow(['sh'], await injector.call('runInScratchNetwork', { script })));
}

export interface EnteredNetwork {
  /** Identifies the network namespace. */
  readonly id: string;
  readonly shell: NamespaceShell;
  /** Whether the container has left this namespace, or the injector is lost. */
  isGone(): Promise<boolean>;
}

/**
 * Opens a shell in the target's network namespace. The target must already be registered with the injector
 * (`addTarget`).
 */
export async function enterNetwork(target: InjectionTarget): Promise<EnteredNetwork> {
  const { injector, scope } = target;
  const network = await injector.call('enter', { scope });
  const shell: NamespaceShell = {
    run: async (command, input) =>
      stdoutOrThrow(command, await injector.call('run', { scope, network, command, input })),
    start: (command) => startProgram(target, network, command),
  };
  const isGone = async () => !(await injector.call('isInUse', { scope, network }).catch(() => false));
  return { id: `${scopeKey(scope)}/${network}`, shell, isGone };
}

function startProgram(
  { injector, scope }: InjectionTarget,
  network: number,
  command: readonly string[],
): RunningProgram {
  const lines = new LineSplitter();
  let onLine: (line: string) => void = () => undefined;
  let stderr = '';
  const { promise: ended, resolve: onExit } = Promise.withResolvers<string>();
  const program = injector.addProgram((event) => {
    if (event.type === 'exit') onExit(event.code === 0 ? '' : stderr || event.status);
    else if (event.type === 'stderr') stderr += event.text;
    else for (const line of lines.push(event.text)) onLine(line);
  });
  injector.call('start', { scope, network, command, program }).catch((error: Error) => onExit(error.message));
  return {
    pid: undefined,
    ended,
    write: (line) => injector.notify('write', { program, line }),
    onLine: (callback) => (onLine = callback),
    async stop() {
      injector.notify('closeInput', { program });
      const kill = () => injector.notify('signalProgram', { program, signal: 'SIGKILL' });
      const timer = setTimeout(kill, STOP_TIMEOUT_MS);
      await ended;
      clearTimeout(timer);
    },
  };
}
