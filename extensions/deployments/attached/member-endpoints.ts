/** Resolves the addresses of an attached cluster's members, and the networks from which all of them are reachable. */
import { parseIp } from '../../../harness/clusters/sim/sim-addresses.ts';
import { UserError } from '../../../util/errors.ts';
import { type AttachedMember, type FoundMembers, LOOPBACK } from './find-members.ts';
import type { Addresses, Container, DriverNetworks, Network } from './platform.ts';

/** A non-member container that partitions isolate together with its paired member. */
export interface ClientContainer extends Container {
  readonly pairedMember: string;
}

export interface ContainerEndpoint {
  /** The address as seen from the first network that reaches all members. */
  readonly address: string;
  /** Addresses in all of the container's networks, starting with `address`. */
  readonly addresses: readonly string[];
  readonly chosen: Addresses;
  /** Set if the network namespace is shared: `the machine`, or another member's name. */
  readonly sharesNetworkWith?: string | undefined;
}

export type AttachedEndpoint = AttachedMember & ContainerEndpoint;

export interface ClusterEndpoints<Other> {
  /** Networks that contain all members. Joining the first is enough to reach them. */
  readonly networks: DriverNetworks;
  /** Sorted by address in the first network. */
  readonly endpoints: readonly AttachedEndpoint[];
  /** Non-member containers that share a network with a member. */
  readonly others: readonly (ContainerEndpoint & Other)[];
}

interface Networked {
  readonly network: Network;
  readonly bindAddress?: string | undefined;
}

/**
 * Resolves the addresses of members and neighbouring containers; `chosen` are the dynamically assigned ones. Throws a
 * UserError if the members have no common network.
 */
export function resolveEndpoints<Other extends Networked = never>(
  members: readonly AttachedMember[],
  others: readonly Other[] = [],
): ClusterEndpoints<Other> {
  const networks = commonNetworksOf(members);
  const withEndpoint = <T extends Networked>(container: T): T & ContainerEndpoint => {
    const { key, isHostNetwork, addresses, chosen } = container.network;
    const all = Object.values(addresses);
    // From inside the same network namespace, even a server bound to loopback is reachable.
    const address =
      key === networks[0] ? (container.bindAddress ?? LOOPBACK) : (addresses[networks[0]] ?? all[0] ?? '');
    const sharingMember = members.find((member) => member !== (container as Networked) && member.network.key === key);
    return {
      ...container,
      address,
      chosen,
      sharesNetworkWith: isHostNetwork ? 'the host' : sharingMember?.name,
      addresses: [address, ...all.filter((other) => other !== address)].filter((other) => other !== ''),
    };
  };
  const memberNetworks = new Set(members.flatMap(({ network }) => Object.keys(network.addresses)));
  return {
    networks,
    endpoints: members.map(withEndpoint).sort((a, b) => parseIp(a.address) - parseIp(b.address)),
    others: others
      .filter(({ network }) => Object.keys(network.addresses).some((name) => memberNetworks.has(name)))
      .map(withEndpoint),
  };
}

/** Pairs each running container that shares a network with members with one member, round-robin. */
export function clientsOf({ members, others }: FoundMembers): readonly ClientContainer[] {
  const running = others.filter(({ state }) => state === 'running');
  const pairedWith = (index: number): string => members[index % members.length]?.name ?? '';
  const clients = resolveEndpoints(members, running).others;
  return clients.map((client, index) => ({ ...client, pairedMember: pairedWith(index) }));
}

function commonNetworksOf(members: readonly AttachedMember[]): DriverNetworks {
  const all = members.map(({ network }) => network);
  // The host network reaches all containers on that host.
  const hostNetwork = all.find(({ isHostNetwork }) => isHostNetwork);
  if (hostNetwork !== undefined) return [hostNetwork.key];
  const [firstNetwork] = all;
  const names = Object.keys(firstNetwork?.addresses ?? {});
  const isOneNamespace = all.every(({ key }) => key === firstNetwork?.key);
  if (firstNetwork !== undefined && isOneNamespace && (all.length > 1 || names.length === 0)) return [firstNetwork.key];
  const [first, ...more] = names.filter((name) => all.every(({ addresses }) => name in addresses));
  if (first !== undefined) return [first, ...more];
  const hint = 'connect them to one network, or use their published ports: watch --addresses HOST:PORT,...';
  throw new UserError('the members are in different Docker networks', members.map(({ name }) => name).join(', '), hint);
}
