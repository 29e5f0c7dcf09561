/**
 * Runs short commands from one `sh` that stays. A fork of the controller blocks it for about 10 ms, and each page of its
 * heap then faults on the next write.
 */
import { randomUUID } from 'node:crypto';
import type { Environment } from '../../harness/host/environment.ts';
import { signalGroup } from '../../harness/host/signal-group.ts';
import { singleQuote } from '../../harness/util/shell-quote.ts';
import { CommandError, type NamespaceShell, prefixShell, RUN_TIMEOUT_MS, type RunningProgram } from './shell.ts';

export class ResidentShell {
  readonly #program: RunningProgram;
  readonly #environment: Environment;
  readonly #timeoutMs: number;
  /** Fails the command that is running. */
  #fail: ((why: string) => void) | undefined;
  #hasEnded = false;

  constructor(environment: Environment, timeoutMs = RUN_TIMEOUT_MS) {
    this.#environment = environment;
    this.#timeoutMs = timeoutMs;
    this.#program = prefixShell([], environment).start(['sh']);
    void this.#program.ended.then((why) => {
      this.#hasEnded = true;
      this.#fail?.(why);
    });
  }

  /** Like `prefixShell`. A command never waits for another: while one runs, the next is spawned directly. */
  withPrefix(prefix: readonly string[]): NamespaceShell {
    const direct = prefixShell(prefix, this.#environment);
    return {
      start: direct.start,
      run: (command, stdin) =>
        this.#hasEnded || this.#fail !== undefined ? direct.run(command, stdin) : this.#run(prefix, command, stdin),
    };
  }

  async close(): Promise<void> {
    this.#hasEnded = true;
    await this.#program.stop();
  }

  #run(prefix: readonly string[], command: readonly string[], stdin: string): Promise<string> {
    const { pid } = this.#program;
    const timer = setTimeout(() => {
      this.#hasEnded = true;
      this.#fail?.(`still running after ${this.#timeoutMs / 1000} s`);
      if (pid !== undefined) signalGroup(pid, 'SIGKILL');
    }, this.#timeoutMs);
    return new Promise<string>((resolve, reject) => {
      this.#fail = (why) => reject(new CommandError(command, why));
      // This line follows the output, the exit status and the error output.
      const separator = randomUUID();
      const [parts, lines]: [string[], string[]] = [[], []];
      this.#program.onLine((line) => {
        if (line !== separator) return void lines.push(line);
        if (parts.push(lines.splice(0).join('\n')) < 3) return;
        const [stdout = '', status, stderr] = parts;
        if (status === '0') resolve(stdout.replace(/\n$/, ''));
        else this.#fail?.(stderr || stdout || `exit code ${status}`);
      });
      const pipeline = `printf %s ${singleQuote(stdin)} | exec ${[...prefix, ...command].map(singleQuote).join(' ')}`;
      this.#program.write(`{ said=$(${pipeline} 2>&1 >&3 3>&-); } 3>&1; printf '%s\\n${separator}\\n' '' $? "$said"`);
    }).finally(() => {
      clearTimeout(timer);
      this.#fail = undefined;
    });
  }
}
