/** The DNS server that members ask for their seeds (RFC 1035, over UDP). It knows only those names, and forwards nothing. */
import { createSocket, type Socket } from 'node:dgram';

/** What one name resolves to. */
export interface SeedRecord {
  /** Without any, the name does not exist, as for a headless Service without ready pods. */
  readonly addresses: readonly string[];
  readonly isFailing?: boolean | undefined;
  readonly delayMs?: number | undefined;
  /** The id of the fault that makes the response wrong or late. */
  readonly fault?: string | undefined;
}

export type SeedRecords = { readonly [name: string]: SeedRecord };

/** Starts the server on this address, or replaces its records. */
export type NameServerCommand = { readonly serveNamesAt: string } | { readonly seedRecords: SeedRecords };

export type NameServerReport =
  | { readonly servesNames: true }
  /** A lookup of this name got the response of this fault. */
  | { readonly lookedUp: string; readonly fault: string };

const DNS_PORT = 53;
const HEADER_BYTES = 12;
const TYPE_A = 1;
const CODES = { ok: 0, serverFailure: 2, noSuchName: 3 } as const;
/** A response that is authoritative, with recursion desired and available. */
const RESPONSE_FLAGS = 0x8580;
/** An answer up to its address: a pointer to the question's name, type A, class IN, a TTL of 0, and a length of 4. */
const ANSWER_PREFIX = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 0, 0, 4];

export class NameServer {
  records: SeedRecords = {};
  readonly #onFaultyLookup: (name: string, fault: string) => void;

  constructor(onFaultyLookup: (name: string, fault: string) => void) {
    this.#onFaultyLookup = onFaultyLookup;
  }

  async listen(address: string, port = DNS_PORT): Promise<Socket> {
    const socket = createSocket('udp4');
    socket.on('message', (query, from) => {
      // The member may have moved or exited, so a failure to send is ignored.
      this.#respond(query, (response) => socket.send(response, from.port, from.address, () => undefined));
    });
    await new Promise<void>((resolve) => socket.bind(port, address, resolve));
    return socket;
  }

  #respond(query: Buffer, send: (response: Buffer) => void): void {
    const question = questionOf(query);
    if (question === undefined) return;
    const { name, type, end } = question;
    const record: SeedRecord = (Object.hasOwn(this.records, name) && this.records[name]) || { addresses: [] };
    const { addresses, isFailing = false, delayMs = 0, fault } = record;
    // A resolver asks for IPv4 and IPv6 addresses in one lookup.
    if (fault !== undefined && type === TYPE_A) this.#onFaultyLookup(name, fault);
    const code = isFailing ? CODES.serverFailure : addresses.length === 0 ? CODES.noSuchName : CODES.ok;
    const answers = code === CODES.ok && type === TYPE_A ? addresses : [];
    const head = Buffer.from(query.subarray(0, end)).fill(0, 2, HEADER_BYTES);
    head.writeUInt16BE(RESPONSE_FLAGS | code, 2);
    head.writeUInt16BE(1, 4);
    head.writeUInt16BE(answers.length, 6);
    const body = answers.flatMap((address) => [...ANSWER_PREFIX, ...address.split('.').map(Number)]);
    setTimeout(send, delayMs, Buffer.concat([head, Buffer.from(body)]));
  }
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
