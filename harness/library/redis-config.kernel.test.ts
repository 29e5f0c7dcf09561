/** Real Redis members with TLS, ACL users and renamed commands. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCluster } from '@redis/client';
import { afterAll, describe, expect, it } from 'vitest';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { hasProgram } from '../clusters/requirements.ts';
import { startCluster } from './index.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-redis-config-'));
afterAll(() => rmSync(root, { recursive: true }));

function start(text: string) {
  const directory = mkdtempSync(join(root, 'run-'));
  const config = join(directory, 'redis.conf');
  writeFileSync(config, `repl-diskless-sync-delay 0\n${text}`);
  return startCluster({ system: 'redis', members: 4, profile: 'quick', config, out: join(directory, 'out') });
}

const HARDENED = `
port 0
tls-port 7000
tls-cluster yes
tls-replication yes
tls-protocols TLSv1.2
tls-ciphers ECDHE-RSA-AES256-GCM-SHA384
user default off
user replica on >hunter2 +psync +replconf +ping
masteruser replica
masterauth hunter2
rename-command CONFIG ""
cluster-announce-hostname localhost
cluster-preferred-endpoint-type hostname
maxmemory 1gb`;

describe.skipIf(!hasProgram(process.env, 'redis-server')).concurrent('a redis.conf', () => {
  it("with mutual TLS and users serves the test's client, takes faults, and is read back", async ({ expect }) => {
    await using cluster = await start(HARDENED);
    const { username = '', password = '', tls } = cluster.members[0] ?? {};
    const client = createCluster({
      rootNodes: cluster.members.map(({ host, port }) => ({ url: `rediss://${host}:${port}` })),
      nodeAddressMap: cluster.addressMap,
      defaults: { username, password, socket: { tls: true, ...tls } },
    });
    await client.on('error', () => undefined).connect();
    for (const key of ['a', 'b', 'c']) expect(await client.set(key, '1')).toBe('OK');
    await expect(client.sendCommand('a', false, ['CONFIG', 'GET', 'port'])).rejects.toThrow('unknown command');
    await cluster.partition('n4');
    await expect
      .poll(() => client.sendCommand('a', false, ['CLUSTER', 'NODES']), { timeout: 60_000 })
      .toContain('fail');
    client.destroy();
    const { folder, metrics } = await cluster.end();
    expect(metrics.bytes_per_member_second.mean).toBeGreaterThan(0);
    const { configReadBack }: RunVerdict = JSON.parse(readFileSync(join(folder, 'verdict.json'), 'utf8'));
    expect(configReadBack).toMatchObject({ members: 4, unreported: ['user', 'rename-command'], differences: [] });
  });

  it.each([
    ['requirepass a\nmasterauth b', 'masterauth'],
    ['user r on >a +ping +replconf\nmasteruser r\nmasterauth a', '+psync'],
    ['no-such-failover yes', "'no-such-failover yes': Bad directive"],
  ])('with %j is refused with the cause', async (text, cause) => {
    await expect(start(text)).rejects.toThrow(cause);
  });
});
