/** A growing buffer for WebAssembly code. */
export class CodeBuffer {
  #bytes: Uint8Array;
  length = 0;

  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity);
  }

  get content(): Uint8Array {
    return this.#bytes.subarray(0, this.length);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.length++] = value;
  }

  /** Writes an instruction with one unsigned operand. */
  op(opcode: number, operand: number): void {
    this.byte(opcode);
    this.unsigned(operand);
  }

  unsigned(value: number): void {
    let rest = value;
    for (; rest > 127; rest >>>= 7) this.byte((rest & 127) | 128);
    this.byte(rest);
  }

  /** Writes a number that is not negative as a signed LEB128. */
  signed(value: number): void {
    let rest = value;
    for (; rest > 63; rest >>>= 7) this.byte((rest & 127) | 128);
    this.byte(rest);
  }

  /** Copies byte by byte: most ranges are too short to pay for a subarray. */
  copy(source: ArrayLike<number>, from = 0, end = source.length): void {
    this.#reserve(end - from);
    const bytes = this.#bytes;
    let to = this.length;
    for (let at = from; at < end; at++) bytes[to++] = source[at] as number;
    this.length = to;
  }

  #reserve(more: number): void {
    if (this.length + more <= this.#bytes.length) return;
    const larger = new Uint8Array(2 * (this.length + more));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}
