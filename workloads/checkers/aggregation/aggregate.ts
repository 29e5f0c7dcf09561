/**
 * Checks two properties of aggregation: `mass-conservation` (aggregate-mass.ts) and `estimate`
 * (aggregate-estimates.ts).
 */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { checkEstimates } from './aggregate-estimates.ts';
import { AggregateLog } from './aggregate-log.ts';
import { checkMassConservation } from './aggregate-mass.ts';

export function createAggregateChecker(context: CheckContext): Checker {
  const channels = context.channels.filter((channel) => channel.role === 'aggregation');
  const logs = new Map(channels.map((channel) => [channel.name, new AggregateLog()]));
  return {
    lineKinds: logs.size === 0 ? [] : ['invoke', 'ok', 'fail', 'info', 'epoch', 'transfer', 'estimate'],
    line(line: HistoryLine): void {
      if (line.type === 'invoke') logs.get(line.channel)?.operation(line);
      else if (line.type === 'observe') logs.get(line.channel)?.observe(line);
      else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
        for (const log of logs.values()) log.operation(line);
      }
    },
    end: () =>
      channels.flatMap((channel) => {
        const log = logs.get(channel.name);
        if (log === undefined) return [];
        const results = [checkMassConservation(context, channel, log), ...checkEstimates(context, channel, log)];
        return results.filter((property) => property !== undefined);
      }),
  };
}
