/**
 * Says why a fault on links affected nothing. Chance explains it if a working injector would have had the same result
 * with a probability of at least `MIN_CHANCE`.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { linksOf } from '../../../nemesis/contract/fault.ts';
import { effectOf, type PlannedFault } from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';

const MIN_CHANCE = 0.001;

/** Returns the reason if the fault is limited to a transport over which no member sent anything. */
export function whyTransportIsUnused({ facts }: CheckContext, { transport }: PlannedFault): string | undefined {
  const { transports } = facts.traffic;
  const other = transport === 'tcp' ? 'udp' : 'tcp';
  if (transport === undefined || transports[transport] > 0 || transports[other] === 0) return undefined;
  return `members used only ${other.toUpperCase()}, so remove transport: ${transport}`;
}

/** Returns advice if no fault between members met a packet, and they have a dependency to talk through. */
export function dependencyAdvice({ plan, facts, channels }: CheckContext): string | undefined {
  const [server] = channels.flatMap(({ dependencies = [] }) => dependencies);
  const between = plan.faults.filter((fault) => linksOf(fault) !== undefined && fault.ports === undefined);
  if (server === undefined || between.length === 0 || between.some(({ id }) => facts.effects?.[id]?.[0]))
    return undefined;
  return `if members talk only through ${server}, name it, as in --partition ${server}`;
}

export function isIdleByChance(context: CheckContext, fault: PlannedFault): boolean {
  const { effects } = context.facts;
  if (effects === undefined || linksOf(fault) === undefined || isTcpFault(fault) || fault.found?.members.length === 0)
    return false;
  const [seen, affected] = effects[fault.id] ?? [0, 0];
  if (affected > 0 || whyTransportIsUnused(context, fault) !== undefined) return false;
  // Traffic is not counted by port, so nothing tells a rare port from a wrong one.
  if (seen === 0 && fault.ports !== undefined) return false;
  if (seen === 0) return Math.exp(-expectedMessages(context, fault)) >= MIN_CHANCE;
  return (1 - probabilityOf(fault)) ** seen >= MIN_CHANCE;
}

/** The probability that the fault affects a message that it meets. A burst of losses begins less often. */
const probabilityOf = (fault: PlannedFault): number =>
  ('probability' in fault ? fault.probability : 1) / (effectOf(fault).lossBurst ?? 1);

/**
 * Estimates the messages on the fault's links, if each member spread its messages evenly over its peers. Members send
 * in bursts, so only the intervals of the traffic counts that lie within the fault count, and on each link only those
 * in which no other partition took the messages. Without such counts there is no estimate.
 */
function expectedMessages({ plan, timeline, facts }: CheckContext, fault: PlannedFault): number {
  const { bucketNs, members: sent, transports } = facts.traffic;
  const window = timeline.faults.find(({ id }) => id === fault.id);
  const total = transports.udp + transports.tcp;
  if (window === undefined || total === 0) return Infinity;
  const partitions = plan.faults.filter(
    ({ id, type, transport = fault.transport, ports }) =>
      type === 'partition' && transport === fault.transport && ports === undefined && facts.effects?.[id]?.[1],
  );
  const members = plan.members.map(({ name }) => name);
  const end = Math.floor(Math.min(window.until, timeline.lastTime) / bucketNs);
  let expected = 0;
  for (let bucket = Math.ceil(window.from / bucketNs); bucket < end; bucket++) {
    const active = timeline.faults.filter(
      ({ from, until }) => from < (bucket + 1) * bucketNs && until > bucket * bucketNs,
    );
    const cutting = partitions.filter(({ id }) => active.some((other) => other.id === id));
    for (const sender of members) {
      const isCounted = (name: string): boolean =>
        name !== sender && hasLink(fault, sender, name) && !cutting.some((other) => hasLink(other, sender, name));
      expected +=
        ((sent.get(sender)?.messagesAt[bucket] ?? 0) * members.filter(isCounted).length) / (members.length - 1);
    }
  }
  return fault.transport === undefined ? expected : (expected * transports[fault.transport]) / total;
}

function hasLink(fault: PlannedFault, sender: string, receiver: string): boolean {
  const links = linksOf(fault) ?? [];
  return links === 'all' || links.some(({ from, to }) => from.includes(sender) && to.includes(receiver));
}
