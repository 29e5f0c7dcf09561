/** Groups the findings of a gate by their cause, for its screen and its last line. */

import { specOfName } from '../../../../domain/facts/metrics/format-metric.ts';
import { splitStatistic } from '../../../../domain/model/results/measurements.ts';
import type { Finding } from '../../../../reports/summary/model.ts';
import type { SeriesSummary } from '../../multi-run/series-summary.ts';
import type { UpgradeResult } from '../upgrade/result.ts';

/** A finding with its scenario. */
interface Placed extends Finding {
  readonly scenario: { readonly name: string; readonly series?: SeriesSummary; readonly upgrade?: UpgradeResult };
  readonly own: Finding;
}

/** Findings that share a topic, directly or through others, count as one cause. */
function topicsOf({ scenario: { name, upgrade }, own: { status, property, metric, event, text } }: Placed) {
  if (upgrade !== undefined || status === 'unknown') return [`${status} in ${name}`, text];
  if (event !== undefined) return [event, `${status} in ${name}`];
  if (metric === undefined) return [`${status} ${property ?? text}`];
  // A slower service has all its times longer and logs more, but a leak or lost data is a defect of its own.
  const isApart = property !== undefined || specOfName(metric)?.resource !== undefined;
  return [splitStatistic(metric).key, ...(isApart ? [] : [`${status} in ${name}`])];
}

/** Keeps the order of the findings, and orders the groups by their first. */
export function byCause<Each extends Placed>(findings: readonly Each[]): Each[][] {
  const causes = findings.map((_, index) => index);
  const causeOf = (index: number): number => (causes[index] === index ? index : causeOf(causes[index] ?? index));
  const firstWith = new Map<string, number>();
  // What else got worse in a scenario with a violation is taken to follow from it.
  const violationBeside = ({ scenario, status }: Placed): Placed | undefined =>
    status === 'missed' ? findings.find((each) => each.scenario === scenario && each.status === 'invalid') : undefined;
  for (const [index, finding] of findings.entries())
    for (const topic of topicsOf(violationBeside(finding) ?? finding)) {
      const both = [causeOf(index), causeOf(firstWith.get(topic) ?? index)];
      causes[Math.max(...both)] = Math.min(...both);
      firstWith.set(topic, index);
    }
  return [...Map.groupBy([...findings.entries()], ([index]) => causeOf(index)).values()].map((group) =>
    group.map(([, finding]) => finding),
  );
}

/** A violation says most, then a primary metric in its own scenario, an event, any other metric, and a missed SLO. */
function clarityOf({ scenario: { series }, own: { status, metric = '', change, event } }: Placed): number {
  if (status === 'invalid') return 10;
  const { key, statistic = 'p50' } = splitStatistic(metric);
  const primary = series?.compared?.comparison.primary.find((each) => each.metric === key);
  if (change === undefined) return event === undefined ? 0 : 5;
  return 1 + Number(statistic === 'p50') + (primary?.isOwn ? 5 : primary ? 2 : 0);
}

export const clearestFirst = <Each extends Placed>(group: readonly Each[]): Each[] =>
  group.toSorted((a, b) => clarityOf(b) - clarityOf(a));
