/**
 * Divides a run into recoveries. If it has `check` steps, each ends one, which has the faults since the check before.
 * Otherwise each group of overlapping faults that ended is one. Times are in ns.
 */
import { isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CheckContext } from '../checker.ts';
import { withLeaderChanges } from '../leader-changes.ts';
import type { RecoveryWindow } from '../metrics/recovery-times.ts';
import type { StepRun } from '../steps.ts';
import { mergeIntervals } from '../timeline/intervals.ts';
import { victimsOfFault } from '../victims.ts';
import { isBlocking } from './schedule.ts';

type Source = Pick<CheckContext, 'plan' | 'timeline' | 'facts'>;

const faultsById = ({ plan }: Source): Map<string, PlannedFault> =>
  new Map(plan.faults.map((fault) => [fault.id, fault]));

/** Returns the faults that ended. */
export function endedFaults(source: Source) {
  const planned = faultsById(source);
  return source.timeline.faults.flatMap((window) => {
    const fault = planned.get(window.id);
    if (fault === undefined || isPermanent(fault) || window.until === Infinity) return [];
    return { ...window, fault, isBlocking: isBlocking(fault) };
  });
}

export const recoveryWindows = (source: Source): RecoveryWindow[] =>
  source.facts.steps.hasChecks ? withLeaderChanges(byChecks(source), source) : byFaults(source);

function byChecks(source: Source): RecoveryWindow[] {
  const [planned, { timeline }] = [faultsById(source), source];
  const victimsOf = ({ step }: StepRun): readonly string[] =>
    step.type === 'inject'
      ? step.faults.flatMap((id) => planned.get(id) ?? []).flatMap((fault) => victimsOfFault(fault, step.select))
      : [];
  const windows: RecoveryWindow[] = [];
  let steps: StepRun[] = [];
  for (const run of source.facts.steps.begun) {
    const { step, end } = run;
    if (step.type !== 'check') {
      if (step.type === 'inject' || (steps.length > 0 && step.type !== 'heal')) steps.push(run);
      continue;
    }
    const first = steps.find((each) => each.step.type === 'inject' && each.step.faults.length > 0);
    // An interruption heals all faults, which starts a clock that belongs to no check.
    const until = end?.time ?? (timeline.end === 'interrupted' ? (timeline.healedAt ?? Infinity) - 1 : undefined);
    if (first !== undefined && until !== undefined) {
      const shape = steps.map((each) => each.step.text.replace(/ (within|onTimeout) \S+/g, '')).join(', ');
      const victims = [...new Set(steps.flatMap(victimsOf))];
      const checked = end && { checkedAtMs: Math.ceil(end.time / NS_PER_MS) };
      windows.push({ from: first.from, until, ...checked, shape, victims });
    }
    steps = [];
  }
  return windows;
}

function byFaults(source: Source): RecoveryWindow[] {
  const ended = endedFaults(source);
  // Loss that lasts for the whole run must not join all its partitions into one.
  const counted = ended.some(({ isBlocking }) => isBlocking) ? ended.filter(({ isBlocking }) => isBlocking) : ended;
  const byStart = new Map(counted.map(({ from, fault }) => [from, fault]));
  const { variant } = source.plan;
  return mergeIntervals(counted.map(({ from, until }) => [from, until])).map(([from, until]) => ({
    from,
    until,
    ...(variant && { variant: variant.number }),
    victims: victimsOfFault(byStart.get(from) as PlannedFault, { shape: 'any' }),
  }));
}
