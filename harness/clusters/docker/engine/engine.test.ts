import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { UserError } from '../../../../util/errors.ts';
import { thrownBy } from '../../../cli/wording.testkit.ts';
import { engineAt, reasonOf } from './engine.ts';
import { tlsHint } from './engine-tls.ts';

const modemOf = (engine: Docker): Record<string, unknown> => engine.modem as unknown as Record<string, unknown>;
const CERTIFICATE = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';

describe('the connection to an engine', () => {
  let dir = '';
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'hearsay-engine-at-'));
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    rmSync(dir, { recursive: true, force: true });
  });
  const writeCertificates = (...names: string[]) => {
    for (const name of names) writeFileSync(join(dir, name), CERTIFICATE);
  };
  const tls = () => ({ DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: dir });

  it('uses the requested address, regardless of DOCKER_HOST', () => {
    vi.stubEnv('DOCKER_HOST', 'tcp://192.0.2.1:2376');
    expect(modemOf(engineAt('unix:///run/a.sock'))).toMatchObject({ socketPath: '/run/a.sock', host: undefined });
    expect(modemOf(engineAt('tcp://127.0.0.1', {}))).toMatchObject({ host: '127.0.0.1', port: 2375, protocol: 'http' });
  });

  it('uses TLS with the certificates in DOCKER_CERT_PATH', () => {
    writeCertificates('cert.pem', 'key.pem');
    writeFileSync(join(dir, 'ca.pem'), CERTIFICATE + CERTIFICATE);
    const found = modemOf(engineAt('tcp://127.0.0.1', tls()));
    expect(found).toMatchObject({ protocol: 'https', port: 2376, cert: CERTIFICATE, key: CERTIFICATE });
    expect(found.ca).toHaveLength(2);
    const certPathOnly = { DOCKER_CERT_PATH: dir };
    expect(modemOf(engineAt('https://127.0.0.1:99', certPathOnly))).toMatchObject({ protocol: 'https', port: 99 });
    expect(modemOf(engineAt('tcp://127.0.0.1', certPathOnly))).toMatchObject({ protocol: 'http' });
  });

  it('works without a client certificate, but refuses an incomplete one', () => {
    writeCertificates('ca.pem');
    expect(modemOf(engineAt('tcp://127.0.0.1', tls()))).toMatchObject({ protocol: 'https', cert: undefined });
    writeCertificates('cert.pem');
    expect(thrownBy(() => engineAt('tcp://127.0.0.1', tls()))).toMatchInlineSnapshot(
      `"UserError: found cert.pem for the Docker engine, but no key.pem (given: <path>); put both in that directory"`,
    );
    writeCertificates('key.pem');
    writeFileSync(join(dir, 'ca.pem'), 'none');
    expect(() => engineAt('tcp://127.0.0.1', tls())).toThrow(UserError);
    expect(
      thrownBy(() => engineAt('tcp://127.0.0.1', { ...tls(), DOCKER_CERT_PATH: join(dir, 'none') })),
    ).toMatchInlineSnapshot(
      `"UserError: DOCKER_CERT_PATH is not a directory (given: <path>); set it to the directory with ca.pem, cert.pem and key.pem"`,
    );
  });
});

it('reports why a handshake failed, and how to fix it', () => {
  const reason = (code: string) => reasonOf(Object.assign(new Error('routines:...:alert'), { code }));
  expect(reason('ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED')).toMatchInlineSnapshot(
    `"it requires a trusted client certificate"`,
  );
  expect(reason('CERT_HAS_EXPIRED')).toMatchInlineSnapshot(`"its certificate has expired"`);
  expect(tlsHint(reason('CERT_HAS_EXPIRED'))).toContain('DOCKER_CERT_PATH');
  expect(tlsHint(reason('ERR_SSL_WRONG_VERSION_NUMBER'))).toContain('unset DOCKER_TLS_VERIFY');
  expect(tlsHint(reason('ECONNREFUSED'))).toBeUndefined();
});
