/** Turns an adapter's field `broadcast` into claims. */

import type { Claim } from '../../impl/protocol.ts';
import { BROADCAST_WORKLOADS } from '../model/claims/broadcast-claims.ts';
import { UserError } from '../model/errors.ts';
import type { PropertyName } from '../model/properties/catalogue.ts';
import type { AnySystem } from '../model/system.ts';
import { withOverrides } from './flat-adapter.ts';

/** Each includes those before it. */
const LEVELS = [
  {
    name: 'reliable',
    property: 'broadcast-safety',
    statement: 'every correct member delivers each accepted broadcast, once and unchanged',
  },
  { name: 'total-order', property: 'total-order', statement: 'correct members deliver broadcasts in one order' },
] as const;

/** Returns the line of an adapter that claims this property, if there is one. */
export function broadcastDeclarationOf(property: PropertyName): string | undefined {
  const level = LEVELS.find((each) => each.property === property);
  return level && `broadcast: '${level.name}'`;
}

/** An entry in `claims` takes precedence, so that it can narrow the fault model. */
export function withDeclaredBroadcast(system: AnySystem): AnySystem {
  const { broadcast, workloads, claims } = system;
  // An adapter may have a helper of this name.
  if (!broadcast || typeof broadcast === 'function' || typeof broadcast === 'object') return system;
  const levels = LEVELS.slice(0, LEVELS.findIndex(({ name }) => name === broadcast) + 1);
  if (levels.length === 0)
    throw new UserError(
      "the adapter's broadcast is no known guarantee",
      String(broadcast),
      "use 'reliable' or 'total-order'",
    );
  if (!BROADCAST_WORKLOADS.some((name) => workloads.includes(name)))
    throw new UserError(
      'the adapter declares a broadcast, but no workload sends one',
      workloads.join(', '),
      "add 'broadcast' to its workloads",
    );
  const source = 'broadcast in the adapter';
  const added = levels
    .filter(({ property }) => claims.every((claim) => claim.property !== property))
    .map(({ property, statement }): Claim<unknown> => ({ property, strength: 'guaranteed', statement, source }));
  return withOverrides(system, { claims: [...claims, ...added] });
}
