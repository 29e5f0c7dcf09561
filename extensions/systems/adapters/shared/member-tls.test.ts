import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer as createHttps } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer, type Server } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ClientTls, Member } from '../../../../domain/model/system.ts';
import { makeCertificates, whyNoCertificates } from '../../../../harness/clusters/docker/certificates.testkit.ts';
import { alertmanager } from '../alertmanager/alertmanager.ts';
import { redis } from '../redis/redis.ts';

const NODES = 'aaa 127.0.0.1:6379@16379 myself,master - 0 0 1 connected 0-16383';

describe.skipIf(whyNoCertificates() !== undefined)('members that require mutual TLS', () => {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-tls-'));
  const pem = (name: string): string => readFileSync(join(dir, name), 'utf8');
  const servers: Server[] = [];
  let tls: ClientTls;
  beforeAll(async () => {
    await makeCertificates(dir);
    tls = { ca: [pem('ca.pem')], cert: pem('cert.pem'), key: pem('key.pem') };
  });
  afterAll(() => {
    for (const server of servers) server.close();
    rmSync(dir, { recursive: true, force: true });
  });

  /** Starts the server and returns a Member that points to it and has this password. */
  async function memberAt(server: Server, password: string): Promise<Member<never>> {
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as AddressInfo;
    return {
      name: 'n1',
      place: 0,
      address: '127.0.0.1',
      port,
      others: [],
      isBack: true,
      password,
      settings: {} as never,
    };
  }
  const serverOptions = () => ({
    cert: pem('server.pem'),
    key: pem('server-key.pem'),
    ca: pem('ca.pem'),
    requestCert: true,
    rejectUnauthorized: true,
  });

  it('are reachable by the Alertmanager client over HTTPS', async () => {
    const server = createHttps(serverOptions(), (request, response) => {
      const isAuthorized = request.headers.authorization === `Basic ${Buffer.from('ops:secret').toString('base64')}`;
      response
        .writeHead(isAuthorized ? 200 : 401)
        .end('{"cluster":{"peers":[{"name":"x","address":"127.0.0.1:9094"}]}}');
    });
    const member = await memberAt(server, 'ops:secret');
    const client = alertmanager.connect({ ...member, tls });
    expect((await client.view()).members).toEqual({ n1: 'alive' });
    client.close();
    await expect(alertmanager.connect(member).view()).rejects.toThrow();
    await expect(alertmanager.connect({ ...member, tls: { ca: tls.ca } }).view()).rejects.toThrow();
    await expect(alertmanager.connect({ ...member, tls, password: 'ops:other' }).view()).rejects.toThrow('401');
  });

  it('are reachable by the Redis client', async () => {
    const server = createServer(serverOptions(), (socket) => {
      socket.on('error', () => undefined);
      socket.on('data', (bytes) => {
        const isLogin = bytes.toString().includes('AUTH');
        socket.write(isLogin ? '+OK\r\n' : `$${NODES.length}\r\n${NODES}\r\n`);
      });
    });
    const member = await memberAt(server, 'secret');
    const client = redis.connect({ ...member, tls });
    expect((await client.view()).members).toEqual({ n1: 'alive' });
    client.close();
    const wrongCaClient = redis.connect({ ...member, tls: { ...tls, ca: [pem('cert.pem')] } });
    await expect(wrongCaClient.view()).rejects.toThrow(/certificate/);
    wrongCaClient.close();
  });
});
