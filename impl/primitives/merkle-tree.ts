/**
 * An incrementally updated hash tree with 16 children per node and 4,096 leaves. Equal roots imply equal sets, up to a
 * collision probability of 2^-64; otherwise four levels lead to the leaves that differ. A node's hash is the XOR of its
 * items' hashes, so adding and removing are the same O(1) operation.
 *
 * Nodes are numbered as in a heap: 0 is the root, and the children of `id` are `16 id + 1` to `16 id + 16`.
 */
import { isIntegerIn } from './message-shape.ts';

export const FANOUT = 16;
const FIRST_LEAF = 1 + FANOUT + FANOUT * FANOUT;
const LEAVES = FANOUT * FANOUT * FANOUT;
export const ROOT = 0;
export const NODES = FIRST_LEAF + LEAVES;

/** 64 bits as two unsigned 32-bit numbers. */
export interface Hash {
  readonly high: number;
  readonly low: number;
}

export class HashTree {
  readonly #high = new Uint32Array(NODES);
  readonly #low = new Uint32Array(NODES);
  readonly #counts = new Uint32Array(NODES);

  add(leaf: number, hash: Hash): void {
    this.#toggle(leaf, hash, 1);
  }

  /** The item must have been added with this hash. */
  remove(leaf: number, hash: Hash): void {
    this.#toggle(leaf, hash, -1);
  }

  #toggle(leaf: number, hash: Hash, change: number): void {
    for (let node = leaf; ; node = parent(node)) {
      this.#high[node] = ((this.#high[node] ?? 0) ^ hash.high) >>> 0;
      this.#low[node] = ((this.#low[node] ?? 0) ^ hash.low) >>> 0;
      this.#counts[node] = (this.#counts[node] ?? 0) + change;
      if (node === ROOT) return;
    }
  }

  high(node: number): number {
    return this.#high[node] ?? 0;
  }

  low(node: number): number {
    return this.#low[node] ?? 0;
  }

  /** Returns the number of items below the node. */
  count(node: number): number {
    return this.#counts[node] ?? 0;
  }
}

export function parent(node: number): number {
  return (node - 1) >> 4;
}

export function isNode(id: unknown): id is number {
  return isIntegerIn(id, 0, NODES - 1);
}

export function isLeaf(node: number): boolean {
  return node >= FIRST_LEAF;
}

/** Returns the first of a node's children, which have consecutive numbers. The node must not be a leaf. */
function firstChild(node: number): number {
  return FANOUT * node + 1;
}

export function childrenOf(node: number): number[] {
  if (isLeaf(node)) return [];
  const children: number[] = [];
  for (let index = 0; index < FANOUT; index++) children.push(firstChild(node) + index);
  return children;
}

export function leafOf(key: string): number {
  return FIRST_LEAF + (hashText(key, '').low & (LEAVES - 1));
}

/** Hashes two strings to 64 bits, using two multiply-and-rotate lanes with the murmur3 finalizer. */
export function hashText(first: string, second: string): Hash {
  let high = 0x9e3779b9 ^ first.length;
  let low = 0x85ebca6b ^ second.length;
  for (let part = 0; part < 2; part++) {
    const text = part === 0 ? first : second;
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i);
      high = Math.imul(high ^ unit, 0x01000193);
      high ^= high >>> 15;
      low = Math.imul(low ^ unit, 0xc2b2ae3d);
      low = (low << 13) | (low >>> 19);
    }
  }
  return { high: finalize(high ^ Math.imul(low, 5)), low: finalize(low ^ Math.imul(high, 3)) };
}

function finalize(value: number): number {
  let h = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
