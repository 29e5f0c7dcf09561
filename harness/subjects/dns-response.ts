/**
 * Answers a DNS query for IPv4 addresses or their names (RFC 1035), for the name servers of real and of simulated
 * members.
 */

import {
  AUTHORITATIVE_ANSWER,
  decode,
  encode,
  type Packet,
  RECURSION_AVAILABLE,
  RECURSION_DESIRED,
  TRUNCATED_RESPONSE,
} from 'dns-packet';
import { attempt } from '../../util/attempt.ts';

/** What one name resolves to. */
export interface DnsRecord {
  /** Without any, the name does not exist, as for a headless Service without ready pods. */
  readonly addresses: readonly string[];
  /** The name in the PTR record of a reverse lookup. */
  readonly pointer?: string | undefined;
  readonly isFailing?: boolean | undefined;
  readonly delayMs?: number | undefined;
  /** The id of the fault that makes the response wrong or late. */
  readonly fault?: string | undefined;
}

export interface DnsAnswer {
  readonly name: string;
  readonly response: Buffer;
  readonly delayMs: number;
  /** The fault that affected this lookup. Unset for its IPv6 half, because a resolver asks for both. */
  readonly fault: string | undefined;
}

const HEADER_BYTES = 12;
const ANSWER_COUNT_AT = 6;
const TYPE_CODES = { A: 1, PTR: 12 } as const;
const MAX_UDP_BYTES = 512;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 } as const;
const RESPONSE_FLAGS = AUTHORITATIVE_ANSWER | RECURSION_DESIRED | RECURSION_AVAILABLE;

/**
 * Encodes an answer: a pointer to the question's name, the type, class IN, a TTL of 0, and the data with its length.
 * dns-packet would repeat the name in each answer, so that a datagram held far fewer than that of a real server.
 */
const answerOf = (type: keyof typeof TYPE_CODES, data: readonly number[]): Buffer =>
  Buffer.from([0xc0, HEADER_BYTES, 0, TYPE_CODES[type], 0, 1, 0, 0, 0, 0, 0, data.length, ...data]);

const encodeName = (name: string): number[] =>
  [...name.split('.'), ''].flatMap((label) => [label.length, ...Buffer.from(label, 'latin1')]);

/** Returns undefined if the query is malformed. `recordOf` gets the name in lower case. */
export function answerQuery(
  query: Buffer,
  recordOf: (name: string) => DnsRecord,
  isStream = false,
): DnsAnswer | undefined {
  const packet = attempt(() => decode(query));
  const question = packet?.questions?.[0];
  if (packet === undefined || question === undefined) return undefined;
  const name = question.name.toLowerCase();
  const { addresses, pointer, isFailing = false, delayMs = 0, fault } = recordOf(name);
  const records = [
    ...addresses.map((address) => ({ type: 'A' as const, data: address.split('.').map(Number) })),
    ...(pointer === undefined ? [] : [{ type: 'PTR' as const, data: encodeName(pointer) }]),
  ];
  const code = isFailing ? CODES.serverFailure : records.length === 0 ? CODES.noSuchName : CODES.ok;
  const answers = records
    .filter(({ type }) => !isFailing && type === question.type)
    .map(({ type, data }) => answerOf(type, data));
  const headOf = (flags: number): Buffer =>
    encode({ type: 'response', id: packet.id, flags: RESPONSE_FLAGS | code | flags, questions: [question] });
  const whole = Buffer.concat([headOf(0), ...answers]);
  whole.writeUInt16BE(answers.length, ANSWER_COUNT_AT);
  const response = isStream || whole.length <= datagramLimit(packet) ? whole : headOf(TRUNCATED_RESPONSE);
  return { name, response, delayMs, fault: question.type === 'A' ? fault : undefined };
}

/** A query can allow a larger response with an OPT record (RFC 6891). */
const datagramLimit = ({ additionals = [] }: Packet): number =>
  Math.max(MAX_UDP_BYTES, additionals.find((record) => record.type === 'OPT')?.udpPayloadSize ?? 0);

/**
 * Returns the receiver for a TCP connection, on which a resolver repeats a query after a truncated response. That one
 * had the delay.
 */
export function streamResponder(
  recordOf: (name: string) => DnsRecord,
  send: (bytes: Buffer) => void,
): (bytes: Uint8Array) => void {
  let pending = Buffer.alloc(0);
  return (bytes) => {
    pending = Buffer.concat([pending, bytes]);
    while (pending.length >= 2 && pending.length >= 2 + pending.readUInt16BE()) {
      const end = 2 + pending.readUInt16BE();
      const response = answerQuery(pending.subarray(2, end), recordOf, true)?.response;
      pending = pending.subarray(end);
      if (response !== undefined) send(Buffer.concat([Uint8Array.of(response.length >> 8, response.length), response]));
    }
  };
}
