/**
 * Checks that the shared state had the planned size before the first fault. Otherwise the run did not test what was
 * asked: `unknown`.
 */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { HistoryLine, ObserveLine } from '../../../domain/model/history.ts';
import { describePreload } from '../../../domain/model/plans/preload.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatNumber, formatTimestamp, names } from '../../../util/format.ts';

const NAME = 'preload';

export function createPreloadChecker({ plan, timeline }: CheckContext): Checker {
  const { preload } = plan;
  if (preload === undefined) return { end: () => [] };
  const reports = new Map<string, Extract<ObserveLine, { kind: 'preload' }>>();
  const problemOf = (channel: string): string | undefined => {
    const report = reports.get(channel);
    if (report === undefined) return `${channel} never reported that it was filled`;
    const { stored, refused, time } = report;
    if (stored < preload.keys || refused !== undefined)
      return `${channel} stored ${formatNumber(stored)} of ${describePreload(preload.keys)}: ${refused}`;
    // A real system is filled before the run's clock starts, and reports it afterwards.
    const isSystem = plan.channels.some(({ name, system }) => name === channel && system === true);
    if (isSystem || timeline.faults.every(({ from }) => from >= time)) return undefined;
    return `${channel} was filled only at ${formatTimestamp(time)}, after the first fault began; ${plan.steps ? 'begin the steps with a sleep' : 'increase --time'}`;
  };
  return {
    lineKinds: ['preload'],
    line(line: HistoryLine) {
      if (line.type === 'observe' && line.kind === 'preload') reports.set(line.channel, line);
    },
    end(): PropertyResult[] {
      const problem = preload.channels.map(problemOf).find((text) => text !== undefined);
      const judged = Math.min(...preload.channels.map((channel) => reports.get(channel)?.stored ?? 0));
      const reason = problem ?? `${names(preload.channels)} stored ${describePreload(preload.keys)} before the faults`;
      return [{ name: NAME, verdict: problem === undefined ? 'valid' : 'unknown', reason, judged, violations: 0 }];
    },
  };
}
