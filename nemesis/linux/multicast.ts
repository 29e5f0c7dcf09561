/**
 * How faults find the receiver of a multicast or broadcast datagram, whose destination names none. The hub sends each
 * host a copy, which it routes to that host's address. A member's own namespace has only one receiver.
 */

/** Matches what was sent to a group or to a broadcast address. A copy keeps the type of its original. */
export const IS_MULTICAST = 'meta pkttype != host';
/** The address to which the hub has routed a copy. */
export const COPY_RECEIVER = 'rt ip nexthop';
/** Reports of group membership come from the kernel, so they are no evidence that a fault affected a program. */
export const IGMP = 2;

/** The groups, and the broadcast address that needs no subnet. */
export const MULTICAST_RANGE = '224.0.0.0/3';

export const MULTICAST_TABLE = 'ip hearsay_multicast';
/** After the counters of what was sent. */
const FAN_OUT_PRIORITY = -280;

export interface HubPort {
  /** The hub's device that leads to the host. */
  readonly device: string;
  readonly address: string;
}

/**
 * Returns the `nft -f -` input with which the hub copies each datagram to all other hosts, as a switch without IGMP
 * snooping would. The sender's kernel delivers its own copy.
 */
export function fanOutBatch(hosts: readonly HubPort[]): string {
  const rules = [
    'meta pkttype host accept',
    'iif lo accept',
    `ip protocol ${IGMP} drop`,
    ...hosts.map(({ device, address }) => `iifname != "${device}" dup to ${address}`),
    'drop',
  ];
  return [
    `add table ${MULTICAST_TABLE}`,
    `add chain ${MULTICAST_TABLE} fan_out { type filter hook prerouting priority ${FAN_OUT_PRIORITY}; }`,
    `flush table ${MULTICAST_TABLE}`,
    ...rules.map((rule) => `add rule ${MULTICAST_TABLE} fan_out ${rule}\n`),
  ].join('\n');
}
