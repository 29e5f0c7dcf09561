/**
 * Gives the targets a route of type `unreachable` (ip-route(8)) to each member that is down or cut off, as a routed
 * container network may. It is a configuration, not an outage: it loses nothing that would have arrived, and once it
 * has begun, it lasts beyond the heal.
 */
import type { MemberFault } from './contract/fault.ts';
import type { FaultDefinition } from './contract/nemesis.ts';
import { parseTargets, resolveTargets, type TargetSpec } from './targets.ts';

export interface RejectRoutesFault extends MemberFault {
  readonly type: 'reject-routes';
}

const FLAG = '--reject-routes';

export const rejectRoutes: FaultDefinition<RejectRoutesFault, TargetSpec> = {
  type: 'reject-routes',
  summary: 'EHOSTUNREACH for Go, if a peer is down or cut off',
  flag: `${FLAG} [targets]`,
  doc:
    'makes sendto and connect of a simulated Go service fail with EHOSTUNREACH while the peer is down or cut off. Use it with ' +
    '--kill, --host-failure or --partition. The targets are the senders (default: all)',
  colour: '#5b3a1e',
  family: 'process',
  defaultWindow: [0, 1],
  heal: 'a peer can be reached as soon as it is back',
  counts: 'system calls',
  fields: ({ targets }) => ({ targets }),
  strength: () => '',
  needs: ['system-calls'],
  effect: () => ({ isPassive: true }),
  parse: (text) => parseTargets(text === true ? 'all' : text, FLAG),
  plan: (targets, context) => [
    { type: 'reject-routes', ...resolveTargets(targets, context, FLAG), atMs: 0, untilMs: context.timeMs },
  ],
  sample: () => ({ type: 'all' }),
};
