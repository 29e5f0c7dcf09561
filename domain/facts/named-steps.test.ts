/** The scope `after:STEP/`, against a count from the history that shares no code with the facts. */
import { expect, it } from 'vitest';
import { measureOnSim } from '../../harness/test/e2e/scenario.testkit.ts';
import { planOfSteps } from '../../harness/test/steps/steps.testkit.ts';
import type { HistoryLine } from '../model/history.ts';
import { readMetric } from '../model/results/measurements.ts';

function measure(steps: unknown, protocols: readonly string[]) {
  const lines: HistoryLine[] = [];
  const measured = measureOnSim(planOfSteps(steps, { protocols }), { record: (line) => void lines.push(line) });
  return { lines, read: (name: string) => readMetric(measured, name)?.value };
}

/** `position` is that of the named step. */
function recount(lines: readonly HistoryLine[], position: string) {
  const marks = lines.flatMap((line) => (line.type === 'step' && line.step === position ? line : []));
  const loadEnd = lines.find((line) => line.type === 'phase' && line.phase === 'heal') as { time: number };
  const isAfter = (since: number, time: number): boolean =>
    marks.some(
      (mark, index) =>
        mark.event === 'end' && mark.time <= since && mark.time < time && time <= (marks[index + 1]?.time ?? Infinity),
    );
  const traffic = lines.flatMap((line) =>
    line.type === 'traffic' && isAfter(line.since, line.time) && (line.since + line.time) / 2 < loadEnd.time
      ? line
      : [],
  );
  const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
  const bytes = sum(traffic.flatMap(({ sent }) => Object.values(sent).map(([, size]) => size)));
  const sent = new Set(
    lines.flatMap((line) => (line.type === 'invoke' && isAfter(line.time, line.time) ? line.op : [])),
  );
  return {
    bandwidth: bytes / sum(traffic.map(({ since, time }) => (time - since) / 1e9)),
    operations: lines.filter((line) => line.type === 'ok' && sent.has(line.op)).length,
  };
}

it.each<[string, unknown, string]>([
  ['a step that adds members', [{ add: 6, as: 'mark' }, 'check', { sleep: '5s' }], '1'],
  ['a step without a fault', [{ loss: '10%', for: '2s' }, { pick: 'all', as: 'mark' }, { sleep: '3500ms' }], '2'],
  ['each repetition', [{ repeat: 3, steps: [{ delay: '20ms', for: '2s', as: 'mark' }, { sleep: '2500ms' }] }], '1.1'],
])('the time after %s equals a recount', (_, steps, position) => {
  const { lines, read } = measure(steps, ['swim', 'anti-entropy']);
  const { bandwidth, operations } = recount(lines, position);
  expect(read('after:mark/bytes_per_member_second')).toBeCloseTo(bandwidth, 2);
  expect(read('after:mark/operation_ms.count')).toBe(operations);
  expect(read('bytes_per_member_second')).not.toBeCloseTo(bandwidth, 0);
  expect(read('operation_ms.count')).toBeGreaterThan(operations);
});

it('a step that never began has no time after it', () => {
  const wait = { until: 'detected', within: '1ms' };
  const { read } = measure([{ kill: 'one' }, wait, { pick: 'one', as: 'mark' }, { sleep: '3s' }], ['swim']);
  expect(read('after:mark/bytes_per_member_second')).toBeUndefined();
});

it('the metrics of views after a step count only what began after it', () => {
  const faults = [{ kill: 'one', for: '12s' }, 'check', { partition: 'one', for: '12s' }, 'check'];
  const { read } = measure([...faults, { pick: 'all', as: 'mark' }, ...faults], ['swim']);
  for (const name of ['detection', 'partition_detection', 'return', 'merge', 'wrong_views', 'bystander_wrong_views'])
    expect(2 * Number(read(`after:mark/${name}_ms.count`)), name).toBe(read(`${name}_ms.count`));
  // The end of the load is in that time too.
  expect([read('after:mark/views_convergence_ms.count'), read('views_convergence_ms.count')]).toEqual([3, 5]);
  expect(read('after:mark/unnoticed_death_ms')).toBe(0);
});

it('a type of fault goes before a step of that name', () => {
  const { read } = measure([{ pick: 'all', as: 'kill' }, { pause: 'one', for: '1s' }, 'check'], ['swim']);
  expect([read('after:kill/wrong_views_ms.count'), read('after:kill/views_convergence_ms.count')]).toEqual([
    1,
    undefined,
  ]);
});
