/** The defaults of a custom adapter that reports deliveries. */

import { BROADCAST_WORKLOADS } from '../model/claims/broadcast-claims.ts';
import { DEFAULT_CLAIM_SOURCE, DEFAULT_CLAIMS, type FallbackClaim } from '../model/claims/channel-claims.ts';
import { definitionOf } from '../model/properties/catalogue.ts';
import type { AnySystem } from '../model/system.ts';
import { clientMethodsOf, reportsDeliveries } from './client-methods.ts';
import { withOverrides } from './flat-adapter.ts';

const DELIVERY_MS = 10_000;

const DEFAULT = {
  strength: 'guaranteed',
  source: `${DEFAULT_CLAIM_SOURCE}: the adapter reports deliveries`,
  isDefault: true,
} as const;
const CLAIMS: readonly FallbackClaim[] = [
  {
    property: 'delivery',
    ...DEFAULT,
    statement: 'every delivered value was published, and no process delivers it twice',
  },
  { property: 'coverage', ...DEFAULT, statement: 'without faults, every broadcast reaches all other members' },
];

/** Adds the claims and the bound that the adapter leaves out. Without `view`, the system's role is dissemination. */
export function withBroadcastDefaults(system: AnySystem): AnySystem {
  if (!BROADCAST_WORKLOADS.some((name) => system.workloads.includes(name))) return system;
  const methods = clientMethodsOf(system);
  if (!reportsDeliveries(methods)) return system;
  const hasView = methods.has('view');
  const declared =
    system.claims.length > 0
      ? system.claims
      : DEFAULT_CLAIMS.filter(({ property }) => definitionOf(property).checks !== 'deliveries');
  const kept = declared.filter(
    ({ property, isDefault }: FallbackClaim) =>
      hasView || !(isDefault && (property === 'convergence' || property === 'detection')),
  );
  return withOverrides(system, {
    claims: [...kept, ...CLAIMS.filter(({ property }) => kept.every((claim) => claim.property !== property))],
    bounds: (settings, conditions) => ({
      ...(conditions.load.has('broadcast') && { deliveryMs: DELIVERY_MS }),
      ...system.bounds(settings, conditions),
    }),
    ...(!hasView && withoutView(system)),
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
