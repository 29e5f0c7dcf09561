/** Browser replacement for the parts of node:crypto that member keys need (domain/model/plans/keys.ts). */
import { ed25519 } from '@noble/curves/ed25519.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { Buffer } from './buffer.ts';

/** The raw key is the last 32 bytes of its DER encoding. */
const KEY_BYTES = 32;
const PUBLIC_DER = Buffer.from('302a300506032b6570032100', 'hex');

type Key = { readonly secret: Uint8Array } | { readonly point: Uint8Array };

const pointOf = (key: Key): Uint8Array => ('secret' in key ? ed25519.getPublicKey(key.secret) : key.point);
const rawOf = (der: Uint8Array): Uint8Array => Uint8Array.from(der.subarray(-KEY_BYTES));

export function createHash() {
  const hash = sha256.create();
  const hasher = {
    update(data: string | Uint8Array) {
      hash.update(typeof data === 'string' ? new TextEncoder().encode(data) : data);
      return hasher;
    },
    digest: (encoding: BufferEncoding) => Buffer.from(hash.digest()).toString(encoding),
  };
  return hasher;
}

export const createPrivateKey = ({ key }: { readonly key: Uint8Array }): Key => ({ secret: rawOf(key) });

export function createPublicKey(given: Key | { readonly key: Uint8Array }) {
  const point = 'key' in given ? rawOf(given.key) : pointOf(given);
  return { point, export: () => Buffer.concat([PUBLIC_DER, point]) };
}

export function sign(_: null, text: Uint8Array, key: Key): Uint8Array {
  if (!('secret' in key)) throw new TypeError('a public key cannot sign');
  return Buffer.from(ed25519.sign(Uint8Array.from(text), key.secret));
}

export const verify = (_: null, text: Uint8Array, key: Key, signature: Uint8Array): boolean =>
  ed25519.verify(Uint8Array.from(signature), Uint8Array.from(text), pointOf(key));
