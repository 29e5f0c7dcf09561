/**
 * A veth pair with both ends in the hub, over which every forwarded packet is routed once. A qdisc acts after the
 * last netfilter hook, so on the device to the receiver its drops would count as received, and on the sender's device
 * they would not count as sent. On the detour it lies between the two counters, and behind the partitions.
 */

export const DETOUR = { out: 'detour-out', in: 'detour-in' } as const;
const TABLE = 100;
/** No host has this address. It only names the far end in a static neighbour entry. */
const GATEWAY = '198.18.0.254';
const GATEWAY_MAC = '02:00:00:03:00:00';

const RULES = ['pref 1 iif lo table main', `pref 2 iif ${DETOUR.in} table main`, `pref 3 table ${TABLE}`];

/** A shell script for the hub. A reverse path filter, which it inherits from the host, would drop what comes back. */
export const DETOUR_SETUP = `set -e
for filter in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $filter; done
ip -batch - <<END
link add ${DETOUR.out} type veth peer name ${DETOUR.in} address ${GATEWAY_MAC}
link set ${DETOUR.out} addrgenmode none
link set ${DETOUR.in} addrgenmode none
link set ${DETOUR.out} up
link set ${DETOUR.in} up
neigh add ${GATEWAY} lladdr ${GATEWAY_MAC} dev ${DETOUR.out} nud permanent
route add default via ${GATEWAY} dev ${DETOUR.out} onlink table ${TABLE}
${RULES.map((rule) => `rule add ${rule}`).join('\n')}
END
`;

export const DETOUR_REMOVAL = `${RULES.map((rule) => `ip rule del ${rule}`)
  .reverse()
  .join('\n')}
ip link del ${DETOUR.out}`;
