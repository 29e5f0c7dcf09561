import { expect, test } from 'vitest';
import type { Recovery } from '../../model/results/recoveries.ts';
import { parseSlo } from '../slo-file.ts';
import { judgeRecoveries } from './judge.ts';
import { ChanceOfAtMost, intraclassCorrelation } from './miss-counts.ts';

type Time = number | readonly [number, number | null];

const sloOf = (name: string, text: string) => parseSlo(name, text, 'slo.yaml:1', { workloads: [], channels: ['swim'] });

/** Five shapes and three victims take turns. */
const clustersOf = (count: number, size: number, timeOf: (cluster: number, turn: number) => Time = () => 300) =>
  Array.from({ length: count }, (_, cluster) => ({
    recoveries: Array.from({ length: size }, (_, turn): Recovery => {
      const time = timeOf(cluster, turn);
      const bounds = typeof time === 'number' ? ([time, time] as const) : time;
      const times = { convergence_ms: bounds, detection_ms: bounds };
      return { atMs: turn, shape: `shape ${turn % 5}`, victims: [`n${turn % 3}`], times };
    }),
  }));

const judge = (clusters: Parameters<typeof judgeRecoveries>[1], percent = 95, name = 'convergence_ms') =>
  judgeRecoveries(sloOf(name, `< 2s in ${percent}% of recoveries`), clusters);

test.each([
  [95, 6, 15],
  [90, 4, 12],
  [95, 65, 1],
])('%i%% is shown by %i clusters of %i recoveries, and not by one fewer', (percent, count, size) => {
  expect(judge(clustersOf(count, size), percent)).toMatchObject({ status: 'met', count: count * size });
  expect(judge(clustersOf(count - 1, size), percent)).toMatchObject({
    status: 'unknown',
    reason: expect.stringContaining(`takes at least ${size} more recover`),
  });
});

test('one cluster shows nothing, however long it runs', () => {
  expect(judge(clustersOf(1, 2000))).toMatchObject({ status: 'unknown', recoveries: { furtherClusters: 2 } });
});

test('after a miss, the further clusters that the result names suffice', () => {
  const withMiss = (count: number) =>
    judge(clustersOf(count, 15, (cluster, turn) => (cluster + turn === 0 ? 4000 : 300)));
  expect(withMiss(6).status).toBe('unknown');
  expect(withMiss(6 + (withMiss(6).recoveries?.furtherClusters ?? 0)).status).toBe('met');
});

test('too many misses fail it', () => {
  const result = judge(clustersOf(12, 15, (cluster, turn) => ((cluster + turn) % 8 === 0 ? 4000 : 300)));
  expect(result).toMatchObject({ status: 'missed', measured: 4000 });
});

test.each([
  [5, 'missed in 18 of 18 recoveries after shape 1'],
  [3, 'missed in 30 of 30 recoveries with the victim n1'],
])('one in %i keeps missing, which fails a fraction that would allow for it', (period, reason) => {
  const clusters = clustersOf(6, 15, (_, turn) => (turn % period === 1 ? 9000 : 300));
  expect(judge(clusters, 60)).toMatchObject({ status: 'missed', reason });
});

test('clusters that differ near the threshold count for less, and far below it for as much', () => {
  expect(judge(clustersOf(6, 15, (cluster, turn) => 300 + 300 * cluster + turn)).status).toBe('unknown');
  expect(judge(clustersOf(6, 15, (cluster, turn) => 30 + 30 * cluster + turn)).status).toBe('met');
});

test('a recovery that a stall leaves undecided is no evidence for either result', () => {
  const result = judge(clustersOf(6, 15, (_, turn) => (turn < 5 ? [300, 2500] : 300)));
  expect(result).toMatchObject({ status: 'unknown', recoveries: { met: 60, missed: 0 } });
});

test('a run whose verdict is unknown can only miss', () => {
  const unknown = (ms: number) => clustersOf(6, 15, () => ms).map((each) => ({ ...each, verdict: 'unknown' }));
  expect([300, 4000].map((ms) => judge(unknown(ms)).status)).toEqual(['unknown', 'missed']);
});

test('faults that end before the threshold do not count for detection, but longer ones that go undetected do', () => {
  const undetectedFor = (ms: number) =>
    judge(
      clustersOf(6, 15, (_, turn) => (turn < 2 ? [ms, null] : 300)),
      90,
      'detection_ms',
    );
  expect(undetectedFor(500)).toMatchObject({ status: 'met', count: 54 });
  expect(undetectedFor(5000)).toMatchObject({ status: 'unknown', count: 90, recoveries: { missed: 12 } });
});

test.each([
  ['convergence_ms', '< 2s in 100% of recoveries', 'limit the slowest with .max'],
  ['convergence_ms', '< 2s in most recoveries', 'fraction of recoveries is invalid'],
  ['convergence_ms', '> 2s in 9 of 10 recoveries', 'upper limit'],
  ['convergence_ms.p99', '< 2s in 95% of recoveries', 'write convergence_ms alone'],
  ['swim/detection_ms', '< 2s in 95% of recoveries', 'write detection_ms alone'],
  ['delivery_ms', '< 2s in 95% of recoveries', 'no value for each recovery'],
])('%s: %s is refused', (name, text, message) => expect(() => sloOf(name, text)).toThrow(message));

test('the counts agree with distributions that have a closed form', () => {
  // With Beta(1, 1), each count is as likely as any other. Two clusters of five are then two dice.
  expect(new ChanceOfAtMost(2, { rate: 0.5, correlation: 1 / 3 }, [5, 5]).value).toBeCloseTo(6 / 36, 10);
  expect(new ChanceOfAtMost(0, { rate: 0.05, correlation: 0.5 }, Array(59).fill(1)).value).toBeCloseTo(0.95 ** 59, 10);
  expect(
    intraclassCorrelation([
      [1, 3],
      [5, 7],
    ]),
  ).toBeCloseTo(14 / 18, 10);
});

test('one miss in a shape that is sometimes too brief is not taken for all of its recoveries', () => {
  const times: Time[] = [[500, null], 5000];
  const clusters = clustersOf(12, 15, (cluster, turn) => (turn === 0 && times[cluster]) || 300);
  expect(judge(clusters, 90, 'detection_ms').status).toBe('met');
});
