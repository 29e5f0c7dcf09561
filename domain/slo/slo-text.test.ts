import { expect, it } from 'vitest';
import { sloText } from './slo-text.ts';

const RESULTS: readonly (readonly [
  metric: string,
  threshold: string,
  measured: number | null,
  metrics: readonly string[],
])[] = [
  ['merge_ms.max', '< 1s', 1244.29, ['1.24 s', '< 1 s']],
  ['merge_ms.max', '< 1s', 1000.4, ['1.0004 s', '< 1 s']],
  ['merge_ms.max', '< 500', 720, ['720 ms', '< 500 ms']],
  ['during:loss/operation_ms.count', '> 10', 3, ['3', '> 10']],
  ['operations_info_share', '< 2 %', 0.031, ['3.1 %', '< 2 %']],
  ['swim/bytes_per_member_second', '< 20 kB/s', 34_567, ['34.6 kB/s', '< 20 kB/s']],
  ['merge_ms.max', '< 1s in 9 of 10 runs', null, ['< 1 s in 9 of 10 runs']],
];

it.each(RESULTS)('%s %s shows measurement and threshold in the same unit', (metric, threshold, measured, metrics) => {
  for (const fragment of metrics) expect(sloText({ metric, threshold, measured })).toContain(fragment);
});

it('describes results in these words', () => {
  expect(
    RESULTS.map(([metric, threshold, measured]) => sloText({ metric, threshold, measured })),
  ).toMatchInlineSnapshot(`
    [
      "measured 1.24 s, must be < 1 s",
      "measured 1.0004 s, must be < 1 s",
      "measured 720 ms, must be < 500 ms",
      "measured 3, must be > 10",
      "measured 3.1 %, must be < 2 %",
      "measured 34.6 kB/s, must be < 20 kB/s",
      "not measured, must be < 1 s in 9 of 10 runs",
    ]
  `);
});

it.each<[Partial<Parameters<typeof sloText>[0]>, string]>([
  [{ bounds: [3900, 4100] }, 'measured 3.9 s to 4.1 s, must be < 5 s'],
  [{ bounds: [4000, null], count: 4, never: 3, reason: 'why' }, 'measured > 4 s (3 of 4 never), must be < 5 s: why'],
  [{ metric: 'merge_ms.count', threshold: '> 10' }, 'measured 4,000, must be > 10'],
  [{ threshold: 'about 5' }, 'measured 4000, must be about 5'],
  [{ threshold: 'about 5', measured: null }, 'not measured, must be about 5'],
])('describes a result with %j', (more, text) => {
  expect(sloText({ metric: 'merge_ms.max', threshold: '< 5s', measured: 4000, ...more })).toBe(text);
});
