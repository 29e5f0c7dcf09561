/** Long-running child processes of an agent. Their output and exit status are sent to the controller as events. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { signalGroup } from '../../../util/signal-group.ts';
import { readProcessStat } from '../../host/process-stat.ts';
import { send } from './rpc.ts';

interface Child {
  readonly process: ChildProcessWithoutNullStreams;
  readonly exited: Promise<void>;
}

/** Refers to a child program by the id that the controller assigned. */
interface ProgramRef {
  readonly program: number;
}

export class ChildPrograms {
  readonly #children = new Map<number, Child>();

  /** RPC methods that act on a running child program. */
  readonly methods = {
    write: ({ program, line }: ProgramRef & { readonly line: string }): void => {
      this.#children.get(program)?.process.stdin.write(`${line}\n`);
    },
    closeInput: ({ program }: ProgramRef): void => void this.#children.get(program)?.process.stdin.end(),
    signalProgram: ({ program, signal }: ProgramRef & { readonly signal: NodeJS.Signals }): void =>
      this.#signal(program, signal),
    isProgramStopped: ({ program }: ProgramRef): boolean => {
      const pid = this.#children.get(program)?.process.pid;
      return pid !== undefined && readProcessStat(pid)?.state === 'stopped';
    },
  };

  /** Returns the pid, unless the program could not be started. */
  start(program: number, [file = '', ...args]: readonly string[], environment: NodeJS.ProcessEnv = {}) {
    // `detached` creates a process group, so that signals also reach the child's descendants.
    const child = spawn(file, args, { detached: true, env: { ...process.env, ...environment } });
    child.stdin.on('error', () => undefined);
    for (const type of ['stdout', 'stderr'] as const)
      child[type].setEncoding('utf8').on('data', (text: string) => send({ program, type, text }));
    const exited = new Promise<string>((resolve) => {
      child.on('error', (error) => resolve(error.message));
      child.on('close', (code, signal) => resolve(signal ?? `exit code ${code}`));
    }).then((status) => {
      this.#children.delete(program);
      send({ program, type: 'exit', status, code: child.exitCode });
    });
    this.#children.set(program, { process: child, exited });
    return child.pid;
  }

  /** Sends SIGKILL to the programs (default: all) and resolves once they have exited. */
  async kill(programs: readonly number[] = [...this.#children.keys()]): Promise<void> {
    for (const program of programs) this.#signal(program, 'SIGKILL');
    await Promise.all(programs.map((program) => this.#children.get(program)?.exited));
  }

  #signal(program: number, signal: NodeJS.Signals): void {
    const pid = this.#children.get(program)?.process.pid;
    if (pid !== undefined) signalGroup(pid, signal);
  }
}
