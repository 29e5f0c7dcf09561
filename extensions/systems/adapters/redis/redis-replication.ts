/**
 * Waits for the replicas of a new Redis Cluster, and names the cause if the user's configuration keeps them from
 * syncing.
 */
import { pollUntil } from '../shared/poll-until.ts';
import { hasAuthentication, isDefaultUserOpen, missingCredential } from './redis-auth.ts';
import { FORM_TIMEOUT_MS, type RedisClient } from './redis-client.ts';
import { redisDirectives } from './redis-directives.ts';
import { RedisConf } from './redis-syntax.ts';
import { isTlsCluster } from './redis-tls.ts';

/**
 * Throws if a member's ACL LOG shows that it refused a replica. One that may not run REPLCONF syncs, but times out
 * again and again.
 */
function checkAclLog(entries: readonly (readonly unknown[])[]): void {
  for (const entry of entries) {
    const [reason, object = '', user] = ['reason', 'object', 'username'].map((key) =>
      String(entry[entry.indexOf(key) + 1]),
    );
    if (reason === 'auth')
      throw new Error(
        `replicas cannot log in: masterauth is not a password of the user ${user}, or that user is off; check masteruser`,
      );
    if (['psync', 'replconf'].includes(object))
      throw new Error(`replicas log in as the user ${user}, which lacks the ACL rule +${object}`);
  }
}

function likelyCause(conf: RedisConf): string {
  const [renamed] = conf.all('rename-command').find(([name = '']) => /^(auth|ping|psync|replconf)$/i.test(name)) ?? [];
  if (renamed !== undefined) return ` (rename-command hides ${renamed}, which replicas send)`;
  if (conf.get('masterauth') && !conf.get('masteruser') && isDefaultUserOpen(conf) && !missingCredential(conf))
    return ' (masterauth is set, but the ACL gives the default user no password)';
  return isTlsCluster(conf) === (conf.keyword('tls-replication') === 'yes')
    ? ''
    : ' (tls-cluster and tls-replication differ)';
}

export async function awaitReplication(
  clients: readonly Pick<RedisClient, 'send'>[],
  config: readonly string[] | undefined,
): Promise<void> {
  const conf = new RedisConf(config);
  const isReady = async (client: Pick<RedisClient, 'send'>): Promise<boolean> => {
    const cluster = String(await client.send('CLUSTER', 'INFO'));
    const replication = String(await client.send('INFO', 'replication'));
    if (hasAuthentication(conf)) checkAclLog((await client.send('ACL', 'LOG')) as unknown[][]);
    return cluster.includes('cluster_state:ok') && !replication.includes('master_link_status:down');
  };
  await pollUntil(
    `the cluster does not serve all slots, or replicas have not synced${likelyCause(conf)}`,
    FORM_TIMEOUT_MS + redisDirectives(config).syncDelayMs,
    async () => (await Promise.all(clients.map(isReady))).every(Boolean),
  );
}
