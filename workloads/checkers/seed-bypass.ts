/** A wrong answer to a lookup has no effect on members that find each other by other means, such as a list of all members. */
import type { CheckContext } from '../../harness/facts/checker.ts';
import { hitsColdStart, isDiscovery } from '../../nemesis/discovery.ts';

/** Returns the evidence, if any, that members met although none of them had been given a seed. */
export function whySeedsWereBypassed({ plan, timeline, facts }: CheckContext): string | undefined {
  const faults = plan.faults.filter(isDiscovery);
  for (const { id, mode, targets } of faults.filter(hitsColdStart)) {
    const until = timeline.faults.find((window) => window.id === id)?.until;
    const leavesNoSeeds = (mode === 'empty' || mode === 'failing') && targets.length === plan.members.length;
    if (!leavesNoSeeds || until === undefined || faults.some((other) => other.mode !== mode)) continue;
    for (const views of facts.views.values()) {
      const met = views.logs.find(
        ({ observer, subject, entries }) =>
          observer !== subject && entries.some(({ status, time }) => status === 'alive' && time < until),
      );
      if (met !== undefined) return `${id} had no effect: ${met.observer} found ${met.subject} without any seeds`;
    }
  }
  return undefined;
}
