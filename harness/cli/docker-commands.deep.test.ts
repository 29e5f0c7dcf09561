/** Error messages of the `docker` backend, `hearsay image` and `hearsay clean`: one line each, with the reason. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { callCli } from './call-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const MISSING_SOCKET = 'unix:///no/such/docker.sock';

it.each([
  ['tune', '--kill', 'n1', '--try', 'redis.nodeTimeoutMs=5000'],
  ['replay', 'corpus/systems/redis-slotless-masters.json'],
])('%s uses Docker for a system given with --image', async (...argv) => {
  vi.stubEnv('DOCKER_HOST', MISSING_SOCKET);
  const { code, stderr } = await callCli(...argv, '--system', 'redis', '--image', 'valkey/valkey:9');
  vi.unstubAllEnvs();
  expect(code).toBe(69);
  expect(errorLine(stderr)).toMatchSnapshot();
});

describe('without an engine', () => {
  it.each([
    [['image', '--docker-host', MISSING_SOCKET], 69, []],
    [['clean', '--docker-host', MISSING_SOCKET], 69, []],
    [['nemesis', '--cluster', 'docker', '--docker-host', MISSING_SOCKET], 69, []],
    [['image', '--docker-host', 'docker.sock'], 64, []],
    [['clean', '--docker-host', MISSING_SOCKET, '--docker-host', MISSING_SOCKET], 64, []],
    [['clean', '--run-id', '../x'], 64, ['--run-id']],
    [['clean', '--run-id', 'deadbeef', '--all'], 64, ['--all', '--run-id']],
    [['nemesis', '--docker-host', MISSING_SOCKET], 64, ['--docker-host', '--cluster docker']],
    [['nemesis', '--cluster', 'docker', '--members', '61'], 64, []],
  ] as const)('%j exits with %d', async (argv, code, message) => {
    const out = mkdtempSync(join(tmpdir(), 'hearsay-docker-cli-'));
    const result = await callCli(...argv, ...(argv[0] === 'nemesis' ? ['--out', join(out, 'run')] : []));
    rmSync(out, { recursive: true, force: true });
    expect(result.code).toBe(code);
    // The error may be preceded by the run's description.
    const lines = result.stderr.split('\n').filter((line) => line.startsWith('hearsay: '));
    expect(lines).toHaveLength(1);
    for (const name of message) expect(lines[0]).toContain(name);
    expect(errorLine(result.stderr)).toMatchSnapshot();
  });
});
