import { expect, it } from 'vitest';
import { readMetric } from '../../model/measurements.ts';
import { TestHistory } from '../history.testkit.ts';
import { measuredFrom, testPlan } from './metrics.testkit.ts';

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
