import * as fc from 'fast-check';

/** A code point of one, two, three or four bytes in UTF-8. */
const character = fc.oneof(
  fc.nat(0x7f),
  fc.integer({ min: 0x80, max: 0x7ff }),
  fc.integer({ min: 0x800, max: 0xd7ff }),
  fc.integer({ min: 0x10000, max: 0x10ffff }),
);

/**
 * Generates Unicode strings of up to `maxLength` code points. fast-check's `unit: 'binary'` would take 2 s to set up
 * per process.
 */
export function texts(maxLength: number, minLength = 0): fc.Arbitrary<string> {
  return fc.array(character, { minLength, maxLength }).map((points) => String.fromCodePoint(...points));
}
