/** Decides whether qdiscs would have the effects and the counts of the shaper's rules in a plan. */
import { type LinkBlock, linksOf, targetsOf } from '../contract/fault.ts';
import { effectOf, endsProcesses, isPartitionFault, kindOf, type PlannedFault, processEndOf } from '../registry.ts';
import { type KernelCapabilities, MAX_NETEM_JITTER_MS } from './capabilities.ts';
import { MAX_TABLES } from './link-filters.ts';
import { MAX_QDISCS } from './link-qdiscs.ts';
import type { KernelNetwork } from './network.ts';

/**
 * HTB lets a single frame pass at once, where the rule delays it by its time on the wire: about 1 ms at the hub's
 * threshold. At a sender it also blocks sockets, so there it takes only rates that NFQUEUE might not carry.
 */
const MIN_HTB_BITS_PER_SECOND = { hub: 10e6, sender: 100e6 } as const;

/** A fault that needs filters for more links than this would begin noticeably late. */
const MAX_LINKS_PER_CHANGE = 2500;

/** Qdiscs are never deleted, and each heal reads them all, so with more faults the later ones would be late. */
const MAX_SHAPED_FAULTS = 100;

export const rateOf = (fault: PlannedFault) => kindOf(fault).link?.rate?.(fault);

/** Returns whether the fault has state for each link, so that links cannot share its qdisc. */
export const hasLinkState = (fault: PlannedFault): boolean =>
  rateOf(fault) !== undefined || effectOf(fault).lossBurst !== undefined;

const overlap = (a: PlannedFault, b: PlannedFault): boolean => a !== b && a.atMs < b.untilMs && b.atMs < a.untilMs;
const cutsLinks = (fault: PlannedFault): boolean => isPartitionFault(fault) || processEndOf(fault)?.isSilent === true;

/** Returns why netem and HTB cannot inject the plan's faults and delays, or undefined if they can. */
export function whyQdiscsDiffer(
  faults: readonly PlannedFault[],
  capabilities: KernelCapabilities,
  network: KernelNetwork | undefined,
): string | undefined {
  const { hub, features } = capabilities;
  const shaped = faults.filter((fault) => (kindOf(fault).link?.netem ?? rateOf(fault)) !== undefined);
  const delayed = network?.delayed ?? [];
  if (hub === undefined && network !== undefined) return "a container's qdisc is reserved for its uplink";
  if (shaped.length > MAX_SHAPED_FAULTS && features.has('queue')) return 'NFQUEUE is faster with this many faults';
  if (!fitsKernel(faults, shaped, delayed, hub?.hosts ?? 1)) return 'the plan needs too many qdiscs and filters';
  for (const fault of shaped) {
    const isWithin = (ms: number): boolean => fault.atMs < ms && ms < fault.untilMs;
    if (fault.type === 'delay' && fault.jitterMs > MAX_NETEM_JITTER_MS)
      return `netem's jitter is not uniform above ${MAX_NETEM_JITTER_MS} ms`;
    if (hasLinkState(fault) && shaped.some((other) => isWithin(other.atMs) || isWithin(other.untilMs)))
      return 'a queue or a burst of losses would end whenever another fault begins or ends';
    const rate = rateOf(fault);
    if (rate !== undefined && (delayed.length > 0 || shaped.some((other) => overlap(fault, other))))
      return 'a rate limit cannot share a link with a delay, a loss or another limit';
    const isSlow = rate !== undefined && rate.bitsPerSecond < MIN_HTB_BITS_PER_SECOND[hub ? 'hub' : 'sender'];
    if (isSlow && features.has('queue')) return 'NFQUEUE is more exact at this rate';
    const reason = hub === undefined ? whySenderDiffers(fault, faults, capabilities) : undefined;
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Without a hub, the qdisc is on the sender's device, before the receiver's packet filter. */
function whySenderDiffers(fault: PlannedFault, all: readonly PlannedFault[], { ownsDevices }: KernelCapabilities) {
  const needsFrames = fault.type === 'delay' ? fault.jitterMs > 0 : rateOf(fault) === undefined || !ownsDevices;
  if (needsFrames) return 'in a container it treats up to 64 kB of TCP segments as one packet';
  if (all.some(cutsLinks)) return 'a partition or host failure would drop packets that were sent before it';
  return all.some(endsProcesses) ? "delayed packets would vanish with their sender's container" : undefined;
}

/** Returns into how many groups the blocks divide senders or receivers, including the group that is in no block. */
function groupCount(blocks: readonly LinkBlock[], side: 'from' | 'to'): number {
  const memberships = new Map<string, string>();
  for (const [index, block] of blocks.entries())
    for (const name of block[side]) memberships.set(name, `${memberships.get(name) ?? ''} ${index}`);
  return new Set(memberships.values()).size + 1;
}

/** Qdiscs and tables are never deleted, so this adds up the most that each change of faults or addresses can create. */
function fitsKernel(
  all: readonly PlannedFault[],
  shaped: readonly PlannedFault[],
  delayed: readonly LinkBlock[],
  hosts: number,
): boolean {
  const changesMs = all.flatMap((fault) => [fault.atMs, fault.untilMs, ...targetsOf(fault).map(() => fault.untilMs)]);
  let [tables, qdiscs] = [1, 0];
  for (const ms of [-1, ...changesMs]) {
    const active = shaped.filter(({ atMs, untilMs }) => atMs <= ms && ms <= untilMs);
    if (active.length + delayed.length === 0) continue;
    const blocks = [...delayed, ...active.map(linksOf).flatMap((links) => (links === 'all' ? [] : (links ?? [])))];
    const groups = (side: 'from' | 'to'): number =>
      active.some(hasLinkState) ? hosts : Math.min(hosts, groupCount(blocks, side));
    tables += groups('from');
    qdiscs += groups('from') * groups('to') * (active.length + Math.min(1, delayed.length));
    if (groups('from') * hosts > MAX_LINKS_PER_CHANGE || tables > MAX_TABLES || qdiscs > MAX_QDISCS) return false;
  }
  return true;
}
