import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { tarantool, tarantoolBounds } from './tarantool.ts';

const settings = settingsOf(tarantool.settings, 'default');
const member = {
  name: 'n1',
  place: 0,
  address: '127.0.0.4',
  others: [{ name: 'n2', address: '127.0.0.5' }],
  settings,
  isBack: false,
};

it('derives stable identities for a member and its seeds from their addresses', () => {
  const { files = {} } = tarantool.command(member);
  const other = { uri: '127.0.0.5:3301', uuid: '00000000-0000-4000-8000-00007f000005' };
  expect(JSON.parse(files['member.json'] ?? '')).toMatchObject({
    swim: { uri: '127.0.0.4:3301', heartbeat_rate: 1, ack_timeout: 30, gc_mode: 'on' },
    seeds: [other],
  });
});

it('reads the member table by address, with incarnations, and rejects a member outside the plan', async () => {
  const table = [
    { uri: '127.0.0.4:3301', status: 'alive', incarnation: 7 },
    { uri: '127.0.0.5:3301', status: 'suspected', incarnation: 5 },
  ];
  const server = createServer((_, response) => response.end(JSON.stringify(table))).listen(8080, member.address);
  await once(server, 'listening');
  const client = tarantool.connect(member);
  const observation = await client.view();
  expect(observation.members).toEqual({ n1: 'alive', n2: 'suspect' });
  expect(observation.incarnations).toEqual({ n1: 7, n2: 5 });
  table.push({ uri: '127.0.0.9:3301', status: 'alive', incarnation: 1 });
  await expect(client.view()).rejects.toThrowErrorMatchingInlineSnapshot(
    `[Error: tarantool lists 127.0.0.9:3301 as alive]`,
  );
  client.close();
  server.close();
});

it('the detection bound at default settings fits into the default run duration', () => {
  const conditions = { n: 6, livesLost: [], schedulingMs: 50 } as unknown as Conditions;
  expect(tarantoolBounds(settings, conditions).detectionMs).toBeLessThan(0.6 * tarantool.usualTimeMs - 1500);
});
