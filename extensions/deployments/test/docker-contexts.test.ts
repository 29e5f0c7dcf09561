import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { engineAt, engineHost, probeEngine } from '../../../harness/clusters/docker/engine/engine.ts';
import { dockerRequirements } from '../../../harness/clusters/docker/requirements.ts';
import { startFakeProject } from '../docker/fake-project.testkit.ts';
import { refuseProduction, resolveAttachTarget } from '../subject/attach-target.ts';

const DOCKER_CONFIG = mkdtempSync(join(tmpdir(), 'hearsay-contexts-'));
const server = await startFakeProject('shop', [{ service: 'a' }]);
afterEach(() => void vi.unstubAllEnvs());
afterAll(async () => {
  await server.stop();
  rmSync(DOCKER_CONFIG, { recursive: true });
});

function write(path: string, text: string): void {
  mkdirSync(dirname(join(DOCKER_CONFIG, path)), { recursive: true });
  writeFileSync(join(DOCKER_CONFIG, path), text, { mode: 0o700 });
}
const idOf = (name: string): string => createHash('sha256').update(name).digest('hex');
const createContext = (Name: string, Host: string, SkipTLSVerify = false): void =>
  write(
    `contexts/meta/${idOf(Name)}/meta.json`,
    JSON.stringify({ Name, Endpoints: { docker: { Host, SkipTLSVerify } } }),
  );

createContext('prod', server.host);
createContext('plain', 'tcp://127.0.0.1:1');
write('config.json', '{"currentContext":"prod"}');

it.each([
  [undefined, {}, 'prod'],
  [undefined, { DOCKER_HOST: '', DOCKER_CONTEXT: 'plain' }, 'plain'],
  [undefined, { DOCKER_HOST: 'unix:///a', DOCKER_CONTEXT: 'plain' }, 'unix:///a'],
  [undefined, { DOCKER_CONTEXT: 'default' }, expect.stringMatching(/run\/docker.sock$/)],
  ['unix:///b', { DOCKER_HOST: 'unix:///a' }, 'unix:///b'],
  ['plain', { DOCKER_HOST: 'unix:///a' }, 'plain'],
])('selects the engine for the flag %s and %j', (flag, variables, host) => {
  expect(engineHost(flag, { DOCKER_CONFIG, ...variables })).toEqual(host);
});

it('uses no other engine if the context is missing', async () => {
  const environment = { DOCKER_CONFIG, DOCKER_CONTEXT: 'gone' };
  expect(() => engineHost(undefined, environment)).toThrow('gone');
  expect(await dockerRequirements(environment)).toMatchObject([{ found: false }]);
});

it('takes TLS from the context alone', () => {
  const ca = '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----';
  createContext('secure', 'tcp://127.0.0.1:1');
  write(`contexts/tls/${idOf('secure')}/docker/ca.pem`, ca);
  createContext('unverified', 'tcp://127.0.0.1:1', true);
  const modemOf = (name: string) => engineAt(name, { DOCKER_CONFIG, DOCKER_TLS_VERIFY: '1' }).modem;
  expect(modemOf('plain')).toMatchObject({ protocol: 'http' });
  expect(modemOf('secure')).toMatchObject({ protocol: 'https', ca: [ca], agent: undefined });
  expect(modemOf('unverified')).toMatchObject({ protocol: 'https', agent: { options: { rejectUnauthorized: false } } });
});

it('pins the context of an attached cluster, and checks its name for production', async () => {
  for (const [name, value] of Object.entries({ DOCKER_CONFIG, DOCKER_HOST: '', DOCKER_CONTEXT: '' }))
    vi.stubEnv(name, value);
  const target = await resolveAttachTarget('shop', 'a1', {});
  expect(target.flags).toEqual(['--docker-host', 'prod']);
  expect(() => refuseProduction(target)).toThrow('--yes');
});

it('connects through ssh, and reports its errors', async () => {
  createContext('remote', 'ssh://me@127.0.0.1:1/run/my.sock');
  const engine = () => engineAt('remote', { DOCKER_CONFIG, PATH: DOCKER_CONFIG });
  write('ssh', `#!/bin/sh\necho "$@" > "$0.args"; read request; printf 'HTTP/1.1 200 OK\\r\\n\\r\\n{"Os":"linux"}'`);
  expect(await engine().version()).toEqual({ Os: 'linux' });
  expect(readFileSync(join(DOCKER_CONFIG, 'ssh.args'), 'utf8')).toMatch(
    /^-l me -p 1 .* -- 127.0.0.1 docker .*my.sock'? system dial-stdio/,
  );
  write('ssh', '#!/bin/sh\necho Host key verification failed. >&2; exit 255');
  expect(await probeEngine(engine())).toContain('Host key');
});
