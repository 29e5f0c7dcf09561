/**
 * Answers a DNS query for IPv4 addresses or their names (RFC 1035), for the name servers of real and of simulated
 * members.
 */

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
const [TYPE_A, TYPE_PTR, TYPE_OPT] = [1, 12, 41];
const MAX_UDP_BYTES = 512;
const TRUNCATED_FLAG = 0x200;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 } as const;
/** A response that is authoritative, with recursion desired and available. */
const RESPONSE_FLAGS = 0x8580;

/**
 * Encodes an answer: a pointer to the question's name, the type, class IN, a TTL of 0, and the data with its length.
 */
const answerOf = (type: number, data: readonly number[]): Buffer =>
  Buffer.from([0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length, ...data]);

const encodeName = (name: string): number[] =>
  [...name.split('.'), ''].flatMap((label) => [label.length, ...Buffer.from(label, 'latin1')]);

/** Returns undefined if the query is truncated. `recordOf` gets the name in lower case. */
export function answerQuery(
  query: Buffer,
  recordOf: (name: string) => DnsRecord,
  isStream = false,
): DnsAnswer | undefined {
  const question = questionOf(query);
  if (question === undefined) return undefined;
  const { name, type, end } = question;
  const { addresses, pointer, isFailing = false, delayMs = 0, fault } = recordOf(name);
  const records = [
    ...addresses.map((address) => ({ type: TYPE_A, data: address.split('.').map(Number) })),
    ...(pointer === undefined ? [] : [{ type: TYPE_PTR, data: encodeName(pointer) }]),
  ];
  const code = isFailing ? CODES.serverFailure : records.length === 0 ? CODES.noSuchName : CODES.ok;
  const all = records.filter((record) => !isFailing && record.type === type).map(({ data }) => answerOf(type, data));
  const isTruncated = !isStream && all.reduce((sum, { length }) => sum + length, end) > datagramLimit(query, end);
  const answers = isTruncated ? [] : all;
  const head = Buffer.from(query.subarray(0, end)).fill(0, 2, HEADER_BYTES);
  head.writeUInt16BE(RESPONSE_FLAGS | code | (isTruncated ? TRUNCATED_FLAG : 0), 2);
  head.writeUInt16BE(1, 4);
  head.writeUInt16BE(answers.length, 6);
  const response = Buffer.concat([head, ...answers]);
  return { name, response, delayMs, fault: type === TYPE_A ? fault : undefined };
}

/** A query can allow a larger response with an OPT record after its question (RFC 6891). */
function datagramLimit(query: Buffer, end: number): number {
  const hasOption = query.length >= end + 5 && query.readUInt16BE(end + 1) === TYPE_OPT;
  return Math.max(MAX_UDP_BYTES, hasOption ? query.readUInt16BE(end + 3) : 0);
}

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

/** Returns the first question of a query and the offset of its end, or undefined if it is truncated. */
function questionOf(query: Buffer): { name: string; type: number; end: number } | undefined {
  const labels: string[] = [];
  let at = HEADER_BYTES;
  for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
    labels.push(query.toString('latin1', at + 1, at + 1 + length));
    at += 1 + length;
  }
  const end = at + 5;
  if (end > query.length) return undefined;
  return { name: labels.join('.').toLowerCase(), type: query.readUInt16BE(at + 1), end };
}
