/** A member's network namespace, which the injector keeps open to run commands in it. */
import { execFile } from 'node:child_process';
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import type { NamespaceCommandResult } from '../../../nemesis/linux/fault-removal.ts';
import { attempt } from '../../../util/attempt.ts';

const COMMAND_TIMEOUT_MS = 15_000;
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024;

/** Runs a command with a timeout. Never rejects: failures are reported in the result. */
export function runCommand([file = '', ...args]: readonly string[], input = ''): Promise<NamespaceCommandResult> {
  const options = { timeout: COMMAND_TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: MAX_OUTPUT_BYTES } as const;
  return new Promise((resolve) => {
    const child = execFile(file, args, options, (error, stdout, stderr) => {
      const exitCode = error === null ? 0 : typeof error.code === 'number' ? error.code : undefined;
      resolve({ exitCode, stdout, stderr: stderr || (error?.message ?? '') });
    });
    child.stdin?.on('error', () => undefined).end(input);
  });
}

function hostNamespace(): number | undefined {
  // A security module may deny access. The controller also learns from the platform which members use host
  // networking.
  return attempt(() => statSync('/proc/1/ns/net').ino);
}

export class NetworkNamespace {
  /** The namespace's inode number. */
  readonly id: number;
  /** Ids of the long-running programs started in this namespace. */
  readonly programs: number[] = [];
  readonly #fd: number;
  readonly #running = new Set<Promise<unknown>>();

  /**
   * Opens a process's network namespace, which stays usable after the process exits. Throws for the host's namespace.
   */
  constructor(pid: number) {
    this.#fd = openSync(`/proc/${pid}/ns/net`, 'r');
    this.id = fstatSync(this.#fd).ino;
    if (this.id !== hostNamespace()) return;
    this.close();
    throw new Error("it uses the host's network");
  }

  /** Prefixes the command with `nsenter`, so that it runs in this namespace. */
  wrap(command: readonly string[]): string[] {
    return ['nsenter', `--net=/proc/${process.pid}/fd/${this.#fd}`, '--', ...command];
  }

  run(command: readonly string[], input?: string): Promise<NamespaceCommandResult> {
    const result = runCommand(this.wrap(command), input).finally(() => this.#running.delete(result));
    this.#running.add(result);
    return result;
  }

  /** Waits for running commands, so that none can add a rule after cleanup. */
  async drain(): Promise<void> {
    await Promise.all(this.#running);
  }

  close(): void {
    closeSync(this.#fd);
  }
}
