/** Client for the NFQUEUE program (queue.ts). */
import type { EffectCounts } from '../../harness/model/recorded/effects.ts';
import type { QueueCommand } from './queue.ts';
import { CommandError, type NamespaceShell, type RunningProgram } from './shell.ts';

export class QueueProgram {
  readonly #program: RunningProgram;
  readonly #command: readonly string[];
  readonly #pendingResponses: ((counts: EffectCounts) => void)[] = [];
  #isStopping = false;

  constructor(shell: NamespaceShell, command: readonly string[], onFailure: (error: Error) => void) {
    this.#command = command;
    this.#program = shell.start(command);
    this.#program.onLine((line) => this.#pendingResponses.shift()?.(JSON.parse(line) as EffectCounts));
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
