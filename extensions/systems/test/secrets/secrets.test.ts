import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  type Files,
  type SystemName,
  writeFiles,
} from '../../../../harness/app/systems/config/server-flags/read-config.testkit.ts';
import { callCli } from '../../../../harness/cli/call-cli.testkit.ts';
import { RedisConnections } from '../../adapters/redis/redis-connections.ts';
import { formatsOf, markersIn, PLANTED } from './places.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-secrets-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

async function plan(system: string, files: Files) {
  const path = writeFiles(mkdtempSync(join(root, 'case-')), files);
  const { code, stdout, stderr } = await callCli('nemesis', '--system', system, '--config', path, '--plan-only');
  return { code, stderr, found: markersIn(stdout + stderr) };
}

describe.each(Object.keys(PLANTED) as SystemName[])('no secret of %s is in the plan or a message', (system) => {
  it.each(Object.entries(formatsOf(system)))('from a %s', async (_, files) => {
    const { code, stderr, found } = await plan(system, files);
    expect([code, found], stderr).toEqual([0, []]);
    expect(stderr).not.toContain('not found');
  });

  it.each([
    ...PLANTED[system].malformed,
    'services:\n  a: [zq7xj9compose',
    'apiVersion: v1\nkind: Pod\na: "zq7xj9manifest',
  ])('from %j', async (file) => {
    const { code, stderr, found } = await plan(system, { file });
    expect(found, stderr).toEqual([]);
    expect([0, 64]).toContain(code);
  });
});

it('does not repeat a password that Redis quotes because AUTH is disabled', async () => {
  const password = 'zq7xj9password';
  const reply = `-ERR unknown command 'AUTH', with args beginning with: '${password}' \r\n`;
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => socket.write(reply)));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const sent = new RedisConnections(() => ({ password })).send(`127.0.0.1:${(server.address() as AddressInfo).port}`, [
    'PING',
  ]);
  await expect(sent).rejects.toThrow(/'AUTH'$/);
});

it('finds a marker that is an ordinary value, and none of an ACL file', async () => {
  const files = { file: 'dbfilename zq7xj9control\naclfile users.acl', 'users.acl': 'user a on >zq7xj9acl +@all' };
  expect((await plan('redis', files)).found).toEqual(['zq7xj9control']);
  expect(markersIn(`base64,${btoa('<svg>zq7xj9chart</svg>')}`)).toEqual(['zq7xj9chart']);
});
