/** A minimal parser of WebAssembly sections: just enough to patch a module. */

export const SECTION = { custom: 0, imports: 2, memory: 5, globals: 6, exports: 7, code: 10 } as const;

const HEADER_BYTES = 8;

export interface Section {
  readonly id: number;
  /** Byte offsets: `from` is the section's header, `start` its content. */
  readonly from: number;
  readonly start: number;
  readonly end: number;
}

export function isWasm(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && Buffer.from(bytes.subarray(1, 4)).toString() === 'asm';
}

export function isTruncated(bytes: Uint8Array): boolean {
  try {
    return bytes.length === 0 || (isWasm(bytes) && sectionsOf(bytes).at(-1)?.end !== bytes.length);
  } catch {
    return true;
  }
}

export function sectionsOf(bytes: Uint8Array): Section[] {
  const sections: Section[] = [];
  for (let from = HEADER_BYTES; from < bytes.length;) {
    const [size, start] = readLeb128(bytes, from + 1);
    const end = start + size;
    sections.push({ id: bytes[from] as number, from, start, end });
    from = end;
  }
  return sections;
}

/** Decodes the unsigned LEB128 at `at`, and returns it with the offset after it. */
export function readLeb128(bytes: Uint8Array, at: number): readonly [value: number, next: number] {
  let value = 0;
  for (let offset = at, factor = 1; ; offset++, factor *= 128) {
    const byte = bytes[offset];
    if (byte === undefined) throw new RangeError('the module is truncated');
    value += (byte & 127) * factor;
    if (byte < 128) return [value, offset + 1];
  }
}

export function encodeLeb128(value: number): number[] {
  const rest = Math.floor(value / 128);
  return rest === 0 ? [value] : [(value & 127) | 128, ...encodeLeb128(rest)];
}

/** Encodes a number that is not negative as the operand of a constant, which is signed. */
export function encodeConstant(value: number): number[] {
  return value < 64 ? [value] : [(value & 127) | 128, ...encodeConstant(Math.floor(value / 128))];
}

/** Returns a copy of the module in which the sections with these ids have new contents. */
export function withContents(bytes: Uint8Array, contents: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const sections = sectionsOf(bytes).flatMap(({ id, from, end }) => {
    const content = contents.get(id);
    if (content === undefined) return [bytes.subarray(from, end)];
    return [Uint8Array.from([id, ...encodeLeb128(content.length)]), content];
  });
  return Buffer.concat([bytes.subarray(0, HEADER_BYTES), ...sections]);
}

export function readText(bytes: Uint8Array, at: number): readonly [text: string, next: number] {
  const [length, start] = readLeb128(bytes, at);
  return [Buffer.from(bytes.subarray(start, start + length)).toString(), start + length];
}

/**
 * Returns the names of the imported functions (import kind 0), possibly with duplicates. Undefined if anything else is
 * imported.
 */
export function importedFunctions(bytes: Uint8Array, { start }: Section): readonly string[] | undefined {
  const names: string[] = [];
  let [count, at] = readLeb128(bytes, start);
  for (; count > 0; count--) {
    const [, nameAt] = readText(bytes, at);
    const [name, kindAt] = readText(bytes, nameAt);
    if (bytes[kindAt] !== 0) return undefined;
    names.push(name);
    [, at] = readLeb128(bytes, kindAt + 1);
  }
  return names;
}

/** Returns the index of the exported function (export kind 0) with the given name. */
export function exportedFunction(bytes: Uint8Array, { start }: Section, wanted: string): number | undefined {
  let [count, at] = readLeb128(bytes, start);
  for (; count > 0; count--) {
    const [name, kindAt] = readText(bytes, at);
    const [index, next] = readLeb128(bytes, kindAt + 1);
    if (bytes[kindAt] === 0 && name === wanted) return index;
    at = next;
  }
  return undefined;
}

/** Returns the function bodies as views of `bytes`. */
export function functionBodies(bytes: Uint8Array, { start }: Section): Buffer[] {
  const bodies: Buffer[] = [];
  let [count, at] = readLeb128(bytes, start);
  for (; count > 0; count--) {
    const [size, from] = readLeb128(bytes, at);
    bodies.push(Buffer.from(bytes.buffer, bytes.byteOffset + from, size));
    at = from + size;
  }
  return bodies;
}
