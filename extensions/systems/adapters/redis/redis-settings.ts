/**
 * Reads the settings of a running Redis member. Where CONFIG is disabled or forbidden, INFO and CLUSTER NODES still
 * show some.
 */

import { directiveName } from '../../../../domain/model/claims/unread-settings.ts';
import type { Directive } from '../../../../domain/model/system.ts';
import type { RedisSettings } from './redis-claims.ts';
import { isSelf, type RedisClient } from './redis-client.ts';

const NUMBER = /^\d+$/;

/** The directives of redis-directives.ts. */
export const attachedDirectives: Readonly<Record<string, Directive>> = {
  clusterReplicaNoFailover: { pattern: /^(yes|no)$/, weakest: 'yes' },
  clusterReplicaValidityFactor: { pattern: NUMBER, weakest: '1' },
  replPingReplicaPeriod: { pattern: NUMBER, weakest: '1', needs: 'clusterReplicaValidityFactor' },
  replDisklessSyncDelay: { pattern: NUMBER, weakest: '3600' },
  minReplicasToWrite: { pattern: NUMBER, weakest: '100' },
  minReplicasMaxLag: { pattern: NUMBER, weakest: '10' },
  maxmemory: { pattern: /^\d+([kmg]?b?)$/i, weakest: '1', needs: 'maxmemoryPolicy' },
  maxmemoryPolicy: { pattern: /^(noeviction|(allkeys|volatile)-\w+)$/, weakest: 'allkeys-lru', needs: 'maxmemory' },
  appendfsync: { pattern: /^(always|everysec|no)$/, weakest: 'no' },
  save: { pattern: /^(""|[\d ]*)$/, weakest: '""' },
  shutdownOnSigterm: { pattern: /^[a-z ]+$/, weakest: 'nosave now' },
  shutdownTimeout: { pattern: NUMBER, weakest: '0' },
};

/** How versions before 7.0 behave, which lack these directives. */
const IF_MISSING: Readonly<Record<string, string>> = { shutdownOnSigterm: 'default', shutdownTimeout: '0' };

export async function readRedisSettings(client: Pick<RedisClient, 'send' | 'nodes'>): Promise<Partial<RedisSettings>> {
  // Only an error reply is final. After any other error the caller tries again.
  const ask = (...command: readonly string[]): Promise<unknown> =>
    client.send(...command).catch((error) => (error.isRejection === true ? undefined : Promise.reject(error)));
  const config = async (key: string): Promise<string | undefined> => {
    const reply = await ask('CONFIG', 'GET', directiveName(key));
    return Array.isArray(reply) ? (reply[1] ?? IF_MISSING[key]) : undefined;
  };
  const nodes = await client.nodes();
  const info = new Map(
    [...String(await ask('INFO')).matchAll(/^(\w+):(.*)/gm)].map(([, name, value]) => [name, value]),
  );
  const directives: Record<string, string | undefined> = {
    clusterReplicaNoFailover: nodes.find(isSelf)?.flags.includes('nofailover') ? 'yes' : 'no',
    // INFO counts the good replicas only if a minimum is in force.
    minReplicasToWrite: info.has('role') && !info.has('min_slaves_good_slaves') ? '0' : undefined,
    maxmemory: info.get('maxmemory'),
    maxmemoryPolicy: info.get('maxmemory_policy'),
  };
  for (const key of Object.keys(attachedDirectives)) directives[key] = (await config(key)) ?? directives[key];
  const nodeTimeoutMs = Number(await config('clusterNodeTimeout'));
  const appendOnly = (await config('appendonly')) ?? info.get('aof_enabled');
  const masters = nodes.filter(({ slots }) => slots.length > 0).length;
  return {
    ...directives,
    ...(nodeTimeoutMs > 0 && { nodeTimeoutMs }),
    ...(masters > 0 && { replicas: Math.floor((nodes.length - masters) / masters) }),
    ...(appendOnly !== undefined && { appendOnly: appendOnly === 'yes' || appendOnly === '1' }),
    mixedRoles: true,
  };
}
