/** The forms of violations, and the evidence for them, that several checkers share. Times are in ns. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Data } from '../../../impl/protocol.ts';

/** Replication is asynchronous, so a fault also affects the operations just before and after it. */
const FAULT_MARGIN_NS = 1e9;

/** Classifies operations by whether any of them was made during a fault. */
export function formByTime(
  { timeline }: Pick<CheckContext, 'timeline'>,
  ...times: number[]
): 'during-fault' | 'fault-free' {
  const isDuringFault = timeline.faults.some(({ from, until }) =>
    times.some((time) => from - FAULT_MARGIN_NS <= time && time <= until + FAULT_MARGIN_NS),
  );
  return isDuringFault ? 'during-fault' : 'fault-free';
}

/** Classifies a member by whether it had been restarted, paused or added by `time`. */
export function formByMember({ timeline }: CheckContext, member: string, time: number): 'fault-target' | 'bystander' {
  const isTarget = (timeline.actualUptimes.get(member) ?? []).some(
    ({ from, isDeployed, pauses }, index) =>
      from <= time && (index > 0 || isDeployed === true || pauses.some((pause) => pause.from <= time)),
  );
  return isTarget ? 'fault-target' : 'bystander';
}

const MAX_ERRORS = 2;

/**
 * Returns the history lines of the most frequent errors that a call of the adapter had at these members until the end.
 */
export function lastErrors({ facts, timeline }: CheckContext, call: string, members: readonly string[]): Data[] {
  return facts.diagnostics
    .flatMap((line) => (line.event === 'error' && line.call === call && members.includes(line.member) ? line : []))
    .filter(({ time }) => time >= (timeline.finalAt ?? 0))
    .sort((a, b) => b.count - a.count)
    .filter(({ error }, index, all) => all.findIndex((other) => other.error === error) === index)
    .slice(0, MAX_ERRORS);
}

/** Returns the history line with the log and the ports of the member's latest process that failed, if any. */
export const lastState = ({ facts }: CheckContext, member: string, since: number): Data[] =>
  facts.diagnostics
    .filter((line) => line.event === 'state' && line.member === member && line.time >= since)
    .slice(-1) as Data[];
