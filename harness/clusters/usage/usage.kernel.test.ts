/** The usage in a history agrees with /proc and with the engine's statistics, across a restart. */
// @module-tag slow
import { createInterface } from 'node:readline';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { engineAt } from '../docker/engine/engine.ts';
import { ROLE_LABEL } from '../docker/engine/labels.ts';
import { AS_IF_REMOTE, skipLoudly, startTestEngine, type TestEngine } from '../docker/engine.testkit.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { addReading, expectUsage, type Readings } from './usage.testkit.ts';

const lacksNetns = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));

it.runIf(process.platform === 'linux')('local', () => expectUsage('protocol', ['--cluster', 'local']));

it.skipIf(lacksNetns)('netns', () => expectUsage('system', ['--cluster', 'netns']));

describe.skipIf(skipLoudly('usage of containers'))('docker', () => {
  let server: TestEngine;
  beforeAll(async () => {
    server = await startTestEngine();
  });
  afterAll(() => server?.stop());

  it.for([
    ['directly', []],
    ['through helpers', AS_IF_REMOTE],
  ] as const)('%s', async ([, prefix]) => {
    const stats: Readings = new Map();
    const followed = new Set<string>();
    const timer = setInterval(
      () => void followStats(engineAt(server.host), followed, stats).catch(() => undefined),
      500,
    );
    const flags = ['--cluster', 'docker', '--docker-host', server.host];
    await expectUsage('system', flags, { prefix, stats }).finally(() => clearInterval(timer));
  });
});

/** Subscribes to the stream that `docker stats` shows, for each new member. */
async function followStats(engine: Docker, followed: Set<string>, readings: Readings): Promise<void> {
  for (const { Id: id, Names: names } of await engine.listContainers({
    filters: { label: [`${ROLE_LABEL}=member`] },
  })) {
    if (followed.has(id)) continue;
    followed.add(id);
    const member = /-(n\d)-/.exec(names[0] ?? '')?.[1] ?? '';
    const lines = createInterface({ input: await engine.getContainer(id).stats({ stream: true }) });
    lines.on('error', () => undefined);
    lines.on('line', (line) => {
      const { read, cpu_stats: cpu, memory_stats: memory } = JSON.parse(line) as Docker.ContainerStats;
      if (!memory.usage) return;
      const memoryBytes = memory.usage - (memory.stats.total_inactive_file ?? memory.stats.inactive_file);
      addReading(readings, member, id, { atMs: Date.parse(read), cpuMs: cpu.cpu_usage.total_usage / 1e6, memoryBytes });
    });
  }
}
