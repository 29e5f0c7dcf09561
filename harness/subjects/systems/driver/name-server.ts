/** The DNS server that members ask for their seeds (RFC 1035, over UDP). It knows only those names, and forwards nothing. */
import { createSocket, type Socket } from 'node:dgram';
import { answerQuery, type DnsRecord } from '../../dns-response.ts';

export type SeedRecords = { readonly [name: string]: DnsRecord };

/** Starts the server on this address, or replaces its records. */
export type NameServerCommand = { readonly serveNamesAt: string } | { readonly seedRecords: SeedRecords };

export type NameServerReport =
  | { readonly servesNames: true }
  /** A lookup of this name got the response of this fault. */
  | { readonly lookedUp: string; readonly fault: string };

const DNS_PORT = 53;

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
    const { records } = this;
    const answer = answerQuery(query, (name) => (Object.hasOwn(records, name) && records[name]) || { addresses: [] });
    if (answer === undefined) return;
    if (answer.fault !== undefined) this.#onFaultyLookup(answer.name, answer.fault);
    setTimeout(send, answer.delayMs, answer.response);
  }
}
