/** Answers a DNS query for IPv4 addresses (RFC 1035), for the name servers of real and of simulated members. */

/** What one name resolves to. */
export interface DnsRecord {
  /** Without any, the name does not exist, as for a headless Service without ready pods. */
  readonly addresses: readonly string[];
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
const TYPE_A = 1;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 } as const;
/** A response that is authoritative, with recursion desired and available. */
const RESPONSE_FLAGS = 0x8580;
/** An answer up to its address: a pointer to the question's name, type A, class IN, a TTL of 0, and a length of 4. */
const ANSWER_PREFIX = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4];

/** Returns undefined if the query is truncated. `recordOf` gets the name in lower case. */
export function answerQuery(query: Buffer, recordOf: (name: string) => DnsRecord): DnsAnswer | undefined {
  const question = questionOf(query);
  if (question === undefined) return undefined;
  const { name, type, end } = question;
  const { addresses, isFailing = false, delayMs = 0, fault } = recordOf(name);
  const code = isFailing ? CODES.serverFailure : addresses.length === 0 ? CODES.noSuchName : CODES.ok;
  const answers = code === CODES.ok && type === TYPE_A ? addresses : [];
  const head = Buffer.from(query.subarray(0, end)).fill(0, 2, HEADER_BYTES);
  head.writeUInt16BE(RESPONSE_FLAGS | code, 2);
  head.writeUInt16BE(1, 4);
  head.writeUInt16BE(answers.length, 6);
  const body = answers.flatMap((address) => [...ANSWER_PREFIX, ...address.split('.').map(Number)]);
  const response = Buffer.concat([head, Buffer.from(body)]);
  return { name, response, delayMs, fault: type === TYPE_A ? fault : undefined };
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
