/**
 * Builds the `ip -batch` input for a routed star. Each member has a namespace and a veth pair to the hub, the holder's
 * namespace, which forwards packets. There is no bridge and all neighbour entries are static, so there is no ARP: the
 * neighbour table that all namespaces share cannot overflow, and the counters see only member traffic. Addresses are
 * from 198.18.0.0/15 (RFC 2544); no route leads outside. To members, that is one subnet with multicast and broadcast.
 */

/** Address of programs that run in the hub (the router namespace), such as a real system's driver. */
export const HUB = '198.18.0.1';
const MEMBERS_PER_SUBNET = 250;
export const BROADCAST = '198.19.255.255';
/** Programs derive the broadcast address from the prefix, and some answer only their own subnet. */
const inSubnet = (address: string): string => `${address}/15 broadcast ${BROADCAST} dev ${DEVICE} noprefixroute`;
/** Above those of the tunnel devices that a new namespace may have. */
const FIRST_DEVICE_INDEX = 1000;

/** The only device of a member's namespace besides loopback. */
export const DEVICE = 'eth0';

export function namespaceOf(index: number): string {
  return `m${index + 1}`;
}

/** Returns the address of the member at this zero-based index. */
export function addressOf(index: number): string {
  return `198.18.${1 + Math.floor(index / MEMBERS_PER_SUBNET)}.${1 + (index % MEMBERS_PER_SUBNET)}`;
}

/** Returns the member's second address, for a real system's member that restarts with a new IP. */
export function spareAddressOf(index: number): string {
  return addressOf(index).replace('198.18.', '198.19.');
}

/** Returns an address that belongs to no member at the start. */
export function extraAddressOf(number: number): string {
  return `198.19.${128 + Math.floor(number / MEMBERS_PER_SUBNET)}.${1 + (number % MEMBERS_PER_SUBNET)}`;
}

export function hubDevice(index: number): string {
  return `h${index + 1}`;
}

/** Returns the kernel's number for the hub's device of the member at this index. */
export const deviceIndexOf = (index: number): number => FIRST_DEVICE_INDEX + index;

/** Returns a locally administered MAC address. `side` is the end of the veth pair: 1 for the hub, 2 for the member. */
function hardwareAddress(side: 1 | 2, index: number): string {
  const hex = (byte: number): string => byte.toString(16).padStart(2, '0');
  return `02:00:00:0${side}:${hex(index >> 8)}:${hex(index & 255)}`;
}

/**
 * Returns the `ip -batch` commands for the hub (the router namespace), which create the members' namespaces and veth
 * pairs.
 */
export function hubBatch(count: number): string {
  const lines = ['link set lo up', `addr add ${HUB}/32 dev lo`];
  for (let i = 0; i < count; i++) {
    const device = hubDevice(i);
    const member = `name ${DEVICE} address ${hardwareAddress(2, i)} netns ${namespaceOf(i)}`;
    lines.push(
      `netns add ${namespaceOf(i)}`,
      `link add ${device} index ${deviceIndexOf(i)} address ${hardwareAddress(1, i)} type veth peer ${member}`,
      `link set ${device} addrgenmode none`,
      `link set ${device} up`,
      ...[addressOf(i), spareAddressOf(i)].flatMap((address) => [
        `route add ${address}/32 dev ${device}`,
        `neigh add ${address} lladdr ${hardwareAddress(2, i)} dev ${device} nud permanent`,
      ]),
    );
  }
  return `${lines.join('\n')}\n`;
}

/** Returns the `ip -batch` commands for the hub that route an address to the member at `index`. */
export function routeBatch(address: string, index: number): string {
  const device = hubDevice(index);
  return `neigh replace ${address} lladdr ${hardwareAddress(2, index)} dev ${device} nud permanent
route replace ${address}/32 dev ${device}
`;
}

/** Returns the `ip -batch` commands for a member's namespace. */
export function memberBatch(index: number): string {
  const lines = [
    'link set lo up',
    `link set ${DEVICE} addrgenmode none`,
    // One segment per packet, as on a physical link. With segmentation offload, counters and faults would see up to 64
    // kB as one packet.
    `link set ${DEVICE} gso_max_segs 1`,
    `link set ${DEVICE} up`,
    `addr add ${inSubnet(addressOf(index))}`,
    `addr add ${inSubnet(spareAddressOf(index))}`,
    `route add ${HUB}/32 dev ${DEVICE}`,
    `neigh add ${HUB} lladdr ${hardwareAddress(1, index)} dev ${DEVICE} nud permanent`,
    `route add default via ${HUB} dev ${DEVICE} src ${addressOf(index)}`,
  ];
  return `${lines.join('\n')}\n`;
}

/**
 * Returns a command prefix that first switches the member's namespace to `address` and removes the others of
 * `configured`. The default route keeps its congestion control.
 */
export function moveTo(address: string, configured: readonly string[]): string[] {
  const removed = configured.filter((candidate) => candidate !== address);
  const script = `(
  PATH=$PATH:/usr/sbin:/sbin
  echo 1 > /proc/sys/net/ipv4/conf/${DEVICE}/promote_secondaries
  ip addr add ${inSubnet(address)} 2> /dev/null
  ip route replace default via ${HUB} dev ${DEVICE} src ${address} $(ip route show default | grep -o 'congctl .*')
  for old in ${removed.join(' ')}; do ip addr del $old/15 dev ${DEVICE} 2> /dev/null; done
)
exec "$@"`;
  return ['sh', '-c', script, 'sh'];
}

/**
 * Returns a shell script for the router namespace that runs each member's `ip -batch` commands in that member's
 * namespace.
 */
export function membersScript(count: number): string {
  const lines = ['set -e'];
  for (let i = 0; i < count; i++) lines.push(`ip -n ${namespaceOf(i)} -batch - <<'END'\n${memberBatch(i)}END`);
  return `${lines.join('\n')}\n`;
}
