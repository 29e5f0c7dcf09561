/** Test support: assembles small WebAssembly modules, so that tests need no compiler. */
import { encodeLeb128 } from './binary.ts';

export const I32 = 0x7f;
export const I64 = 0x7e;

function vector(items: readonly (readonly number[])[]): number[] {
  return [...encodeLeb128(items.length), ...items.flat()];
}

export function sized(bytes: Iterable<number>): number[] {
  const content = [...bytes];
  return [...encodeLeb128(content.length), ...content];
}

export function name(text: string): number[] {
  return sized(Buffer.from(text));
}

/** Assembles a module from the entries of each section, keyed by section id. */
export function assemble(sections: Readonly<Record<number, readonly (readonly number[])[]>>): Uint8Array {
  const encoded = Object.entries(sections).flatMap(([id, entries]) => [Number(id), ...sized(vector(entries))]);
  return Uint8Array.from([0, ...Buffer.from('asm'), 1, 0, 0, 0, ...encoded]);
}
