/**
 * Applies the active faults to messages. The simulator, the shim in front of a real member's socket and the NFQUEUE
 * program all use these link rules.
 *
 * Every random choice is a pure function of (seed, fault, directed link, message index on that link), so removing one
 * fault from a plan does not change the others.
 */

import { randomAt, streamKeyOf } from '../../util/rng.ts';
import { Effects, type EffectTally, recordDemand } from '../contract/effects.ts';
import { linkMatcher, linksOf, type Transport, targetsOf } from '../contract/fault.ts';
import type { LinkRule, MessageTransit } from '../contract/nemesis.ts';
import { blocksIo, isFullPartition, kindOf, type PlannedFault } from '../registry.ts';

/** An active fault on links. */
interface ActiveFault {
  readonly fault: PlannedFault;
  readonly isPartition: boolean;
  readonly touches: (from: string, to: string) => boolean;
  readonly apply: LinkRule | undefined;
  /** The `partitions` of the links that only this fault blocks. */
  alone: readonly EffectTally[] | undefined;
}

/** A fault's rule, with its state for one link. */
interface RuleOnLink {
  readonly id: string;
  readonly fault: PlannedFault;
  readonly apply: LinkRule;
  readonly transport: Transport | undefined;
  readonly tally: EffectTally;
  readonly streamKey: number;
  ruleState: number;
  next: RuleOnLink | undefined;
}

/** A directed link. Hot paths keep this object to avoid looking it up. */
export interface Link {
  readonly from: string;
  readonly to: string;
  /** Number of messages so far, which is the index of the next one. */
  index: number;
  version: number;
  /** Tallies of the partitions that block all packets of this link. */
  partitions: readonly EffectTally[];
  /**
   * A linked list: most links have one rule or none, and an array for each would cost every message two cache misses.
   */
  firstRule: RuleOnLink | undefined;
}

const NO_PARTITIONS: readonly EffectTally[] = [];

/** The rule of a partition of one transport, or of some ports. */
const drop: LinkRule = (message) => {
  message.isLost = true;
  return true;
};

/** Creates a link that is not registered with any shaper. `index` is that of its first message. */
export function newLink(from: string, to: string, index = 0): Link {
  return { from, to, index, version: -1, partitions: NO_PARTITIONS, firstRule: undefined };
}

/** Whether any rule has state for this link, so that its next message depends on earlier ones. */
export function hasRuleState(link: Link): boolean {
  for (let rule = link.firstRule; rule !== undefined; rule = rule.next) if (rule.ruleState !== 0) return true;
  return false;
}

/** Removes a fault's rule from the link and returns it, if there is one. */
function removeRule(link: Link, id: string): RuleOnLink | undefined {
  let previous: RuleOnLink | undefined;
  for (let rule = link.firstRule; rule !== undefined; previous = rule, rule = rule.next) {
    if (rule.id !== id) continue;
    if (previous === undefined) link.firstRule = rule.next;
    else previous.next = rule.next;
    rule.next = undefined;
    return rule;
  }
  return undefined;
}

const NO_BLOCKING_FAULTS: readonly { readonly fault: PlannedFault; readonly tally: EffectTally }[] = [];

export class LinkShaper {
  readonly #seed: string;
  readonly #links = new Map<string, Map<string, Link>>();
  readonly #effects: Effects;
  #faults: readonly ActiveFault[] = [];
  /** Faults that block members before they send and after they receive. */
  #blocking = NO_BLOCKING_FAULTS;
  /** Incremented whenever the active faults change, which makes each link recompile its rules. */
  #version = 0;
  /** The result of `shape`, reused for every message. */
  readonly #transit: MessageTransit = {
    index: 0,
    bytes: 0,
    payloadBytes: 0,
    nowNs: 0,
    isStream: false,
    isLost: false,
    isCorrupt: false,
    delayNs: 0,
    copies: 1,
    random: 0,
    ruleState: 0,
    demand: undefined,
  };

  /** `effects` counts the messages that each fault saw and affected. */
  constructor(seed: string, effects: Effects = new Effects()) {
    this.#seed = seed;
    this.#effects = effects;
  }

  /** Replaces the active faults. Ignores those that do not affect messages. */
  setFaults(active: readonly PlannedFault[]): void {
    const onLinks = active.filter((fault) => linksOf(fault) !== undefined);
    this.#faults = Array.from(onLinks, (fault) => {
      const { link } = kindOf(fault);
      const touches = linkMatcher(linksOf(fault) ?? []);
      const isPartition = isFullPartition(fault);
      const apply = link?.isPartition && !isPartition ? drop : link?.rule?.(fault);
      return { fault, isPartition, touches, apply, alone: undefined };
    });
    const blocking = active.filter(blocksIo);
    this.#blocking =
      blocking.length === 0
        ? NO_BLOCKING_FAULTS
        : blocking.map((fault) => ({ fault, tally: this.#effects.of(fault.id) }));
    this.#version++;
  }

  /**
   * Applies the active faults to one message. Call it once per message, at the sender, in send order. The result is
   * valid only until the next call.
   */
  shape(from: string, to: string, bytes: number, nowNs: number, isStream = false): Readonly<MessageTransit> {
    return this.shapeOn(this.link(from, to), bytes, nowNs, isStream);
  }

  /** Like `shape`, without the link lookup. The faults for which `spares` is true pass over this message. */
  shapeOn(
    link: Link,
    bytes: number,
    nowNs: number,
    isStream = false,
    transport: Transport | 'other' = isStream ? 'tcp' : 'udp',
    payloadBytes = bytes,
    spares?: (fault: PlannedFault) => boolean,
  ): Readonly<MessageTransit> {
    if (link.version !== this.#version) this.#compile(link);
    const transit = this.#transit;
    transit.index = link.index++;
    transit.bytes = bytes;
    transit.payloadBytes = payloadBytes;
    transit.nowNs = nowNs;
    transit.isStream = isStream;
    transit.isLost = link.partitions.length > 0;
    transit.isCorrupt = false;
    transit.delayNs = 0;
    transit.copies = 1;
    for (const tally of link.partitions) {
      tally.seen++;
      tally.affected++;
    }
    for (let rule = link.firstRule; rule !== undefined && !transit.isLost; rule = rule.next) {
      if ((rule.transport !== undefined && rule.transport !== transport) || spares?.(rule.fault)) continue;
      transit.random = randomAt(rule.streamKey, transit.index);
      transit.ruleState = rule.ruleState;
      rule.tally.seen++;
      if (rule.apply(transit)) rule.tally.affected++;
      if (transit.demand !== undefined) recordDemand(rule.tally, transit.demand);
      transit.demand = undefined;
      if (transit.ruleState !== rule.ruleState) rule.ruleState = transit.ruleState;
    }
    return transit;
  }

  /**
   * Whether a partition blocks TCP on this directed link. If so, streams fail in both directions. A partition of TCP
   * alone sees no datagrams, so it counts each call as a stream that it affected.
   */
  isPartitioned(from: string, to: string): boolean {
    return this.isLinkPartitioned(this.link(from, to));
  }

  /** Like `isPartitioned`, without the link lookup. */
  isLinkPartitioned(link: Link): boolean {
    if (link.version !== this.#version) this.#compile(link);
    let isBlocked = link.partitions.length > 0;
    for (let rule = link.firstRule; rule !== undefined; rule = rule.next) {
      if (rule.apply !== drop || rule.transport !== 'tcp') continue;
      this.#effects.count(rule.id, true);
      isBlocked = true;
    }
    return isBlocked;
  }

  /**
   * Returns until when a slow member's send or receive is blocked, or `nowNs` if it is not. Call it once per send or
   * receive.
   */
  blockedUntilNs(member: string, nowNs: number): number {
    return this.#blocking.length === 0 ? nowNs : this.#applyBlocking(member, nowNs);
  }

  #applyBlocking(member: string, nowNs: number): number {
    let until = nowNs;
    for (const { fault, tally } of this.#blocking) {
      if (!targetsOf(fault).includes(member)) continue;
      const blockedUntil = kindOf(fault).stall?.blockedUntilNs?.(fault, nowNs) ?? nowNs;
      tally.seen++;
      if (blockedUntil > nowNs) tally.affected++;
      until = Math.max(until, blockedUntil);
    }
    return until;
  }

  /** Returns the link between two members, as the same object for the whole run. */
  link(from: string, to: string): Link {
    let row = this.#links.get(from);
    if (row === undefined) {
      row = new Map();
      this.#links.set(from, row);
    }
    let link = row.get(to);
    if (link === undefined) {
      link = newLink(from, to);
      row.set(to, link);
    }
    return link;
  }

  #compile(link: Link): void {
    const { from, to } = link;
    let partitions = NO_PARTITIONS;
    let firstRule: RuleOnLink | undefined;
    let lastRule: RuleOnLink | undefined;
    for (const active of this.#faults) {
      if (!active.touches(from, to)) continue;
      const { id, transport } = active.fault;
      const tally = this.#effects.of(id);
      if (active.isPartition) {
        // Share the array: there is a link per pair of members, and most are blocked by a single fault.
        active.alone ??= [tally];
        partitions = partitions.length === 0 ? active.alone : partitions.concat(active.alone);
      }
      const { apply } = active;
      if (apply === undefined) continue;
      // A fault that stays active keeps its state (a burst, a queue) when others start or end.
      const rule = removeRule(link, id) ?? {
        id,
        fault: active.fault,
        apply,
        transport,
        tally,
        streamKey: streamKeyOf(this.#seed, 'link', id, from, to),
        ruleState: 0,
        next: undefined,
      };
      if (lastRule === undefined) firstRule = rule;
      else lastRule.next = rule;
      lastRule = rule;
    }
    link.version = this.#version;
    link.partitions = partitions;
    link.firstRule = firstRule;
  }
}
