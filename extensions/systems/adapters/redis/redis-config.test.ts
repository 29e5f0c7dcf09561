import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { NO_EFFECT, REPLACED, SET_BY_HEARSAY } from '../../../../harness/adapters/config-rules.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { redis } from './redis.ts';
import type { RedisSettings } from './redis-claims.ts';
import { readRedisConfig } from './redis-config.ts';
import { readBackRedisConfig } from './redis-read-back.ts';
import { RedisConf } from './redis-syntax.ts';

const TEXT = `
# requirepass commented
BIND 10.0.0.1
port 7000
"requirepass" "hunter2"
user ops on >hunter2 ~* +@all
primaryuser ops
primaryauth hunter2
replica-announce-ip 10.0.0.1
cluster-announce-ip 10.0.0.1
tls-key-file /etc/redis.key
Cluster-Node-Timeout "5000"
appendonly Yes
  MaxMemory 100mb
save 900 1
save 300 10
lazyfree-lazy-user-del yes
notify-keyspace-events ""
include /etc/redis/common.conf
loadmodule /tmp/x.so
`;

const filesOf = (files: Record<string, string>) => ({ read: (path: string) => files[path] });

/** Also checks that a stored plan may hold the lines, and that they have no secret. */
function read(text: string, files: Record<string, string> = {}) {
  const config = readRedisConfig(text, filesOf(files));
  expect(readRedisConfig(config.lines.join('\n')).lines).toEqual(config.lines);
  expect(JSON.stringify(config)).not.toMatch(/hunter|10\.0\.0\.1|\/etc/);
  const settings = settingsOf<RedisSettings>(redis.settings, 'default');
  const member = {
    name: 'n1',
    place: 0,
    address: '198.18.0.2',
    others: [],
    settings,
    isBack: false,
    config: config.lines,
  };
  const caveats = Object.keys(config.left).filter(
    (key) => ![NO_EFFECT, REPLACED, SET_BY_HEARSAY].includes(config.left[key] ?? ''),
  );
  return { ...config, member, caveats, conf: new RedisConf(redis.command(member).files?.['redis.conf']?.split('\n')) };
}

it('applies or replaces every directive, or names it in a caveat', () => {
  const { settings, lines, caveats, conf } = read(TEXT);
  expect(settings).toEqual({ nodeTimeoutMs: '5000', appendOnly: true });
  expect(lines).toEqual([
    'requirepass password-1',
    'user ops on >password-1 ~* +@all',
    'primaryuser ops',
    'primaryauth password-1',
    'cluster-announce-ip <address>',
    'maxmemory 100mb',
    'save 900 1',
    'save 300 10',
    'lazyfree-lazy-user-del yes',
    'notify-keyspace-events ""',
  ]);
  expect(caveats).toEqual(['include', 'loadmodule']);
  expect(conf.all('cluster-announce-ip')).toEqual([['198.18.0.2']]);
});

it('keeps exactly those passwords equal that were, however they are written', () => {
  const hash = createHash('sha256').update("hunter' 2").digest('hex');
  const text = `requirepass "hunter'\\x202"\nmasterauth 'hunter\\' 2'\nuser a on #${hash} >hunter3 >"hunter' 2" <hunter3`;
  expect(read(text).lines).toEqual([
    'requirepass password-1',
    'masterauth password-1',
    'user a on >password-1 >password-2 >password-1 <password-2',
  ]);
});

it.each([
  ['requirepass hunter2', ['masterauth'], 'hearsay'],
  ['user default off nopass', ['masterauth'], 'hearsay'],
  ['masterauth hunter2', ['requirepass'], 'hearsay'],
  ['aclfile /etc/x\nmasteruser r\nmasterauth hunter2', ['aclfile', 'user'], 'hearsay'],
  ['requirepass hunter2\nmasterauth hunter3', [], 'password-1'],
  ['requirepass ""\nuser a on >hunter2', [], undefined],
  ['user a on >{{ hunter2 }}\nuser b on', ['user'], undefined],
  ['loadmodule /etc/x.so\nsearch.threads 2', ['loadmodule', 'search.threads'], undefined],
  ['cluster-enabled no\nslaveof 10.0.0.1 1', ['cluster-enabled', 'slaveof'], undefined],
  ['later-token hunter2\ntls-auth-clients optional\ntls-key-file-pass hunter2', ['later-token'], undefined],
])('%j has the caveats %j', (text, expected, password) => {
  const { caveats, conf } = read(text);
  expect([caveats, conf.get('masterauth')]).toEqual([expected, password]);
});

it.each([
  ['port 0\ntls-port 7000\ntls-cluster yes\ntls-replication yes', ['0', '6379'], []],
  ['tls-cluster yes\ntls-replication yes', ['6380', '6379'], []],
  ['port 7000\ntls-port 7001', ['6379', '6380'], []],
  ['port 0\ntls-port 7000', ['0', '6379'], ['tls-cluster', 'tls-replication']],
  ['tls-port 7000\ntls-replication yes', ['6380', '6379'], ['tls-cluster']],
  ['tls-port 7000\ntls-replication yes\ncluster-enabled yes', ['6379', '6380'], []],
  ['port 0\ntls-port 0', ['6379', undefined], []],
])('%j gets the plain and TLS ports %j', (text, ports, expected) => {
  const { conf, caveats, member } = read(text);
  expect([conf.get('port'), conf.get('tls-port'), caveats]).toEqual([...ports, expected]);
  expect(redis.clientAccess?.(member).tls !== undefined).toBe(ports[1] === '6379');
});

it('hides the names of renamed commands, and keeps those that hearsay needs', () => {
  expect(read('rename-command CONFIG ""\nrename-command KEYS \'\'\nrename-command DEBUG hunter2').lines).toEqual([
    'rename-command CONFIG renamed-config',
    'rename-command KEYS ""',
    'rename-command DEBUG renamed-debug',
  ]);
});

it('reads included files in place, and the ACL file', () => {
  const files = {
    '/etc/a': 'hz 2\r\naclfile /etc/acl',
    '/etc/acl': 'user a on >hunter"2 (+get ~a)\r\n',
    loop: 'include loop',
  };
  const { lines, caveats } = read('hz 1\ninclude "/etc/a"\nhz 3', files);
  expect(lines).toEqual([
    'hz 1',
    'hz 2',
    'hz 3',
    'user a on >password-1 (+get ~a)',
    'user default on nopass ~* &* +@all',
  ]);
  expect(caveats).toEqual([]);
  expect(() => read('include loop', files)).toThrow('includes itself');
});

it.each([
  ['maxmemory 1GB', '1073741824', '1000000000'],
  ['maxmemory 9223372036854775807', '9223372036854775807', '9223372036854775806'],
  ['save 1 1\nsave ""\nsave 2 2\nsave "3 3"', '2 2 3 3', '3 3'],
  ['notify-keyspace-events Ex', 'xE', 'xe'],
  ['replica-priority 1\nslave-priority 2', '2', '1'],
  ['client-output-buffer-limit replica 1kb 0 0', 'normal 0 0 0 slave 1024 0 0', 'normal 1024 0 0 slave 0 0 0'],
])('reads %j back as %j, but not as %j', async (text, same, other) => {
  const isEqual = async (reported: string) => {
    const [first] = Object.values(await readBackRedisConfig(read(text).member, async () => reported));
    return first?.configured === first?.effective;
  };
  expect([await isEqual(same), await isEqual(other)]).toEqual([true, false]);
});

it.each([
  '{ "bind": "x" }',
  '"req"uirepass x',
  'redis-server --requirepass hunter2',
  'docker-entrypoint.sh --requirepass hunter2',
  'export REDIS_PASSWORD=hunter2',
  'REDIS_PASSWORD=hunter2',
  'requirepass "hunter2',
  'ENV REDIS_PASSWORD hunter2',
  'stats auth admin:hunter2',
])('rejects %j without quoting it', (line) => {
  expect(() => readRedisConfig(`hz 10\n${line}`)).toThrow(/^line 2 (?!.*hunter2)/);
});

it("puts imported lines first in a member's file, so that hearsay's settings take precedence", () => {
  const settings = { nodeTimeoutMs: 2000, replicas: 1, spareMasters: 0, appendOnly: false };
  const member = {
    name: 'n1',
    place: 0,
    address: '198.18.0.2',
    others: [],
    settings,
    isBack: false,
    config: ['maxmemory 1gb'],
  };
  const text = redis.command(member).files?.['redis.conf'];
  expect(text).toMatch(/^maxmemory 1gb\nport 6379\n/);
  expect(text).toContain('cluster-node-timeout 2000\n');
});
