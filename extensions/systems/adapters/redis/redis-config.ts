/** Imports a redis.conf. The resulting lines hold no secret, address or path of the file. */

import type { ConfigFiles, ConfigTaken } from '../../../../domain/model/system.ts';
import {
  type Exclusions,
  NO_EFFECT,
  REPLACED,
  SECRET,
  SET_BY_HEARSAY,
  whyExcluded,
} from '../../../../harness/adapters/config-rules.ts';
import type { Data } from '../../../../impl/protocol.ts';
import { missingCredential, PASSWORD_DIRECTIVES, PasswordReplacer, renamedCommand } from './redis-auth.ts';
import { ANNOUNCED } from './redis-command.ts';
import { type Directive, readDirectives } from './redis-includes.ts';
import { canonicalName, quoteArgument, RedisConf } from './redis-syntax.ts';
import { ciphersForEcdsa, isTlsCluster, missingTlsSwitches, portsOf, usesTls } from './redis-tls.ts';

const NOT_A_CLUSTER = 'members run in cluster mode';
const MODULE = 'modules are not loaded';
const MISSING = 'missing, which breaks replication';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'port',
    'tls-port',
    'bind',
    'bind-source-addr',
    'protected-mode',
    'dir',
    'logfile',
    'replica-announce-ip',
    'replica-announce-port',
    'cluster-enabled',
    'cluster-config-file',
    'cluster-port',
    'cluster-announce-*',
  ],
  [REPLACED]: [
    'tls-cert-file',
    'tls-key-file*',
    'tls-client-cert-file',
    'tls-client-key-file*',
    'tls-ca-cert-*',
    'tls-dh-params-file',
  ],
  [NO_EFFECT]: ['unixsocket*', 'pidfile', 'daemonize', 'supervised', 'syslog-*'],
  [NOT_A_CLUSTER]: ['replicaof', 'sentinel'],
  [MODULE]: ['loadmodule'],
  'file not found': ['include', 'aclfile'],
  "writes outside the member's directory": ['req-res-logfile', 'storage-provider', 'scratch-file-path', 'db-s3-object'],
};

/** Maps a directive to the adapter setting that it sets. */
const SETTINGS = new Map<string, (value: string) => Record<string, Data>>([
  ['cluster-node-timeout', (value) => ({ nodeTimeoutMs: value })],
  ['appendonly', (value) => ({ appendOnly: { yes: true, no: false }[value.toLowerCase()] ?? value })],
]);

/**
 * The directives that members get and whose name is a single word. Any other such word is a command, or belongs to
 * another program.
 */
const ONE_WORD =
  /^(active(defrag|rehashing)|append\w+|\w+(dir|file)name|databases|hz|loglevel|lookahead|masteruser|maxclients|maxmemory|mptcp|rdb\w+|save|timeout)$/;
/** Matches a line with a program of Redis, or with command-line options. */
const COMMAND = /^(redis|valkey)-|^[\w-]+\.sh\s|\s--?[a-z]/i;
const URL_WITH_PASSWORD = /:\/\/[^\s/]*:[^\s/]*@/;
/** Values that show that a directive such as `tls-auth-clients` holds no secret. */
const KEYWORD = /^(yes|no|optional|off|cn|uri)$/;
/** Redis does not start with the directives of a module that is not loaded. */
const OF_MODULE = /\.|^(search|ts|bf|cf)-/;

interface Imported {
  /** The arguments that members get. Undefined if they do not get the directive. */
  readonly text?: string | undefined;
  /** Why they do not get it as it was written. */
  readonly reason?: string | undefined;
}

/** Imports a directive whose arguments may have to be replaced. Returns undefined for any other. */
function replaceArguments({ name, args }: Directive, passwords: PasswordReplacer): Imported | undefined {
  const value = args.join(' ');
  if (PASSWORD_DIRECTIVES.includes(canonicalName(name)))
    return { text: quoteArgument(passwords.replace(value)), reason: REPLACED };
  if (name === 'user') {
    const text = passwords.replaceInUser(args);
    return { text, reason: text === undefined ? 'has an unknown ACL rule' : REPLACED };
  }
  if (name === 'rename-command') {
    const [command = '', newName = ''] = args;
    const renamed = renamedCommand(command, newName);
    return { text: [command, renamed].map(quoteArgument).join(' '), reason: renamed === '' ? undefined : REPLACED };
  }
  if (name === 'tls-ciphers' && ciphersForEcdsa(value) !== value)
    return { text: quoteArgument(ciphersForEcdsa(value)), reason: REPLACED };
  const field = ANNOUNCED.get(name);
  return field && { text: value === '' ? '""' : `<${field}>`, reason: SET_BY_HEARSAY };
}

function filterDirective({ name, text, args, position }: Directive, conf: RedisConf): Imported {
  const key = canonicalName(name);
  const value = args.join(' ').toLowerCase();
  if (key === 'cluster-enabled' && conf.keyword(key) === 'no') return { reason: NOT_A_CLUSTER };
  if (key === 'cluster-preferred-endpoint-type' && value === 'unknown-endpoint') return { reason: 'needs a proxy' };
  const reason = whyExcluded(EXCLUDED, key) ?? (URL_WITH_PASSWORD.test(text) ? SECRET : undefined);
  if (reason !== undefined && !(reason === SECRET && KEYWORD.test(value))) return { reason };
  const isCommand = COMMAND.test(`${name} ${text.replace(/^"[^"]*"$/, '')}`);
  if (isCommand || !(/\w[-_.]\w/.test(key) || ONE_WORD.test(key)))
    throw new Error(`${position} is not a redis.conf directive`);
  // Redis would reject the line too, and quote it.
  if (
    args.slice(1).some((arg) => arg.startsWith('#')) ||
    (SETTINGS.has(name) && args.length > 1 && !/[{<$]/.test(args[0] ?? ''))
  )
    throw new Error(`${position} has text after its value, which Redis does not allow`);
  if (OF_MODULE.test(key) && conf.get('loadmodule') !== undefined) return { reason: MODULE };
  // A cluster has one database, whatever the file says.
  return { text, reason: key === 'databases' ? NO_EFFECT : undefined };
}

export function readRedisConfig(content: string, files?: ConfigFiles): Required<ConfigTaken> {
  const directives = readDirectives(content, files);
  const written = directives.map(({ name, text }) => `${name} ${text}`);
  const switches = missingTlsSwitches(new RedisConf(written));
  const lines = switches.map((name) => `${name} yes`);
  const conf = new RedisConf([...written, ...lines]);
  const passwords = new PasswordReplacer(directives);
  const settings: Record<string, Data> = {};
  const left: Record<string, string> = {};
  for (const directive of directives) {
    const { name, args } = directive;
    const { text, reason } = replaceArguments(directive, passwords) ?? filterDirective(directive, conf);
    // A later line does not hide the caveat of an earlier one.
    if (reason !== undefined && (left[name] ?? REPLACED) === REPLACED) left[name] = reason;
    if (text === undefined) continue;
    if (SETTINGS.has(name)) Object.assign(settings, SETTINGS.get(name)?.(args.join(' ')));
    else lines.push(`${name} ${text}`.trim());
  }
  if (usesTls(conf)) {
    // The lines have no `cluster-enabled`, so they must not be taken for those of a single server when they are read
    // again.
    if (conf.keyword('tls-replication') === 'yes' && conf.get('tls-cluster') === undefined)
      lines.push('tls-cluster no');
    lines.push(...Object.entries(portsOf(conf)).map((entry) => entry.join(' ')));
    if (conf.get('port') === '0' && !isTlsCluster(conf)) left.port = 'a cluster without tls-cluster needs a plain port';
  }
  for (const name of switches) left[name] = `${MISSING}, so hearsay turns it on`;
  const credential = missingCredential(new RedisConf(lines));
  if (credential !== undefined) left[credential] = `${MISSING}, so replicas log in as hearsay's user`;
  return { settings, lines, left };
}
