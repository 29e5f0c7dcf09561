/** A first-in, first-out queue of bytes. It keeps the chunks that it is given, without copying them. */
export class ByteQueue {
  readonly #chunks: Uint8Array[] = [];
  length = 0;

  push(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#chunks.push(bytes);
    this.length += bytes.length;
  }

  /** Moves as many bytes as fit into the buffer, and returns their number. */
  take(buffer: Uint8Array): number {
    let filled = 0;
    for (let chunk = this.#chunks[0]; chunk !== undefined && filled < buffer.length; chunk = this.#chunks[0]) {
      const room = buffer.length - filled;
      if (chunk.length <= room) this.#chunks.shift();
      else this.#chunks[0] = chunk.subarray(room);
      buffer.set(chunk.length <= room ? chunk : chunk.subarray(0, room), filled);
      filled += Math.min(room, chunk.length);
    }
    this.length -= filled;
    return filled;
  }

  /** Removes and returns the first `count` bytes, which the queue must have. */
  shift(count: number): Uint8Array {
    if (this.#chunks[0]?.length === count) {
      this.length -= count;
      return this.#chunks.shift() as Uint8Array;
    }
    const bytes = Buffer.allocUnsafe(count);
    this.take(bytes);
    return bytes;
  }
}
