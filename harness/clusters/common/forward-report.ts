/** Turns a member's reports into cluster events. */
import type { ClusterEvents } from '../../../domain/model/cluster.ts';
import { UnavailableError } from '../../../util/errors.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { MemberReport } from './control.ts';

/** Far more than the error of a measured offset, and the drift of two clocks during a run. */
const MAX_CLOCK_ERROR_NS = 1e9;

/**
 * Returns an error if a report is dated before the run or after its own arrival. The verdict would then rest on wrong
 * times.
 */
export function impossibleTime(member: string, report: MemberReport, nowNs: number): UnavailableError | undefined {
  if (report.type !== 'up' && report.type !== 'observe' && report.type !== 'view') return undefined;
  if (report.time >= -MAX_CLOCK_ERROR_NS && report.time <= nowNs + MAX_CLOCK_ERROR_NS) return undefined;
  const what = `the clocks of hearsay and of ${member}'s host disagree: an event at ${formatTimestamp(report.time)} arrived at ${formatTimestamp(nowNs)}`;
  return new UnavailableError(what, undefined, 'check that neither machine was suspended, and run it again');
}

/** Ignores the reports that concern the cluster itself. `number` counts the boots within the life. */
export function forwardReport(
  events: ClusterEvents,
  member: string,
  { life, number }: { readonly life: number; readonly number: number },
  report: MemberReport,
): void {
  switch (report.type) {
    case 'up':
      events.up(member, life, number, report.time);
      break;
    case 'readiness':
      events.probed?.(member, report.isReady, report.time);
      break;
    case 'error':
    case 'responsiveness':
    case 'state':
      events.process?.(member, report);
      break;
    case 'sent':
      events.sent?.(report.id, report.time);
      break;
    case 'unsent':
      events.unsent?.(report.id);
      break;
    case 'reply':
      events.reply(member, report.id, report.outcome, report.time);
      break;
    case 'observe':
      events.observe(member, life, report.channel, report.observation, report.time);
      break;
    case 'view':
      events.view(member, life, report.round, report.channel, report.digest, report.view, report.time);
      break;
    case 'traffic':
      events.traffic(report.line);
      break;
  }
}
