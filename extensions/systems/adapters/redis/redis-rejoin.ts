/** Reconnects Redis Cluster members that were replaced. They cannot find each other at new addresses by themselves. */
import type { Member, MemberObservation } from '../../../../domain/model/system.ts';
import { waitForEffect } from '../shared/poll-until.ts';
import type { RedisSettings } from './redis-claims.ts';
import { isSelf, RedisClient, type RedisNode } from './redis-client.ts';
import { PORT, RedisRejection } from './redis-connections.ts';

/** Includes time for a failover. */
const REJOIN_TIMEOUT_MS = 60_000;
/** A member learns its new address from the first `CLUSTER MEET` that it receives. */
const ADDRESS_UPDATE_TIMEOUT_MS = 10_000;

/**
 * Introduces the first member to all that it does not list as alive; gossip does the rest. Returns the commands that
 * were needed.
 */
export async function rejoinRedis(members: readonly Member<RedisSettings>[]): Promise<string | undefined> {
  const clients = members.map((member) => new RedisClient(member));
  const missingPeersOf = (view: MemberObservation) => members.filter(({ name }) => view.members[name] !== 'alive');
  const isRecovered = async (): Promise<boolean> => {
    const views = await Promise.all(clients.map((client) => client.view()));
    return views.every((view) => missingPeersOf(view).length === 0 && view.serves !== false);
  };
  // A restarted member lists its peers as alive from its saved state, and detects dead ones only after the node
  // timeout.
  const isViewFresh = async (client: RedisClient, index: number): Promise<boolean> => {
    const info = await client
      .send('INFO', 'server')
      .catch((error) => (error instanceof RedisRejection ? '' : Promise.reject(error)));
    const uptimeS = Number(/uptime_in_seconds:(\d+)/.exec(String(info))?.[1] ?? Number.POSITIVE_INFINITY);
    return uptimeS * 1000 > (members[index]?.settings.nodeTimeoutMs ?? 0) + 1000;
  };
  const meet = async (): Promise<void> => {
    const [first] = clients;
    await waitForEffect(REJOIN_TIMEOUT_MS, async () => {
      const missingPeers = first === undefined ? [] : missingPeersOf(await first.view());
      for (const peer of missingPeers) {
        const { address, port = PORT } = peer.among ?? peer;
        await first?.send('CLUSTER', 'MEET', address, `${port}`);
      }
      return isRecovered();
    });
  };
  /**
   * Returns the indexes of members that announce an address other than the one at which peers reach them (`among`). A
   * member learns its own only by receiving `CLUSTER MEET`.
   */
  const withStaleAddress = async (): Promise<readonly number[]> => {
    const announced = await Promise.all(clients.map(async (client) => (await client.nodes()).find(isSelf)?.socket));
    const isStale = (member: Member, socket = ''): boolean => {
      const { address, port = PORT } = member.among ?? member;
      return !/^(:|$)/.test(socket) && socket !== `${address}:${port}`;
    };
    return members.flatMap((member, index) => (isStale(member, announced[index]) ? [index] : []));
  };
  const updateAddresses = async (): Promise<boolean> => {
    const before = await withStaleAddress();
    for (const index of before) {
      const { address = '', port = PORT } = members[index]?.among ?? members[index] ?? {};
      await clients[(index + 1) % clients.length]?.send('CLUSTER', 'MEET', address, `${port}`);
    }
    if (before.length === 0) return false;
    const areUpdated = async (): Promise<boolean> => (await withStaleAddress()).length === 0;
    await waitForEffect(ADDRESS_UPDATE_TIMEOUT_MS, areUpdated).catch(() => undefined);
    // Some members have their announced address fixed by configuration.
    return (await withStaleAddress()).length < before.length;
  };
  // A member that restarted without its files is a new node, and all members still list the old one as failed.
  const forgetOldNodes = async (): Promise<boolean> => {
    const listed = (await Promise.all(clients.map((client) => client.nodes()))).flat();
    const present = new Set(listed.filter(isSelf).map(({ id }) => id));
    const names = new Set<string | undefined>(members.map(({ name }) => name));
    const isOldNode = ({ id, name, flags, slots }: RedisNode): boolean =>
      !present.has(id) && names.has(name) && flags.includes('fail') && slots.length === 0;
    const oldIds = [...new Set(listed.filter(isOldNode).map(({ id }) => id))];
    const sendForget = (client: RedisClient) =>
      oldIds.map((id) => client.send('CLUSTER', 'FORGET', id).catch(() => undefined));
    await Promise.all(clients.flatMap(sendForget));
    return oldIds.length > 0;
  };
  try {
    await waitForEffect(REJOIN_TIMEOUT_MS, async () => (await Promise.all(clients.map(isViewFresh))).every(Boolean));
    const isSplit = !(await isRecovered().catch(() => false));
    if (isSplit) await meet();
    const hadStaleAddress = await updateAddresses();
    const commands = isSplit || hadStaleAddress ? ['CLUSTER MEET'] : [];
    if (await forgetOldNodes()) commands.push('CLUSTER FORGET');
    return commands.length === 0 ? undefined : commands.join(', ');
  } finally {
    for (const client of clients) client.close();
  }
}
