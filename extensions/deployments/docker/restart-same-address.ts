/**
 * Restarts a user's container at its previous addresses. The engine assigns the lowest free address to a starting
 * container, so placeholder containers temporarily occupy all lower ones.
 */
import type Docker from 'dockerode';
import { statusOf } from '../../../harness/clusters/docker/engine/engine.ts';
import type { Helper } from '../../../harness/clusters/docker/engine/sidecar.ts';
import { parseIp } from '../../../harness/clusters/sim/sim-addresses.ts';
import type { MemberContainer } from '../attached/platform.ts';

/** Maximum number of addresses to occupy per network. Beyond that, the container may get a different address. */
const MAX_PLACEHOLDERS = 30;

type StartPlaceholder = (network: string) => Promise<Helper>;

/**
 * `startPlaceholder` starts a helper container in the given network. `chosen` has the dynamically assigned addresses to
 * get back.
 */
export async function restartAtSameAddresses(
  engine: Docker,
  startPlaceholder: StartPlaceholder,
  { id, chosen }: MemberContainer,
): Promise<void> {
  const placeholders = await Promise.all(
    // Ignore failures: a container at a different address is better than one that stays down.
    Object.entries(chosen).map(([network, address]) =>
      occupyLowerAddresses(engine, startPlaceholder, network, address).catch(() => []),
    ),
  );
  try {
    await engine.getContainer(id).start();
  } catch (error) {
    // 304 means that it is already running.
    if (statusOf(error) !== 304) throw error;
  } finally {
    await Promise.all(placeholders.flat().map((helper) => helper.remove()));
  }
}

/** Occupies the free addresses lower than `below` with placeholder containers, on a best-effort basis. */
async function occupyLowerAddresses(
  engine: Docker,
  startPlaceholder: StartPlaceholder,
  network: string,
  below: string,
): Promise<readonly Helper[]> {
  const free = countFreeBelow(below, await engine.getNetwork(network).inspect());
  const start = (): Promise<Helper> => startPlaceholder(network).catch(() => startPlaceholder(network));
  const starts = await Promise.allSettled(Array.from({ length: free }, start));
  const helpers = starts.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const isBelow = await Promise.all(
    helpers.map(async ({ container }) => {
      const info = await container.inspect().catch(() => undefined);
      return parseIp(info?.NetworkSettings.Networks[network]?.IPAddress ?? '') < parseIp(below);
    }),
  );
  // A placeholder gets a higher address if another container took a free one in the meantime.
  await Promise.all(helpers.filter((_, index) => !isBelow[index]).map((helper) => helper.remove()));
  return helpers.filter((_, index) => isBelow[index]);
}

/** Returns how many addresses the engine would assign before this one, up to MAX_PLACEHOLDERS. */
export function countFreeBelow(address: string, network: Docker.NetworkInspectInfo): number {
  const { IPAM: ipam, Containers: containers } = network;
  const target = parseIp(address);
  const ranges = (ipam?.Config ?? []).flatMap(({ Subnet, IPRange, Gateway, AuxiliaryAddresses }) => {
    const [subnet = '', bits] = (Subnet ?? '').split('/');
    const first = parseIp(subnet);
    if (subnet.includes(':') || target < first || target >= first + 2 ** (32 - Number(bits))) return [];
    const auxiliary = Object.values(AuxiliaryAddresses ?? {}).map((used) => used ?? '');
    const lowest = Math.max(first + 1, parseIp(IPRange?.split('/')[0] ?? ''));
    // The engine does not report a gateway that it chose itself; it is then the lowest address.
    return [{ lowest, used: [...auxiliary.map(parseIp), Gateway ? parseIp(Gateway) : lowest] }];
  });
  const [range] = ranges;
  if (range === undefined) return 0;
  const inUse = Object.values(containers ?? {}).map(({ IPv4Address: used }) => used.split('/')[0] ?? '');
  const taken = new Set([...range.used, ...inUse.map(parseIp)]);
  let free = 0;
  for (let next = range.lowest; next < target && free < MAX_PLACEHOLDERS; next++) if (!taken.has(next)) free++;
  return free;
}
