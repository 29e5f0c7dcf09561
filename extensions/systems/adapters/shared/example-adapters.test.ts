/** Tests how the adapters in examples/systems parse their systems' responses. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadSystem } from '../../../../harness/app/systems/load-system.ts';
import { ROOT } from '../../../../harness/clusters/common/context.testkit.ts';

const ETCD_ERROR = 'etcdserver: too many requests';

it.each([
  // The gateway of etcd 3.6 (grpc-gateway 2) has no `error` field.
  ['etcd', '3.4 and 3.5', 2379, { error: ETCD_ERROR, code: 8, message: ETCD_ERROR }, ETCD_ERROR],
  ['etcd', '3.6', 2379, { code: 8, message: ETCD_ERROR }, ETCD_ERROR],
  ['rabbitmq', '3.10', 15672, { error: 'not_authorised', reason: 'Login failed' }, 'Login failed'],
])('the adapter passes on the error message of %s %s', async (name, _, port, body, message) => {
  const server = createServer((__, response) => response.writeHead(429).end(JSON.stringify(body)));
  await once(server.listen(port, '127.0.0.9'), 'listening');
  const system = await loadSystem(join(ROOT, 'examples', 'systems', `${name}.mjs`));
  const member = { name: 'n1', place: 0, address: '127.0.0.9', others: [], settings: {}, isBack: false };
  const client = system.connect(member);
  await expect(client.view()).rejects.toThrow(new Error(message));
  client.close();
  server.close();
});
