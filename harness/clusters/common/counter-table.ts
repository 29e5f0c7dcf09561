/** An nft table whose sets count packets, and the program that reads it. */

import { HEADER_BYTES } from '../../../domain/model/recorded/packet-headers.ts';
import type { NamespaceShell, RunningProgram } from '../../../nemesis/linux/shell.ts';

/** One element of a set whose key is addresses and a protocol. */
export interface SetCounter {
  readonly set: string;
  readonly addresses: readonly string[];
  readonly protocol: string;
  readonly packets: number;
  /** Negative after many short packets. Only differences are used, so raising it to 0 would hide later payload. */
  readonly bytes: number;
  readonly wireBytes: number;
}

/** The counters were read at some time between a query and its response. */
export interface Reading {
  readonly counters: readonly SetCounter[];
  /** The middle of that time, by `process.hrtime`. */
  readonly atNs: bigint;
  readonly tookNs: bigint;
}

/** Two readings that each took this long give the rate of the second between them to within 8%. */
const PRECISE_QUERY_NS = 80_000_000n;

export class CounterTable {
  readonly #shell: NamespaceShell;
  readonly #table: string;
  readonly #body: string;
  readonly #timeoutMs: number;
  #program: RunningProgram | undefined;
  #hasRules = false;
  #isClosed = false;
  /** Fails the query that is waiting for its response. */
  #reject: ((error: Error) => void) | undefined;
  /** The latest query. Queries run one after the other. */
  #queried: Promise<unknown> = Promise.resolve();

  /** `body` has the table's sets and chains. */
  constructor(shell: NamespaceShell, name: string, body: string, timeoutMs = 5000) {
    this.#shell = shell;
    this.#table = `ip ${name}`;
    this.#body = body;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Reads the counters, which the first call installs. Returns undefined if nft does not work here or the namespace is
   * gone. A slow query leaves the time of its counts uncertain, so the fastest of up to `maxQueries` is used.
   */
  read(maxQueries = 1): Promise<Reading | undefined> {
    const reading = this.#queried
      .then(() => this.#install())
      .then(() => this.#fastestOf(maxQueries))
      .catch(() => undefined);
    this.#queried = reading;
    return reading;
  }

  /** Stops the query loop and leaves the rules in place. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#program?.stop();
  }

  async #install(): Promise<void> {
    if (this.#hasRules || this.#isClosed) return;
    const table = `table ${this.#table}`;
    // A table that an earlier run left would count packets twice.
    await this.#shell.run(['nft', '-f', '-'], `add ${table}\ndelete ${table}\n${table} {\n${this.#body}\n}\n`);
    this.#hasRules = true;
  }

  async #fastestOf(maxQueries: number): Promise<Reading> {
    const askedAtNs = process.hrtime.bigint();
    const text = await this.#query();
    const tookNs = process.hrtime.bigint() - askedAtNs;
    const next = tookNs > PRECISE_QUERY_NS && maxQueries > 1 ? await this.#fastestOf(maxQueries - 1) : undefined;
    if (next !== undefined && next.tookNs < tookNs) return next;
    return { counters: parseCounters(text), atNs: askedAtNs + tookNs / 2n, tookNs };
  }

  async #query(): Promise<string> {
    if (this.#isClosed) throw new Error('the table is closed');
    // The loop lasts the whole run, because forking from a large Node process is slow.
    const loop = `PATH=$PATH:/usr/sbin:/sbin; while read -r line; do nft -j list table ${this.#table} || exit; done`;
    if (this.#program === undefined) {
      this.#program = this.#shell.start(['sh', '-c', loop]);
      void this.#program.ended.then((output) => {
        this.#isClosed = true;
        this.#reject?.(new Error(output));
      });
    }
    const program = this.#program;
    let timer: NodeJS.Timeout | undefined;
    const response = new Promise<string>((resolve, reject) => {
      program.onLine(resolve);
      this.#reject = reject;
      timer = setTimeout(() => reject(new Error('the query timed out')), this.#timeoutMs);
    });
    program.write('');
    return response.finally(() => clearTimeout(timer));
  }
}

interface NftSetElement {
  readonly elem: {
    readonly val: { readonly concat: readonly (string | number)[] };
    readonly counter: { readonly packets: number; readonly bytes: number };
  };
}

interface NftObject {
  readonly set?: { readonly name: string; readonly elem?: readonly NftSetElement[] };
}

/** nft prints protocol numbers if there is no /etc/protocols, as in an image. */
const PROTOCOLS: Readonly<Record<string, keyof typeof HEADER_BYTES>> = { 6: 'tcp', 17: 'udp', tcp: 'tcp', udp: 'udp' };

/** Returns the counters of TCP and UDP in the output of `nft -j list table`. */
export function parseCounters(text: string): SetCounter[] {
  const { nftables } = JSON.parse(text) as { readonly nftables: readonly NftObject[] };
  return nftables.flatMap(
    ({ set }) =>
      set?.elem?.flatMap(({ elem: { val, counter } }) => {
        const protocol = PROTOCOLS[val.concat.at(-1) ?? ''];
        if (protocol === undefined) return [];
        const { packets, bytes: wireBytes } = counter;
        const bytes = wireBytes - packets * HEADER_BYTES[protocol];
        return { set: set.name, addresses: val.concat.slice(0, -1).map(String), protocol, packets, bytes, wireBytes };
      }) ?? [],
  );
}

/** Turns the totals of successive readings into what each counter has gained. */
export class CounterGains {
  readonly #last = new Map<string, SetCounter>();

  /** Leaves out the counters that saw no packet since they were last passed. */
  of(counters: readonly SetCounter[]): SetCounter[] {
    return counters.flatMap((now) => {
      const key = `${now.set} ${now.addresses} ${now.protocol}`;
      const { packets = 0, bytes = 0, wireBytes = 0 } = this.#last.get(key) ?? {};
      if (now.packets <= packets) return [];
      this.#last.set(key, now);
      // The payload total shrinks if all packets were shorter than HEADER_BYTES.
      const payload = Math.max(0, now.bytes - bytes);
      return { ...now, packets: now.packets - packets, bytes: payload, wireBytes: now.wireBytes - wireBytes };
    });
  }
}
