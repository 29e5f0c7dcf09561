/**
 * The datagram and stream format of every cluster. A frame has a fixed-size header, a MessagePack body, and on
 * authenticated channels a MAC tag:
 *
 *     0  magic 'HS'        2 bytes       8  CRC-32 of the rest of the frame   uint32
 *     2  version           uint8        12  cluster                           uint32
 *     3  tag length        uint8        16  life                              uint32
 *     4  total length      uint32       20  body: [from, channel, message], then the tag
 *
 * A frame's length depends only on sender, channel, message and tag length, so the simulator computes it once for all
 * receivers.
 */
import { Decoder, Encoder } from '@msgpack/msgpack';
import { isWellFormed, MAX_DEPTH, messageBytes, stringBytes } from './data.ts';

export { ListSizeCache, messageBytes } from './data.ts';

export const MAX_DATAGRAM_BYTES = 1400;
export const MAX_STREAM_BYTES = 16 * 1024 * 1024;
export const HEADER_BYTES = 20;

const MAGIC = 0x4853;
const VERSION = 2;
const CRC_OFFSET = 8;

export interface WireFrame {
  /** uint32; distinguishes runs on the same machine. */
  readonly cluster: number;
  readonly from: string;
  /** The sender's life: a uint32, starting at 1. */
  readonly life: number;
  readonly channel: string;
  readonly message: unknown;
}

/**
 * Why a frame was dropped. `truncated`: shorter than its header says. `oversized`: above the size limit. `foreign`:
 * wrong magic or cluster. `version`: another format version. `corrupted`: bad checksum. `malformed`: intact but
 * invalid. `unauthentic`: the tag is missing, unexpected or wrong.
 */
export type DropReason = 'truncated' | 'oversized' | 'foreign' | 'corrupted' | 'malformed' | 'unauthentic' | 'version';

/** Creates and verifies MAC tags, with one key per pair of members. */
export interface Authenticator {
  /** 1 to 255. */
  readonly tagBytes: number;
  tag(to: string, bytes: Uint8Array): Uint8Array;
  /** Returns false for an unknown sender. */
  verify(from: string, bytes: Uint8Array, tag: Uint8Array): boolean;
}

/** Returns a protocol's authenticator if its frames must carry a MAC tag. */
export type Authenticators = (channel: string) => Authenticator | undefined;

export type Decoded = { readonly frame: WireFrame } | { readonly dropped: DropReason };

// The body wraps the message in an array, which adds a level of nesting.
const encoder = new Encoder({ ignoreUndefined: true, maxDepth: MAX_DEPTH + 2 });
const decoder = new Decoder({ maxBinLength: 0, maxExtLength: 0, maxStrLength: MAX_STREAM_BYTES });

function encode(frame: WireFrame, to: string, authenticator: Authenticator | undefined, maxBytes: number): Uint8Array {
  const tagBytes = authenticator?.tagBytes ?? 0;
  // Computing the size first rejects non-plain data before it reaches the encoder.
  const length = frameBytes(frame.from, frame.channel, frame.message, tagBytes);
  if (length > maxBytes) throw new RangeError(`a frame of ${length} bytes on ${frame.channel} exceeds ${maxBytes}`);
  const body = encoder.encodeSharedRef([frame.from, frame.channel, frame.message]);
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  view.setUint16(0, MAGIC);
  bytes[2] = VERSION;
  bytes[3] = tagBytes;
  view.setUint32(4, length);
  view.setUint32(12, frame.cluster);
  view.setUint32(16, frame.life);
  bytes.set(body, HEADER_BYTES);
  if (authenticator !== undefined) {
    const end = length - tagBytes;
    bytes.set(authenticator.tag(to, bytes.subarray(CRC_OFFSET + 4, end)), end);
  }
  view.setUint32(CRC_OFFSET, checksum(bytes));
  return bytes;
}

function checksum(bytes: Uint8Array): number {
  return crc32(bytes, CRC_OFFSET + 4, bytes.length, crc32(bytes, 0, CRC_OFFSET));
}

/**
 * Encodes a datagram for `to`. Throws RangeError if it would exceed MAX_DATAGRAM_BYTES or the message is not plain
 * data; the host counts the error and sends nothing.
 */
export function encodeFrame(frame: WireFrame, to: string, authenticator?: Authenticator): Uint8Array {
  return encode(frame, to, authenticator, MAX_DATAGRAM_BYTES);
}

/** Like `encodeFrame`, but for a stream, up to MAX_STREAM_BYTES. The length in the header delimits the frame. */
export function encodeStream(frame: WireFrame, to: string, authenticator?: Authenticator): Uint8Array {
  return encode(frame, to, authenticator, MAX_STREAM_BYTES);
}

/** Returns the exact length that `encodeFrame` or `encodeStream` would produce, without encoding. */
export function frameBytes(from: string, channel: string, message: unknown, tagBytes: number): number {
  return HEADER_BYTES + 1 + stringBytes(from) + stringBytes(channel) + messageBytes(message) + tagBytes;
}

/** Returns the frame length declared in the header, or the reason to drop the frame. */
export function declaredLength(bytes: Uint8Array, maxBytes: number): number | DropReason {
  if (bytes.length < HEADER_BYTES) return 'truncated';
  const view = new DataView(bytes.buffer, bytes.byteOffset, HEADER_BYTES);
  if (view.getUint16(0) !== MAGIC) return 'foreign';
  if (bytes[2] !== VERSION) return 'version';
  const length = view.getUint32(4);
  if (length > maxBytes) return 'oversized';
  return length < HEADER_BYTES ? 'malformed' : length;
}

/** Decodes one complete frame of at most `maxBytes`. Never throws. */
export function decodeWithin(bytes: Uint8Array, maxBytes: number, cluster: number, authOf: Authenticators): Decoded {
  if (bytes.length > maxBytes) return { dropped: 'oversized' };
  const length = declaredLength(bytes, maxBytes);
  if (typeof length === 'string') return { dropped: length };
  if (length > bytes.length) return { dropped: 'truncated' };
  if (length < bytes.length) return { dropped: 'malformed' };
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(CRC_OFFSET) !== checksum(bytes)) return { dropped: 'corrupted' };
  if (view.getUint32(12) !== cluster >>> 0) return { dropped: 'foreign' };
  const tagBytes = bytes[3] as number;
  const end = length - tagBytes;
  const life = view.getUint32(16);
  if (end <= HEADER_BYTES || life === 0) return { dropped: 'malformed' };
  if (!isWellFormed(bytes, HEADER_BYTES, end, MAX_DEPTH + 1)) return { dropped: 'malformed' };
  let body: unknown;
  try {
    body = decoder.decode(bytes.subarray(HEADER_BYTES, end));
  } catch {
    // After the checks above, the decoder can fail only on a forbidden key (`__proto__`).
    return { dropped: 'malformed' };
  }
  if (!Array.isArray(body) || body.length !== 3) return { dropped: 'malformed' };
  const [from, channel, message] = body as unknown[];
  if (typeof from !== 'string' || from === '' || typeof channel !== 'string') return { dropped: 'malformed' };
  const authenticator = authOf(channel);
  if (tagBytes !== (authenticator?.tagBytes ?? 0)) return { dropped: 'unauthentic' };
  const isAuthentic = authenticator?.verify(from, bytes.subarray(CRC_OFFSET + 4, end), bytes.subarray(end)) ?? true;
  if (!isAuthentic) return { dropped: 'unauthentic' };
  return { frame: { cluster, from, life, channel, message } };
}

/** Decodes a received datagram. Never throws. */
export function decodeFrame(bytes: Uint8Array, cluster: number, authenticators: Authenticators): Decoded {
  return decodeWithin(bytes, MAX_DATAGRAM_BYTES, cluster, authenticators);
}

/** Four tables of 256: table k advances a byte by k further zero bytes. */
const TABLES = buildTables();

/** CRC-32 (IEEE 802.3, reflected polynomial 0xEDB88320), using slicing-by-4. */
function buildTables(): readonly [t0: Uint32Array, t1: Uint32Array, t2: Uint32Array, t3: Uint32Array] {
  const tables = [new Uint32Array(256), new Uint32Array(256), new Uint32Array(256), new Uint32Array(256)] as const;
  const [t0, ...rest] = tables;
  for (let i = 0; i < 256; i++) {
    let c = i;
    for (let bit = 0; bit < 8; bit++) c = c & 1 ? 0xedb88320 ^ (c >>> 1) : c >>> 1;
    t0[i] = c;
  }
  for (let i = 0; i < 256; i++) {
    let c = t0[i] as number;
    for (const table of rest) {
      c = (t0[c & 0xff] as number) ^ (c >>> 8);
      table[i] = c;
    }
  }
  return tables;
}

/**
 * Returns the checksum of `bytes[start, end)`. Pass an earlier result as `previous` to continue a checksum across
 * buffers.
 */
export function crc32(bytes: Uint8Array, start = 0, end = bytes.length, previous = 0): number {
  const [t0, t1, t2, t3] = TABLES;
  let crc = ~previous;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    crc ^=
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24);
    crc =
      (t3[crc & 0xff] as number) ^
      (t2[(crc >>> 8) & 0xff] as number) ^
      (t1[(crc >>> 16) & 0xff] as number) ^
      (t0[crc >>> 24] as number);
  }
  for (; at < end; at++) crc = (t0[(crc ^ (bytes[at] as number)) & 0xff] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}
