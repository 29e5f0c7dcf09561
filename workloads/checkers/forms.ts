/** The forms of violations that several checkers share. Times are in ns. */
import type { CheckContext } from '../../harness/facts/checker.ts';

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
