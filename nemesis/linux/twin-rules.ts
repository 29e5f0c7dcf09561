/**
 * The nftables rules that give two hosts one address. On the wire, a twin has an address of its own, its alias, so that
 * routing, packet faults and traffic counts treat it as any other host. NAT in its namespace and in those of its peers
 * shows their programs the original's address instead. It is stateful NAT, because a kernel may not let a user
 * namespace rewrite headers directly.
 */
import { CommandError } from './shell.ts';
import { unsupportedFaultsError } from './unsupported.ts';

const TABLE = 'ip hearsay_twins';
/** `arrive` and `leave` precede connection tracking. `received` and `sent` see aliases, and the former follows faults. */
const CHAINS = {
  arrive: 'filter hook prerouting priority -250',
  leave: 'filter hook output priority -250',
  to_self: 'nat hook prerouting priority -100',
  from_self: 'nat hook postrouting priority 100',
  to_twin: 'nat hook output priority -100',
  from_twin: 'nat hook input priority 100',
  received: 'filter hook input priority 0',
  sent: 'filter hook postrouting priority 0',
} as const;

type Rule = `${keyof typeof CHAINS} ${string}`;

/** A kernel refuses connections by itself, so only these packets show that a program takes part. */
const OF_PROGRAMS = ['meta l4proto udp', 'tcp flags & (syn | rst) == 0'];

/** One process of a twin or a clone. */
export interface RunningCopy {
  /** Positive, and unique in the run. */
  readonly number: number;
  readonly name: string;
  readonly original: string;
  readonly alias: string;
  /** The original's address. Undefined for a clone, which runs at its alias. */
  readonly shared: string | undefined;
  /** The members that reach the twin instead of the original. */
  readonly peers: readonly string[];
}

/** The addresses of the plan's members, by name. Every other host reaches both copies, the twin at its alias. */
type Roster = ReadonlyMap<string, readonly string[]>;

/** Returns the `nft -f -` input that replaces the rules in a host's namespace, and prints its counters. */
export function twinBatch(host: string, copies: readonly RunningCopy[], roster: Roster): string {
  const twins = copies.filter(({ shared }) => shared !== undefined);
  // A packet keeps the first zone that it gets, so a twin's rules for all its packets come last.
  twins.sort((a, b) => Number(a.name === host) - Number(b.name === host));
  const counted = copies.filter(({ original }) => roster.has(host) && host !== original);
  const rules = [
    ...twins.flatMap((twin) => routingRules(host, twin, twins, roster)),
    ...counted.flatMap(countingRules),
  ];
  return [
    `add table ${TABLE}`,
    // The chains stay, because deleting a hook drops the packets that a delay holds.
    ...Object.entries(CHAINS).map(([chain, hook]) => `add chain ${TABLE} ${chain} { type ${hook}; }`),
    `flush table ${TABLE}`,
    ...counted.flatMap(({ number }) => ['from', 'to'].map((way) => `add counter ${TABLE} ${way}${number}`)),
    ...['arrive iif lo accept', ...rules].map((rule) => `add rule ${TABLE} ${rule}`),
    `list counters table ${TABLE}\n`,
  ].join('\n');
}

/** NAT is decided once for a flow. Each twin has a zone of connection tracking, in which existing flows count as new. */
function routingRules(host: string, twin: RunningCopy, twins: readonly RunningCopy[], roster: Roster): Rule[] {
  const { number, alias, shared, peers } = twin;
  const ignore = (address: string): Rule => `arrive ip saddr ${address} drop`;
  const side = (isOfTwin: boolean): string[] =>
    [...roster].flatMap(([name, addresses]) => (peers.includes(name) === isOfTwin ? addresses : []));
  if (host === twin.original) return [...side(true), ...twins.map((each) => each.alias)].map(ignore);
  if (host === twin.name) {
    return [
      ...side(false).map(ignore),
      `arrive ct zone set ${number}`,
      `leave oif != lo ct zone set ${number}`,
      `to_self ip daddr ${alias} dnat to ${shared}`,
      `from_self oif != lo ip saddr ${shared} snat to ${alias}`,
      // NAT skips such a packet, and the kernel would reset its connection.
      `received ip daddr ${alias} ct state invalid,untracked drop`,
    ];
  }
  if (!peers.includes(host) && !twins.some(({ name }) => name === host)) return roster.has(host) ? [ignore(alias)] : [];
  return [
    `arrive ip saddr ${shared} drop`,
    `arrive ip saddr ${alias} ct zone set ${number}`,
    `leave ip daddr ${shared} ct zone set ${number}`,
    `to_twin ip daddr ${shared} dnat to ${alias}`,
    `from_twin ip saddr ${alias} snat to ${shared}`,
    `received ip saddr ${alias} ct state invalid,untracked drop`,
  ];
}

function countingRules({ number, alias }: RunningCopy): Rule[] {
  return OF_PROGRAMS.flatMap((match): Rule[] => [
    `received ip saddr ${alias} ${match} counter name from${number}`,
    `sent ip daddr ${alias} ${match} counter name to${number}`,
  ]);
}

/** Reads from the output of a batch how many packets the host has received from a copy, or sent to it. */
export function packetsOf(output: string, way: 'from' | 'to', { number }: RunningCopy): number {
  return Number(new RegExp(`counter ${way}${number} \\{\\s*packets (\\d+)`).exec(output)?.[1] ?? 0);
}

/** Returns the `nft -f -` input that keeps a twin on a bridge from claiming the original's address in ARP. */
export function arpBatch(shared: string): string {
  return `add table arp hearsay_twins
add chain arp hearsay_twins leave { type filter hook output priority 0; }
add rule arp hearsay_twins leave arp saddr ip ${shared} drop
`;
}

/** Rejects with UnavailableError if the kernel refuses the rules. `load` runs nft in a temporary namespace. */
export async function probeTwinRules(load: (batch: string) => Promise<unknown>, isBridged: boolean): Promise<void> {
  const twin = { number: 1, name: 'twin', original: 'n1', alias: '198.18.1.3', shared: '198.18.1.1', peers: ['n2'] };
  try {
    await load((isBridged ? arpBatch(twin.shared) : '') + twinBatch('n2', [twin], new Map([['n2', []]])));
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const options = `NFT_NAT, NFT_CT${isBridged ? ', NF_TABLES_ARP' : ''} and NF_CONNTRACK_ZONES`;
    const hint = `install nftables, on a kernel with ${options}, or use --byzantine TARGETS:stale`;
    throw unsupportedFaultsError([{ type: 'byzantine', reason: error.message.replace(/ add .*/, ''), hint }]);
  }
}
