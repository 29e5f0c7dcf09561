/** Turns the statistics of qdiscs into the counts of faults and uplinks. A packet counts when it is sent. */

import type { EffectCounts } from '../contract/effects.ts';
import type { RateLimit } from '../contract/nemesis.ts';

/** A full Ethernet frame without its checksum, which is what a qdisc counts. */
export const FRAME_BYTES = 1514;

export interface NetemStage {
  /** The fault. Undefined for the network's own delay. */
  readonly id?: string;
  /** Arguments of netem. */
  readonly netem: string;
}

export interface RateStage {
  /** The key of its counts. */
  readonly id: string;
  readonly rate: RateLimit;
  /** An uplink, or a fault. The queue of a fault at the sender blocks sockets, often before it drops. */
  readonly role: 'uplink' | 'fault at sender' | 'fault in hub';
}

/** Each count includes the qdisc's children. */
interface Counters {
  /** Packets sent, dropped or still queued. */
  readonly offered: number;
  readonly drops: number;
  /** For an HTB class: how often it ran out of tokens. */
  readonly overlimits: number;
}

/** By the handle of a qdisc, or the id of a class. */
export type Statistics = (id: string | undefined) => Counters;

const ENTRY =
  /^(?:qdisc|class) \S+ (\S+) .*\n Sent \d+ bytes (\d+) pkt \(dropped (\d+), overlimits (\d+) .*\n.* backlog \S+ (\d+)p/gm;

/** Parses the text of `tc -s`, because iproute2 6.1 has no JSON for classes. */
export function parseStatistics(text: string): Statistics {
  const entries = new Map<string | undefined, Counters>();
  for (const [, id, ...numbers] of text.matchAll(ENTRY)) {
    const [sent = 0, drops = 0, overlimits = 0, queued = 0] = numbers.map(Number);
    entries.set(id, { offered: sent + drops + queued, drops, overlimits });
  }
  return (id) => entries.get(id) ?? { offered: 0, drops: 0, overlimits: 0 };
}

export const isLoss = ({ netem }: NetemStage): boolean => netem.startsWith('loss');

type Netems = readonly (NetemStage & { readonly handle: string })[];

/** `stages` is in the order of the faults, which is that of counting. `chain` is in the order that packets pass. */
export function netemCounts(stages: Netems, chain: Netems, statistics: Statistics): EffectCounts {
  const counts: { [fault: string]: [seen: number, affected: number] } = {};
  let passing = statistics(chain[0]?.handle).offered;
  for (const stage of stages) {
    const next = chain[chain.indexOf(stage) + 1];
    const lost = isLoss(stage) ? statistics(stage.handle).drops - statistics(next?.handle).drops : 0;
    // Loss affects only the packets that it drops; a delay affects every packet.
    if (stage.id !== undefined) counts[stage.id] = [passing, isLoss(stage) ? lost : passing];
    passing -= lost;
  }
  return counts;
}

/**
 * An uplink affects the packets that it drops. A fault affects all, as in the shaper. The kernel keeps no longest wait,
 * so a fault's peak is an upper bound: each time that the class runs out of tokens, it waits for one frame at most.
 */
export function rateCounts({ rate, role }: RateStage, fifo: Counters, { overlimits }: Counters): EffectCounts[string] {
  const { offered, drops } = fifo;
  if (role === 'uplink' || offered === 0) return [offered, drops];
  const frameMs = (FRAME_BYTES * 8000) / rate.bitsPerSecond;
  const overflowMs = rate.queueMs + frameMs;
  if (drops > 0) return [offered, offered, overflowMs];
  return [offered, offered, Math.min(overlimits * frameMs, role === 'fault in hub' ? rate.queueMs : overflowMs)];
}
