/**
 * Builds one atomic `nft -f -` batch that injects faults at ingress. It drops packets, duplicates them, or marks them
 * for NFQUEUE, where a program gives the verdict (queue.ts). Nothing is dropped at `output` or `postrouting`: the
 * sender would see EPERM.
 *
 * All rules are in one dedicated table, which is flushed and rewritten. The table and its chains stay, because deleting
 * a hook drops every queued packet.
 */

import type { Transport } from '../../harness/model/fault.ts';
import type { FilterRule } from '../../harness/model/nemesis.ts';
import { type EffectCounts, Effects } from '../../harness/model/recorded/effects.ts';
import { DETOUR } from './detour.ts';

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

export const QUEUE_RULE_REMOVAL = QUEUE_RULE.map((arg) => (arg === '-A' ? '-D' : arg));

/** Chain priorities at `prerouting`. The NFQUEUE rule (mangle, -150) runs between the last two. */
export const PRIORITY = { arrive: -300, passed: -299, copy: -140 } as const;

export const IP_PROTOCOLS = { tcp: 6, udp: 17 } as const;

export const FILTER_TABLE = 'ip hearsay';
/** The modulus of nft's random numbers: a probability is scaled to an integer below this. */
const RANDOM_MODULUS = 1_000_000_000;

/** With a detour, a packet passes the chains twice. It is filtered the first time, and duplicated the second. */
const DETOUR_RULES = [
  `arrive iifname "${DETOUR.in}" accept`,
  `passed iifname "${DETOUR.in}" accept`,
  `copy iifname != "${DETOUR.in}" accept`,
];

interface PacketPath {
  readonly hasDetour?: boolean;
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

export interface FilterFault {
  readonly id: string;
  readonly rule: FilterRule;
  /** Directed links, as nft `source . destination` pairs. */
  readonly pairs: readonly string[];
  readonly transport?: Transport | undefined;
}

/**
 * Returns a rule that duplicates matching packets. A copy to a local address arrives over loopback, where no rule
 * applies.
 */
export function copyRule(match: string): string {
  return `${match} dup to ip daddr`;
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
   * one prints the counters so far, for `read`. `queued` has nft matches for the packets that go to NFQUEUE.
   */
  batch(
    faults: readonly FilterFault[],
    queued: readonly string[],
    { hasDetour = false, restamped = [] }: PacketPath = {},
  ): string {
    const setup: string[] = [];
    const rules: string[] = [];
    this.#next = [];
    for (const { id, rule, pairs, transport } of faults) {
      const n = this.#slotOf(id);
      this.#next[n] = { id, rule };
      const match = `ip saddr . ip daddr @pairs${n}${transport ? ` ip protocol ${IP_PROTOCOLS[transport]}` : ''}`;
      const sampled =
        rule.share >= 1
          ? match
          : `${match} numgen random mod ${RANDOM_MODULUS} < ${Math.ceil(rule.share * RANDOM_MODULUS)}`;
      const [chain, afterChain] = rule.verdict === 'drop' ? ['arrive', 'passed'] : ['copy', 'copied'];
      // Count seen packets before any rule drops. Count again after the rules, which exposes a rule that has no effect.
      setup.push(
        `add set ${FILTER_TABLE} pairs${n} { type ipv4_addr . ipv4_addr; }`,
        // An address may have gone to another member since the last batch.
        `flush set ${FILTER_TABLE} pairs${n}`,
        `add element ${FILTER_TABLE} pairs${n} { ${pairs.join(', ')} }`,
        `add counter ${FILTER_TABLE} met${n}`,
        `add counter ${FILTER_TABLE} after${n}`,
        `add rule ${FILTER_TABLE} ${chain} ${match} counter name met${n}`,
      );
      rules.push(
        `add rule ${FILTER_TABLE} ${chain} ${rule.verdict === 'drop' ? `${sampled} drop` : copyRule(sampled)}`,
        `add rule ${FILTER_TABLE} ${afterChain} ${match} counter name after${n}`,
      );
    }
    for (const match of queued) rules.push(`add rule ${FILTER_TABLE} arrive ${match} meta mark set ${QUEUED}`);
    const lines = [
      `add table ${FILTER_TABLE}`,
      ...Object.entries(PRIORITY).map(([chain, priority]) => chainOf(chain, 'prerouting', priority)),
      // Only duplicates pass `output` with another host's source address.
      chainOf('copied', 'output', 0),
      `flush table ${FILTER_TABLE}`,
      ...Object.keys(PRIORITY).map((chain) => `add rule ${FILTER_TABLE} ${chain} iif lo accept`),
      ...(hasDetour ? DETOUR_RULES.map((rule) => `add rule ${FILTER_TABLE} ${rule}`) : []),
      ...restampRules(restamped),
      ...this.#leaseRules(),
      ...setup,
      ...rules,
      `add rule ${FILTER_TABLE} copy ${copyRule(`meta mark ${COPIED}`)}`,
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
