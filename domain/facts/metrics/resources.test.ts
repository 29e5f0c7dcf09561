import { describe, expect, it } from 'vitest';
import { resourcesText } from '../../../reports/summary/resources.ts';
import type { HistoryLine, MemberLine } from '../../model/history.ts';
import { prepareSlos } from '../../slo/evaluate.ts';
import { parseSlo } from '../../slo/slo-file.ts';
import { MAX_POINTS, UsageLog } from '../usage.ts';
import { measuredFrom } from './metrics.testkit.ts';
import { SAMPLED_PLAN, SECOND, sampledLines, sampledRun, type UsageAt } from './resources.testkit.ts';

const MB = 1e6;
const GROWTH = 'memory_growth_bytes_per_second';

const n1 = (event: MemberLine['event'], second: number, boot = 1): HistoryLine => ({
  type: 'member',
  member: 'n1',
  life: 1,
  event,
  boot,
  time: second * SECOND,
});
const loss = (from: number, until: number): HistoryLine[] => [
  { type: 'fault', fault: 'f', kind: 'loss', event: 'start', time: from * SECOND },
  { type: 'fault', fault: 'f', kind: 'loss', event: 'end', time: until * SECOND },
];
/** Only n1 changes. */
const memoryOfOne =
  (megabytesAt: (second: number) => number): UsageAt =>
  (second, member) => ({ memoryBytes: MB * (member === 'n1' ? megabytesAt(second) : 50) });

describe('CPU', () => {
  const steady: UsageAt = (second, member) => ({ cpuMs: 7000 + second * (member === 'n1' ? 400 : 100) });

  it('is the mean of the members, and that of the busiest, wherever their counters start', () => {
    const { metrics } = sampledRun(10, steady);
    expect([metrics.cpu_cores, metrics.busiest_cpu_cores]).toEqual([0.2, 0.4]);
  });

  it('is not measured if a part of it is missing', () => {
    const { metrics } = sampledRun(10, (second) => ({
      cpuMs: second,
      openFiles: 3,
      missesCpu: second > 5 || undefined,
    }));
    expect([metrics.cpu_cores, metrics.busiest_cpu_cores, metrics.open_files]).toEqual([undefined, undefined, 3]);
  });

  it('is the same if samples are missing or out of order', () => {
    const lines = sampledLines(10, (second, member) => (second % 3 === 2 ? undefined : steady(second, member)));
    const isUsage = ({ type }: HistoryLine): boolean => type === 'usage';
    const shuffled = [...lines.filter((line) => !isUsage(line)), ...lines.filter(isUsage).reverse()];
    expect(measuredFrom(SAMPLED_PLAN, shuffled).metrics.cpu_cores).toBe(0.2);
  });

  it('leaves out the time in which a member was paused', () => {
    const usage: UsageAt = (second, member) => ({ cpuMs: 100 * (member === 'n1' ? Math.min(second, 4.5) : second) });
    expect(sampledRun(10, usage, [n1('pause', 4.5)]).metrics.cpu_cores).toBe(0.1);
  });

  it('adds up the processes of a member, and takes no brief one for the busiest', () => {
    const usage: UsageAt = (second, member) => {
      if (member !== 'n1' || second <= 2) return { cpuMs: 100 * second };
      return second < 9 ? undefined : { boot: 2, cpuMs: 1000 * (second - 8) };
    };
    const { metrics } = sampledRun(10, usage, [n1('crash', 2.5), n1('up', 8.5, 2)]);
    expect([metrics.cpu_cores, metrics.busiest_cpu_cores]).toEqual([3200 / 23_000, 0.1]);
  });

  it('does not count time twice after a reading that was too low', () => {
    expect(sampledRun(10, (second) => ({ cpuMs: second === 5 ? 0 : 100 * second })).metrics.cpu_cores).toBe(0.1);
  });
});

it('CPU and memory are also measured by phase and by fault', () => {
  const [op, time] = [0, 12 * SECOND];
  const common = { member: 'n1', workload: 'broadcast', channel: 'rumor', f: 'broadcast', value: 'x' };
  const events = [{ type: 'invoke', ...common, time, planned: time, op, process: op } as const, ...loss(20, 30)];
  const usage: UsageAt = (second) => ({
    cpuMs: 10 * second + 90 * Math.max(0, second - 12) + 400 * Math.max(0, second - 20),
    memoryBytes: second * MB,
  });
  const { metrics } = sampledRun(30, usage, events);
  const scoped = (name: string) => ['idle', 'load', 'during:loss'].map((scope) => metrics[`${scope}/${name}`]);
  expect(scoped('cpu_cores')).toEqual([0.01, 0.1, 0.5]);
  expect(scoped('memory_bytes')).toEqual([12 * MB, 30 * MB, 29 * MB]);
});

describe('growth', () => {
  it.for<[string, (second: number) => number, number]>([
    ['a leak in one member', (second) => 50 + 2 * second, 2],
    ['a leak below a sawtooth', (second) => 50 + 2 * second + 10 * (second % 5), 2],
    ['a sawtooth', (second) => 50 + 10 * (second % 7), 0],
    ['a warm-up', (second) => 50 + 5 * Math.min(second, 18), 0],
    ['a heap that is resized once', (second) => (second < 25 ? 50 : 150), 0],
    ['a backlog that is worked off', (second) => (second < 29 ? 50 + 3 * second : 50), 0],
    ['memory that shrinks', (second) => 100 - second, 0],
  ])('of %s', ([, megabytesAt, rate]) => {
    expect(sampledRun(30, memoryOfOne(megabytesAt)).metrics[GROWTH]).toBe(rate * MB);
  });

  it('is hidden neither by a restart nor by a pause', () => {
    const restarted: UsageAt = (second, member) =>
      member === 'n1' ? { boot: second > 20 ? 2 : 1, memoryBytes: MB * (second % 21) } : undefined;
    expect(sampledRun(30, restarted, [n1('crash', 20.2), n1('up', 20.8, 2)]).metrics[GROWTH]).toBe(MB);
    const paused = memoryOfOne((second) => Math.min(second, 9.5) + Math.max(0, second - 20.5));
    expect(sampledRun(30, paused, [n1('pause', 9.5), n1('resume', 20.5)]).metrics[GROWTH]).toBe(MB);
  });

  it('is not taken from the warm-up of a restarted process', () => {
    const usage: UsageAt = (second, member) =>
      member === 'n1' && second > 30 ? { boot: 2, memoryBytes: 5 * MB * (second - 30) } : { memoryBytes: 50 * MB };
    expect(sampledRun(40, usage, [n1('crash', 30.2), n1('up', 30.8, 2)]).metrics[GROWTH]).toBe(0);
  });

  it('is not guessed in a short run', () => {
    const [short, enough] = [7, 8].map((seconds) => sampledRun(seconds, (second) => ({ memoryBytes: MB * second })));
    expect([short?.metrics[GROWTH], enough?.metrics[GROWTH]]).toEqual([undefined, MB]);
    expect(short?.notDue?.[GROWTH]).toContain('--time');
    expect(short && resourcesText(short)).toBe('memory 7 MB; too short to measure growth');
  });
});

describe('retention', () => {
  const taken = (second: number): number => 3 * Math.min(10, Math.max(0, second - 10));

  it.for<[string, (second: number) => number, number]>([
    ['a queue that is kept', (second) => 50 + taken(second), 30],
    ['a queue that is kept beside stored data', (second) => 50 + second + taken(second), 30],
    ['a queue that is given back late', (second) => (second < 29 ? 50 + taken(second) : 50), 0],
    ['stored data', (second) => 50 + second, 0],
    ['a sawtooth', (second) => 50 + 10 * (second % 7), 0],
  ])('of %s', ([, megabytesAt, retained]) => {
    expect(sampledRun(30, memoryOfOne(megabytesAt), loss(10.5, 20.5)).metrics.retained_memory_bytes).toBe(
      retained * MB,
    );
  });

  it('needs a fault, and for memory the end of the warm-up before it', () => {
    const usage: UsageAt = (second) => ({ memoryBytes: MB * taken(second), openFiles: taken(second) });
    const early = sampledRun(30, usage, loss(4.5, 20.5));
    expect([early.metrics.retained_open_files, early.metrics.retained_memory_bytes]).toEqual([30, undefined]);
    expect(early.notDue).toHaveProperty('retained_memory_bytes');
    expect(sampledRun(30, usage).notDue).toHaveProperty('retained_open_files');
  });
});

it('an SLO on a resource that was not measured is not met', () => {
  const run = sampledRun(10, () => ({ memoryBytes: 150 * MB }));
  const thresholds = {
    memory_bytes: '< 200MB',
    open_files: '< 9',
    'idle/cpu_cores': '< 1',
    retained_open_files: '< 9',
  };
  const slos = Object.entries(thresholds).map(([name, text]) =>
    parseSlo(name, text, '', { workloads: [], channels: [] }),
  );
  const statuses = prepareSlos(slos, SAMPLED_PLAN)(run).slos.map(({ status }) => status);
  expect(statuses).toEqual(['met', 'unknown', 'unknown', 'unknown']);
});

it('the summary shows growth only where it matters', () => {
  const run = sampledRun(10, (t) => ({ cpuMs: 20 * t, memoryBytes: (50 + 2 * t) * MB, openFiles: 23, diskBytes: t }));
  expect(resourcesText(run)).toBe('CPU 0.02 cores, memory 70 MB (+2 MB/s), open files 23, disk space 10 B');
  expect(resourcesText(sampledRun(10, () => undefined))).toBeUndefined();
});

it('a long run keeps few points, and with them its extremes and rates', () => {
  const lines = sampledLines(5000, (second) => ({
    cpuMs: 250 * second,
    memoryBytes: second === 1234 ? 900 * MB : 1000 * second,
  }));
  const log = new UsageLog();
  for (const line of lines) if (line.type === 'usage') log.add(line);
  expect(log.of('memoryBytes')[0]?.points.length).toBeLessThanOrEqual(MAX_POINTS);
  const { metrics } = measuredFrom(SAMPLED_PLAN, lines);
  expect([metrics.cpu_cores, metrics.memory_bytes]).toEqual([0.25, 900 * MB]);
  expect(Number(metrics[GROWTH]) / 1000).toBeCloseTo(1, 1);
});
