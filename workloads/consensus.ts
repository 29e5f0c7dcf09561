/**
 * Proposes values for numbered instances. Most instances get competing values from several proposers at nearly the same
 * time; some get only one. Some proposals come long after the decision, and must return the decided value.
 */
import type { Workload, WorkloadOperation } from '../domain/model/workload.ts';
import { arrivals, roundToMicros, sampleMember, serialOf, startedBy } from './open-loop.ts';

/** Competing proposals are made within this time of each other, ms. */
const CONTENTION_WINDOW_MS = 5;

export const consensus: Workload = {
  name: 'consensus',
  summary: 'competing proposals for numbered instances; all members must decide the same one',
  operations: [{ f: 'propose', doc: '{ instance, value } -> { decided }: the value that every member decides' }],
  // An undecided instance costs about n² votes per gossip round.
  defaultRate: (n) => Math.min(2, 100 / (n * n)),
  plan(context) {
    const operations: WorkloadOperation[] = [];
    let instance = 0;
    let startedMs = 0;
    const propose = (atMs: number, member: string, number: number): void => {
      const value = `${member}!${number}.${serialOf(context, operations.length)}`;
      operations.push({ atMs, member, f: 'propose', value: { instance: (context.lastInstance ?? 0) + number, value } });
    };
    arrivals(context).forEach((atMs, i) => {
      const positionInCycle = i % 6;
      if (positionInCycle === 1 || positionInCycle === 2 || positionInCycle === 5) {
        // Compete with the current instance's first proposal.
        const members = startedBy(context, startedMs);
        const competingMs = roundToMicros(startedMs + context.random.next() * CONTENTION_WINDOW_MS);
        propose(competingMs, members[context.random.int(members.length)] ?? '', instance);
      } else if (positionInCycle === 3 && instance > 1) {
        propose(atMs, sampleMember(context, atMs), 1 + context.random.int(instance - 1));
      } else {
        instance++;
        startedMs = atMs;
        propose(atMs, sampleMember(context, atMs), instance);
      }
    });
    return operations.sort((a, b) => a.atMs - b.atMs);
  },
};
