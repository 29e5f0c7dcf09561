/** Imports a redis.conf. */
import type { Data } from '../../../../impl/protocol.ts';
import type { ConfigTaken } from '../../../model/system.ts';
import { EXTERNAL_FILE, type Exclusions, SECRET, SET_BY_HEARSAY, whyExcluded } from './config-rules.ts';

const EXCLUDED: Exclusions = {
  [SET_BY_HEARSAY]: [
    'port',
    'bind',
    'bind-source-addr',
    'protected-mode',
    'unixsocket*',
    'tls-*',
    'dir',
    'pidfile',
    'daemonize',
    'logfile',
    'syslog-*',
    'supervised',
    'replicaof',
    'slaveof',
    'rename-command',
    'sentinel',
    'replica-announce-ip',
    'replica-announce-port',
    'slave-announce-ip',
    'slave-announce-port',
    'cluster-enabled',
    'cluster-config-file',
    'cluster-port',
    'cluster-announce-*',
    'cluster-preferred-endpoint-type',
  ],
  [SECRET]: ['masteruser', 'primaryuser', 'user'],
  [EXTERNAL_FILE]: ['include', 'loadmodule', 'aclfile'],
};

/** Maps a directive to the adapter setting that it sets. */
const SETTINGS: Readonly<Record<string, (value: string) => readonly [name: string, value: Data]>> = {
  'cluster-node-timeout': (value) => ['nodeTimeoutMs', value],
  appendonly: (value) => ['appendOnly', { yes: true, no: false }[value.toLowerCase()] ?? value],
};

/** The directives that members get and whose name is a single word. Any other such word is a command, or belongs to another program. */
const ONE_WORD =
  /^(active(defrag|rehashing)|append\w+|\w+(dir|file)name|databases|hz|loglevel|maxclients|maxmemory|mptcp|rdb\w+|save|timeout)$/;
/** Matches a line with a program of Redis, or with command-line options. */
const COMMAND = /^(redis|valkey)-|^[\w-]+\.sh\s|\s--?[a-z]/i;
const URL_WITH_PASSWORD = /:\/\/[^\s/]*:[^\s/]*@/;

const unquoted = (text: string): string => text.replace(/^(["'])(.*)\1$/, '$2');

export function readRedisConfig(text: string): Required<ConfigTaken> {
  const settings: Record<string, Data> = {};
  const lines: string[] = [];
  const excluded: Record<string, string> = {};
  for (const [index, line] of text
    .split('\n')
    .map((raw) => raw.trim())
    .entries()) {
    if (line === '' || line.startsWith('#')) continue;
    const [, name = '', value = ''] = /^(\S+)\s*(.*)$/s.exec(line) ?? [];
    const directive = unquoted(name).toLowerCase();
    const reason = whyExcluded(EXCLUDED, directive) ?? (URL_WITH_PASSWORD.test(value) ? SECRET : undefined);
    const isDirective = (/\w[-_.]\w/.test(directive) || ONE_WORD.test(directive)) && !COMMAND.test(line);
    // The line is not quoted, because it may hold a password.
    if (!/^[\w.-]+$/.test(directive) || (reason === undefined && !isDirective))
      throw new Error(`line ${index + 1} is not a redis.conf directive`);
    const setting = SETTINGS[directive]?.(unquoted(value));
    if (reason !== undefined) excluded[directive] = reason;
    else if (setting !== undefined) settings[setting[0]] = setting[1];
    else lines.push(`${directive} ${value}`.trim());
  }
  return { settings, lines, left: excluded };
}
