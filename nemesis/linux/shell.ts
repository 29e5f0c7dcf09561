/** Runs commands inside a network namespace, which may belong to root or to an unprivileged user. */
import { createInterface } from 'node:readline';
import { execa } from 'execa';
import { type Environment, environmentFor } from '../../util/environment.ts';

/** A failed command. The message is one line with the command and its error output. */
export class CommandError extends Error {
  constructor(command: readonly string[], output: string) {
    const text = output.replace(/\s+/g, ' ').trim();
    super(`${command.join(' ')}: ${text === '' ? 'failed without an error message' : text.slice(0, 400)}`);
    this.name = 'CommandError';
  }
}

export class CommandTimeoutError extends CommandError {
  constructor(command: readonly string[]) {
    super(command, `still running after ${RUN_TIMEOUT_MS / 1000} s`);
  }
}

/** A long-running child process. It exits when its stdin closes, so it never outlives its parent. */
export interface RunningProgram {
  readonly pid: number | undefined;
  /** Writes a line to stdin, appending the newline. */
  write(line: string): void;
  /** Sets the single callback for stdout lines. Earlier lines are not replayed. */
  onLine(callback: (line: string) => void): void;
  /** Resolves when the process exits: to its stderr if it failed, otherwise to ''. Never rejects. */
  readonly ended: Promise<string>;
  /** Closes stdin and waits for the exit. Kills the process after a timeout. */
  stop(): Promise<void>;
}

export interface NamespaceShell {
  /** Runs the command with `stdin` as its input, and resolves to its stdout. Throws CommandError. */
  run(command: readonly string[], stdin: string): Promise<string>;
  start(command: readonly string[]): RunningProgram;
}

// Commands run `detached`, in their own session, so that Ctrl-C reaches only the controller, which shuts down
// gracefully.
const STOP_TIMEOUT_MS = 2000;
/** A command that hangs must not block the run forever. One that an overloaded host delays only makes a fault late. */
export const RUN_TIMEOUT_MS = 120_000;

/**
 * Returns a shell that enters a namespace with this command prefix (`ip netns exec NAME`). An empty prefix runs
 * commands directly.
 */
export function prefixShell(prefix: readonly string[], env: Environment = {}): NamespaceShell {
  return {
    run: async (command, stdin) => {
      const [program, ...args] = [...prefix, ...command];
      if (program === undefined) throw new CommandError(command, 'no command');
      const options = {
        input: stdin,
        ...environmentFor('command', env),
        reject: false,
        timeout: RUN_TIMEOUT_MS,
        detached: true,
      } as const;
      const result = await execa(program, args, options);
      if (!result.failed) return result.stdout;
      if (result.timedOut) throw new CommandTimeoutError(command);
      throw new CommandError(command, result.stderr || result.stdout || (result.shortMessage ?? ''));
    },
    start: (command) => startProgram([...prefix, ...command], env),
  };
}

export function localShell(): NamespaceShell {
  return prefixShell([]);
}

/** Returns a shell for the network namespace of a process. */
export function shellOfPid(pid: number): NamespaceShell {
  return prefixShell(['nsenter', '--target', String(pid), '--net', '--']);
}

function startProgram(command: readonly string[], env: Environment): RunningProgram {
  const [program, ...args] = command;
  if (program === undefined) throw new CommandError(command, 'no command');
  const child = execa(program, args, {
    stdin: 'pipe',
    ...environmentFor('command', env),
    reject: false,
    detached: true,
    buffer: { stdout: false, stderr: true },
  });
  // Ignore EPIPE from a process that has exited: `ended` reports the exit.
  child.stdin.on('error', () => {});
  const ended = child.then(({ failed, stderr, signal, exitCode, shortMessage }) => {
    if (!failed) return '';
    // execa's message would repeat the whole command.
    const exitStatus = signal ?? (exitCode === undefined ? shortMessage : `exit code ${exitCode}`);
    return stderr || exitStatus || 'it ended';
  });
  let callback: (line: string) => void = () => {};
  createInterface({ input: child.stdout }).on('line', (line) => callback(line));
  return {
    pid: child.pid,
    write: (line) => void child.stdin.write(`${line}\n`),
    onLine: (listener) => {
      callback = listener;
    },
    ended,
    stop: async () => {
      child.stdin.end();
      const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
      await ended;
      clearTimeout(timer);
    },
  };
}
