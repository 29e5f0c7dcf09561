import { expect, it } from 'vitest';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import { parseSloFile } from './slo-file.ts';
import { withWatchFor } from './watch-time.ts';

const slosOf = (text: string) => parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] });

it.each([
  ['delivery_ms.p99: "< 3s"\nbroadcast_all_ms.max: "< 5s"', 5000],
  ['delivery_ms.p99: "< 120000"', 120_000],
  ['delivery_ms.p99: "< 120001"', undefined],
  ['delivery_ms.count: "> 50"', undefined],
  ['merge_ms.max: "< 5s"', undefined],
])('the SLOs %j make a run wait %s ms for a lost broadcast', (text, watchMs) => {
  expect(withWatchFor(slosOf(text), testPlan()).closing.watchMs).toBe(watchMs);
});

it('a plan that waits long enough is unchanged', () => {
  const plan = withWatchFor(slosOf('delivery_ms.p99: "< 5s"'), testPlan());
  for (const limit of ['3s', '5s']) expect(withWatchFor(slosOf(`delivery_ms.p99: "< ${limit}"`), plan)).toBe(plan);
});
