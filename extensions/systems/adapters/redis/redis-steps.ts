/** Operator steps on a Redis Cluster, after the documentation of CLUSTER FAILOVER, CLUSTER FORGET and CLUSTER MEET. */
import type { Member, StepContext, SystemStep } from '../../../../domain/model/system.ts';
import { responsesOf, succeeds, waitForEffect, withClient } from '../shared/poll-until.ts';
import type { RedisSettings } from './redis-claims.ts';
import { isSelf, RedisClient, type RedisNode, rolesOf } from './redis-client.ts';
import { PORT } from './redis-connections.ts';

type RedisMember = Member<RedisSettings>;
type Peer = RedisMember['others'][number];
type Action = (client: RedisClient, member: RedisMember, context: StepContext) => Promise<void>;

/** Redis aborts a manual failover after 5 s (CLUSTER_MF_TIMEOUT), and its result is visible slightly later. */
const FAILOVER_TIMEOUT_MS = 6000;
const EFFECT_TIMEOUT_MS = 5000;

/** Without a mode, the replica first catches up, which is documented to lose no writes. Redis replies OK up front. */
const failover =
  (...mode: readonly string[]): Action =>
  async (client, _, { command }) => {
    await command(() => client.send('CLUSTER', 'FAILOVER', ...mode));
    const isMaster = async () => rolesOf((await client.nodes()).find(isSelf)).includes('master');
    await waitForEffect(FAILOVER_TIMEOUT_MS, isMaster);
  };

/** Returns the other members that respond, each with its node list. */
async function peersOf(client: RedisClient, { others }: RedisMember): Promise<{ peer: Peer; nodes: RedisNode[] }[]> {
  return (await responsesOf(others, (peer) => client.nodes(peer))).map(([peer, nodes]) => ({ peer, nodes }));
}

/**
 * The node ids that the last `forget` of each member was about. A repeat needs them when no member lists them any more.
 */
const forgottenIds = new Map<string, readonly string[]>();

/**
 * Makes the others forget a member that is permanently down, with one command for each of them. Like
 * `redis-cli --cluster del-node`, it refuses a member that still has slots.
 */
const forget: Action = async (client, member, { command, isRepeat }) => {
  if (await succeeds(client.send('PING'))) throw new Error('an operator forgets only members that are down');
  const peers = await peersOf(client, member);
  const failed = peers.flatMap(({ nodes }) =>
    nodes.filter(({ name, flags }) => name === member.name && flags.includes('fail')),
  );
  if (peers.length === 0) throw new Error('no other member responds');
  if (failed.some(({ slots }) => slots.length > 0)) throw new Error('no other member serves its slots yet');
  const ids = [...new Set([...failed.map(({ id }) => id), ...((isRepeat && forgottenIds.get(member.name)) || [])])];
  if (ids.length === 0) throw new Error('nobody lists the member as failed');
  forgottenIds.set(member.name, ids);
  const ignoreUnknown = (error: Error): void => {
    if (!error.message.includes('Unknown node')) throw error;
  };
  const hasForgotten = (nodes: readonly RedisNode[]): boolean => nodes.every(({ id }) => !ids.includes(id));
  for (const { peer } of peers) {
    await command(async () => {
      for (const id of ids) await client.sendTo(peer, 'CLUSTER', 'FORGET', id).catch(ignoreUnknown);
      await waitForEffect(EFFECT_TIMEOUT_MS, async () => hasForgotten(await client.nodes(peer)));
    });
  }
  // A member that missed the FORGET would gossip the node back in.
  const allHaveForgotten = async () =>
    (await Promise.all(peers.map(({ peer }) => client.nodes(peer)))).every(hasForgotten);
  await waitForEffect(EFFECT_TIMEOUT_MS, allHaveForgotten);
};

/**
 * Introduces an empty member with one CLUSTER MEET, to the first member that responds and is not alone. It stays a
 * master without slots.
 */
const meet: Action = async (client, member, { command, isRepeat }) => {
  const nodes = await client.nodes();
  if (nodes.length > 1 && !isRepeat)
    throw new Error(`${member.name} already knows other members; it must start empty, with redis.autoJoin=false`);
  const id = nodes.find(isSelf)?.id;
  const { peer } = (await peersOf(client, member)).find((other) => other.nodes.length > 1) ?? {};
  if (peer === undefined) throw new Error('no member of the cluster responds');
  await command(() => client.send('CLUSTER', 'MEET', peer.address, `${peer.port ?? PORT}`));
  await waitForEffect(EFFECT_TIMEOUT_MS, async () => (await client.nodes(peer)).some((node) => node.id === id));
};

const connected =
  (action: Action): SystemStep<RedisSettings>['run'] =>
  (member, context) =>
    withClient(new RedisClient(member), (client) => action(client, member, context));

export const redisSteps: { readonly [step: string]: SystemStep<RedisSettings> } = {
  promote: { summary: 'a replica takes over from its master', role: 'replica', run: connected(failover()) },
  forget: { summary: 'all others forget a member that is down', whileDown: 'without-state', run: connected(forget) },
  'force-failover': {
    summary: 'a replica starts an election without its master',
    role: 'replica',
    isGenerated: false,
    run: connected(failover('FORCE')),
  },
  takeover: {
    summary: 'a replica takes over without an election',
    role: 'replica',
    isGenerated: false,
    isIrreversible: true,
    run: connected(failover('TAKEOVER')),
  },
  meet: {
    summary: 'one CLUSTER MEET introduces an empty member; needs autoJoin=false',
    timing: 'when-up',
    isGenerated: false,
    isIrreversible: true,
    run: connected(meet),
  },
};
