import { expect, it } from 'vitest';
import { readMetric } from '../../model/results/measurements.ts';
import { TestHistory } from '../history.testkit.ts';
import { measureDegradation } from './degradation.ts';
import { measuredFrom, testPlan } from './metrics.testkit.ts';
import { reportedFor } from './sink.testkit.ts';

/** `baseline` reads take 10 ms. A fault begins at 2 s, and reads with these latencies follow it every 500 ms. */
it.each<[string, number, (number | 'fail')[], share: number[], periodMs: number[]]>([
  ['sim', 5, [21, 10], [0, 0], [0, 0]],
  ['sim', 5, [22, 10], [0.5, 0.5], [500, 500]],
  ['local', 5, [120, 10], [0, 0], [0, 0]],
  ['local', 5, [121, 10], [0.5, 0.5], [500, 500]],
  ['sim', 5, [10, 'fail'], [0.5, 0.5], [1000, Infinity]],
  ['sim', 4, [50, 50, 50, 50, 50], [0, 1], [0, 2500]],
  ['sim', 5, [50, 50, 50, 50, 50, 50], [1, 1], [3000, Infinity]],
])(
  'on %s, after %i normal operations, %j have an impaired share of %j',
  (cluster, baseline, latencies, ...expected) => {
    const history = new TestHistory({ channels: [], members: ['n1', 'n2', 'n3', 'n4'] }).phase(0, 'load');
    const read = (atMs: number, latency: number | 'fail'): void => {
      const op = history.invoke(atMs, 'n1', 'register', 'anti-entropy', 'read', { key: 'k' });
      if (latency === 'fail') history.complete(atMs + 1, op, 'fail');
      else history.complete(atMs + latency, op, 'ok', { value: null });
    };
    for (let i = 1; i <= baseline; i++) read(100 * i, 10);
    history.fault(2000, 'f', 'loss', 'start');
    for (const [index, latency] of latencies.entries()) read(2500 + 500 * index, latency);
    history.fault(9000, 'f', 'loss', 'end').phase(10_000, 'heal').end(11_000);
    const faults = [{ id: 'f', type: 'loss', atMs: 2000, untilMs: 9000, links: 'all', probability: 0.5 }] as const;
    const measured = measuredFrom(testPlan(history.operations, faults), history.lines, cluster);
    const readings = ['impaired_operations_share', 'impaired_ms'].map((name) =>
      readMetric(measured, `during:loss/${name}`),
    );
    expect(readings.map((reading) => [reading?.low, reading?.high])).toEqual(expected);
  },
);

type Read = readonly [atMs: number, outcome: number | 'fail' | 'no-op' | 'open'];
const BASELINE = [100, 200, 300, 400, 500].map((atMs): Read => [atMs, 10]);

/** Packet loss lasts from 2 s to 4 s and from 6 s to 8 s. A number is the latency of a successful read. */
function historyOf(reads: readonly Read[]): TestHistory {
  const history = new TestHistory({ channels: [] }).fault(2000, 'a', 'loss', 'start').fault(6000, 'b', 'loss', 'start');
  for (const [atMs, outcome] of reads) {
    const op = history.invoke(atMs, 'n1', 'register', 'p', 'read', { key: 'k' });
    if (typeof outcome === 'number') history.complete(atMs + outcome, op, 'ok');
    else if (outcome !== 'open') history.complete(atMs + 90, op, 'fail', { nothingToDo: outcome === 'no-op' });
  }
  return history.fault(4000, 'a', 'loss', 'end').fault(8000, 'b', 'loss', 'end');
}

function degradationOf(history: TestHistory) {
  const { values } = reportedFor(history, measureDegradation);
  return [values['during:loss/impaired_operations_share'], values['during:loss/impaired_ms']];
}

it.each<[string, Read[], unknown[]]>([
  ['a no-op is normal', [[2500, 'no-op']], [0, 0]],
  [
    'an open operation does not count',
    [
      [2500, 'fail'],
      [2600, 'open'],
      [2700, 10],
    ],
    [0.5, 500],
  ],
  [
    'the period counts from the start of the active fault',
    [
      [6300, 'fail'],
      [9000, 10],
    ],
    [1, 300],
  ],
  [
    'the period is the longest of any fault',
    [
      [2700, 'fail'],
      [6300, 'fail'],
      [9000, 10],
    ],
    [1, 700],
  ],
  [
    'an operation at the very end of a fault counts',
    [
      [4000, 'fail'],
      [9000, 10],
    ],
    [1, 2000],
  ],
  [
    'a success between two failures is no recovery',
    [
      [2500, 'fail'],
      [2600, 10],
      [2700, 10],
      [2800, 'fail'],
    ],
    [0.5, [800, 800, null]],
  ],
  [
    'a success at the moment of the last failure is a recovery',
    [
      [2500, 'fail'],
      [2500, 10],
    ],
    [0.5, 500],
  ],
  [
    'a read that ends as the first fault begins is not in the baseline',
    [
      [1900, 100],
      [2500, 22],
      [9000, 10],
    ],
    [1, 500],
  ],
  [
    'a read that ends before the first fault is in the baseline',
    [
      [1899, 100],
      [2500, 201],
    ],
    [0, 0],
  ],
  [
    'a failure is not in the baseline',
    [
      [1000, 'fail'],
      [2500, 22],
      [9000, 10],
    ],
    [1, 500],
  ],
])('%s', (_, reads, expected) => {
  expect(degradationOf(historyOf([...BASELINE, ...reads]))).toEqual(expected);
});

it('without a baseline, an operation is certainly degraded only if it is slow compared with the median', () => {
  const history = historyOf([
    [2100, 1],
    [2200, 10],
    [2300, 22],
    [2400, 10],
  ]);
  expect(degradationOf(history)).toEqual([
    [0.25, 0.25, 0.75],
    [300, 300, 400],
  ]);
});

it('the period does not count from a fault of another type', () => {
  const history = historyOf([...BASELINE, [6300, 'fail'], [9000, 10]]).fault(5000, 'd', 'delay', 'start');
  expect(degradationOf(history)).toEqual([1, 300]);
});

/** Up to 21 ms is normal, so the stall has to account for 79 ms. */
it.each([
  [2000, 2500, false],
  [2000, 2578, false],
  [2000, 2579, true],
  [2521, 3000, true],
  [2522, 3000, false],
])('a stall from %i to %i ms can explain a slow read from 2,500 to 2,600 ms: %s', (fromMs, untilMs, isExplained) => {
  const history = historyOf([...BASELINE, [2500, 100], [9000, 10]]);
  const rest = { member: 'n2', life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0 };
  history.add({ type: 'traffic', since: fromMs * 1e6, time: untilMs * 1e6, lateMs: 390, ...rest });
  expect(degradationOf(history)).toEqual(
    isExplained
      ? [
          [0, 0, 1],
          [0, 0, 500],
        ]
      : [1, 500],
  );
});

it('degradation is not due without a fault', () => {
  const reason = 'no fault was injected';
  const { notDue } = reportedFor(new TestHistory({ channels: [] }), measureDegradation);
  expect(notDue).toEqual({ impaired_operations_share: reason, impaired_ms: reason });
});
