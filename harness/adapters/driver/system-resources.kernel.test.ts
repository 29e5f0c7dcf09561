/** CPU limits, blocked I/O and full disks for real Redis, in namespaces and in containers. */
// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { parseExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { findCpuControl, groupOf } from '../../../nemesis/linux/cpu.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { until } from '../../clusters/common/context.testkit.ts';
import { TestController } from '../../clusters/common/controller.testkit.ts';
import { leftoversOf, skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';

const TITLE = 'resource faults of a real system';
const control = findCpuControl();
const reason =
  'missing' in control ? control.missing : await whySystemCannotRun('redis-server', 'apt-get install redis-server');

/** On a busy host, a container takes over 5 s to restart. */
const WINDOW = { atMs: 1000, untilMs: 17_000 };
const FAULTS = [
  { type: 'cpu', id: 'cpu', targets: ['n1', 'n5'], share: 0.01, ...WINDOW },
  { type: 'slow', id: 'slow', targets: ['n4'], blockMs: 500, everyMs: 600, ...WINDOW },
  { type: 'disk-full', id: 'disk', targets: ['n6'], ...WINDOW },
  { type: 'kill', id: 'throttled', targets: ['n5'], restart: 'with-state', atMs: 2000, untilMs: 3000 },
  // An empty member cannot create its nodes.conf on a full disk, and exits.
  { type: 'kill', id: 'emptied', targets: ['n6'], restart: 'without-state', atMs: 2000, untilMs: 3000 },
];

describe.skipIf(skipLoudly(TITLE, reason))(TITLE, () => {
  let engine: TestEngine;
  let root = '';
  beforeAll(async () => {
    engine = await startTestEngine();
    root = mkdtempSync(join(tmpdir(), 'hearsay-resources-'));
    const { stdout } = await callCli(
      ...'nemesis --system redis --profile quick --time 20s --rate 100 --seed a --cpu 1% --plan-only'.split(' '),
    );
    writeFileSync(join(root, 'plan.json'), JSON.stringify({ ...JSON.parse(stdout), faults: FAULTS }));
  });
  afterAll(async () => {
    await engine?.stop();
    rmSync(root, { recursive: true, force: true });
  });

  function start(name: string, cluster: string): TestController {
    const host = cluster === 'docker' ? ['--docker-host', engine.host] : [];
    return new TestController(join(root, name), ['--plan', join(root, 'plan.json'), '--cluster', cluster, ...host]);
  }

  async function startAndAwaitFaults(cluster: string): Promise<TestController> {
    const controller = start(`killed-${cluster}`, cluster);
    await until(() => controller.history().includes('"event":"crash"'), 'the faults are active', 120_000);
    return controller;
  }

  it.concurrent.for(['netns', 'docker'])('are counted on %s, and last across restarts', async (cluster, { expect }) => {
    const controller = start(cluster, cluster);
    const { code } = await controller.end();
    expect([0, 2], controller.stderr).toContain(code);
    const lines = readHistoryLines(controller.run);
    const counts = lines.find((line) => line.type === 'effects')?.counts;
    for (const fault of ['slow', 'disk']) expect(counts?.[fault]?.[1], fault).toBeGreaterThan(0);
    // A fast machine may stay below the quota, but the kernel counts periods only under one.
    expect(counts?.cpu?.[0]).toBeGreaterThan(0);
    expect(counts?.cpu?.[2]).toBeGreaterThan(0);
    const events = lines.filter((line) => line.type === 'member').filter(({ member }) => member === 'n6');
    const exit = events.findIndex((line) => parseExitReason(line.reason).cause === 'disk');
    expect(exit).toBeGreaterThan(0);
    expect(events.slice(exit).map(({ event }) => event)).toContain('up');
    const { properties } = JSON.parse(readFileSync(join(controller.run, 'verdict.json'), 'utf8')) as RunVerdict;
    const valid = properties.filter(({ verdict }) => verdict === 'valid').map(({ name }) => name);
    expect(valid).toEqual(expect.arrayContaining(['fault-effect', 'no-crash']));
    if (cluster === 'docker') expect(await leftoversOf(engine.host)).toEqual([]);
  });

  it.concurrent('leave no cgroup or mount if the controller is killed', async ({ expect }) => {
    if ('missing' in control) throw new Error(control.missing);
    const controller = await startAndAwaitFaults('netns');
    const pid = /^(\d+):M /m.exec(readFileSync(join(controller.run, 'members', 'n1.log'), 'utf8'))?.[1];
    const cgroup = join(control.root, groupOf(control, readFileSync(`/proc/${pid}/cgroup`, 'utf8')));
    expect([existsSync(cgroup), cgroup]).toEqual([true, expect.stringMatching(/hearsay-.*-n1$/)]);
    expect(readFileSync('/proc/mounts', 'utf8')).not.toMatch(/hearsay-\d+-\w+\/state/);
    await controller.signalGroup('SIGKILL');
    await controller.end();
    await until(() => !existsSync(cgroup), 'the cgroup is gone');
  });

  it('leave no container or volume if the controller is killed', async () => {
    const controller = await startAndAwaitFaults('docker');
    await controller.signalGroup('SIGKILL');
    await controller.end();
    await until(async () => (await leftoversOf(engine.host)).length === 0, 'the engine is clean');
  });
});
