/** Adds the claims that follow from an adapter's workloads and guarantees. An entry in `claims` takes precedence. */

import { DEFAULT_CLAIM_SOURCE, type FallbackClaim } from '../../domain/model/claims/channel-claims.ts';
import {
  GUARANTEE_CHECKS,
  guaranteesIn,
  isAdapterWorkload,
  WORKLOAD_CHECKS,
} from '../../domain/model/claims/declared-checks.ts';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import { dataModelOf } from '../../domain/model/systems/system-capabilities.ts';
import type { Claim, Conditions } from '../../impl/protocol.ts';
import { AdapterSupport } from './adapter-support.ts';

export const DEFAULT_BOUNDS = { convergenceMs: 60_000, detectionMs: 30_000 } as const;

type Terms = Pick<Claim<unknown>, 'statement' | 'beyond'>;

/** A system that replicates to all members needs a majority to keep its state. */
function whyMajorityMayLoseState(
  _: unknown,
  { n, livesLost, unrecovered = livesLost }: Conditions,
): string | undefined {
  return unrecovered.length > (n - 1) >> 1
    ? `${unrecovered.length} of ${n} members may lose their state, but a majority must keep it`
    : undefined;
}

function termsOf(system: AnySystem, hasBounds: boolean): { readonly [Name in PropertyName]?: Terms } {
  const bound = (name: keyof typeof DEFAULT_BOUNDS): string =>
    hasBounds ? `the adapter's ${name}` : `${DEFAULT_BOUNDS[name] / 1000} s`;
  const noLoss = 'no acknowledged write is lost, unless a later write replaced it';
  return {
    convergence: {
      statement: `${bound('convergenceMs')} after the heal, all members list exactly the running members`,
    },
    detection: {
      statement: `${bound('detectionMs')} after a member crashes, no other member marks it alive`,
      beyond: (settings, conditions) =>
        system.bounds(settings, conditions).detectionMs === undefined
          ? "the adapter's bounds have no detectionMs"
          : undefined,
    },
    // Many systems may lose writes by design, so a loss is reported, but fails the run only with `--strict`.
    'lost-writes': system.isLinearizable
      ? { statement: noLoss, beyond: whyMajorityMayLoseState }
      : { statement: `${noLoss}; fails a run only with --strict`, beyond: () => 'the adapter does not claim this' },
    'phantom-values': {
      statement: 'every stored value was written by a client',
      beyond: (settings) => dataModelOf(system).skippedChecks(settings)['phantom-values'],
    },
    // `lin-kv` shares its keys' checker with `register`, which need not be linearizable.
    ...(system.isLinearizable && {
      linearizability: { statement: 'every key is linearizable', beyond: whyMajorityMayLoseState },
    }),
    answers: { statement: 'an echo returns what was sent, and no id is returned twice' },
    isolation: { statement: 'transactions read only committed data, and there are no dirty writes' },
    log: {
      statement: 'the offsets of a log are unique and increasing, and polls skip no message',
      beyond: whyMajorityMayLoseState,
    },
    delivery: { statement: 'every delivered value was published, and no process delivers it twice' },
    coverage: { statement: 'without faults, every broadcast reaches all other members' },
    'broadcast-safety': { statement: 'every correct member delivers each accepted broadcast, once and unchanged' },
    'total-order': { statement: 'correct members deliver broadcasts in one order' },
  };
}

/** Returns the adapter's own claims, followed by the implied ones that a run can check. */
export function withImpliedClaims(system: AnySystem, hasBounds: boolean): readonly FallbackClaim[] {
  const own = system.claims;
  const support = new AdapterSupport(system);
  // Views are read whatever the workloads are.
  const workloads = ['membership', ...system.workloads].filter(isAdapterWorkload);
  const ofWorkloads = new Set<PropertyName>(workloads.flatMap((name) => WORKLOAD_CHECKS[name]));
  const guarantees = guaranteesIn(system);
  const originOf = (property: PropertyName): Pick<FallbackClaim, 'source' | 'isDefault'> | undefined => {
    const guarantee = guarantees.find((each) => GUARANTEE_CHECKS[each].some((checked) => checked === property));
    if (guarantee !== undefined) return { source: `${guarantee.split(':')[0]} in the adapter` };
    if (!ofWorkloads.has(property)) return undefined;
    return own.length === 0
      ? { source: `${DEFAULT_CLAIM_SOURCE}: the adapter declares no claims`, isDefault: true }
      : { source: `${DEFAULT_CLAIM_SOURCE} for its workloads` };
  };
  const implied = (Object.entries(termsOf(system, hasBounds)) as [PropertyName, Terms][]).flatMap(
    ([property, terms]): FallbackClaim | [] => {
      const origin = originOf(property);
      if (origin === undefined || own.some((claim) => claim.property === property)) return [];
      if (support.claim(property)?.missing !== undefined) return [];
      return { property, strength: 'guaranteed', ...terms, ...origin, isImplied: true };
    },
  );
  return [...own, ...implied];
}
