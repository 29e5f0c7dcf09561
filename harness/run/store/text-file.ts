/**
 * Normalizes text files to UTF-8 with LF. Windows editors and shells may write a byte-order mark, UTF-16 or other line
 * endings.
 */
import { readSync } from 'node:fs';

const BYTE_ORDER_MARKS = [
  { bytes: [0xef, 0xbb, 0xbf], encoding: undefined },
  { bytes: [0xff, 0xfe], encoding: 'utf-16le' },
  { bytes: [0xfe, 0xff], encoding: 'utf-16be' },
] as const;
const MAX_BOM_BYTES = 3;
const LINE_FEED = 10;
const CARRIAGE_RETURN = 13;

/**
 * Streams an open file as UTF-8 chunks with LF line endings, in constant memory. A chunk is valid only until the next
 * is requested.
 */
export function* textChunks(file: number, chunkBytes: number): Generator<Buffer> {
  const buffer = Buffer.allocUnsafe(chunkBytes);
  let size = 0;
  // A pipe may deliver the byte-order mark one byte at a time.
  while (size < MAX_BOM_BYTES) {
    const read = readSync(file, buffer, size, buffer.length - size, null);
    if (read === 0) break;
    size += read;
  }
  const bom = BYTE_ORDER_MARKS.find(
    ({ bytes }) => size >= bytes.length && bytes.every((byte, at) => buffer[at] === byte),
  );
  const decoder = bom?.encoding === undefined ? undefined : new TextDecoder(bom.encoding);
  let endedWithReturn = false;
  for (let start = bom?.bytes.length ?? 0; size > 0; start = 0) {
    const raw = buffer.subarray(start, size);
    let chunk = decoder === undefined ? raw : Buffer.from(decoder.decode(raw, { stream: true }));
    if (endedWithReturn && chunk[0] === LINE_FEED) chunk = chunk.subarray(1);
    endedWithReturn = chunk.at(-1) === CARRIAGE_RETURN;
    if (chunk.includes(CARRIAGE_RETURN)) {
      chunk = Buffer.from(chunk.toString('latin1').replace(/\r\n?/g, '\n'), 'latin1');
    }
    if (chunk.length > 0) yield chunk;
    size = readSync(file, buffer, 0, buffer.length, null);
  }
}
