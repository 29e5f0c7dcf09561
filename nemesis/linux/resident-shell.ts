/**
 * Runs short commands from shells that stay. A fork of the controller blocks it for about 10 ms, and each page of its
 * heap then faults on the next write.
 */
import { randomUUID } from 'node:crypto';
import type { Environment } from '../../util/environment.ts';
import { singleQuote } from '../../util/shell-quote.ts';
import { signalGroup } from '../../util/signal-group.ts';
import {
  CommandError,
  CommandTimeoutError,
  type NamespaceShell,
  prefixShell,
  RUN_TIMEOUT_MS,
  type RunningProgram,
} from './shell.ts';

/** Beyond this many commands at a time, the others are spawned directly. */
const MAX_SHELLS = 16;

export class ResidentShell {
  readonly #environment: Environment;
  readonly #shells: ShellProcess[];
  #isClosed = false;

  constructor(environment: Environment) {
    this.#environment = environment;
    this.#shells = [new ShellProcess(environment)];
  }

  /** Like `prefixShell`. A command never waits for another: if all shells are busy, one more is started. */
  withPrefix(prefix: readonly string[]): NamespaceShell {
    const direct = prefixShell(prefix, this.#environment);
    return {
      start: direct.start,
      run: (command, stdin) => this.#idleShell()?.run(prefix, command, stdin) ?? direct.run(command, stdin),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#shells.map((shell) => shell.close()));
  }

  #idleShell(): ShellProcess | undefined {
    const idle = this.#shells.find(({ isIdle }) => isIdle);
    if (idle !== undefined || this.#isClosed || this.#shells.length === MAX_SHELLS) return idle;
    this.#shells.push(new ShellProcess(this.#environment));
    return this.#shells.at(-1);
  }
}

class ShellProcess {
  readonly #program: RunningProgram;
  /** Fails the command that is running. */
  #fail: ((why: string) => void) | undefined;
  #hasEnded = false;

  constructor(environment: Environment) {
    this.#program = prefixShell([], environment).start(['sh']);
    void this.#program.ended.then((why) => {
      this.#hasEnded = true;
      this.#fail?.(why);
    });
  }

  get isIdle(): boolean {
    return !this.#hasEnded && this.#fail === undefined;
  }

  async close(): Promise<void> {
    this.#hasEnded = true;
    await this.#program.stop();
  }

  run(prefix: readonly string[], command: readonly string[], stdin: string): Promise<string> {
    const { pid } = this.#program;
    let timer: NodeJS.Timeout | undefined;
    return new Promise<string>((resolve, reject) => {
      timer = setTimeout(() => {
        this.#hasEnded = true;
        reject(new CommandTimeoutError(command));
        if (pid !== undefined) signalGroup(pid, 'SIGKILL');
      }, RUN_TIMEOUT_MS);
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
