/** Imports the TLS directives of a redis.conf. */
import { PORT } from './redis-connections.ts';
import type { RedisConf } from './redis-syntax.ts';

/** For TLS or plain connections, whichever the cluster does not use. */
const SECOND_PORT = PORT + 1;

export const isTlsCluster = (conf: RedisConf): boolean => conf.keyword('tls-cluster') === 'yes';

export const usesTls = (conf: RedisConf): boolean =>
  (conf.get('tls-port') ?? '0') !== '0' || isTlsCluster(conf) || conf.keyword('tls-replication') === 'yes';

/** Returns the switches that the file lacks, although members could not reach each other without them. */
export function missingTlsSwitches(conf: RedisConf): string[] {
  const replicatesWithoutCluster =
    conf.keyword('tls-replication') === 'yes' && conf.keyword('cluster-enabled') !== 'yes';
  const isNeeded = (usesTls(conf) && conf.get('port') === '0') || replicatesWithoutCluster;
  return isNeeded ? ['tls-cluster', 'tls-replication'].filter((name) => conf.get(name) === undefined) : [];
}

/** Members announce the TLS port with `tls-cluster`, and otherwise the plain one. That port is always the usual one. */
export function portsOf(conf: RedisConf): { readonly port: number; readonly 'tls-port'?: number } {
  if (!usesTls(conf)) return { port: PORT };
  if (isTlsCluster(conf)) return { port: conf.get('port') === '0' ? 0 : SECOND_PORT, 'tls-port': PORT };
  return { port: PORT, 'tls-port': SECOND_PORT };
}

/** The run's certificates have ECDSA keys, so a list of ciphers for RSA keys gets their counterparts. */
export const ciphersForEcdsa = (list: string): string =>
  list.includes('ECDSA')
    ? list
    : list.replace(/(?<![\w!-])((EC)?DHE-RSA-|(?=AES\d+-))/g, 'ECDHE-ECDSA-').replace(/\b\+aRSA\b/g, '+ECDSA');
