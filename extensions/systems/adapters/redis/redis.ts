/**
 * Redis Cluster, or Valkey with --binary: masters divide 16384 hash slots among them, and a replica takes over when its
 * master crashes. Members start out isolated; `form` joins them into a cluster, like `redis-cli --cluster create`.
 */

import type { Endpoint, Member, ObservingClient, System } from '../../../../domain/model/system.ts';
import { flagValue, parseEndpoint } from '../shared/command-line.ts';
import { publishClaims } from '../shared/event-claims.ts';
import { unlessAsReported, unlessStarted } from '../shared/ignored-settings.ts';
import { pollUntil, succeeds, withClient } from '../shared/poll-until.ts';
import {
  MIN_MASTERS,
  masterCount,
  type RedisSettings,
  redisBounds,
  redisClaims,
  redisSettings,
} from './redis-claims.ts';
import { FORM_TIMEOUT_MS, isLiveMember, RedisClient, type RedisNode, SLOTS } from './redis-client.ts';
import { redisAccess, redisCommand } from './redis-command.ts';
import { readRedisConfig } from './redis-config.ts';
import { PORT } from './redis-connections.ts';
import { redisCommandLine } from './redis-flags.ts';
import { readBackRedisConfig } from './redis-read-back.ts';
import { rejoinRedis } from './redis-rejoin.ts';
import { awaitReplication } from './redis-replication.ts';
import { attachedDirectives, readRedisSettings } from './redis-settings.ts';
import { redisSteps } from './redis-steps.ts';

async function form(members: readonly Member<RedisSettings>[]): Promise<void> {
  const clients = members.map((member) => new RedisClient(member));
  const holdsForAll = async (test: (client: RedisClient) => Promise<boolean>): Promise<boolean> =>
    (await Promise.all(clients.map(test))).every(Boolean);
  const { settings, config } = members[0] as Member<RedisSettings>;
  const masters = masterCount(members.length, settings);
  const firstSpare = members.length - settings.spareMasters;
  const firstSlot = (master: number): number => Math.floor((master * SLOTS) / masters);
  try {
    for (const [index, client] of clients.entries()) {
      if (index < masters) {
        await client.send('CLUSTER', 'ADDSLOTSRANGE', `${firstSlot(index)}`, `${firstSlot(index + 1) - 1}`);
        await client.send('CLUSTER', 'SET-CONFIG-EPOCH', `${index + 1}`);
      }
      if (index > 0) await client.send('CLUSTER', 'MEET', members[0]?.address ?? '', `${PORT}`);
    }
    // Gossip introduces the members to each other a few at a time, which can take 30 s with 48 of them.
    await pollUntil('not all members know each other', 2 * FORM_TIMEOUT_MS, () =>
      holdsForAll(async (client) => Object.keys((await client.view()).members).length === members.length),
    );
    for (const [index, client] of clients.entries()) {
      if (index < masters || index >= firstSpare) continue;
      await client.send('CLUSTER', 'REPLICATE', String(await clients[index % masters]?.send('CLUSTER', 'MYID')));
    }
    await awaitReplication(clients, config);
  } finally {
    for (const client of clients) client.close();
  }
}

/**
 * Joins like `redis-cli --cluster add-node --cluster-slave`: the new member replicates the master with the fewest
 * replicas, or that of the member that it replaces.
 */
async function join(client: RedisClient, member: Member<RedisSettings>): Promise<void> {
  if (member.settings.autoJoin === false) return;
  const attempt = (...command: readonly string[]): Promise<boolean> => succeeds(client.send(...command));
  await pollUntil('no master has accepted it', FORM_TIMEOUT_MS, async () => {
    // Meet all peers, because some may be new members themselves.
    for (const { address, port = PORT } of member.others) await attempt('CLUSTER', 'MEET', address, `${port}`);
    const views = member.others.map(async (other) => {
      const nodes = (await client.nodes(other)).filter((node) => isLiveMember(node) && node.name !== member.name);
      const replicasOf = ({ id }: RedisNode): number => nodes.filter(({ master }) => master === id).length;
      const masters = nodes.filter(({ slots }) => slots.length > 0).sort((a, b) => replicasOf(a) - replicasOf(b));
      const replaced = nodes.find(({ name }) => name === member.replaces?.name);
      const ofReplaced = masters.find(({ id }) => id === replaced?.id || id === replaced?.master);
      return ofReplaced ?? masters[0] ?? Promise.reject();
    });
    const master = await Promise.any(views).catch(() => undefined);
    return master !== undefined && attempt('CLUSTER', 'REPLICATE', master.id);
  });
}

/**
 * Parses the process title, `redis-server *:7001 [cluster]`. During startup, or if titles are disabled, parses the
 * flags instead.
 */
export function readRedisCommand(text: string): Endpoint | undefined {
  const [, socket, mode] = /^\S+\s+(\S*:\d+)(?:\s+\[(\w+)\])?\s*$/.exec(text) ?? [];
  if (mode === 'sentinel' || /\s--sentinel\b/.test(text)) return undefined;
  if (socket === undefined)
    return { port: Number(flagValue(text, 'port')) || undefined, dataDirectory: flagValue(text, 'dir') };
  return { ...parseEndpoint(socket), ...(mode === 'cluster' ? {} : { alone: 'it runs without cluster-enabled' }) };
}

async function getConfig(client: RedisClient, name: string): Promise<string | undefined> {
  const response = await client.send('CONFIG', 'GET', name);
  return Array.isArray(response) && response.length > 1 ? String(response[1]) : undefined;
}

/** Turns an action into an adapter function that runs it with a temporary client of the member. */
function connected<T>(action: (client: RedisClient, member: Member<RedisSettings>) => Promise<T>) {
  return (member: Member<RedisSettings>) => withClient(new RedisClient(member), (client) => action(client, member));
}

export const redis: System<RedisSettings, ObservingClient> = {
  name: 'redis',
  summary: 'Redis Cluster: masters that shard the keys, with replicas for failover',
  source: 'redis-server, as installed',
  role: 'membership',
  workloads: ['membership', 'register', 'broadcast'],
  usualWorkloads: ['membership', 'register'],
  probing: { shards: (settings, n) => masterCount(n, settings), addsNoTraffic: true },
  settings: redisSettings,
  tuning: { nodeTimeoutMs: [1 / 3, 2 / 3] },
  checkSettings: ({ spareMasters }, n) =>
    n - spareMasters < MIN_MASTERS
      ? `a cluster needs at least ${MIN_MASTERS} members with slots, not ${Math.max(0, n - spareMasters)}`
      : undefined,
  ignoredSettings({ nodeTimeoutMs, appendOnly, replicas, spareMasters, mixedRoles }, _, context) {
    const needed = MIN_MASTERS * (1 + replicas) + spareMasters;
    // One replica is the default, with which a small cluster gets as many as fit.
    const isTooSmall = replicas > 1 && mixedRoles !== true && (context?.n ?? needed) < needed;
    return {
      ...unlessStarted(['failoverOnShutdown'], context),
      nodeTimeoutMs: unlessAsReported('nodeTimeoutMs', nodeTimeoutMs, context),
      appendOnly: unlessAsReported('appendOnly', appendOnly, context),
      replicas: isTooSmall ? `${replicas} replicas per master need ${needed} members` : undefined,
    };
  },
  converges: true,
  claims: [...redisClaims, ...publishClaims],
  bounds: redisBounds,
  retentionMs: (_, { step }) => (step === 'forget' ? 0 : Number.POSITIVE_INFINITY),
  words: { owner: 'master' },
  memberRoles: { master: 'serves a shard of the keys', replica: 'replicates a master, and takes over when it fails' },
  operatorSteps: redisSteps,
  program: 'redis-server',
  otherPrograms: ['valkey-server', 'keydb-server'],
  install: 'apt-get install redis-server',
  versionFlag: '--version',
  hasClientTls: true,
  clientPort: PORT,
  readyWhen: 'all slots are served and, if it is a replica, it has synced',
  usualTimeMs: 70_000,
  // A replica's first full sync begins after 5 s (repl-diskless-sync-delay).
  restartMs: 9000,
  readConfig: readRedisConfig,
  commandLine: redisCommandLine,
  configFile: 'a redis.conf',
  readBackConfig: connected((client, member) => readBackRedisConfig(member, (name) => getConfig(client, name))),
  command: redisCommand,
  clientAccess: redisAccess,
  discovery: 'none',
  assistance: (_, { livesLost, stayDown = [], added = [] }) =>
    added.length > 0 || livesLost.length > stayDown.length
      ? 'an empty member does not join by itself: hearsay joins it with CLUSTER MEET and CLUSTER REPLICATE'
      : undefined,
  form,
  join: connected(join),
  reunite: rejoinRedis,
  connect: (member) => new RedisClient(member),
  readCommand: readRedisCommand,
  listenFlag: '--bind 0.0.0.0',
  isReplicated: ({ replicas }) => replicas > 0,
  readDataDirectory: connected((client) => getConfig(client, 'dir')),
  readSettings: connected(readRedisSettings),
  clientSettings: ['spareMasters', 'newAddressAtReturn', 'autoJoin'],
  directives: attachedDirectives,
};
