/** Compares what hearsay says of a run's views with the oracle. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Recovery } from '../../../domain/model/results/recoveries.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { Oracle, type Time } from './oracle.testkit.ts';

export interface CheckedRun {
  /** As it was planned, without what the run decided. */
  readonly plan: Plan;
  readonly lines: readonly { readonly type: string }[];
  readonly channels: CheckContext['channels'];
  readonly properties: readonly PropertyResult[];
  readonly recoveries?: readonly Recovery[] | undefined;
}

const METRICS = ['views_convergence_ms', 'detection_ms', 'partition_detection_ms'] as const;
const PROPERTIES = ['convergence', 'detection', 'refutation', 'reinstatement'];
/** These forms are about how an entry changed, and not about how long it was wrong. */
const ILLEGAL_CHANGES = ['illegal-transition', 'unissued-incarnation', 'unprovoked'];

export const toleranceMs = (ms: number): number => Math.max(100, ms / 10);

/** Returns the properties that are violated because a view was wrong for too long. */
export const lateViews = ({ properties }: Pick<CheckedRun, 'properties'>): PropertyResult[] =>
  properties.filter(
    ({ name, verdict, forms = [] }) =>
      verdict === 'invalid' && PROPERTIES.includes(name) && forms.some(({ form }) => !ILLEGAL_CHANGES.includes(form)),
  );

export function oracleOf({ plan, lines, channels }: CheckedRun) {
  const channel = channels.find(({ role }) => role === 'membership');
  if (channel === undefined) throw new Error('the run has no membership views');
  const oracle = new Oracle(plan, lines, channel.name);
  return { times: oracle.times(), duties: oracle.duties(channel.bounds) };
}

/** On a real host, the lower bound leaves out stalls, which the oracle does not know. */
function agrees(times: readonly Time[], [low, high]: readonly [number, number | null], isReal: boolean): boolean {
  const ms = Math.max(...times.map((time) => time.ms));
  if (!isReal && Math.abs(low - ms) > toleranceMs(ms)) return false;
  if (times.some(({ isCutShort }) => isCutShort)) return (high ?? Infinity) >= ms - toleranceMs(ms);
  return high !== null && Math.abs(high - ms) <= toleranceMs(ms);
}

/** Returns the differences, and how many times were compared that neither side had cut short. */
export function compare(run: CheckedRun): { readonly differences: string[]; readonly compared: number } {
  const { times, duties } = oracleOf(run);
  const { recoveries = [] } = run;
  const isReal = run.lines.some(({ type }) => type === 'lateness');
  const differences: string[] = [];
  let compared = 0;
  for (const recovery of recoveries) {
    const own = times.filter(({ atMs }) => recoveries.findLast((each) => each.atMs <= atMs + 1) === recovery);
    for (const metric of METRICS) {
      const expected = own.filter((time) => time.metric === metric && time.atMs <= (recovery.checkedAtMs ?? Infinity));
      const said = recovery.times[metric];
      if (said === undefined && expected.length === 0) continue;
      if (said && expected.length > 0 && agrees(expected, said, isReal)) {
        if (expected.every(({ isCutShort }) => !isCutShort)) compared++;
        continue;
      }
      const slowest = expected.toSorted((a, b) => b.ms - a.ms).slice(0, 1);
      differences.push(`${metric} at ${recovery.atMs} ms is ${JSON.stringify(said)}, not ${JSON.stringify(slowest)}`);
    }
  }
  const overdue = duties.find(({ wrongMs, boundMs }) => wrongMs > boundMs + toleranceMs(boundMs));
  const late = lateViews(run);
  if (overdue && late.length === 0) differences.push(`nothing is violated by ${JSON.stringify(overdue)}`);
  if (!overdue) differences.push(...late.map(({ name, reason }) => `only hearsay finds ${name} violated: ${reason}`));
  return { differences, compared };
}
