/**
 * X.509 certificates (RFC 5280) for members that hearsay starts with TLS. Keys are derived from names and signatures
 * are deterministic, so every process computes the same CA and simulations replay. The keys are no secret.
 */
import { createHash } from 'node:crypto';
import type { Member } from '../../../../domain/model/system.ts';
import { clusterNameOf, type Identity } from './cluster-identity.ts';

/** All values are PEM. */
export interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Loaded on first use, because setting up the curve would slow the start of every command and simulation. */
const curve = () => (require('@noble/curves/nist.js') as typeof import('@noble/curves/nist.js')).p256;

const TAG = { boolean: 1, integer: 2, bits: 3, octets: 4, oid: 6, utf8: 12, utcTime: 23, time: 24, set: 0x31 };
const [DNS_NAME, IP_ADDRESS] = [0x82, 0x87];

/** Object identifiers, in their DER encoding. */
const OID = {
  commonName: '550403',
  keyUsage: '551d0f',
  subjectAltName: '551d11',
  basicConstraints: '551d13',
  extendedKeyUsage: '551d25',
  serverAuth: '2b06010505070301',
  clientAuth: '2b06010505070302',
  ecPublicKey: '2a8648ce3d0201',
  p256: '2a8648ce3d030107',
  ecdsaWithSha256: '2a8648ce3d040302',
};

/** Key usages as bit strings: the number of unused bits, then the bits. */
const [DIGITAL_SIGNATURE, KEY_CERT_SIGN] = [
  [7, 0x80],
  [2, 0x04],
];

function der(tag: number, ...parts: readonly (string | Uint8Array | readonly number[])[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = content;
  const header = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...header]), content]);
}

const sequence = (...parts: Buffer[]): Buffer => der(0x30, ...parts);
const explicit = (index: number, part: Buffer): Buffer => der(0xa0 + index, part);
const oid = (name: keyof typeof OID): Buffer => der(TAG.oid, Buffer.from(OID[name], 'hex'));
const extension = (name: keyof typeof OID, value: Buffer): Buffer => sequence(oid(name), der(TAG.octets, value));
const distinguishedName = (name: string): Buffer =>
  sequence(der(TAG.set, sequence(oid('commonName'), der(TAG.utf8, name))));
const alternativeName = (host: string): Buffer =>
  /^\d+(\.\d+){3}$/.test(host) ? der(IP_ADDRESS, host.split('.').map(Number)) : der(DNS_NAME, host);

const pem = (label: string, content: Buffer): string =>
  `-----BEGIN ${label}-----\n${content.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;

const sha256 = (content: string | Buffer): Buffer => createHash('sha256').update(content).digest();
const privateKeyOf = (subject: string): Buffer => sha256(`key of ${subject}`);
const publicKeyOf = (subject: string): Buffer => der(TAG.bits, [0], curve().getPublicKey(privateKeyOf(subject), false));

function issue(issuer: string, subject: string, extensions: Buffer[]): string {
  const algorithm = sequence(oid('ecdsaWithSha256'));
  const serialNumber = sha256(sequence(distinguishedName(subject), ...extensions)).subarray(0, 15);
  const signed = sequence(
    explicit(0, der(TAG.integer, [2])),
    der(TAG.integer, [1], serialNumber),
    algorithm,
    distinguishedName(issuer),
    // From 1950 and without expiry, so that no clock fault invalidates it.
    sequence(der(TAG.utcTime, '500101000000Z'), der(TAG.time, '99991231235959Z')),
    distinguishedName(subject),
    sequence(sequence(oid('ecPublicKey'), oid('p256')), publicKeyOf(subject)),
    explicit(3, sequence(...extensions)),
  );
  const signature = curve().sign(signed, privateKeyOf(issuer), { format: 'der' });
  return pem('CERTIFICATE', sequence(signed, algorithm, der(TAG.bits, [0], signature)));
}

function create(authority: string, name: string, hosts: readonly string[]): Certificates {
  const ca = issue(authority, authority, [
    extension('basicConstraints', sequence(der(TAG.boolean, [0xff]))),
    extension('keyUsage', der(TAG.bits, KEY_CERT_SIGN)),
  ]);
  const cert = issue(authority, name, [
    extension('keyUsage', der(TAG.bits, DIGITAL_SIGNATURE)),
    extension('extendedKeyUsage', sequence(oid('serverAuth'), oid('clientAuth'))),
    extension('subjectAltName', sequence(...hosts.map(alternativeName))),
  ]);
  // RFC 5915.
  const key = sequence(
    der(TAG.integer, [1]),
    der(TAG.octets, privateKeyOf(name)),
    explicit(0, oid('p256')),
    explicit(1, publicKeyOf(name)),
  );
  return { ca, cert, key: pem('EC PRIVATE KEY', key) };
}

/** Signing takes milliseconds, and clients ask for each connection. */
const created = new Map<string, Certificates>();

/**
 * Returns a certificate for server and client use, valid for the member's address and `names`. A foreign member has its
 * own CA.
 */
export function certificatesOf(
  member: Identity & Pick<Member, 'address'>,
  names: readonly string[] = [],
): Certificates {
  const request = [`${clusterNameOf(member)} CA`, member.name, [member.address, ...names]] as const;
  const id = JSON.stringify(request);
  const certificates = created.get(id) ?? create(...request);
  created.set(id, certificates);
  return certificates;
}
