import { expect, test } from 'vitest';
import { shownMetricsOf } from './metrics.ts';

const shown = (metrics: Record<string, number>): Record<string, string> =>
  Object.fromEntries(
    shownMetricsOf([{ seed: 's', verdict: 'valid', checked: [], figures: metrics }]).map(({ metric }) => [
      metric.name,
      metric.doc,
    ]),
  );

test('shows refutation time only alongside false suspicions or false positives', () => {
  // Some protocols mark members dead without suspecting them first.
  const declared = {
    'refutation_ms.p50': 2000,
    false_suspicions_per_member_hour: 0,
    false_deaths_per_member_hour: 56,
  };
  expect(shown(declared)).toHaveProperty(['refutation_ms.p50']);
  expect(shown(declared)).toMatchInlineSnapshot(`
    {
      "false_deaths_per_member_hour": "false positives",
      "false_suspicions_per_member_hour": "false suspicions",
      "refutation_ms.p50": "refutation p50",
    }
  `);
  // Marking a member dead across a partition is not a false positive.
  expect(Object.keys(shown({ ...declared, 'merge_ms.max': 5 }))).toEqual(['merge_ms.max']);
});
