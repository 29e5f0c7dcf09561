import { describe, expect, test } from 'vitest';
import { metric, run } from './capacity.testkit.ts';
import { aggregateCapacity, type CapacityRun } from './rows.ts';

describe('foldCapacity', () => {
  test('computes the median, min and max of the runs by metric, scope and size', () => {
    const { rows, sizes } = aggregateCapacity(
      [
        run(10, { delivery_ms: metric(7, 70), 'rumor/delivery_ms': metric(8, 80) }),
        run(3, { delivery_ms: metric(5, 50) }, { verdict: 'unknown' }),
        run(3, { delivery_ms: metric(1, 90) }, { verdict: 'invalid' }),
        run(3, { delivery_ms: metric(2, 10) }),
        run(10, { delivery_ms: metric(10, 71) }),
      ],
      [],
    );
    const rowOf = (members: number, name: string, scope: string) =>
      rows.find((row) => row.members === members && row.figure === name && row.scope === scope);
    expect(rows.map(({ figure: name, scope, members }) => `${name} ${scope} ${members}`)).toEqual([
      'delivery_ms.p50  3',
      'delivery_ms.p50  10',
      'delivery_ms.p99  3',
      'delivery_ms.p99  10',
      'delivery_ms.p50 rumor 10',
      'delivery_ms.p99 rumor 10',
    ]);
    expect(rowOf(3, 'delivery_ms.p50', '')).toMatchObject({ runs: 3, median: 2, min: 1, max: 5, expected: null });
    expect(rowOf(3, 'delivery_ms.p99', '')).toMatchObject({ runs: 3, median: 50, min: 10, max: 90 });
    // For an even count the median is the mean of the two middle values. Runs without the metric are ignored.
    expect(rowOf(10, 'delivery_ms.p50', '')).toMatchObject({ runs: 2, median: 8.5, min: 7, max: 10 });
    expect(rowOf(10, 'delivery_ms.p99', 'rumor')).toMatchObject({ runs: 1, median: 80, unit: 'ms' });
    expect(sizes).toEqual([
      { members: 3, runs: 3, valid: 1, invalid: 1, unknown: 1, rates: { 'rumor/broadcast': 1.5 } },
      { members: 10, runs: 2, valid: 2, invalid: 0, unknown: 0, rates: { 'rumor/broadcast': 5 } },
    ]);
  });

  test('attaches a theoretical value only to its size, scope and metric', () => {
    const metrics = { messages_per_member_second: 4, 'rumor/messages_per_member_second': 3 };
    const expected = { members: 4, scope: 'rumor', figure: 'messages_per_member_second', value: 2.5 };
    const { rows } = aggregateCapacity([run(4, metrics), run(5, metrics)], [expected]);
    expect(rows.map((row) => [row.members, row.scope, row.median, row.expected])).toEqual([
      [4, '', 4, null],
      [5, '', 4, null],
      [4, 'rumor', 3, 2.5],
      [5, 'rumor', 3, null],
    ]);
  });

  test('marks the statistics that a censored run decides', () => {
    const never = run(4, { forming_ms: 9000 }, { metricBounds: { forming_ms: [9000, null] } });
    const censoredOf = (...runs: CapacityRun[]) => aggregateCapacity(runs, []).rows[0]?.censored;
    const formed = run(4, { forming_ms: 20 });
    expect(censoredOf(formed, formed, never)).toEqual(['max']);
    expect(censoredOf(formed, never, never)).toEqual(['median', 'max']);
  });

  test('takes failure detection from every crash of a seed, with the statistics that an SLO names', () => {
    const crashes = [4, 9, 5].map((ms) => ({ metrics: { detection_ms: metric(1, ms) } }));
    const { rows } = aggregateCapacity([run(4, {}, { crashes })], [], ['detection_ms.p99']);
    expect(rows.at(-1)).toMatchObject({ figure: 'detection_ms.p99', runs: 3, median: 5, min: 4, max: 9 });
  });

  test('omits an unmeasured metric instead of reporting zero', () => {
    expect(aggregateCapacity([run(4, {})], []).rows).toEqual([]);
    expect(aggregateCapacity([], [])).toEqual({
      runs: [],
      sizes: [],
      preformedRows: [],
      rows: [],
      sent: new Map(),
      sentOnWire: new Map(),
      theory: [],
    });
  });
});
