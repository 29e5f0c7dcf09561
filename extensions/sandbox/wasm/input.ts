/** The buffer of a program's unread stdin. */
export class StdinBuffer {
  readonly #chunks: Uint8Array[] = [];
  /** Number of bytes of the first chunk that were already read. */
  #offset = 0;

  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  push(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push(bytes);
  }

  /** Moves as many bytes as fit into the buffer, and returns their number. */
  take(buffer: Uint8Array): number {
    let filled = 0;
    for (let chunk = this.#chunks[0]; chunk !== undefined && filled < buffer.length; chunk = this.#chunks[0]) {
      const piece = chunk.subarray(this.#offset, this.#offset + buffer.length - filled);
      buffer.set(piece, filled);
      filled += piece.length;
      this.#offset += piece.length;
      if (this.#offset < chunk.length) break;
      this.#chunks.shift();
      this.#offset = 0;
    }
    return filled;
  }
}
