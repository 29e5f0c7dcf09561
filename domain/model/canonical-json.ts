/** Serializes data as JSON with sorted keys, so that equal data gives equal text. */

import type { Data } from '../../impl/protocol.ts';
import { hash128 } from '../../util/rng.ts';

export function canonicalJson(data: Data | undefined): string {
  if (data === undefined) return 'null';
  // The keys of most views are already in order, and plain JSON.stringify is several times as fast.
  return isInOrder(data) ? JSON.stringify(data) : sortedJson(data);
}

/** Whether all keys are sorted and no value is undefined, so that plain JSON is already canonical. */
function isInOrder(data: Data | undefined): boolean {
  if (data === null || typeof data !== 'object') return data !== undefined;
  if (Array.isArray(data)) {
    for (let at = 0; at < data.length; at++) if (typeof data[at] !== 'string' && !isInOrder(data[at])) return false;
    return true;
  }
  const object = data as { readonly [key: string]: Data | undefined };
  let last: string | undefined;
  for (const key of Object.keys(object)) {
    if ((last !== undefined && key < last) || !isInOrder(object[key])) return false;
    last = key;
  }
  return true;
}

function sortedJson(data: Data): string {
  if (data === null || typeof data !== 'object') return JSON.stringify(data);
  if (Array.isArray(data)) return `[${data.map((item: Data) => sortedJson(item ?? null)).join(',')}]`;
  const object = data as { readonly [key: string]: Data | undefined };
  let fields = '';
  for (const key of Object.keys(object).sort()) {
    if (object[key] !== undefined) fields += `${fields && ','}${JSON.stringify(key)}:${sortedJson(object[key])}`;
  }
  return `{${fields}}`;
}

/** Returns a non-cryptographic digest of the data as 16 hex digits, used to tell views apart. */
export function digestOf(data: Data): string {
  return digestOfText(canonicalJson(data));
}

/** Members are polled one after another, and often agree. Comparing texts is much faster than hashing them. */
let lastDigest = { text: '', digest: '' };

function digestOfText(text: string): string {
  if (text !== lastDigest.text) {
    const [a, b] = hash128(text);
    lastDigest = { text, digest: hexOf(a) + hexOf(b) };
  }
  return lastDigest.digest;
}

const HEX_BYTES = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/** Formats 32 bits. `toString(16)` takes a slow floating-point path for numbers of this size. */
function hexOf(word: number): string {
  return `${HEX_BYTES[word >>> 24]}${HEX_BYTES[(word >>> 16) & 255]}${HEX_BYTES[(word >>> 8) & 255]}${HEX_BYTES[word & 255]}`;
}

/** Cached digests of frozen views, which members may share. */
const digests = new WeakMap<object, string>();

/** Caches the digest of a view that is polled often and rarely changes. */
export class DigestCache {
  #snapshot: { readonly view: Data } | undefined;
  #text = '';
  #digest = '';
  readonly #sharesViews: boolean;

  /** With `sharesViews`, other members in this process may return the same frozen view, which is then digested once. */
  constructor(sharesViews = false) {
    this.#sharesViews = sharesViews;
  }

  /** Returns the view's digest. Callers must pass a new `snapshot` object whenever the view has changed. */
  of(snapshot: { readonly view: Data }): string {
    if (snapshot === this.#snapshot) return this.#digest;
    this.#snapshot = snapshot;
    const { view } = snapshot;
    const isShared = this.#sharesViews && typeof view === 'object' && view !== null && Object.isFrozen(view);
    const known = isShared ? digests.get(view) : undefined;
    if (known !== undefined) {
      this.#text = '';
      this.#digest = known;
      return known;
    }
    const text = canonicalJson(view);
    if (text !== this.#text) {
      this.#text = text;
      this.#digest = digestOfText(text);
    }
    if (isShared) digests.set(view, this.#digest);
    return this.#digest;
  }
}
