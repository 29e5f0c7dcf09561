import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { CommandError } from '../../../../nemesis/linux/shell.ts';
import { engineAt } from './engine.ts';
import { ExecShell } from './exec-shell.ts';

const UPGRADED = 'HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n';

test.concurrent.each(['/exec', '/start', '/json'])('a command fails if %s gets no response', async (path) => {
  const server = createServer(({ url }, response) => {
    if (!url?.includes(path)) response.writeHead(201, { connection: 'close' }).end('{"Id":"e"}');
  });
  server.on('upgrade', ({ url }, socket) => {
    socket
      .on('error', () => undefined)
      .on('end', () => socket.end())
      .resume();
    if (!url?.includes(path)) socket.write(UPGRADED);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const engine = engineAt(`tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, {});
  const running = new ExecShell(engine, engine.getContainer('c'), 1000).run(['true'], '');
  await expect(running).rejects.toThrow(CommandError);
  await expect(running).rejects.toThrow('1 s');
  // The server closes only if the client has left no socket open.
  await once(server.close(), 'close');
});
