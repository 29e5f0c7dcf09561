/** What is counted only in the steady state: fanout, traffic between regions, failed requests and uplinks. */

import type { BandwidthLog } from '../../domain/facts/bandwidth.ts';
import type { CheckContext } from '../../domain/facts/checker.ts';
import { crossRegionRates } from '../../domain/facts/metrics/cross-region.ts';
import { OK } from '../../domain/facts/operations.ts';
import { PairTraffic, pairIntervalOf } from '../../domain/facts/pair-traffic.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import { carriedValue } from '../../domain/model/plans/message-size.ts';
import { regionByMember, uplinkByMember } from '../../domain/model/plans/network.ts';
import { wireBytesOf } from '../../domain/model/recorded/packet-headers.ts';
import { ETHERNET_HEADER_BYTES } from '../../nemesis/contract/uplinks.ts';
import { meanOf } from '../../util/statistics.ts';
import { NS_PER_MS, NS_PER_SECOND } from '../../util/time-units.ts';
import { COPIES, PEERS } from './rows.ts';

/** A member that gets less than this fraction of what the sender's busiest peer gets has only control traffic. */
const MIN_PEER_FRACTION = 0.1;

export interface SteadyLoad {
  /** For each workload with data. A request is refused unless it succeeded or had nothing to do. */
  readonly requests: readonly Readonly<Record<'ratePerSecond' | 'sent' | 'refused', number>>[];
  /** The uplink with the highest utilization. */
  readonly uplink:
    | { readonly member: string; readonly bitsPerSecond: number; readonly utilization: number }
    | undefined;
}

export class SteadyState {
  readonly #context: CheckContext;
  readonly #windowMs: readonly [number, number];
  /** The number of broadcasts and writes, by channel. */
  readonly #messages = new Map<string, number>();
  readonly #pairs: PairTraffic;
  readonly #uplinks: ReadonlyMap<string, { readonly bitsPerSecond: number; bits: number; seconds: number }>;

  constructor(context: CheckContext, windowMs: readonly [number, number]) {
    this.#context = context;
    this.#windowMs = windowMs;
    this.#pairs = new PairTraffic(regionByMember(context.plan));
    this.#uplinks = new Map(
      Array.from(uplinkByMember(context.plan), ([name, bitsPerSecond]) => [
        name,
        { bitsPerSecond, bits: 0, seconds: 0 },
      ]),
    );
  }

  #has(time: number): boolean {
    return time > this.#windowMs[0] * NS_PER_MS && time <= this.#windowMs[1] * NS_PER_MS;
  }

  add(line: HistoryLine): void {
    if (line.type === 'invoke' && this.#has(line.time) && carriedValue(line) !== undefined)
      this.#messages.set(line.channel, (this.#messages.get(line.channel) ?? 0) + 1);
    if (line.type !== 'traffic') return;
    // In a large cluster, pairs are counted over several seconds.
    const [since, until] = pairIntervalOf(line);
    if (this.#has(until) && this.#has(Math.min(until, since + NS_PER_SECOND))) this.#pairs.add(line);
    const uplink = this.#uplinks.get(line.member);
    if (uplink === undefined || !this.#has(line.time)) return;
    uplink.bits += 8 * wireBytesOf(line, 'sent', ETHERNET_HEADER_BYTES);
    uplink.seconds += (line.time - line.since) / NS_PER_SECOND;
  }

  /** `log` has the traffic of the same window. */
  metrics(log: BandwidthLog): Record<string, number> {
    const { plan } = this.#context;
    const peers = Array.from(this.#pairs.members.values(), (row) => {
      const sent = Array.from(row.values(), ({ bytes }) => bytes);
      const min = Math.max(1, MIN_PEER_FRACTION * Math.max(...sent));
      return sent.filter((bytes) => bytes >= min).length;
    });
    let [offered, sent] = [0, 0];
    for (const { name, messageBytes } of plan.channels) {
      if (messageBytes === undefined) continue;
      offered += messageBytes * (this.#messages.get(name) ?? 0);
      sent += ((log.scopes.get(name)?.rates('bytes').mean ?? 0) * (this.#windowMs[1] - this.#windowMs[0])) / 1000;
    }
    return {
      ...(offered > 0 && { [COPIES]: sent / offered }),
      ...(peers.length > 0 && { [PEERS]: meanOf(peers) }),
      ...crossRegionRates(this.#pairs),
    };
  }

  load(): SteadyLoad {
    const {
      plan,
      facts: { operations },
    } = this.#context;
    const loaded = plan.workloads.filter(({ name }) => name !== 'membership');
    const requests = new Map(loaded.map(({ name, ratePerSecond }) => [name, { ratePerSecond, sent: 0, refused: 0 }]));
    for (let op = 0; op < operations.size; op++) {
      const counts = requests.get(operations.workload(op));
      if (counts === undefined || !this.#has(operations.plannedAt.get(op))) continue;
      counts.sent++;
      if (operations.outcome.get(op) !== OK && !operations.wasNoOp(op)) counts.refused++;
    }
    const uplinks = [...this.#uplinks].flatMap(([member, { bitsPerSecond, bits, seconds }]) =>
      seconds > 0 ? { member, bitsPerSecond, utilization: bits / seconds / bitsPerSecond } : [],
    );
    return { requests: [...requests.values()], uplink: uplinks.sort((a, b) => b.utilization - a.utilization)[0] };
  }
}
