/** A program's linear memory, with accessors for system calls. */

export class GuestMemory {
  readonly #buffer: () => ArrayBuffer;
  /** Cached views of the entire memory, because a program makes about ten system calls per event. */
  #view = new DataView(new ArrayBuffer(0));
  #all = new Uint8Array();

  /** `buffer` returns the current ArrayBuffer, which is replaced whenever the memory grows. */
  constructor(buffer: () => ArrayBuffer) {
    this.#buffer = buffer;
  }

  get view(): DataView {
    this.#refreshViews();
    return this.#view;
  }

  /** Recreates the views if the memory has grown, which detaches them and makes them empty. */
  #refreshViews(): void {
    if (this.#all.length > 0) return;
    this.#all = new Uint8Array(this.#buffer());
    this.#view = new DataView(this.#all.buffer);
  }

  bytes(at: number, length: number): Uint8Array {
    return new Uint8Array(this.view.buffer as ArrayBuffer, at, length);
  }

  clear(at: number, length: number): void {
    this.#refreshViews();
    this.#all.fill(0, at, at + length);
  }

  text(at: number, length: number): string {
    return Buffer.from(this.bytes(at, length)).toString();
  }

  /** Returns the buffers of an iovec array. */
  buffers(iovecs: number, count: number): Uint8Array[] {
    const { view } = this;
    const buffers: Uint8Array[] = [];
    for (let at = iovecs; buffers.length < count; at += 8) {
      buffers.push(this.bytes(view.getUint32(at, true), view.getUint32(at + 4, true)));
    }
    return buffers;
  }

  setU32(at: number, value: number): void {
    this.view.setUint32(at, value, true);
  }

  /** Writes a 64-bit integer as two 32-bit halves, which is faster than using a BigInt. */
  setU64(at: number, value: number): void {
    const { view } = this;
    view.setUint32(at, value, true);
    view.setUint32(at + 4, value / 2 ** 32, true);
  }
}
