/**
 * A hardened Redis Cluster on loopback: CONFIG is disabled, the default user is off, and members announce `localhost`.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { toAdapterMember } from '../../../../harness/adapters/adapter-member.ts';
import { checkClients } from '../../../../harness/adapters/driver/client-check.ts';
import { ProbeKeys } from '../../../../harness/adapters/driver/probe-keys.ts';
import { callCliWithEnv } from '../../../../harness/cli/call-cli.testkit.ts';
import { hasProgram } from '../../../../harness/clusters/requirements.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { pollUntil, succeeds } from '../shared/poll-until.ts';
import { redis } from './redis.ts';

const members = [1, 2, 3].map((last) => ({
  name: `n${last}`,
  address: `127.87.${process.pid % 250}.${last}`,
  port: 6379,
}));
const FLAGS = [
  '--cluster-enabled yes --cluster-node-timeout 60000 --protected-mode no --rename-command CONFIG hidden',
  '--cluster-announce-hostname localhost --cluster-preferred-endpoint-type hostname --user default off',
  '--user admin on >made-up ~* +@all --user ops on >made-up ~hearsay-* +cluster|nodes +get +set +del',
].flatMap((flags) => flags.split(' '));

const membersFor = (username: string) =>
  members.map(({ name }) => ({
    ...toAdapterMember({ members }, name, {}, { username, password: 'made-up' }),
    settings: settingsOf(redis.settings, 'default'),
  }));

it.skipIf(process.platform !== 'linux' || !hasProgram(process.env, 'redis-server'))(
  'serves a restricted user, and names the setting that it hides',
  async () => {
    for (const { address } of members) {
      const cwd = mkdtempSync(join(tmpdir(), 'hearsay-redis-'));
      const server = execa(redis.program, ['--bind', address, '--bind-source-addr', address, ...FLAGS], {
        cwd,
        reject: false,
      });
      onTestFinished(async () => {
        server.kill('SIGKILL');
        await server;
        rmSync(cwd, { recursive: true });
      });
    }
    const clients = new Map(membersFor('ops').map((member) => [member.name, redis.connect(member)]));
    for (const client of clients.values()) {
      onTestFinished(() => client.close());
      await pollUntil('a member does not respond', 30_000, () => succeeds(client.view()));
    }
    await redis.form?.(membersFor('admin'));
    const keys = { keyPrefix: 'hearsay-', probeKeys: new ProbeKeys('hearsay-') };
    expect(await checkClients(clients, { mayWrite: true, isAttached: true, isCustomAdapter: false, ...keys })).toEqual(
      [],
    );

    const argv = [
      'watch',
      '--system',
      'redis',
      '--addresses',
      members.map(({ address }) => address).join(),
      '--for',
      '3s',
    ];
    const [named, unnamed] = await Promise.all([
      callCliWithEnv({ HEARSAY_USERNAME: 'ops', HEARSAY_PASSWORD: 'made-up' }, ...argv),
      callCliWithEnv({ HEARSAY_PASSWORD: 'made-up' }, ...argv),
    ]);
    expect(named).toMatchObject({ code: 0, stdout: expect.stringContaining('redis.nodeTimeoutMs=') });
    expect(unnamed).toMatchObject({ code: 69, stdout: expect.stringContaining('HEARSAY_USERNAME') });
  },
);
