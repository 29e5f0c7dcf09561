/** Writes JSON lines that must survive a SIGKILL. They are buffered until `flush`, which writes them synchronously. */
import { writeSync } from 'node:fs';

const sleeper = new Int32Array(new SharedArrayBuffer(4));

export class LineWriter {
  readonly #descriptor: number;
  #pending: string[] = [];

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  write(line: object): void {
    this.#pending.push(JSON.stringify(line));
  }

  /** Retries on EAGAIN and throws any other write error. EPIPE means that the reader has exited. */
  flush(): void {
    if (this.#pending.length === 0) return;
    const bytes = Buffer.from(`${this.#pending.join('\n')}\n`);
    this.#pending = [];
    let at = 0;
    while (at < bytes.length) {
      try {
        at += writeSync(this.#descriptor, bytes, at, bytes.length - at);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
        // The non-blocking pipe is full: wait for the reader to drain it.
        Atomics.wait(sleeper, 0, 0, 1);
      }
    }
  }
}
