/** Lists what the qdiscs of a namespace do to each link, for link-qdiscs.ts. */
import { type Links, linksOf } from '../contract/fault.ts';
import { UPLINK_QUEUE_MS, uplinkKeyOf } from '../contract/uplinks.ts';
import { kindOf, type PlannedFault } from '../registry.ts';
import type { ShapedLink, Shaping } from './link-qdiscs.ts';
import type { KernelNetwork } from './network.ts';
import { hasLinkState, rateOf } from './qdisc-choice.ts';
import type { NetemStage } from './qdisc-counts.ts';

type Addresses = ReadonlyMap<string, readonly string[]>;

/** Unlike `linkMatcher`, it includes a member's unused link to itself, so that a block's senders have equal filters. */
function blockMatcher(links: Links): (from: string, to: string) => boolean {
  if (links === 'all') return () => true;
  const sides = links.map(({ from, to }) => ({ from: new Set(from), to: new Set(to) }));
  return (from, to) => sides.some((side) => side.from.has(from) && side.to.has(to));
}

/**
 * All that a member sends to its peers shares one queue, also by way of the `multicast` addresses. Clients and
 * dependencies are not among `addresses`.
 */
export function uplinkOf(
  addresses: Addresses,
  sender: string,
  bitsPerSecond: number,
  multicast: readonly string[] = [],
): ShapedLink {
  return {
    sources: addresses.get(sender) ?? [],
    destinations: [...addresses.values(), multicast].flat(),
    shaping: { id: uplinkKeyOf(sender), rate: { bitsPerSecond, queueMs: UPLINK_QUEUE_MS }, role: 'uplink' },
    group: sender,
  };
}

/** Returns the links with faults or with a delay of `network`: those of `sender`, or without one, all of the hub's. */
export function shapedLinks(
  addresses: Addresses,
  sender: string | undefined,
  faults: readonly PlannedFault[],
  network: KernelNetwork | undefined,
): ShapedLink[] {
  if (faults.length === 0 && network === undefined) return [];
  const role = sender === undefined ? 'fault in hub' : 'fault at sender';
  const all = faults.map((fault) => ({
    id: fault.id,
    isOnLink: blockMatcher(linksOf(fault) ?? []),
    rate: rateOf(fault),
    netem: kindOf(fault).link?.netem?.(fault),
    hasState: hasLinkState(fault),
  }));
  const linkOf = (from: string, to: string): ShapedLink[] => {
    const active = all.filter(({ isOnLink }) => isOnLink(from, to));
    const delayMs = network?.delayMs(from, to) ?? 0;
    if (active.length === 0 && delayMs === 0) return [];
    const netems: NetemStage[] = active.flatMap(({ id, netem }) => (netem === undefined ? [] : { id, netem }));
    if (delayMs > 0) netems.push({ netem: `delay ${Math.round(delayMs * 1000)}us` });
    // A rate limit is alone on its link, or the plan would use NFQUEUE (qdisc-choice.ts).
    const [limit] = active.flatMap(({ id, rate }): Shaping[] => (rate === undefined ? [] : [{ id, rate, role }]));
    const group = active.some(({ hasState }) => hasState) ? `${from} ${to}` : '';
    return [
      {
        sources: addresses.get(from) ?? [],
        destinations: addresses.get(to) ?? [],
        shaping: limit ?? { netems },
        group,
      },
    ];
  };
  const hosts = [...addresses.keys()];
  return (sender === undefined ? hosts : [sender]).flatMap((from) => hosts.flatMap((to) => linkOf(from, to)));
}
