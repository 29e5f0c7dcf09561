/**
 * Expands the short values of a plan to the size of `--message-size`, and shortens what comes back, so that plans,
 * pipes and histories stay small. `n3:17` becomes `v.n3:17.` and pseudo-random base64url, which follows from the value
 * and the size. Its characters have 6 bits each: entropy coding saves a quarter, and LZ4 or Snappy nothing.
 */
import { type Data, SIZED_PREFIX } from '../../../impl/protocol.ts';
import { MIN_MESSAGE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { mapTexts } from '../../../util/map-texts.ts';
import { hash128 } from '../../../util/rng.ts';
import { digestOf } from '../canonical-json.ts';
import { carriedValue } from './message-size.ts';

/** The short value ends at the last dot within so many characters. */
const MAX_HEAD = 72;

/** Stands for a long text in a history. */
export const describeLong = (text: string): string =>
  `${text.slice(0, 12)}... (${text.length} bytes, ${digestOf(text)})`;

/** Cuts values out of an error that quotes them. */
export const shortenError = (text: string): string => text.replace(/[\w-]{48,}/g, '...');

/** Returns base64url from the generator sfc32. Each delivery is checked against it, and `split` is much slower. */
function keystream(seed: string, length: number): string {
  let [a, b, c, counter] = hash128(seed);
  const words = new Int32Array(Math.ceil((6 * length) / 32));
  for (let at = 0; at < words.length; at++) {
    const word = (a + b + counter + at) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (((c << 21) | (c >>> 11)) + word) | 0;
    words[at] = word;
  }
  return Buffer.from(words.buffer).toString('base64url').slice(0, length);
}

export class SizedValues {
  readonly #bytes: number;

  constructor(bytes: number) {
    this.#bytes = bytes;
  }

  expandText(short: string): string {
    const head = `${SIZED_PREFIX}${short}.`;
    return head + keystream(`${short} ${this.#bytes}`, Math.max(0, this.#bytes - head.length));
  }

  /**
   * Returns the short value only if every byte is right. Otherwise it describes the damage, in a text that no operation
   * wrote. A text that is short anyway is kept: because of the prefix, no truncation leaves a planned value.
   */
  shortenText(text: string): string {
    const end = text.startsWith(SIZED_PREFIX) ? text.lastIndexOf('.', MAX_HEAD) : -1;
    if (end < SIZED_PREFIX.length) return text.length < MIN_MESSAGE_BYTES ? text : describeLong(text);
    const short = text.slice(SIZED_PREFIX.length, end);
    const expected = this.expandText(short);
    if (text === expected) return short;
    if (expected.startsWith(text)) return `${short} truncated to ${text.length} of ${expected.length} bytes`;
    let at = 0;
    while (text[at] === expected[at]) at++;
    return `${short} altered at byte ${at + 1} of ${text.length} (${digestOf(text)})`;
  }

  expand(f: string, argument: Data): Data {
    const short = carriedValue({ f, value: argument });
    if (typeof short !== 'string') return argument;
    return f === 'write' ? { ...(argument as object), value: this.expandText(short) } : this.expandText(short);
  }

  /** A view may have other long texts, such as ranges of sequence numbers, which must stay as they are. */
  shorten<T>(report: T): T {
    return mapTexts(report, (text, field) => {
      if (field === 'error') return shortenError(text);
      return field === 'value' || text.startsWith(SIZED_PREFIX) ? this.shortenText(text) : text;
    });
  }
}

/** Returns the `values` of a member's channel. */
export const codecOf = ({ messageBytes }: { readonly messageBytes?: number | undefined }): SizedValues | undefined =>
  messageBytes === undefined ? undefined : new SizedValues(messageBytes);
