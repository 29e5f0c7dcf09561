/**
 * Counts traffic between a system's members with nft, either in the hub (the router namespace that all packets cross)
 * or in each member's network namespace. The driver's own traffic is excluded. Without nft, a run has no traffic
 * metrics.
 */

import type { MessageCount, TrafficLine } from '../../../domain/model/history.ts';
import { DETOUR } from '../../../nemesis/linux/detour.ts';
import { COPY_RECEIVER, IS_MULTICAST } from '../../../nemesis/linux/multicast.ts';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { CounterGains, CounterTable, type SetCounter } from './counter-table.ts';
import { PAIR_SET, pairRules } from './pair-counts.ts';

const SET = 'type ipv4_addr . inet_proto; size 65536; flags dynamic;';
/**
 * Netfilter hooks to count at. The hub (router namespace) forwards packets; a member is their source or destination.
 */
const HOOKS = {
  hub: { sent: 'prerouting', sentInterface: 'iif', received: 'postrouting', receivedInterface: 'oif' },
  member: { sent: 'output', sentInterface: 'oif', received: 'input', receivedInterface: 'iif' },
} as const;

/** Has the multicast that a member received, by sender. Its own datagrams loop back, and are no traffic. */
const MULTICAST_SET = 'multicast';

/**
 * Returns nft rules that count sent packets before any fault and received packets after all faults. A multicast
 * datagram counts once for its sender, and once for each receiver. `driver` is the driver's address.
 */
function rulesOf(location: keyof typeof HOOKS, driver: string): string {
  const { sent, sentInterface, received, receivedInterface } = HOOKS[location];
  const count = (set: string, hook: string, match: string, address: string): string => {
    const update = (name: string): string => `update @${name} { ${address} . meta l4proto counter }`;
    // A member counts datagrams before it fragments them and after it reassembles them, so only the hub sees fragments.
    return `set ${set} { ${SET} }
set ${set}_fragments { ${SET} }
chain ${set} { type filter hook ${hook};
  ${match} ${update(set)};
  ip frag-off & 0x1fff != 0 ${match} ${update(`${set}_fragments`)}; }
`;
  };
  return (
    count(
      'sent',
      `${sent} priority -310`,
      `${sentInterface} != lo iifname != "${DETOUR.in}" ip daddr != ${driver}`,
      'ip saddr',
    ) +
    count(
      'received',
      `${received} priority 310`,
      `${receivedInterface} != lo oifname != "${DETOUR.out}" ip saddr != ${driver}`,
      // The hub routes to the receiver itself, whether or not the packet is addressed to it.
      location === 'hub' ? COPY_RECEIVER : 'ip daddr',
    ) +
    (location === 'hub'
      ? ''
      : count(MULTICAST_SET, `${received} priority 310`, `iif != lo ${IS_MULTICAST}`, 'ip saddr'))
  );
}

export interface MemberTraffic extends Pick<TrafficLine, 'fragments'> {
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
export function toHistoryCounts({ sent, received, ...rest }: MemberTraffic, channel: string): MemberTraffic {
  const prefixed = (counts: MemberTraffic['sent']): MemberTraffic['sent'] =>
    Object.fromEntries(Object.entries(counts).map(([protocol, count]) => [`${channel}.${protocol}`, count]));
  return { sent: prefixed(sent), received: prefixed(received), ...rest };
}

export interface CountedTraffic {
  readonly trafficOf: (address: string) => MemberTraffic;
  /** In a member's namespace: the multicast that it received from other addresses than these. */
  readonly multicastTo: (own: readonly string[]) => MemberTraffic;
  /** What arrived from each sender. Empty unless the counter has `countsPairs`. */
  readonly pairs: readonly SetCounter[];
  /** When the counters were read, by `process.hrtime`. */
  readonly atNs: bigint;
}

export class TrafficCounter {
  readonly #table: CounterTable;
  readonly #gains = new CounterGains();

  /** `shell` runs commands in the router namespace (`hub`) or in a member's. `driver` is the driver's address. */
  constructor(shell: NamespaceShell, location: 'hub' | 'member', driver: string, { countsPairs = false } = {}) {
    const rules = rulesOf(location, driver) + (countsPairs ? pairRules(location, driver) : '');
    this.#table = new CounterTable(shell, 'hearsay_traffic', rules);
  }

  /** Returns the traffic since the last call, or undefined if nft does not work here. */
  async take(maxQueries = 1): Promise<CountedTraffic | undefined> {
    const reading = await this.#table.read(maxQueries);
    if (reading === undefined) return undefined;
    const gains = this.#gains.of(reading.counters);
    const counts = new Map<string, Record<string, MessageCount>>();
    for (const { set, addresses, protocol, packets, bytes } of gains)
      counts.getOrInsertComputed(`${set} ${addresses}`, (): Record<string, MessageCount> => ({}))[protocol] = [
        packets,
        bytes,
      ];
    const trafficOf = (address: string): MemberTraffic => {
      const of = (set: string) => counts.get(`${set} ${address}`) ?? {};
      const [sent = 0, received = 0] = ['sent_fragments', 'received_fragments'].map((set) => of(set).udp?.[0]);
      return {
        sent: of('sent'),
        received: of('received'),
        ...(sent + received > 0 && { fragments: { sent, received } }),
      };
    };
    const multicastTo = (own: readonly string[]): MemberTraffic =>
      gains
        .filter(({ set, addresses }) => set === MULTICAST_SET && !own.includes(addresses.join()))
        .map(
          ({ protocol, packets, bytes }): MemberTraffic => ({ sent: {}, received: { [protocol]: [packets, bytes] } }),
        )
        .reduce((total, more) => addTraffic(total, more), NO_TRAFFIC);
    return { trafficOf, multicastTo, pairs: gains.filter(({ set }) => set === PAIR_SET), atNs: reading.atNs };
  }

  /** Leaves an address's traffic so far out of the next `take`, because it was another member's. Never rejects. */
  async discard(address: string): Promise<void> {
    const { counters = [] } = (await this.#table.read()) ?? {};
    this.#gains.of(counters.filter(({ addresses }) => addresses.includes(address)));
  }

  /** Leaves the rules in place. Never rejects. */
  close(): Promise<void> {
    return this.#table.close();
  }
}
