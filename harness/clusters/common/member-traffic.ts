/**
 * Counts traffic between a system's members with nft, either in the hub (the router namespace that all packets cross)
 * or in each member's network namespace. The driver's own traffic is excluded. Without nft, a run has no traffic
 * metrics.
 */
import type { NamespaceShell, RunningProgram } from '../../../nemesis/linux/shell.ts';
import type { MessageCount } from '../../model/history.ts';
import { HEADER_BYTES } from '../../model/recorded/packet-headers.ts';

const TABLE = 'ip hearsay_traffic';
const SET = 'type ipv4_addr . inet_proto; size 65536; flags dynamic;';
/**
 * Netfilter hooks to count at. The hub (router namespace) forwards packets; a member is their source or destination.
 */
const HOOKS = {
  hub: { sent: 'prerouting', sentInterface: 'iif', received: 'postrouting', receivedInterface: 'oif' },
  member: { sent: 'output', sentInterface: 'oif', received: 'input', receivedInterface: 'iif' },
} as const;

/**
 * Returns nft rules that count sent packets before any fault and received packets after all faults. `driver` is the
 * driver's address.
 */
function rulesOf(location: keyof typeof HOOKS, driver: string): string {
  const { sent, sentInterface, received, receivedInterface } = HOOKS[location];
  // Delete any table left by an earlier run, which would count packets twice.
  return `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
  set sent { ${SET} }
  set received { ${SET} }
  chain sent { type filter hook ${sent} priority -310;
    ${sentInterface} != lo ip daddr != ${driver} update @sent { ip saddr . meta l4proto counter }; }
  chain received { type filter hook ${received} priority 310;
    ${receivedInterface} != lo ip saddr != ${driver} update @received { ip daddr . meta l4proto counter }; }
}
`;
}

export interface MemberTraffic {
  readonly sent: { readonly [protocol: string]: MessageCount };
  readonly received: { readonly [protocol: string]: MessageCount };
}

export const NO_TRAFFIC: MemberTraffic = { sent: {}, received: {} };

export function addTraffic(base: MemberTraffic = NO_TRAFFIC, more: MemberTraffic): MemberTraffic {
  const addCounts = (a: MemberTraffic['sent'], b: MemberTraffic['sent']): MemberTraffic['sent'] => {
    const total = { ...a };
    for (const [protocol, [packets, bytes]] of Object.entries(b)) {
      const [packetsBefore, bytesBefore] = total[protocol] ?? [0, 0];
      total[protocol] = [packetsBefore + packets, bytesBefore + bytes];
    }
    return total;
  };
  return { sent: addCounts(base.sent, more.sent), received: addCounts(base.received, more.received) };
}

/**
 * Renames the counts to the history's message kinds: `<channel>.udp` and `<channel>.tcp`, where `channel` is the
 * system's name.
 */
export function toHistoryCounts({ sent, received }: MemberTraffic, channel: string): MemberTraffic {
  const prefixed = (counts: MemberTraffic['sent']): MemberTraffic['sent'] =>
    Object.fromEntries(Object.entries(counts).map(([protocol, count]) => [`${channel}.${protocol}`, count]));
  return { sent: prefixed(sent), received: prefixed(received) };
}

/** Packet count and payload bytes, keyed by direction, address and protocol, such as `sent 198.18.1.1 udp`. */
type TrafficTotals = ReadonlyMap<string, MessageCount>;

/**
 * Prints the counters for each input line. The loop lasts the whole run, because forking from a large Node process is
 * slow.
 */
const QUERY_LOOP = `PATH=$PATH:/usr/sbin:/sbin; while read -r line; do nft -j list table ${TABLE} || exit; done`;
const QUERY_TIMEOUT_MS = 5000;
/** Two readings that each took this long give the rate of the second between them to within 8%. */
const PRECISE_QUERY_NS = 80_000_000n;

/** The counters were read at some time between a query and its response. */
interface Reading {
  readonly totals: TrafficTotals;
  readonly askedAtNs: bigint;
  readonly tookNs: bigint;
}

export interface CountedTraffic {
  readonly trafficOf: (address: string) => MemberTraffic;
  /** When the counters were read, by `process.hrtime`. */
  readonly atNs: bigint;
}

export class TrafficCounter {
  readonly #shell: NamespaceShell;
  readonly #rules: string;
  #program: RunningProgram | undefined;
  #last: TrafficTotals = new Map();
  #hasRules = false;
  /** The latest query. Queries run one after the other. */
  #queried: Promise<unknown> = Promise.resolve();

  /** `shell` runs commands in the router namespace (`hub`) or in a member's. `driver` is the driver's address. */
  constructor(shell: NamespaceShell, location: 'hub' | 'member', driver: string) {
    this.#shell = shell;
    this.#rules = rulesOf(location, driver);
  }

  /**
   * Returns the traffic since the last call, or undefined if nft does not work here. A slow query leaves the time of
   * its counts uncertain, so the fastest of up to `maxQueries` is used.
   */
  async take(maxQueries = 1): Promise<CountedTraffic | undefined> {
    const shell = this.#shell;
    try {
      if (!this.#hasRules) await shell.run(['nft', '-f', '-'], this.#rules);
      this.#hasRules = true;
      const { totals: after, askedAtNs, tookNs } = await this.#read(maxQueries);
      const before = this.#last;
      this.#last = after;
      const since = (direction: string, address: string): { readonly [protocol: string]: MessageCount } =>
        Object.fromEntries(
          Object.keys(HEADER_BYTES).flatMap((protocol) => {
            const key = `${direction} ${address} ${protocol}`;
            const [packets, bytes] = after.get(key) ?? [0, 0];
            const [packetsBefore, bytesBefore] = before.get(key) ?? [0, 0];
            // The payload total can shrink if all packets were shorter than HEADER_BYTES.
            const payload = Math.max(0, bytes - bytesBefore);
            return packets === packetsBefore ? [] : [[protocol, [packets - packetsBefore, payload]]];
          }),
        );
      return {
        trafficOf: (address) => ({ sent: since('sent', address), received: since('received', address) }),
        atNs: askedAtNs + tookNs / 2n,
      };
    } catch {
      return undefined;
    }
  }

  /** Leaves an address's traffic so far out of the next `take`, because it was another member's. Never rejects. */
  async discard(address: string): Promise<void> {
    const reading = this.#hasRules ? await this.#read(1).catch(() => undefined) : undefined;
    const totals = reading?.totals ?? [];
    this.#last = new Map([...this.#last, ...[...totals].filter(([key]) => key.includes(` ${address} `))]);
  }

  #read(maxQueries: number): Promise<Reading> {
    const reading = this.#queried.then(() => this.#fastestOf(maxQueries));
    this.#queried = reading.catch(() => undefined);
    return reading;
  }

  async #fastestOf(maxQueries: number): Promise<Reading> {
    const askedAtNs = process.hrtime.bigint();
    const text = await this.#queryCounters();
    const tookNs = process.hrtime.bigint() - askedAtNs;
    const next = tookNs > PRECISE_QUERY_NS && maxQueries > 1 ? await this.#fastestOf(maxQueries - 1) : undefined;
    return next !== undefined && next.tookNs < tookNs ? next : { totals: parseTotals(text), askedAtNs, tookNs };
  }

  /** Stops the query loop and leaves the rules in place. Never rejects. */
  async close(): Promise<void> {
    await this.#program?.stop();
  }

  /** Reads the counters. Calls must not overlap. Rejects if the namespace is gone. */
  async #queryCounters(): Promise<string> {
    this.#program ??= this.#shell.start(['sh', '-c', QUERY_LOOP]);
    const program = this.#program;
    let timer: NodeJS.Timeout | undefined;
    const response = new Promise<string>((resolve, reject) => {
      program.onLine(resolve);
      void program.ended.then((output) => reject(new Error(output)));
      timer = setTimeout(() => reject(new Error('the query timed out')), QUERY_TIMEOUT_MS);
    });
    program.write('');
    return response.finally(() => clearTimeout(timer));
  }
}

interface NftSetElement {
  readonly elem: {
    readonly val: { readonly concat: readonly [string, string | number] };
    readonly counter: { readonly packets: number; readonly bytes: number };
  };
}

interface NftObject {
  readonly set?: { readonly name: string; readonly elem?: readonly NftSetElement[] };
}

/** nft prints protocol numbers if there is no /etc/protocols, as in an image. */
const PROTOCOL_NAMES: Readonly<Record<string | number, string>> = { 6: 'tcp', 17: 'udp' };

/** Parses the output of `nft -j list table`. */
export function parseTotals(text: string): TrafficTotals {
  const { nftables } = JSON.parse(text) as { readonly nftables: readonly NftObject[] };
  const totals = new Map<string, MessageCount>();
  for (const { set } of nftables) {
    for (const { elem } of set?.elem ?? []) {
      const [address, rawProtocol] = elem.val.concat;
      const protocol = PROTOCOL_NAMES[rawProtocol] ?? rawProtocol;
      const { packets, bytes } = elem.counter;
      const header = protocol === 'udp' || protocol === 'tcp' ? HEADER_BYTES[protocol] : 20;
      // Negative after many short packets. Only differences are used, so raising it to 0 would hide later payload.
      const payload = bytes - packets * header;
      totals.set(`${set?.name} ${address} ${protocol}`, [packets, payload]);
    }
  }
  return totals;
}
