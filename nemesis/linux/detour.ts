/**
 * A veth pair with both ends in the hub, over which the packets of shaped links are routed once. A qdisc acts after the
 * last netfilter hook, so on the device to the receiver its drops would count as received, and on the sender's device
 * they would not count as sent. On the detour it lies between the two counters, and behind the partitions.
 */

export const DETOUR = { out: 'detour-out', in: 'detour-in' } as const;
/** Packet mark: route over the detour. It is also the number of the routing table. */
export const DETOURED = 0x4ea7;
/** No host has this address. It only names the far end in a static neighbour entry. */
const GATEWAY = '198.18.0.254';
const GATEWAY_MAC = '02:00:00:03:00:00';

export const DETOUR_RULE = `fwmark ${DETOURED} table ${DETOURED}`;

/** A shell script for the hub. A reverse path filter, which it inherits from the host, would drop what comes back. */
export const DETOUR_SETUP = `set -e
ip -batch - <<END
link add ${DETOUR.out} type veth peer name ${DETOUR.in} address ${GATEWAY_MAC}
link set ${DETOUR.out} addrgenmode none
link set ${DETOUR.in} addrgenmode none
link set ${DETOUR.out} up
link set ${DETOUR.in} up
neigh add ${GATEWAY} lladdr ${GATEWAY_MAC} dev ${DETOUR.out} nud permanent
route add default via ${GATEWAY} dev ${DETOUR.out} onlink table ${DETOURED}
rule add ${DETOUR_RULE}
END
for device in all ${DETOUR.in}; do echo 0 > /proc/sys/net/ipv4/conf/$device/rp_filter; done
`;

/** Returns nft commands that send matching packets over the detour: after NFQUEUE, and before they are duplicated. */
export function detourRules(table: string, match: string): string {
  return `add chain ${table} detour { type filter hook prerouting priority -145; }
add rule ${table} detour iifname "${DETOUR.in}" meta mark set 0 accept
add rule ${table} detour ${match} meta mark set ${DETOURED}`;
}
