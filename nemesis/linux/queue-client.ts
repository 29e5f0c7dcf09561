/** Client for the NFQUEUE program (queue.ts). */
import { posix } from 'node:path';
import type { EffectCounts } from '../contract/effects.ts';
import type { InjectorReport } from '../contract/injector.ts';
import { QUEUE_NUMBER } from './packet-filter.ts';
import type { QueueOutput } from './queue.ts';
import type { QueueCommand } from './queue-rules.ts';
import { CommandError, type NamespaceShell, type RunningProgram } from './shell.ts';

export class QueueProgram {
  readonly #program: RunningProgram;
  readonly #command: readonly string[];
  readonly #pendingResponses: ((counts: EffectCounts) => void)[] = [];
  #isStopping = false;

  /** `command` ends with the path of queue.js, beside which lies queue.pl. */
  constructor(
    shell: NamespaceShell,
    command: readonly string[],
    onFailure: (error: Error) => void,
    onReport?: (report: InjectorReport) => void,
  ) {
    this.#command = command;
    const opener = posix.join(command.at(-1) ?? '', '../queue.pl');
    this.#program = shell.start(['perl', opener, String(QUEUE_NUMBER), ...command]);
    this.#program.onLine((line) => {
      const output = JSON.parse(line) as QueueOutput;
      if ('report' in output) onReport?.(output.report);
      else this.#pendingResponses.shift()?.(output.effects);
    });
    void this.#program.ended.then((output) => {
      if (!this.#isStopping) onFailure(new CommandError(command, output || 'it has ended'));
    });
  }

  /**
   * Resolves once the command is in effect, with the counts since the previous one. Rejects if the program has exited.
   */
  request(command: QueueCommand): Promise<EffectCounts> {
    const failed = this.#program.ended.then((output): never => {
      throw new CommandError(this.#command, output || 'it has ended');
    });
    const response = new Promise<EffectCounts>((resolve) => this.#pendingResponses.push(resolve));
    this.#program.write(JSON.stringify(command));
    return Promise.race([response, failed]);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#program.stop();
  }
}
