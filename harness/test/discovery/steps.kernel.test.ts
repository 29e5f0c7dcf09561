/** Groups, dependencies and ports as the targets of steps, on each backend that has them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, type TestContext, vi } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { createProject } from '../../app/subjects/project.testkit.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { engineAt } from '../../clusters/docker/engine/engine.ts';
import { skipLoudly, startTestEngine, type TestEngine } from '../../clusters/docker/engine.testkit.ts';
import { ensureImage } from '../../clusters/docker/image/image.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { capacity, run } from '../../library/client.ts';
import type { RunOptions, Step } from '../../library/types.ts';
import { adapterAt, expectViolated } from './discovery.testkit.ts';

const SLOW = { tags: ['slow'] };

async function runSteps(context: TestContext, options: RunOptions, ...steps: Step[]) {
  const out = join(createProject(context), 'run');
  await run({ ...options, steps, seed: 1, out });
  const read = (file: string): string => readFileSync(join(out, file), 'utf8');
  return { verdict: JSON.parse(read('verdict.json')) as RunVerdict, lines: readHistoryLines(out), read };
}

/** Returns who marked whom dead while the fault was active, as in `n1>n2`. */
function marksDuring(lines: readonly HistoryLine[], fault: string): string[] {
  const [from = 0, until = 0] = lines.flatMap((line) =>
    line.type === 'fault' && line.fault === fault ? line.time : [],
  );
  const marks = lines.flatMap((line) =>
    line.type === 'observe' && line.kind === 'status' && line.status === 'dead' && line.time > from && line.time < until
      ? `${line.member}>${line.subject}`
      : [],
  );
  return [...new Set(marks)].sort();
}

const ALL_OF_N1 = ['n1>n2', 'n1>n3', 'n2>n1', 'n3>n1'];

function testSteps(backend: () => RunOptions, options: { tags?: string[] } = {}): void {
  it('a partition of one port cuts gossip while replication flows, and the reverse', options, async (context) => {
    const cluster = { ...backend(), system: adapterAt('adapter'), members: 3, workload: 'register' };
    const { verdict, lines } = await runSteps(
      context,
      cluster,
      { partition: 'n1', port: 7000, for: '4s' },
      'check',
      { loss: '100%', at: 'n1', port: [7001, 9], for: '4s' },
      'check',
    );
    expectViolated(verdict);
    expect([marksDuring(lines, 'partition-1'), marksDuring(lines, 'loss-1')]).toEqual([ALL_OF_N1, []]);
    const slowest = (fault: string) => (verdict.metrics[`during:${fault}/write_all_ms`] as { max: number }).max;
    expect(slowest('partition')).toBeLessThan(slowest('loss') / 2);
  });

  it('a port that carries nothing leaves the run unknown', SLOW, async (context) => {
    const { verdict } = await runSteps(
      context,
      { ...backend(), system: adapterAt('adapter'), members: 3 },
      { partition: 'n1', port: 7946, for: '2s' },
    );
    expect(verdict.properties).toContainEqual(expect.objectContaining({ name: 'fault-effect', verdict: 'unknown' }));
  });

  it('a dependency is crashed, paused, slowed and cut off from one member', options, async (context) => {
    const { verdict, lines, read } = await runSteps(
      context,
      { ...backend(), system: adapterAt('database') },
      ...[
        { kill: 'database' },
        { pause: 'database' },
        { delay: '100ms', at: 'database' },
        { partition: { between: ['database', 'n1'] as const } },
      ].flatMap((fault): Step[] => [{ ...fault, for: '3s' }, 'check']),
    );
    expectViolated(verdict);
    const marks = ['kill-1', 'pause-1', 'delay-1', 'partition-1'].map((fault) => marksDuring(lines, fault));
    expect(marks.map(({ length }) => length)).toEqual([6, 6, 0, 4]);
    expect(marks[3]).toEqual(ALL_OF_N1);
    expect(read('members/database.log').match(/database starts/g)).toHaveLength(2);
  });

  it('groups are crashed, added to and upgraded in order, and each has its cost', options, async (context) => {
    const { verdict, lines } = await runSteps(
      context,
      {
        ...backend(),
        system: adapterAt('groups'),
        workload: 'membership,register,broadcast',
        upgradeTo: 'mesh.beats=2',
      },
      { kill: 'all worker' },
      { until: 'detected' },
      'heal',
      { add: '1 server' },
      'check',
      { upgrade: 'all' },
      'checkpoint',
      { rollback: 2 },
      'checkpoint',
    );
    expectViolated(verdict);
    const stopped = lines.flatMap((line) => (line.type === 'member' && line.event === 'terminate' ? line.member : []));
    expect(stopped).toEqual(['n5', 'n2', 'n1', 'n4', 'n3', 'n4', 'n3']);
    const sentBy = (group: string) => Number(verdict.metrics[`group:${group}/bytes_per_member_second`]);
    expect(sentBy('server')).toBeGreaterThan(2 * sentBy('worker'));
    expect(verdict.metrics['group:worker/memory_bytes']).toBeGreaterThan(0);
  });
}

describe.skipIf(await netnsSkipReason('root'))('on netns', () => {
  describe.concurrent('side by side', () => testSteps(() => ({ cluster: 'netns' })));

  it('capacity grows the last group, and gives the cost of each', SLOW, async (context) => {
    const out = join(createProject(context), 'capacity');
    const options = {
      system: adapterAt('groups'),
      groups: 'server:1',
      members: 24,
      fit: [4, 6, 8, 12],
      time: '20s',
      runs: 1,
      out,
    };
    const { estimates } = await capacity(options);
    const sentBy = (group: string): number =>
      Number(estimates.find(({ metric }) => metric === `group:${group}/bytes_per_member_second`)?.value);
    // The server answers each heartbeat of its 23 workers, with a message of about its size.
    expect(sentBy('server') / sentBy('worker') / 23).toBeCloseTo(1, 0.5);
  });
});

describe.skipIf(skipLoudly('steps in containers'))('on docker', () => {
  let engine: TestEngine;
  let image: string;
  beforeAll(async () => {
    engine = await startTestEngine();
    vi.stubEnv('DOCKER_HOST', engine.host);
    image = (await ensureImage(engineAt(engine.host))).name;
  });
  afterAll(async () => {
    vi.unstubAllEnvs();
    await engine?.stop();
  });

  testSteps(() => ({ cluster: 'docker', image }), SLOW);
});
