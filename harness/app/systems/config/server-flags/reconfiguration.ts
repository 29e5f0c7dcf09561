/**
 * Finds the commands with which a client changes a running server's configuration. hearsay does not send them, so they
 * are caveats.
 */
import type { CommandLine } from '../../../../../domain/model/systems/command-line.ts';
import type { ProcessState } from './process-state.ts';

export class Reconfiguration {
  readonly #pattern: RegExp | undefined;
  readonly #left: Record<string, string> = {};

  constructor({ reconfiguration }: CommandLine) {
    this.#pattern = reconfiguration && new RegExp(reconfiguration, 'gi');
  }

  /** Searches text rather than arguments, because a client may get its commands from a pipe or a here-document. */
  findIn(script: string): void {
    if (this.#pattern === undefined) return;
    const code = script.replace(/[ \t]+/g, ' ').replace(/^ ?#.*/gm, '');
    for (const [command] of code.matchAll(this.#pattern))
      this.#left[command.toLowerCase()] = 'changes after the start are not applied';
  }

  /** The client may run in any container of the file, so its commands concern every start. */
  addTo<Start extends Pick<ProcessState, 'left'>>(starts: readonly Start[]): Start[] {
    return starts.map((start) => ({ ...start, left: { ...start.left, ...this.#left } }));
  }
}
