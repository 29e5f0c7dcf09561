/** Reads members' views, like a client of a membership service. Joins and crashes come from the nemesis. */
import type { Workload } from '../domain/model/workload.ts';
import { arrivals, sampleMember } from './open-loop.ts';

export const membership: Workload = {
  name: 'membership',
  summary: 'reads of membership views while members join, crash and are suspected',
  operations: [{ f: 'members', doc: 'null -> { alive, suspect }' }],
  defaultRate: () => 1,
  plan: (context) =>
    arrivals(context).map((atMs) => ({ atMs, member: sampleMember(context, atMs), f: 'members', value: null })),
};
