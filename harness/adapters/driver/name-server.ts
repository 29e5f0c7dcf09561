/** The DNS server that members ask for their seeds and peers (RFC 1035). It forwards nothing. */

import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';
import { answerQuery, type DnsRecord, streamResponder } from '../../subjects/dns-response.ts';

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
    const server = createServer((connection) => {
      const respond = streamResponder(this.#recordOf, (bytes) => connection.write(bytes));
      connection
        .unref()
        .on('data', respond)
        .on('error', () => undefined);
    });
    await new Promise<void>((resolve, reject) =>
      server.unref().on('error', reject).listen(socket.address().port, address, resolve),
    );
    return socket.on('close', () => server.close());
  }

  readonly #recordOf = (name: string): DnsRecord =>
    (Object.hasOwn(this.records, name) && this.records[name]) || { addresses: [] };

  #respond(query: Buffer, send: (response: Buffer) => void): void {
    const answer = answerQuery(query, this.#recordOf);
    if (answer === undefined) return;
    if (answer.fault !== undefined) this.#onFaultyLookup(answer.name, answer.fault);
    setTimeout(send, answer.delayMs, answer.response);
  }
}
