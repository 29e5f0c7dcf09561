/** Buffers one workload's operations for a checker that needs them all at the end of the run. */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import type { ClientOperation } from './client-operation.ts';

/**
 * `check` gets a protocol's operations in invocation order, excluding those sent to Byzantine members. It is skipped if
 * there are none.
 */
export function createOperationCollector(
  context: CheckContext,
  workload: string,
  check: (channel: CheckedChannel, operations: readonly ClientOperation[]) => readonly PropertyResult[],
): Checker {
  const byChannel = new Map<string, ClientOperation[]>();
  const open = new Map<number, ClientOperation>();
  return {
    lineKinds: ['invoke', 'ok', 'fail', 'info'],
    line(line: HistoryLine) {
      if (line.type === 'invoke' && line.workload === workload) {
        const operation: ClientOperation = { invoked: line };
        open.set(line.op, operation);
        byChannel.getOrInsertComputed(line.channel, () => []).push(operation);
      } else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
        const operation = open.get(line.op);
        open.delete(line.op);
        if (operation !== undefined) operation.ended = line;
      }
    },
    end: () =>
      context.channels.flatMap((channel) => {
        const byzantine = byzantineOn(context.plan.faults, channel.name);
        const honest = (byChannel.get(channel.name) ?? []).filter(({ invoked }) => !byzantine.has(invoked.member));
        return honest.length === 0 ? [] : check(channel, honest);
      }),
  };
}
