/**
 * Builds `tc -batch -` input (iproute2 6.1, tc-netem(8)) that injects faults with netem at a member's egress. Each
 * destination with faults gets an htb class, selected by an address filter, with one netem per fault. All other packets
 * pass the root unchanged.
 *
 * An update never modifies a class that carries traffic: it creates a new class and moves the filter. The old class
 * stays and drains, so no packet is lost when a fault begins or ends.
 */
import type { EffectCounts } from '../../harness/model/recorded/effects.ts';

export const ROOT = '4ea5:';
/** First qdisc handle for netem stages. */
const FIRST_HANDLE = 0x5000;
/** netem's default queue limit, 1000 packets, is too small for a long delay. */
const MAX_QUEUED_PACKETS = 100_000;

export interface NetemFault {
  readonly id: string;
  /** Arguments of netem. */
  readonly netem: string;
}

interface NetemStage extends NetemFault {
  readonly handle: string;
  /** Handle of the next netem in the chain. */
  readonly next: string | undefined;
}

interface NetemChain {
  /** Handle of the first netem, which every packet passes. */
  readonly head: string;
  /** In the order of the faults, which is the order of counting. */
  readonly stages: readonly NetemStage[];
}

/** Packets sent, dropped and still queued. Each count includes the rest of the chain. */
interface Qdisc {
  readonly handle: string;
  readonly packets: number;
  readonly drops: number;
  readonly qlen: number;
}

export class NetemBatches {
  readonly #device: string;
  /** By destination address: its current htb class, and that class's faults as JSON. */
  readonly #live = new Map<string, { readonly number: number; readonly spec: string }>();
  readonly #chains: NetemChain[] = [];
  #handles = 0;

  constructor(device: string) {
    this.#device = device;
  }

  /**
   * Returns the tc commands that replace the active faults, given by destination address, or '' if nothing changes. The
   * last command prints the counters for `read`.
   */
  batch(faults: ReadonlyMap<string, readonly NetemFault[]>): string {
    const dev = `dev ${this.#device}`;
    const lines: string[] = [];
    const removals: string[] = [];
    for (const address of new Set([...this.#live.keys(), ...faults.keys()])) {
      const wanted = faults.get(address) ?? [];
      const spec = JSON.stringify(wanted);
      const before = this.#live.get(address);
      if (before?.spec === spec) continue;
      if (before !== undefined) removals.push(`filter del ${dev} parent ${ROOT} prio ${before.number}`);
      this.#live.delete(address);
      if (wanted.length === 0) continue;
      if (this.#chains.length === 0) lines.push(`qdisc add ${dev} root handle ${ROOT} htb default 0 direct_qlen 1000`);
      const number = this.#chains.length + 1;
      let parent = `${ROOT}${number.toString(16)}`;
      const filter = `filter add ${dev} parent ${ROOT} prio ${number} protocol ip u32 match ip dst ${address}/32 flowid ${parent}`;
      const unlimited = 'rate 10gbit burst 1mb cburst 1mb quantum 60000';
      lines.push(`class add ${dev} parent ${ROOT} classid ${parent} htb ${unlimited}`);
      const head = handleOf(this.#handles);
      const stages: NetemStage[] = [];
      // Losses come first: behind a delay, their counts would miss the packets that are still held.
      const chain = [...wanted.filter(isLoss), ...wanted.filter((fault) => !isLoss(fault))];
      for (const fault of chain) {
        const handle = handleOf(this.#handles++);
        const next = fault === chain.at(-1) ? undefined : handleOf(this.#handles);
        stages[wanted.indexOf(fault)] = { ...fault, handle, next };
        const netem = `netem limit ${MAX_QUEUED_PACKETS} ${fault.netem}`;
        lines.push(`qdisc add ${dev} parent ${parent} handle ${handle} ${netem}`);
        parent = `${handle}1`;
      }
      lines.push(filter);
      this.#chains.push({ head, stages });
      this.#live.set(address, { number, spec });
    }
    // Add the new filters before removing the old ones, so that no packet passes unfiltered.
    const changes = [...lines, ...removals];
    return changes.length === 0 ? '' : `${[...changes, `qdisc show ${dev}`].join('\n')}\n`;
  }

  /**
   * Parses the faults' cumulative counts from tc's JSON output. As in the shaper, a packet counts when it is sent, not
   * when it arrives.
   */
  read(json: string): EffectCounts {
    const counts: { [fault: string]: [seen: number, affected: number] } = {};
    const qdiscs = new Map((JSON.parse(json) as Qdisc[]).map((qdisc) => [qdisc.handle, qdisc]));
    const dropsOf = (handle = ''): number => qdiscs.get(handle)?.drops ?? 0;
    for (const { head, stages } of this.#chains) {
      const { packets = 0, drops = 0, qlen = 0 } = qdiscs.get(head) ?? {};
      let passing = packets + drops + qlen;
      for (const stage of stages) {
        const lost = isLoss(stage) ? dropsOf(stage.handle) - dropsOf(stage.next) : 0;
        const [seen, affected] = counts[stage.id] ?? [0, 0];
        // Loss affects only the packets that it drops; a delay affects every packet.
        counts[stage.id] = [seen + passing, affected + (isLoss(stage) ? lost : passing)];
        passing -= lost;
      }
    }
    return counts;
  }
}

function isLoss({ netem }: NetemFault): boolean {
  return netem.startsWith('loss');
}

function handleOf(index: number): string {
  return `${(FIRST_HANDLE + index).toString(16)}:`;
}
