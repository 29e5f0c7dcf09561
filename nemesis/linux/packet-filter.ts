/**
 * Builds one atomic `nft -f -` batch that injects faults at ingress. It drops packets, duplicates them, or marks them
 * for NFQUEUE, where a program gives the verdict (queue.ts). A drop at `output` or `postrouting` would show the sender
 * EPERM, so only the hub's copies of multicast, which have no socket, are dropped there.
 *
 * All rules are in one dedicated table, which is flushed and rewritten. The table and its chains stay, because deleting
 * a hook drops every queued packet.
 */

import { type EffectCounts, Effects } from '../contract/effects.ts';
import type { FilterRule } from '../contract/nemesis.ts';
import { DETOUR } from './detour.ts';
import { COPY_RECEIVER, IGMP, IS_MULTICAST } from './multicast.ts';
import {
  type AddressLinks,
  arrivingMulticast,
  elementsOf,
  linkMatch,
  type PacketSelection,
  type Pairs,
  packetMatches,
  setOf,
} from './packet-matches.ts';

/** Packet mark: send to NFQUEUE. */
export const QUEUED = 0x4ea5;
/** Packet mark: released by NFQUEUE, and to be duplicated. */
export const COPIED = 0x4ea6;
/** Packet mark: delivered again over loopback, for a new timestamp. */
const RESTAMPED = 0x4ea7;
export const QUEUE_NUMBER = 5;
const QUEUE_TARGET = `NFQUEUE --queue-num ${QUEUE_NUMBER} --queue-bypass`;
/**
 * iptables arguments for the NFQUEUE rule, because some kernels lack nft's queue. Packets bypass the queue if no
 * program reads it.
 */
export const QUEUE_RULE = `-w -t mangle -A PREROUTING -m mark --mark ${QUEUED} -j ${QUEUE_TARGET}`.split(' ');

/** The same for the hub's copies of multicast. */
export const HUB_QUEUE_RULE = QUEUE_RULE.map((arg) => (arg === 'PREROUTING' ? 'POSTROUTING' : arg));

export const removalOf = (rule: readonly string[]): string[] => rule.map((arg) => (arg === '-A' ? '-D' : arg));

/** Chain priorities. The NFQUEUE rule (mangle, -150) runs between the last two. */
export const PRIORITY = { arrive: -300, passed: -299, copy: -140 } as const;

export const FILTER_TABLE = 'ip hearsay';
/** The modulus of nft's random numbers: a probability is scaled to an integer below this. */
const RANDOM_MODULUS = 1_000_000_000;

/** With a detour, a packet passes the chains twice. It is filtered the first time, and duplicated the second. */
const DETOUR_RULES = [
  `arrive iifname "${DETOUR.in}" accept`,
  `passed iifname "${DETOUR.in}" accept`,
  `copy iifname != "${DETOUR.in}" accept`,
];

/** Where multicast is filtered: in the hub, which has an address of each host, or in a member's own namespace. */
export type MulticastPath = { readonly hosts: readonly string[] } | { readonly own: readonly string[] };

interface PacketPath {
  /** False if the kernel lacks `dup`. */
  readonly canCopy?: boolean;
  readonly hasDetour?: boolean;
  readonly multicast?: MulticastPath | undefined;
  /** The links whose multicast goes to NFQUEUE. */
  readonly queuedMulticast?: readonly AddressLinks[];
  /** The senders whose packets get a new receive timestamp. */
  readonly restamped?: readonly string[];
}

/**
 * A receiver's kernel takes the timestamp that ping and SO_TIMESTAMP read before NFQUEUE holds the packet. Loopback
 * takes a new one, so a datagram is replaced by a copy over it, after NAT and after it was counted as received.
 */
function restampRules(senders: readonly string[]): string[] {
  if (senders.length === 0) return [];
  // The kernel refuses to send a copy of a reassembled datagram, and fragments none of this size.
  const small = 'meta l4proto { 1, 17 } meta length <= 552';
  const match = `iif != lo meta pkttype host ${small} ip saddr { ${senders.join(', ')} }`;
  return [
    chainOf('restamp', 'input', 400),
    `add rule ${FILTER_TABLE} restamp ${copyRule(`${match} meta mark set ${RESTAMPED}`)} drop`,
    `add rule ${FILTER_TABLE} copied meta mark ${RESTAMPED} accept`,
  ];
}

export interface FilterFault extends PacketSelection {
  readonly id: string;
  readonly rule: FilterRule;
  readonly pairs: Pairs;
}

/** The hub's copies pass chains of their own, which do for them what those of the same name do for unicast. */
const hubChain = (chain: string): string => `${chain}_multicast`;
const HUB_CHAINS = ['arrive', 'passed'] as const;

const DUPLICATE = 'dup to ip daddr';
const ENQUEUE = `meta mark set ${QUEUED}`;
/** Counts the multicast that was meant for NFQUEUE. */
export const MULTICAST_COUNTER = 'multicast';

/** Where the packets of a fault are seen, what happens to them, and where they are counted again. */
interface Branch {
  readonly chain: string;
  readonly links: string;
  readonly action: string;
}

interface Branches {
  readonly acting: readonly Branch[];
  readonly after: Omit<Branch, 'action'>;
}

function unicastBranches({ rule }: FilterFault, set: string): Branches {
  const links = `ip saddr . ip daddr ${set}`;
  if (rule.verdict === 'drop')
    return { acting: [{ chain: 'arrive', links, action: 'drop' }], after: { chain: 'passed', links } };
  return { acting: [{ chain: 'copy', links, action: DUPLICATE }], after: { chain: 'copied', links } };
}

function multicastBranches({ rule, pairs }: FilterFault, set: string, path: MulticastPath): Branches {
  if ('own' in path) {
    const links = arrivingMulticast(pairs, path.own);
    if (rule.verdict === 'drop')
      return { acting: [{ chain: 'arrive', links, action: 'drop' }], after: { chain: 'passed', links } };
    // A duplicate that is routed to its group would go out to all members.
    return { acting: [{ chain: 'copy', links, action: 'dup to 127.0.0.1' }], after: { chain: 'copied', links } };
  }
  const links = `ip saddr . ${COPY_RECEIVER} ${set}`;
  if (rule.verdict === 'drop')
    return {
      acting: [{ chain: hubChain('arrive'), links, action: 'drop' }],
      after: { chain: hubChain('passed'), links },
    };
  // The kernel does not copy a copy, so a duplicate is made from the original, and meets the other faults by itself.
  const acting = path.hosts.flatMap((host) => {
    const senders = pairs.flatMap(([from, to]) => (to === host ? from : []));
    const sent = `${IS_MULTICAST} ip protocol != ${IGMP} ip saddr ${setOf(senders)}`;
    return senders.length === 0
      ? []
      : { chain: 'arrive', links: sent, action: `meta mark set ${COPIED} dup to ${host} meta mark set 0` };
  });
  return { acting, after: { chain: 'copied', links: `${IS_MULTICAST} meta mark ${COPIED} ${links}` } };
}

function multicastQueueRule(path: MulticastPath, links: AddressLinks): string {
  const match =
    'own' in path
      ? `arrive ${arrivingMulticast(links, path.own)}`
      : `${hubChain('arrive')} ${linkMatch(links, COPY_RECEIVER)}`;
  return `add rule ${FILTER_TABLE} ${match} counter name ${MULTICAST_COUNTER} ${ENQUEUE}`;
}

/**
 * Returns a rule that duplicates matching packets. A copy to a local address arrives over loopback, where no rule
 * applies.
 */
export function copyRule(match: string): string {
  return `${match} ${DUPLICATE}`;
}

/**
 * Returns the nft commands that renew the filter's lease. The lease is the only element of a set with a timeout;
 * without it, every chain accepts all packets. The set is flushed first, because older kernels do not refresh a
 * re-added element.
 */
export function leaseRenewal(leaseMs: number): string {
  return [
    `add table ${FILTER_TABLE}`,
    `add set ${FILTER_TABLE} lease { type ether_type; flags timeout; }`,
    `flush set ${FILTER_TABLE} lease`,
    `add element ${FILTER_TABLE} lease { ip timeout ${leaseMs}ms }\n`,
  ].join('\n');
}

type SlotOwner = Pick<FilterFault, 'id' | 'rule'> | undefined;

export class PacketFilter {
  readonly #leaseMs: number | undefined;
  /**
   * The faults of the installed rules, by the number of their nft set and counters. Numbers are reused, so that the
   * table does not grow during a run.
   */
  #installed: readonly SlotOwner[] = [];
  /** Those of the rules before, whose last packets were counted after the latest listing. */
  #previous: readonly SlotOwner[] = [];
  #next: SlotOwner[] = [];
  #packets: ReadonlyMap<string | undefined, number> = new Map();

  /** The rules expire `leaseMs` after the last batch or `leaseRenewal`. By default they never expire. */
  constructor(leaseMs?: number) {
    this.#leaseMs = leaseMs;
  }

  /**
   * Returns the nft commands that replace the active faults, each for its fraction (`share`) of the packets. The last
   * one prints the counters so far, for `read`. Multicast needs NFQUEUE in place of qdiscs.
   */
  batch(
    faults: readonly FilterFault[],
    queued: readonly AddressLinks[],
    { canCopy = true, hasDetour = false, restamped = [], multicast, queuedMulticast = [] }: PacketPath = {},
  ): string {
    const setup: string[] = [];
    const rules: string[] = [];
    const hubChains = multicast !== undefined && 'hosts' in multicast ? HUB_CHAINS : [];
    this.#next = [];
    for (const fault of faults) {
      const { id, rule, pairs } = fault;
      const n = this.#slotOf(id);
      this.#next[n] = { id, rule };
      setup.push(
        `add set ${FILTER_TABLE} pairs${n} { type ipv4_addr . ipv4_addr; }`,
        // An address may have gone to another member since the last batch.
        `flush set ${FILTER_TABLE} pairs${n}`,
        `add element ${FILTER_TABLE} pairs${n} ${elementsOf(pairs)}`,
        `add counter ${FILTER_TABLE} met${n}`,
        `add counter ${FILTER_TABLE} after${n}`,
      );
      const sample =
        rule.share >= 1 ? '' : ` numgen random mod ${RANDOM_MODULUS} < ${Math.ceil(rule.share * RANDOM_MODULUS)}`;
      const set = `@pairs${n}`;
      const all = [unicastBranches(fault, set), ...(multicast ? [multicastBranches(fault, set, multicast)] : [])];
      for (const packets of packetMatches(fault)) {
        const ruleAt = ({ chain, links }: Branches['after']) =>
          `add rule ${FILTER_TABLE} ${chain} ${links} ${packets}`.trim();
        // Count seen packets before any rule drops, and again afterwards, which exposes a rule that has no effect.
        for (const { acting, after } of all) {
          setup.push(...acting.map((branch) => `${ruleAt(branch)} counter name met${n}`));
          rules.push(
            ...acting.map((branch) => `${ruleAt(branch)}${sample} ${branch.action}`),
            `${ruleAt(after)} counter name after${n}`,
          );
        }
      }
    }
    rules.push(...queued.map((links) => `add rule ${FILTER_TABLE} arrive ${linkMatch(links)} ${ENQUEUE}`));
    if (multicast !== undefined && queuedMulticast.length > 0) {
      setup.push(`add counter ${FILTER_TABLE} ${MULTICAST_COUNTER}`);
      rules.push(...queuedMulticast.map((links) => multicastQueueRule(multicast, links)));
    }
    const lines = [
      `add table ${FILTER_TABLE}`,
      ...Object.entries(PRIORITY).map(([chain, priority]) => chainOf(chain, 'prerouting', priority)),
      // Only duplicates pass `output` with another host's source address.
      chainOf('copied', 'output', 0),
      ...hubChains.map((chain) => chainOf(hubChain(chain), 'postrouting', PRIORITY[chain])),
      `flush table ${FILTER_TABLE}`,
      ...hubChains.map((chain) => `add rule ${FILTER_TABLE} ${hubChain(chain)} meta pkttype host accept`),
      ...Object.keys(PRIORITY).map((chain) => `add rule ${FILTER_TABLE} ${chain} iif lo accept`),
      ...(hasDetour ? DETOUR_RULES.map((rule) => `add rule ${FILTER_TABLE} ${rule}`) : []),
      ...restampRules(restamped),
      ...this.#leaseRules(),
      ...setup,
      ...rules,
      ...(canCopy ? [`add rule ${FILTER_TABLE} copy ${copyRule(`meta mark ${COPIED}`)}`] : []),
      // `list counters` would first fetch the sets of every table, which takes 0.6 s for the pairs of 200 members.
      `list table ${FILTER_TABLE}`,
    ];
    return `${lines.join('\n')}\n`;
  }

  /**
   * Takes the output of the latest batch, which nft prints before it commits. Returns the faults' counts since the
   * previous call. The counter `metN` counts packets before the rules, `afterN` after them.
   */
  read(text: string): EffectCounts {
    const counters = text.matchAll(/counter (\w+) \{\s*packets (\d+)/g);
    const packets = new Map([...counters].map(([, name, count]) => [name, Number(count)]));
    const gainOf = (name: string): number => (packets.get(name) ?? 0) - (this.#packets.get(name) ?? 0);
    const effects = new Effects();
    for (let n = 0; n < Math.max(this.#installed.length, this.#previous.length); n++) {
      const owner = this.#installed[n] ?? this.#previous[n];
      const [seen, after] = [gainOf(`met${n}`), gainOf(`after${n}`)];
      if (owner) effects.add({ [owner.id]: [seen, owner.rule.verdict === 'copy' ? after : Math.max(0, seen - after)] });
    }
    [this.#previous, this.#installed, this.#packets] = [this.#installed, this.#next, packets];
    return effects.take();
  }

  #leaseRules(): string[] {
    if (this.#leaseMs === undefined) return [];
    const bypass = (chain: string): string => `add rule ${FILTER_TABLE} ${chain} meta protocol != @lease accept`;
    return [leaseRenewal(this.#leaseMs), ...Object.keys(PRIORITY).map(bypass)];
  }

  #slotOf(id: string): number {
    const own = this.#installed.findIndex((owner) => owner?.id === id);
    if (own >= 0) return own;
    let free = 0;
    while (this.#installed[free] ?? this.#next[free]) free++;
    return free;
  }
}

function chainOf(name: string, hook: string, priority: number): string {
  return `add chain ${FILTER_TABLE} ${name} { type filter hook ${hook} priority ${priority}; }`;
}
