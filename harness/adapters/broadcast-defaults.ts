/** The defaults of a custom adapter that reports deliveries. */

import { BROADCAST_WORKLOADS } from '../../domain/model/claims/broadcast-claims.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import { UserError } from '../../util/errors.ts';
import { clientMethodsOf, reportsDeliveries } from './client-methods.ts';
import { withOverrides } from './flat-adapter.ts';
import { DEFAULT_BOUNDS } from './implied-claims.ts';

const DELIVERY_MS = 10_000;

const hasBroadcasts = ({ workloads }: AnySystem): boolean =>
  BROADCAST_WORKLOADS.some((name) => workloads.includes(name));

/** Throws a UserError for a `broadcast` that is no guarantee of a workload. */
export function checkBroadcastGuarantee(system: AnySystem): void {
  const { broadcast, workloads } = system;
  // An adapter may have a helper of this name.
  if (!broadcast || typeof broadcast === 'function' || typeof broadcast === 'object') return;
  if (broadcast !== 'reliable' && broadcast !== 'total-order') {
    const hint = "use 'reliable' or 'total-order'";
    throw new UserError("the adapter's broadcast is no known guarantee", String(broadcast), hint);
  }
  if (hasBroadcasts(system)) return;
  const hint = "add 'broadcast' to its workloads";
  throw new UserError('the adapter declares a broadcast, but no workload sends one', workloads.join(', '), hint);
}

/** Adds the bound that the adapter leaves out. Without `view`, the system's role is dissemination. */
export function withBroadcastDefaults(system: AnySystem, hasBounds: boolean): AnySystem {
  if (!hasBroadcasts(system)) return system;
  const methods = clientMethodsOf(system);
  if (!reportsDeliveries(methods)) return system;
  const isReliable =
    typeof system.broadcast === 'string' || system.claims.some(({ property }) => property === 'broadcast-safety');
  return withOverrides(system, {
    bounds(settings, conditions) {
      const all = system.bounds(settings, conditions);
      const stated = hasBounds || methods.has('view') ? all : { convergenceMs: DEFAULT_BOUNDS.convergenceMs };
      // A reliable broadcast is also due after a fault, when members may first have to reconnect.
      const deliveryMs = Math.max(DELIVERY_MS, (isReliable && stated.convergenceMs) || 0);
      return { ...(conditions.load.has('broadcast') && { deliveryMs }), ...stated };
    },
    ...(!methods.has('view') && withoutView(system)),
  });
}

/**
 * Each member lists only itself, so that the driver needs no second kind of client. No property or metric reads these
 * views.
 */
function withoutView(system: AnySystem): Partial<AnySystem> {
  return {
    role: 'dissemination',
    converges: false,
    connect(member) {
      const client = system.connect(member);
      client.isReady ??= true;
      client.view = async () => ({ [member.name]: 'alive' });
      return client;
    },
  };
}
