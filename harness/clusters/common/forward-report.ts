/** Turns a member's reports into cluster events. */
import type { ClusterEvents } from '../../model/cluster.ts';
import type { MemberReport } from './control.ts';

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
