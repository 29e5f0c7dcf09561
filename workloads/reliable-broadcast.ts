/**
 * Broadcasts that every correct member must deliver, including duplicate payloads. These catch a protocol that
 * identifies votes by value alone: it confuses different origins and loses a repeated broadcast.
 */
import type { Workload, WorkloadOperation } from '../domain/model/workload.ts';
import { arrivals, sampleMember, serialOf } from './open-loop.ts';

export const reliableBroadcast: Workload = {
  name: 'reliable-broadcast',
  summary:
    'broadcasts that every correct member must deliver, including identical payloads from the same and from different origins',
  operations: [{ f: 'broadcast', doc: 'a string, sometimes repeated -> { origin, life, sequence }' }],
  // A broadcast costs about 2n² messages, so 25/n² per second keeps the traffic independent of n.
  defaultRate: (n) => Math.min(2, 25 / (n * n)),
  plan(context) {
    const operations: WorkloadOperation[] = [];
    arrivals(context).forEach((atMs, i) => {
      const previous = operations.at(-1);
      const positionInCycle = i % 10;
      if (previous !== undefined && positionInCycle === 2) {
        // The same origin repeats its payload.
        operations.push({ ...previous, atMs });
      } else if (previous !== undefined && positionInCycle === 6) {
        // A different origin repeats the previous payload.
        operations.push({ ...previous, atMs, member: sampleMember(context, atMs, previous.member) });
      } else {
        const member = sampleMember(context, atMs);
        operations.push({ atMs, member, f: 'broadcast', value: `${member}!${serialOf(context, i)}` });
      }
    });
    return operations;
  },
};
