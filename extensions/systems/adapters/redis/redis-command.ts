/** The files that a Redis member starts with, and the credentials that its clients then need. */
import type { Access, Member, MemberCommand } from '../../../../domain/model/system.ts';
import { certificatesOf } from '../shared/run-certificates.ts';
import { ADMIN, hasAuthentication, missingCredential } from './redis-auth.ts';
import type { RedisSettings } from './redis-claims.ts';
import type { RedisAccess } from './redis-connections.ts';
import { RedisConf } from './redis-syntax.ts';
import { isTlsCluster, portsOf, usesTls } from './redis-tls.ts';

/**
 * What a member announces instead of the file's value. Only clients resolve host names, and an address is one that they
 * all can.
 */
export const ANNOUNCED: ReadonlyMap<string, 'address' | 'name'> = new Map([
  ['cluster-announce-ip', 'address'],
  ['cluster-announce-client-ipv4', 'address'],
  ['cluster-announce-hostname', 'address'],
  ['cluster-announce-human-nodename', 'name'],
]);

/** The library's users connect through forwarded ports. */
const FORWARDED_HOSTS = ['127.0.0.1', 'localhost'];

/** Returns the lines of a member's redis.conf. hearsay's own come last, so they take precedence. */
export function memberLines(member: Member<RedisSettings>): string[] {
  const { address, settings, config = [] } = member;
  const conf = new RedisConf(config);
  const announced = [...ANNOUNCED].filter(([name]) => conf.get(name));
  const own = {
    ...portsOf(conf),
    bind: address,
    // Safe, because no other program runs in the member's network.
    'protected-mode': 'no',
    'cluster-enabled': 'yes',
    'cluster-config-file': 'nodes.conf',
    'cluster-node-timeout': settings.nodeTimeoutMs,
    appendonly: settings.appendOnly ? 'yes' : 'no',
    ...(settings.failoverOnShutdown === true && { 'shutdown-on-sigterm': 'failover' }),
    ...Object.fromEntries(announced.map(([name, field]) => [name, member[field]])),
    // A file that all members share leaves the host name to their command lines.
    ...(conf.keyword('cluster-preferred-endpoint-type') === 'hostname' && { 'cluster-announce-hostname': address }),
    ...(usesTls(conf) && { 'tls-ca-cert-file': 'ca.pem', 'tls-cert-file': 'cert.pem', 'tls-key-file': 'key.pem' }),
    ...(hasAuthentication(conf) && { user: `${ADMIN.username} on >${ADMIN.password} ~* &* +@all` }),
    ...(missingCredential(conf) && { masteruser: ADMIN.username, masterauth: ADMIN.password }),
  };
  const imported = config.filter((line) => !ANNOUNCED.has(line.split(' ')[0] ?? ''));
  return [...imported, ...Object.entries(own).map((entry) => entry.join(' '))];
}

export function redisCommand(member: Member<RedisSettings>): MemberCommand {
  const tls = usesTls(new RedisConf(member.config)) && certificatesOf(member, FORWARDED_HOSTS);
  const files = {
    'redis.conf': `${memberLines(member).join('\n')}\n`,
    ...(tls && { 'ca.pem': tls.ca, 'cert.pem': tls.cert, 'key.pem': tls.key }),
  };
  return { args: ['redis.conf'], files };
}

export function redisAccess(member: Member): Access {
  const conf = new RedisConf(member.config);
  const tls = isTlsCluster(conf) && certificatesOf(member, FORWARDED_HOSTS);
  return { ...(hasAuthentication(conf) && ADMIN), ...(tls && { tls: { ...tls, ca: [tls.ca] } }) };
}

const accessByHost = new Map<string, RedisAccess>();

/**
 * Records what a member's clients need, and returns the lookup for it and its peers, whose configuration differs during
 * an upgrade.
 */
export function registerAccess(member: Member): (address: string) => RedisAccess {
  const renames = new RedisConf(member.config).all('rename-command');
  const renamed = new Map(renames.map(([command = '', name]) => [command.toUpperCase(), name || command]));
  const own = { ...member, ...redisAccess(member), renamed };
  accessByHost.set(member.address, own);
  return (address) => {
    const [host = ''] = address.split(':');
    return host === member.address ? own : (accessByHost.get(host) ?? own);
  };
}
