/**
 * Says why a fault on links affected nothing. Chance explains it if a working injector would have had the same result
 * with a probability of at least `MIN_CHANCE`.
 */
import type { CheckContext } from '../../../harness/facts/checker.ts';
import { linksOf } from '../../../harness/model/fault.ts';
import { effectOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';
import { coveredLength, mergeIntervals } from '../common/fault-free-intervals.ts';

const MIN_CHANCE = 0.001;

/** Returns the reason if the fault is limited to a transport over which no member sent anything. */
export function whyTransportIsUnused({ facts }: CheckContext, { transport }: PlannedFault): string | undefined {
  const { transports } = facts.traffic;
  const other = transport === 'tcp' ? 'udp' : 'tcp';
  if (transport === undefined || transports[transport] > 0 || transports[other] === 0) return undefined;
  return `members used only ${other.toUpperCase()}, so remove transport: ${transport}`;
}

export function isIdleByChance(context: CheckContext, fault: PlannedFault): boolean {
  const { effects } = context.facts;
  if (effects === undefined || linksOf(fault) === undefined || isTcpFault(fault) || fault.found?.members.length === 0)
    return false;
  const [seen, affected] = effects[fault.id] ?? [0, 0];
  if (affected > 0 || whyTransportIsUnused(context, fault) !== undefined) return false;
  if (seen === 0) return Math.exp(-expectedMessages(context, fault)) >= MIN_CHANCE;
  return (1 - probabilityOf(fault)) ** seen >= MIN_CHANCE;
}

/** The probability that the fault affects a message that it meets. A burst of losses begins less often. */
const probabilityOf = (fault: PlannedFault): number =>
  ('probability' in fault ? fault.probability : 1) / (effectOf(fault).lossBurst ?? 1);

/**
 * Estimates the messages on the fault's links, if each member spread what it sent at the time evenly over its peers.
 * Those that another partition cut are not among them. Without counts of the traffic, there is no estimate.
 */
function expectedMessages(context: CheckContext, fault: PlannedFault): number {
  const { plan, timeline, facts } = context;
  const window = timeline.faults.find(({ id }) => id === fault.id);
  const { udp, tcp } = facts.traffic.transports;
  if (window === undefined || udp + tcp === 0) return Infinity;
  const [from, until] = [window.from, Math.min(window.until, timeline.lastTime)];
  const cutting = timeline.faults
    .filter((other) => other.id !== fault.id && other.from < until && other.until > from)
    .flatMap((other) => {
      const planned = plan.faults.find(({ id }) => id === other.id);
      const isAlike = planned?.transport === undefined || planned.transport === fault.transport;
      return planned?.type === 'partition' && isAlike && facts.effects?.[other.id]?.[1] ? { planned, other } : [];
    });
  const members = plan.members.map(({ name }) => name);
  let expected = 0;
  for (const sender of members) {
    const perPeer = facts.traffic.sentBetween(sender, from, until) / (members.length - 1);
    for (const receiver of members.filter((name) => name !== sender && hasLink(fault, sender, name))) {
      const cuts = cutting.filter(({ planned }) => hasLink(planned, sender, receiver));
      const cutNs = coveredLength(
        mergeIntervals(cuts.map(({ other }) => [other.from - from, other.until - from])),
        until - from,
      );
      expected += perPeer * (1 - cutNs / (until - from || 1));
    }
  }
  return fault.transport === undefined
    ? expected
    : (expected * facts.traffic.transports[fault.transport]) / (udp + tcp);
}

function hasLink(fault: PlannedFault, sender: string, receiver: string): boolean {
  const links = linksOf(fault) ?? [];
  return links === 'all' || links.some(({ from, to }) => from.includes(sender) && to.includes(receiver));
}
