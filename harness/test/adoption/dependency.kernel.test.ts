/** A service whose members find each other through Redis, with a token that is made for each cluster. */
// @module-tag slow
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { EXIT } from '../../../util/exit-codes.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { useNemesis } from './adoption.testkit.ts';

const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));
const hasRedis = hasProgram(process.env, 'redis-server');
const nemesis = useNemesis();
const run = (...flags: string[]) => nemesis('registry-adapter.mjs', ...flags);
const logOf = (out: string, name: string): string => readFileSync(join(out, 'members', `${name}.log`), 'utf8');

async function expectPrepared(...flags: string[]): Promise<void> {
  // A member exits if the partition also cuts it off from Redis.
  const { code, output, out, lines } = await run('--partition', '--byzantine', 'n1:twin', ...flags);
  expect(code, output).toBe(EXIT.ok);
  expect(logOf(out, 'n1-twin')).toMatch(/^starts: \+\+, with \[masked:token\]\nregistered/);
  expect(logOf(out, 'redis')).toContain('Ready to accept connections');
  expect(JSON.stringify(lines())).not.toContain('"redis"');
  for (const file of readdirSync(out, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()))
    expect(readFileSync(join(file.parentPath, file.name), 'utf8'), file.name).not.toContain('canary-');
}

describe.skipIf(skipReason !== undefined || !hasRedis)('a dependency', () => {
  it('serves members and twins through a partition, and the token is not stored', () => expectPrepared());

  it.skipIf(skipLoudly('a dependency in a container'))('runs in a container', async () => {
    const server = await startTestEngine();
    onTestFinished(() => server.stop());
    await expectPrepared('--cluster', 'docker', '--docker-host', server.host, '--time', '20s');
    expect(await engineAt(server.host).listContainers({ all: true })).toEqual([]);
  });

  it('is named if it does not start', async () => {
    const { code, output } = await run('--set', 'registry.redisFlag=nonsense');
    expect(code, output).toBe(EXIT.unavailable);
    expect(output).toMatch(/dependency redis .*nonsense/);
  });

  it('is named, and keeps its log, if it exits during the run', async () => {
    const { code, output, out } = await run('--operator', 'stop-redis at n1', '--time', '5s');
    expect(code, output).toBe(EXIT.unavailable);
    expect(output).toContain('dependency redis');
    expect(logOf(out, 'redis')).toContain('shutdown');
  });
});
