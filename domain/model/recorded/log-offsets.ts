/**
 * Offsets in the logs of the `kafka` workload. Programs may use timestamps in nanoseconds, so offsets are integers of
 * any size.
 */

/** As a history stores it: a number, or beyond 53 bits a string of digits. */
export type StoredOffset = number | string;

export const isOffset = (value: unknown): value is StoredOffset =>
  typeof value === 'string' ? /^-?\d{16,}$/.test(value) : Number.isInteger(value);

export const storedOffset = (offset: bigint): StoredOffset =>
  Number.isSafeInteger(Number(offset)) ? Number(offset) : String(offset);

export const higher = (a: bigint, b: bigint): bigint => (a > b ? a : b);
