/**
 * One bit per (item, member): whether the member has the item. Items are numbered from 0. Eight members take one byte
 * per item.
 */
export class MemberBits {
  readonly #stride: number;
  #bytes: Uint8Array;

  constructor(members: number) {
    this.#stride = Math.max(1, Math.ceil(members / 8));
    this.#bytes = new Uint8Array(this.#stride * 64);
  }

  /** Sets the bit. Returns false if it was already set. */
  set(item: number, member: number): boolean {
    const at = item * this.#stride + (member >> 3);
    if (at >= this.#bytes.length) this.#grow(at);
    const bit = 1 << (member & 7);
    const byte = this.#bytes[at] ?? 0;
    if ((byte & bit) !== 0) return false;
    this.#bytes[at] = byte | bit;
    return true;
  }

  has(item: number, member: number): boolean {
    return ((this.#bytes[item * this.#stride + (member >> 3)] ?? 0) & (1 << (member & 7))) !== 0;
  }

  /** Clears the member's bit for every item, as when the member starts a new life. */
  clearMember(member: number): void {
    const mask = ~(1 << (member & 7));
    for (let at = member >> 3; at < this.#bytes.length; at += this.#stride) {
      this.#bytes[at] = (this.#bytes[at] ?? 0) & mask;
    }
  }

  #grow(at: number): void {
    let size = this.#bytes.length;
    while (size <= at) size *= 2;
    const grown = new Uint8Array(size);
    grown.set(this.#bytes);
    this.#bytes = grown;
  }
}
