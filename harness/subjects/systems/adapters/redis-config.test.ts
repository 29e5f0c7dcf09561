import { expect, it } from 'vitest';
import { redis } from './redis.ts';
import { readRedisConfig } from './redis-config.ts';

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

it('extracts settings and pass-through directives, excluding passwords, addresses and external files', () => {
  const { settings, lines, left } = readRedisConfig(TEXT);
  expect(settings).toEqual({ nodeTimeoutMs: '5000', appendOnly: true });
  expect(lines).toEqual([
    'maxmemory 100mb',
    'save 900 1',
    'save 300 10',
    'lazyfree-lazy-user-del yes',
    'notify-keyspace-events ""',
  ]);
  expect(Object.keys(left)).toEqual([
    'bind',
    'port',
    'requirepass',
    'user',
    'primaryuser',
    'primaryauth',
    'replica-announce-ip',
    'cluster-announce-ip',
    'tls-key-file',
    'include',
    'loadmodule',
  ]);
  expect(readRedisConfig(lines.join('\n'))).toEqual({ settings: {}, lines, left: {} });
});

it.each([
  '{ "bind": "x" }',
  '"req"uirepass x',
  'redis-server --requirepass hunter2',
  'docker-entrypoint.sh --requirepass hunter2',
  'export REDIS_PASSWORD=hunter2',
  'REDIS_PASSWORD=hunter2',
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
