/** Writes tar archives (POSIX ustar), with only the features that an engine needs to import an image. */

export type TarEntry =
  | { readonly type: 'file'; readonly path: string; readonly mode: number; readonly bytes: Buffer }
  | { readonly type: 'directory'; readonly path: string; readonly mode: number; readonly owner?: number | undefined }
  | { readonly type: 'link'; readonly path: string; readonly target: string };

const BLOCK_BYTES = 512;
const TYPE_FLAGS = { file: '0', link: '2', directory: '5' } as const;

/**
 * Yields the archive in chunks. Paths are relative and use `/`. All timestamps are zero, so the output is reproducible.
 */
export function* tarOf(entries: Iterable<TarEntry>): Generator<Buffer> {
  for (const entry of entries) {
    const size = entry.type === 'file' ? entry.bytes.length : 0;
    yield headerOf(entry, size);
    if (entry.type !== 'file') continue;
    yield entry.bytes;
    const padding = (BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES;
    if (padding > 0) yield Buffer.alloc(padding);
  }
  yield Buffer.alloc(2 * BLOCK_BYTES);
}

function headerOf(entry: TarEntry, size: number): Buffer {
  const header = Buffer.alloc(BLOCK_BYTES);
  const { prefix, name } = splitPath(entry.path);
  const owner = entry.type === 'directory' ? (entry.owner ?? 0) : 0;
  header.write(name, 0, 100);
  header.write(octal(entry.type === 'link' ? 0o777 : entry.mode, 8), 100);
  header.write(octal(owner, 8), 108);
  header.write(octal(owner, 8), 116);
  header.write(octal(size, 12), 124);
  header.write(octal(0, 12), 136);
  // The checksum is computed with spaces in its own field.
  header.write(' '.repeat(8), 148);
  header.write(TYPE_FLAGS[entry.type], 156);
  if (entry.type === 'link') header.write(checkLinkTarget(entry.target), 157);
  header.write('ustar\u000000', 257);
  header.write(prefix, 345, 155);
  const sum = header.reduce((total, byte) => total + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
  return header;
}

/** Splits a path at a slash into ustar's prefix and name fields if it exceeds the 100-byte name limit. */
function splitPath(path: string): { readonly prefix: string; readonly name: string } {
  if (Buffer.byteLength(path) <= 100) return { prefix: '', name: path };
  for (let slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
    const [prefix, name] = [path.slice(0, slash), path.slice(slash + 1)];
    if (Buffer.byteLength(name) <= 100 && Buffer.byteLength(prefix) <= 155) return { prefix, name };
  }
  throw new RangeError(`path too long for a tar archive: ${path}`);
}

function checkLinkTarget(target: string): string {
  if (Buffer.byteLength(target) <= 100) return target;
  throw new RangeError(`link target too long for a tar archive: ${target}`);
}

function octal(value: number, width: number): string {
  return `${value.toString(8).padStart(width - 1, '0')}\0`;
}
