/** Encoded sizes of strings, so that a message can be filled to its limit without encoding it. */
import { utf8Bytes } from '../wire/data.ts';

/** Returns an upper bound on a string's size in MessagePack, including its header. */
export function packedTextBytes(text: string): number {
  return utf8Bytes(text) + 3;
}

const LONE_SURROGATE = /\p{Surrogate}/u;

/** Returns whether a string has no lone surrogates, which would not survive encoding. */
export function isWellFormed(text: string): boolean {
  return !LONE_SURROGATE.test(text);
}
