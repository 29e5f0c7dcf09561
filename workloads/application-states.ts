/**
 * Workload for application state that is gossiped with membership, such as a rack: each member repeatedly sets a few
 * keys.
 */
import type { Workload } from '../domain/model/workload.ts';
import { arrivals, sampleMember, serialOf } from './open-loop.ts';

const KEYS = ['DC', 'RACK', 'SCHEMA'];

export const applicationStates: Workload = {
  name: 'application-states',
  summary: 'per-member application states, which must propagate to all other members',
  operations: [{ f: 'set', doc: '{ key, value } -> nothing: sets a state of the member that receives the request' }],
  defaultRate: () => 1,
  plan: (context) =>
    arrivals(context).map((atMs, i) => {
      const member = sampleMember(context, atMs);
      const key = KEYS[context.random.int(KEYS.length)] ?? '';
      return { atMs, member, f: 'set', value: { key, value: `${member}!${serialOf(context, i)}` } };
    }),
};
