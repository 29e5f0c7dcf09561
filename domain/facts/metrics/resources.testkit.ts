/** Test support: runs whose members' resources are functions of time. */
import type { HistoryLine, Usage } from '../../model/history.ts';
import type { Measurements } from '../../model/results/measurements.ts';
import { measuredFrom, testPlan } from './metrics.testkit.ts';

export const SECOND = 1e9;
export const SAMPLED_MEMBERS = ['n1', 'n2', 'n3'];

/** What a member uses at a whole second. Undefined if it is not sampled then. */
export type UsageAt = (second: number, member: string) => (Usage & { readonly boot?: number }) | undefined;

/** The load ends just after `seconds`. `events` are further lines, such as faults. */
export function sampledLines(seconds: number, usageAt: UsageAt, events: readonly HistoryLine[] = []): HistoryLine[] {
  const lines: HistoryLine[] = [
    ...SAMPLED_MEMBERS.map((member) => ({ type: 'member', event: 'up', time: 0, member, life: 1, boot: 1 }) as const),
    ...events,
    { type: 'phase', phase: 'heal', time: (seconds + 0.5) * SECOND },
    { type: 'end', outcome: 'completed', time: (seconds + 0.6) * SECOND },
  ];
  for (let second = 0; second <= seconds; second++) {
    for (const member of SAMPLED_MEMBERS) {
      const usage = usageAt(second, member);
      if (usage) lines.push({ type: 'usage', time: second * SECOND, member, life: 1, boot: 1, ...usage });
    }
  }
  const timeOf = (line: HistoryLine): number => ('time' in line ? line.time : 0);
  return lines.sort((a, b) => timeOf(a) - timeOf(b));
}

export const SAMPLED_PLAN = testPlan([], [], SAMPLED_MEMBERS);

export const sampledRun: (...run: Parameters<typeof sampledLines>) => Measurements = (...run) =>
  measuredFrom(SAMPLED_PLAN, sampledLines(...run), 'local');
