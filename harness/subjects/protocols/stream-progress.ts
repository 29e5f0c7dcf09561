/**
 * Detects a stalled stream. A network that drops all packets resets no connection: the sender's kernel retransmits with
 * growing backoff for minutes, even long after the heal. So the receiver acknowledges its total byte count (a float64
 * after each chunk), and a sender that gets no acknowledgement in time closes the connection.
 */
import type { Socket } from 'node:net';

/**
 * Longer than the kernel's first retransmissions of a SYN (after 1 s) and of data (0.2, 0.6 and 1.4 s after the first
 * attempt).
 */
const STALL_TIMEOUT_MS = 1500;
const COUNT_BYTES = 8;

/** The receiver's side. Call `received` for every chunk. */
export class ProgressReporter {
  readonly #socket: Socket;
  #received = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  received(bytes: number): void {
    this.#received += bytes;
    const count = Buffer.alloc(COUNT_BYTES);
    count.writeDoubleBE(this.#received);
    if (this.#socket.writable) this.#socket.write(count);
  }
}

/** The sender's side. Calls `onStall` once if written bytes stay unacknowledged for too long. */
export class ProgressMonitor {
  readonly #socket: Socket;
  readonly #onStall: () => void;
  #written = 0;
  #partialAck: Buffer = Buffer.alloc(0);
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Socket, onStall: () => void) {
    this.#socket = socket;
    this.#onStall = onStall;
    socket.on('data', (chunk: Buffer) => this.#onAck(chunk));
    socket.on('close', () => this.#disarm());
  }

  write(bytes: Uint8Array): void {
    this.#written += bytes.length;
    this.#socket.write(bytes);
    if (this.#timer === undefined && !this.#socket.destroyed) this.#arm();
  }

  #onAck(chunk: Buffer): void {
    const acks = Buffer.concat([this.#partialAck, chunk]);
    const completeBytes = acks.length - (acks.length % COUNT_BYTES);
    this.#partialAck = acks.subarray(completeBytes);
    if (completeBytes === 0) return;
    const ackedBytes = acks.readDoubleBE(completeBytes - COUNT_BYTES);
    this.#disarm();
    if (ackedBytes < this.#written) this.#arm();
  }

  #arm(): void {
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#onStall();
    }, STALL_TIMEOUT_MS);
  }

  #disarm(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
