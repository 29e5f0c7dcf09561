/** Selects the key moments of a run that the user can jump to. */

import { transitionTexts } from './fault-labels.ts';
import type { KeyMoment, Recording } from './recording.ts';

const MAX_MOMENTS = 24;
/** Moments with the same text within this window are listed once. */
const DEDUPE_MS = 1000;

export function momentsOf({ members, faults, loadMs, endMs, moments, tracksRumor }: Recording): readonly KeyMoment[] {
  const transitions = faults.flatMap((fault): KeyMoment[] => {
    const [begins, ends] = transitionTexts(members, fault);
    const end = fault.untilMs < loadMs ? [{ ms: fault.untilMs, text: ends }] : [];
    return [{ ms: fault.atMs, text: begins }, ...end];
  });
  const healText = faults.some(({ untilMs }) => untilMs > loadMs) ? 'the load ends' : 'all faults are healed';
  const healed = faults.length === 0 || tracksRumor ? [] : [{ ms: loadMs, text: healText }];
  const faultMoments: readonly KeyMoment[] = [...transitions, ...healed];
  const all = [...faultMoments, ...moments.filter(({ ms }) => ms <= endMs)].sort((a, b) => a.ms - b.ms);
  const isNotable = ({ ms, text, isSuspicion }: KeyMoment, index: number): boolean => {
    const before = all.slice(0, index);
    const lastTransition = before.findLastIndex((moment) => faultMoments.includes(moment));
    // List only the first suspicion after each fault start or end.
    if (isSuspicion) return before.findLastIndex((moment) => moment.isSuspicion) <= lastTransition;
    return !before.some((other) => other.text === text && ms - other.ms < DEDUPE_MS);
  };
  return all.filter(isNotable).slice(0, MAX_MOMENTS);
}
