/** nft expressions that select the packets of a fault: by link, transport and port. */
import type { FaultBase } from '../contract/fault.ts';
import { IGMP } from './multicast.ts';

export const IP_PROTOCOLS = { tcp: 6, udp: 17 } as const;

/** Directed links, as the addresses of their ends. */
export type Pairs = readonly (readonly [source: string, destination: string])[];

/** A block of links, or single ones. */
export type AddressLinks = { readonly sources: readonly string[]; readonly destinations: readonly string[] } | Pairs;

export type PacketSelection = Pick<FaultBase, 'transport' | 'ports'>;

export const setOf = (elements: readonly (string | number)[]): string => `{ ${[...new Set(elements)].join(', ')} }`;

export const elementsOf = (pairs: Pairs): string => setOf(pairs.map((pair) => pair.join(' . ')));

/** Returns disjoint matches for the packets of a transport and of ports. A reply has the port as its source. */
export function packetMatches({ transport, ports }: PacketSelection): string[] {
  if (ports === undefined) return [transport ? `ip protocol ${IP_PROTOCOLS[transport]}` : ''];
  const protocols = setOf(transport ? [IP_PROTOCOLS[transport]] : Object.values(IP_PROTOCOLS));
  // Only the first fragment has the ports, and its fate is that of the datagram.
  const [first, set] = [`ip protocol ${protocols} ip frag-off & 0x1fff == 0`, setOf(ports)];
  return [`${first} th dport ${set}`, `${first} th dport != ${set} th sport ${set}`];
}

/** `receiver` is the expression for the address at the end of a link. */
export function linkMatch(links: AddressLinks, receiver = 'ip daddr'): string {
  return 'sources' in links
    ? `ip saddr ${setOf(links.sources)} ${receiver} ${setOf(links.destinations)}`
    : `ip saddr . ${receiver} ${elementsOf(links)}`;
}

/**
 * Matches the multicast of these links in the namespace of their receiver, which has the addresses `own`. It goes by
 * the destination, because some overlays deliver multicast in unicast frames. The receiver's own datagrams loop back.
 */
export function arrivingMulticast(links: AddressLinks, own: readonly string[]): string {
  const sources = 'sources' in links ? links.sources : links.map(([source]) => source);
  return `ip daddr != ${setOf(own)} ip saddr != ${setOf(own)} ip protocol != ${IGMP} ip saddr ${setOf(sources)}`;
}
