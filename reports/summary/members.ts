/** Describes unplanned exits, false positives, what members did not detect, and recoveries that were not judged. */
import type { MissedPartition, RunVerdict, UndetectedCrash } from '../../domain/model/verdict.ts';
import type { SummarizedRun } from '../../domain/slo/summary.ts';
import { formatDuration, formatNumber, plural } from '../../util/format.ts';

type MemberSummaryInput = Pick<RunVerdict, 'properties' | 'members' | 'unpromised'>;

/**
 * Describes unplanned exits and false positives that no guarantee covers (`unpromised`: protocols without guarantees).
 * Each text is lower case, without a full stop.
 */
export function memberAnomalyTexts({ properties, members, unpromised = [] }: MemberSummaryInput): string[] {
  const { wronglyDead: falsePositive, stopped = 0, of: memberCount = 0 } = members ?? {};
  const isSurvivalChecked = properties.some(
    ({ name, verdict, channel = '' }) =>
      name === 'survival' && verdict !== 'not-applicable' && !unpromised.includes(channel),
  );
  const texts: string[] = [];
  if (stopped > 0 && !isSurvivalChecked)
    texts.push(`${formatNumber(stopped)} of ${plural(memberCount, 'member')} exited unexpectedly`);
  if (falsePositive !== undefined && unpromised.includes(falsePositive.channel)) {
    const { subject, observer, forMs, lasts: isOngoing } = falsePositive;
    const until = isOngoing === true ? ', until the end' : '';
    texts.push(
      // Do not start with a member's name, which would be capitalized at the start of a sentence.
      `for ${formatDuration(forMs)}${until}, ${observer} marked ${subject} dead, although ${subject} was running and reachable`,
    );
  }
  return texts;
}

/**
 * Describes the longest crash that some members never detected: `n1 was down for 30 s: all 5 others suspected it, none
 * ...`.
 */
export function undetectedCrashText(result: Pick<RunVerdict, 'members' | 'properties'>): string | undefined {
  const { undeclared: crash } = result.members ?? {};
  if (crash === undefined) return undefined;
  const { others = 0 } = crash;
  const more = `some or all members missed ${plural(others, 'other crash', 'other crashes')} too`;
  return `${longestText(crash, result)}${others === 0 ? '' : `; ${more}`}`;
}

function longestText(crash: UndetectedCrash, { properties }: Pick<RunVerdict, 'properties'>): string {
  const { member, forMs, observers, missed, suspecting } = crash;
  const down = `${member} was down for ${formatDuration(forMs)}`;
  if (missed < observers) {
    const some = `${formatNumber(missed)} of ${formatNumber(observers)} others`;
    if (suspecting === missed) return `${down}: ${some} only suspected it`;
    const though = suspecting === 0 ? '' : `; ${formatNumber(suspecting)} of these suspected it`;
    return `${down}: ${some} did not mark it dead in that time${though}`;
  }
  if (suspecting === 0) return `${down}, and no other member detected it in that time`;
  const who =
    suspecting < observers ? `${formatNumber(suspecting)} of ${plural(observers, 'other')}` : allOf(observers);
  // The reason why detection was outside the fault model, such as too few masters for a quorum.
  const detection = properties.find(({ name, channel }) => name === 'detection' && channel === crash.channel);
  const why = detection?.beyondClaims;
  return `${down}: ${who} suspected it, none marked it dead in that time${why === undefined ? '' : ` (${why})`}`;
}

const allOf = (count: number): string => (count === 1 ? 'the only other member' : `all ${formatNumber(count)} others`);

/** `when` says in which runs. */
export function missedPartitionText(missed: MissedPartition, when = ''): string {
  const { observer, subject, forMs, views, unaware, others = 0 } = missed;
  const more = others === 0 || when !== '' ? '' : `; ${plural(others, 'other partition')} went unnoticed too`;
  const example = `${observer} still listed ${subject} as alive (${formatNumber(unaware)} of ${plural(views, 'view')} across it)`;
  return `members did not notice a partition of ${formatDuration(forMs)}${when}: ${example}${more}`;
}

export function unjudgedText([first, ...others]: readonly string[], when = ''): string | undefined {
  const more = others.length === 0 ? '' : ` and ${formatNumber(others.length)} more`;
  return first && `the recovery from the ${first}${more}${when}: views were still wrong when the next fault came`;
}

const inRuns = (some: readonly unknown[], runs: readonly unknown[]): string =>
  runs.length === 1 ? '' : ` in ${some.length} of ${plural(runs.length, 'run')}`;

export function missedPartitionInRuns(runs: readonly SummarizedRun[]): string | undefined {
  const all = runs.flatMap(({ missedPartition }) => missedPartition ?? []).sort((a, b) => b.forMs - a.forMs);
  return all[0] && missedPartitionText(all[0], inRuns(all, runs));
}

export function evictionsInRuns(runs: readonly SummarizedRun[]): string | undefined {
  const some = runs.filter(({ figures }) => figures.false_deaths_per_member_hour);
  return some.length === 0 ? undefined : `running, reachable members were marked dead${inRuns(some, runs)}`;
}

/** If fewer runs have such a recovery, the others have judged it. */
const UNJUDGED_FRACTION = 0.5;

export function unjudgedInRuns(runs: readonly SummarizedRun[]): string | undefined {
  const some = runs.filter(({ unjudgedRecoveries }) => unjudgedRecoveries !== undefined);
  if (some.length < UNJUDGED_FRACTION * runs.length) return undefined;
  return unjudgedText(
    some[0]?.unjudgedRecoveries ?? [],
    runs.length === 1 ? '' : `, and the like${inRuns(some, runs)}`,
  );
}
