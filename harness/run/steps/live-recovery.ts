/** Feeds a run's lines to a `RecoveryLog` as they are recorded. The facts get them only once all faults are known. */

import type { RecoveryContext } from '../../../domain/facts/recovery/guarantees.ts';
import { RecoveryLog } from '../../../domain/facts/recovery/recovery-log.ts';
import { createTimeline } from '../../../domain/facts/timeline.ts';
import { ViewHistory } from '../../../domain/facts/views.ts';
import type { HistorySink } from '../../../domain/model/history.ts';
import { listingOf } from '../../../domain/model/plans/groups.ts';

export function liveRecovery(context: RecoveryContext): { log: RecoveryLog; tee(record: HistorySink): HistorySink } {
  const { plan, channels } = context;
  const timeline = createTimeline({ ...plan, faults: [] });
  const memberships = channels.filter(({ role }) => role === 'membership');
  const views = new Map(
    memberships.map(({ name }) => [name, new ViewHistory(timeline, plan.hasFormed, listingOf(plan))]),
  );
  const log = new RecoveryLog(context, timeline, views);
  return {
    log,
    tee: (record) => (line) => {
      if (line.type === 'member') timeline.line(line);
      else if (line.type === 'observe' && (line.kind === 'status' || line.kind === 'recall'))
        views.get(line.channel)?.add(line);
      log.line(line);
      record(line);
    },
  };
}
