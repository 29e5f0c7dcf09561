/** A long-running kubectl command, such as a watch, that is restarted whenever it exits. */
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import type { Kubectl } from './kubectl.ts';

const RECONNECT_DELAY_MS = 500;

export interface ReconnectingCallOptions {
  readonly kubectl: Kubectl;
  /** Returns the kubectl arguments for the next attempt. */
  args(): readonly string[];
  onLine(line: string): void;
  /** Receives kubectl's stderr when an attempt exits. */
  onEnd?(stderr: string): void;
}

export class ReconnectingCall {
  #process: { kill(): boolean } | undefined;
  #isOpen = true;

  constructor(options: ReconnectingCallOptions) {
    void this.#runUntilClosed(options);
  }

  async #runUntilClosed({ kubectl, args, onLine, onEnd }: ReconnectingCallOptions): Promise<void> {
    while (this.#isOpen) {
      const child = kubectl.stream(args());
      this.#process = child;
      createInterface({ input: child.stdout }).on('line', onLine);
      const { stderr } = await child;
      if (this.#isOpen) onEnd?.(stderr);
      await delay(RECONNECT_DELAY_MS);
    }
  }

  close(): void {
    this.#isOpen = false;
    this.#process?.kill();
  }
}
