/** Broadcasts unique values from random members. */
import type { Workload } from '../domain/model/workload.ts';
import { arrivals, sampleMember, serialOf } from './open-loop.ts';

export const broadcast: Workload = {
  name: 'broadcast',
  summary: 'unique values, broadcast from random members',
  operations: [{ f: 'broadcast', doc: 'a unique string -> { origin, life, sequence }' }],
  defaultRate: () => 5,
  plan: (context) =>
    // A member needs peers before it can broadcast, so membership gets one second to bootstrap.
    arrivals(context, { leadMs: 1000 }).map((atMs, i) => {
      const member = sampleMember(context, atMs);
      return { atMs, member, f: 'broadcast', value: `${member}:${serialOf(context, i)}` };
    }),
};
