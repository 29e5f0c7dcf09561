/**
 * Framing between hearsay and a library's program, over its stdin and stdout: a length (4 bytes, little endian), a kind
 * (1 byte), and the content. The program's side is in examples/libraries/sim and examples/libraries/foca/src/sim.rs.
 */

export const KIND = {
  /** The peer's address (2 bytes), then a datagram. A member's first address is its index. */
  packet: 0,
  /** This and all following kinds before `event` start with a connection id (4 bytes). */
  data: 1,
  /** From the program: connect to a member (address, 2 bytes). To the program: that member has connected. */
  dial: 2,
  connected: 3,
  closed: 4,
  /** The connection id is followed by the reason. */
  refused: 5,
  /** The content is JSON. */
  event: 6,
  /**
   * To a program with `hasAddresses`, once addresses have changed: that of each member (2 bytes each), in the order of
   * `members`.
   */
  addresses: 7,
  /** To a program that has looked up its seeds: their indexes as JSON, or null if the lookup failed. */
  seeds: 8,
} as const;

export interface LibraryFrame {
  readonly kind: number;
  readonly content: Buffer;
}

export function frameOf(kind: number, ...chunks: readonly Uint8Array[]): Buffer {
  const bytes = chunks.reduce((sum, { length }) => sum + length, 1);
  const frame = Buffer.allocUnsafe(4 + bytes);
  frame.writeUInt32LE(bytes);
  frame[4] = kind;
  let at = 5;
  for (const chunk of chunks) {
    frame.set(chunk, at);
    at += chunk.length;
  }
  return frame;
}

export function eventFrame(value: unknown): Buffer {
  return frameOf(KIND.event, Buffer.from(JSON.stringify(value)));
}

/** Encodes an unsigned little-endian integer, for the start of a frame's content. */
export function encodeUint(value: number, bytes: 2 | 4): Buffer {
  const number = Buffer.allocUnsafe(bytes);
  number.writeUIntLE(value, 0, bytes);
  return number;
}

/** Reassembles frames from chunks of any size. The frames hold copies of the bytes. */
export class FrameReader {
  #partial: Buffer = Buffer.alloc(0);

  push(bytes: Uint8Array): LibraryFrame[] {
    const all = this.#partial.length === 0 ? Buffer.from(bytes) : Buffer.concat([this.#partial, bytes]);
    const frames: LibraryFrame[] = [];
    let at = 0;
    while (all.length - at >= 5) {
      const end = at + 4 + all.readUInt32LE(at);
      if (end > all.length) break;
      frames.push({ kind: all[at + 4] as number, content: all.subarray(at + 5, end) });
      at = end;
    }
    this.#partial = all.subarray(at);
    return frames;
  }
}
