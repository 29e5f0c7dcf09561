/** Describes the views that listed one crashed or cut-off member for too long. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { entriesOf } from '../../../domain/facts/membership/view-periods.ts';
import type { Crash } from '../../../domain/facts/timeline/uptimes.ts';
import { staleViewLines } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { Witness } from '../../../domain/model/verdict.ts';
import { formatTimestamp, names, seconds } from '../../../util/format.ts';
import { describeClockSetBack, describeWallClockErrors } from '../common/wall-clock-errors.ts';
import type { DetectionMiss } from './detection-rule.ts';

export type OwnerLine = Extract<ObserveLine, { kind: 'owner' }>;

export interface WitnessParts {
  readonly context: CheckContext;
  readonly channel: CheckedChannel;
  readonly owners: readonly OwnerLine[];
  /** The observers that had to detect the member, including those that did not. */
  readonly required: readonly string[];
}

/** The observer had stopped listing the member, and listed it again. */
const isRelapse = ({ period, wrong }: DetectionMiss): boolean =>
  wrong.from > period.from && wrong.entry !== period.log?.entries[0];

export function formOf(miss: DetectionMiss): Form {
  const { period, wrong, start } = miss;
  if (period.truth.crash === undefined) return 'cut-off';
  if (isRelapse(miss)) return 'relapse';
  if (wrong.end !== undefined && wrong.until < period.truth.until) return 'late';
  const said = entriesOf(period, wrong).filter((_, at, all) => (all[at + 1]?.time ?? Infinity) > start);
  return said.some(({ status }) => status === 'suspect') ? 'suspected-only' : 'never';
}

export function witnessOf(parts: WitnessParts, misses: readonly DetectionMiss[]): Witness {
  const { period, wrong, deadline } = misses[0] as DetectionMiss;
  const { observer, subject, log, truth } = period;
  const { crash } = truth;
  const [shownAt, entries] = [Math.max(deadline, wrong.from), log?.entries ?? []];
  return {
    summary: describe(parts, misses),
    lines: [
      ...(crash ? [{ type: 'member', time: crash.at, member: subject, life: crash.life, event: 'down' }] : []),
      ...staleViewLines({ observer, subject, entries }, shownAt, wrong.end?.time),
    ],
  };
}

function describe({ context, channel, owners, required }: WitnessParts, misses: readonly DetectionMiss[]): string {
  const { timeline, plan } = context;
  const first = misses[0] as DetectionMiss;
  const { period, start, deadline } = first;
  const { crash } = period.truth;
  const at = crash?.at ?? period.truth.from;
  const never = misses.filter((miss) => miss.wrong.end === undefined && !isRelapse(miss));
  // Use full precision if an observer was late: it may be by only a few ms.
  const formatTime = never.length < misses.length ? formatTimestamp : seconds;
  const observers =
    required.length === timeline.uptimes.size - 1 && required.length > 1 ? 'all others' : names(required);
  const outcomeOf = (miss: DetectionMiss): string => {
    const { from, until, end } = miss.wrong;
    if (!isRelapse(miss)) return `${miss.period.observer} did so only at ${formatTime(until)}`;
    return `${miss.period.observer} listed it again from ${formatTime(from)} ${end ? `to ${formatTime(until)}` : 'on'}`;
  };
  const outcomes = [
    ...(never.length === 0 ? [] : [`${names(never.map((miss) => miss.period.observer))} never did`]),
    ...misses.filter((miss) => !never.includes(miss)).map(outcomeOf),
  ];
  const allMissed = never.length === required.length;
  const outcome = allMissed ? (never.length === 1 ? 'it never did' : 'none ever did') : outcomes.join(', ');
  const hasRestarted = crash !== undefined && start > Math.max(at, period.from) && !isRelapse(first);
  const since = hasRestarted ? ` The bound started at ${formatTime(start)}, after other faults had ended.` : '';
  const event = crash
    ? `${roleOf(channel, crash, owners)}${crash.member} crashed at ${formatTime(at)}${describeClockSetBack(plan, crash)}`
    : `A partition cut ${period.subject} off at ${formatTime(at)}`;
  return `${event}. By ${formatTime(deadline)} ${observers} had to detect it; ${outcome}.${since}${describeWallClockErrors(plan, at, deadline)}`;
}

/**
 * Returns the system's name for a member that owned data when it crashed, as a prefix such as `Master `. Otherwise
 * empty.
 */
function roleOf({ words: terms }: CheckedChannel, crash: Crash, owners: readonly OwnerLine[]): string {
  const before = owners.filter(({ time }) => time <= crash.at);
  const served = before.some(
    ({ part: shard, owner }) =>
      owner === crash.member && before.findLast((line) => line.part === shard)?.owner === owner,
  );
  return terms?.owner === undefined || !served ? '' : `${terms.owner.replace(/^./, (first) => first.toUpperCase())} `;
}
