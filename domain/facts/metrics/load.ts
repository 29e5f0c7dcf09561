/** Measures the offered and the carried rate, and how late requests were sent. */
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import type { Rates } from '../saturation.ts';
import type { MetricSink } from './sink.ts';

const NO_SCOPES: readonly string[] = [];

/** `rates` are by workload. */
export function measureLoad(
  sink: MetricSink,
  { facts, cluster }: CheckContext,
  rates: ReadonlyMap<string, Rates>,
): void {
  const set = (scope: string, { offeredPerSecond, carriedPerSecond }: Rates): void => {
    sink.set(`${scope}offered_per_second`, offeredPerSecond);
    sink.set(`${scope}carried_per_second`, carriedPerSecond);
    sink.set(`${scope}carried_share`, carriedPerSecond / offeredPerSecond);
  };
  const sum = (field: keyof Rates): number => [...rates.values()].reduce((total, each) => total + each[field], 0);
  if (rates.size > 0) set('', { offeredPerSecond: sum('offeredPerSecond'), carriedPerSecond: sum('carriedPerSecond') });
  else
    for (const name of ['offered_per_second', 'carried_per_second', 'carried_share'])
      sink.notDue(name, 'a rate needs two operations');
  for (const [workload, each] of rates) set(`${workload}/`, each);

  if (cluster === 'sim') {
    sink.notDue('send_delay_ms', 'the simulator sends on time');
    return;
  }
  const { size, kind, plannedAt, invokedAt } = facts.operations;
  for (let op = 0; op < size; op++)
    if (kind.get(op) >= 0)
      sink.record('send_delay_ms', NO_SCOPES, Math.max(0, invokedAt.get(op) - plannedAt.get(op)) / NS_PER_MS);
}
