import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect, createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { type Certificates, certificatesOf } from './run-certificates.ts';

const address = '127.0.0.1';

async function greetingFor(client: Certificates): Promise<string> {
  const options = { ...certificatesOf({ name: 'n1', address }), requestCert: true };
  const server = createServer(options, (socket) => socket.end(`hello ${socket.getPeerCertificate().subject.CN}`));
  onTestFinished(() => void server.close());
  await once(server.listen(0, address), 'listening');
  return text(connect({ ...client, host: address, port: (server.address() as AddressInfo).port }));
}

test('members of a cluster authenticate each other, and a foreign member fails to', async () => {
  expect(await greetingFor(certificatesOf({ name: 'n2', address }))).toBe('hello n2');
  await expect(greetingFor(certificatesOf({ name: 'x', address, isForeign: true }))).rejects.toThrow(/certificate/);
});

test('a certificate has the given names, and is valid at any time', () => {
  const certificate = new X509Certificate(certificatesOf({ name: 'n1', address }, ['server.dc1.consul']).cert);
  expect(certificate.subjectAltName).toBe('IP Address:127.0.0.1, DNS:server.dc1.consul');
  expect(Date.parse(certificate.validFrom)).toBeLessThan(0);
  expect(certificate.validTo).toContain('9999');
});
