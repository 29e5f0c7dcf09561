/**
 * Ed25519 keys of a plan's members (RFC 8032). They are derived from the plan's seed, so that runs stay deterministic.
 * The plan contains the public keys; each member gets only its own private key.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import type { Signer } from '../../../impl/protocol.ts';
import type { Plan, PlannedMember } from '../plan.ts';

/** The DER prefixes of a 32-byte private and public key (RFC 8410). */
const PRIVATE_DER = Buffer.from('302e020100300506032b657004220420', 'hex');
const PUBLIC_DER = Buffer.from('302a300506032b6570032100', 'hex');
/** A signature, 64 bytes, as base64url without padding. */
const SIGNATURE = /^[A-Za-z0-9_-]{86}$/;

/** Returns the private key that a member signs with: hex, 32 bytes. */
export function privateKeyOf(seed: string, member: string): string {
  return createHash('sha256')
    .update(JSON.stringify(['hearsay member key', seed, member]))
    .digest('hex');
}

/** Returns the public key: hex, 32 bytes. */
export function publicKeyOf(privateKey: string): string {
  return cached(PUBLIC_KEYS, privateKey, derivePublic);
}

function derivePublic(privateKey: string): string {
  const der = createPublicKey(importPrivate(privateKey)).export({ format: 'der', type: 'spki' });
  return der.subarray(PUBLIC_DER.length).toString('hex');
}

/** Key caches: importing a key takes longer than signing, and every member imports one again after a restart. */
const PUBLIC_KEYS = new Map<string, string>();
const PRIVATE_KEYS = new Map<string, KeyObject>();
const MAX_CACHED_KEYS = 256;

function cached<Key>(cache: Map<string, Key>, text: string, derive: (text: string) => Key): Key {
  let key = cache.get(text);
  if (key === undefined) {
    key = derive(text);
    if (cache.size >= MAX_CACHED_KEYS) cache.clear();
    cache.set(text, key);
  }
  return key;
}

function importPrivate(privateKey: string): KeyObject {
  return cached(PRIVATE_KEYS, privateKey, (hex) =>
    createPrivateKey({ key: Buffer.concat([PRIVATE_DER, Buffer.from(hex, 'hex')]), format: 'der', type: 'pkcs8' }),
  );
}

/** Whether any protocol of the plan signs messages, and so needs the key directory. */
export function needsKeys(plan: Pick<Plan, 'channels'>): boolean {
  return plan.channels.some((channel) => channel.settings.signed === true);
}

export function withPublicKey(seed: string, member: PlannedMember): PlannedMember {
  return { ...member, publicKey: publicKeyOf(privateKeyOf(seed, member.name)) };
}

/** Signatures created and verified, counted to show their cost. */
export interface SignatureCounts {
  signed: number;
  verified: number;
}

/** Public keys in hex, by member. Messages from a member without a key never verify. */
export type KeyDirectory = ReadonlyMap<string, string>;

export function directoryOf(members: readonly PlannedMember[]): KeyDirectory {
  return new Map(members.flatMap(({ name, publicKey }) => (publicKey === undefined ? [] : [[name, publicKey]])));
}

/**
 * Creates a member's signer. Members in one process may share a `cache` of verification results. Without one, each
 * member verifies every signature itself, as real members do.
 */
export function createSigner(
  privateKey: string,
  directory: KeyDirectory,
  counts: SignatureCounts = { signed: 0, verified: 0 },
  cache?: Map<string, boolean>,
): Signer {
  let signingKey: KeyObject | undefined;
  const publicKeys = new Map<string, KeyObject | undefined>();
  const keyOf = (member: string): KeyObject | undefined => {
    if (publicKeys.has(member)) return publicKeys.get(member);
    const hex = directory.get(member);
    const key =
      hex === undefined
        ? undefined
        : createPublicKey({ key: Buffer.concat([PUBLIC_DER, Buffer.from(hex, 'hex')]), format: 'der', type: 'spki' });
    publicKeys.set(member, key);
    return key;
  };
  const check = (member: string, text: string, signature: string): boolean => {
    const key = keyOf(member);
    if (key === undefined) return false;
    counts.verified++;
    return verify(null, Buffer.from(text), key, Buffer.from(signature, 'base64url'));
  };
  return {
    sign(text) {
      counts.signed++;
      signingKey ??= importPrivate(privateKey);
      return sign(null, Buffer.from(text), signingKey).toString('base64url');
    },
    verify(member, text, signature) {
      if (!SIGNATURE.test(signature)) return false;
      if (cache === undefined) return check(member, text, signature);
      const cacheKey = JSON.stringify([member, text, signature]);
      const isValid = cache.get(cacheKey) ?? check(member, text, signature);
      cache.set(cacheKey, isValid);
      return isValid;
    },
  };
}
