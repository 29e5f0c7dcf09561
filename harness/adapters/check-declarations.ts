/** Refuses what an adapter declares and no run would check. The ties are in `declared-checks.ts`. */

import type { FallbackClaim } from '../../domain/model/claims/channel-claims.ts';
import {
  BOUND_CHECKS,
  GUARANTEE_CHECKS,
  guaranteesIn,
  isAdapterWorkload,
  NEEDED_BOUNDS,
  WORKLOAD_CHECKS,
} from '../../domain/model/claims/declared-checks.ts';
import { withRefutation } from '../../domain/model/claims/refutation-claim.ts';
import {
  definitionOf,
  isPropertyName,
  type PropertyName,
  propertiesWhere,
} from '../../domain/model/properties/catalogue.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import { isDataWorkload } from '../../domain/model/systems/system-data.ts';
import type { Bounds, Conditions } from '../../impl/protocol.ts';
import { didYouMean } from '../../util/did-you-mean.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { AdapterSupport } from './adapter-support.ts';

export interface DeclaredRun {
  readonly settings: unknown;
  readonly conditions: Conditions;
  readonly workloads: readonly string[];
}

/** Throws a UserError. Stored runs need no such check, so it is not a part of loading the adapter. */
export function checkDeclarations(system: AnySystem, { settings, conditions, workloads }: DeclaredRun): void {
  const support = new AdapterSupport(system);
  const stated = system.bounds(settings, conditions);
  const own = system.claims.filter(({ isImplied }: FallbackClaim) => !isImplied);
  checkFieldNames(system);
  for (const name of workloads) checkWorkload(system, support, name);
  checkGuarantees(system, support);
  checkBounds(system, support, stated);
  for (const claim of own) {
    checkClaim(claim, own, support);
    if (claim.property === 'convergence' && claim.strength !== 'none' && !system.converges)
      throw new UserError('the adapter claims convergence, and has converges: false', undefined, 'remove one of them');
    const bound = NEEDED_BOUNDS[claim.property];
    if (claim.strength === 'none' || bound === undefined || stated[bound] !== undefined) continue;
    if (claim.beyond?.(settings, conditions) !== undefined) continue;
    throw new UserError("the adapter's claim has no bound", claim.property, `return ${bound} from bounds()`);
  }
}

/** An adapter may have fields of its own, so only one that resembles a declaration is an error. */
function checkFieldNames(system: AnySystem): void {
  for (const key in system) {
    if (Object.hasOwn(HAS_VALUE_OF, key)) continue;
    for (const [field, hasValue] of Object.entries(HAS_VALUE_OF)) {
      // `rounds` is another word than `bounds`.
      const resembles = didYouMean(key, [field]) !== '' && (key[0]?.toLowerCase() === field[0] || field.length > 10);
      if (resembles && hasValue(Reflect.get(system, key)))
        throw new UserError('unknown field in the adapter', key, `write ${field}`);
    }
  }
}

const HAS_VALUE_OF: Record<string, (value: unknown) => boolean> = {
  isLinearizable: (value) => value === true,
  claims: (value) => [value].flat().some((claim) => typeof claim === 'object' && claim !== null && 'property' in claim),
  bounds: (value) => typeof value === 'function',
  workloads: (value) => [value].flat().some((name) => typeof name === 'string' && isAdapterWorkload(name)),
  broadcast: (value) => value === 'reliable' || value === 'total-order',
  retentionMs: (value) => typeof value === 'number' || typeof value === 'function',
  maxByzantine: (value) => typeof value === 'number' || typeof value === 'function',
};

function checkWorkload({ claims }: AnySystem, support: AdapterSupport, name: string): void {
  const refuse = (hint: string) => new UserError('the adapter cannot check this workload', name, hint);
  if (!isAdapterWorkload(name)) throw refuse(`use ${Object.keys(WORKLOAD_CHECKS).join(', ')}`);
  const missing = support.workload(name)?.missing;
  if (missing !== undefined) throw refuse(`add ${missing}, or remove it from workloads`);
  const [property] = WORKLOAD_CHECKS[name];
  if (claims.some((claim) => claim.property === property)) return;
  throw refuse(`set isLinearizable: true, or add a claim of ${property}`);
}

function checkGuarantees(system: AnySystem, support: AdapterSupport): void {
  for (const guarantee of guaranteesIn(system)) {
    const properties: readonly PropertyName[] = GUARANTEE_CHECKS[guarantee];
    const withdrawn = system.claims.find(
      ({ property, strength }) => strength === 'none' && properties.includes(property),
    );
    if (withdrawn !== undefined) {
      const what = `the adapter has ${guarantee}, and a claim with strength 'none' that contradicts it`;
      throw new UserError(what, withdrawn.property, 'remove one of them');
    }
    const missing = properties.map((property) => support.claim(property)?.missing);
    if (!missing.includes(undefined))
      throw new UserError('no run can check what the adapter declares', guarantee, `add ${missing[0]}, or remove it`);
  }
}

function checkBounds(system: AnySystem, support: AdapterSupport, stated: Bounds): void {
  if (typeof stated !== 'object' || stated === null)
    throw new UserError(
      "the adapter's bounds() returns no object",
      String(stated),
      'return ({ convergenceMs: 30_000 })',
    );
  const known = Object.keys(BOUND_CHECKS);
  for (const [key, ms] of Object.entries(stated)) {
    if (ms === undefined) continue;
    if (!known.includes(key)) {
      const abbreviated = known.find((each) => each.startsWith(key));
      if (abbreviated !== undefined) throw new UserError('unknown bound in the adapter', key, `write ${abbreviated}`);
      throw unknownName('unknown bound in the adapter', key, known, `use ${known.join(', ')}`);
    }
    if (typeof ms !== 'number' || !(ms >= 0))
      throw new UserError(`the adapter's ${key} is not a time`, String(ms), 'return a number of milliseconds');
    const missing = whatBoundLacks(system, support, key as keyof Bounds, stated);
    if (missing !== undefined)
      throw new UserError("no run can check the adapter's bound", key, `add ${missing}, or remove the bound`);
  }
}

function whatBoundLacks(system: AnySystem, support: AdapterSupport, key: keyof Bounds, stated: Bounds) {
  if (key === 'backInServiceMs' && stated.serviceMs === undefined) return 'serviceMs';
  if (key === 'refutationMs' && system.role === 'membership') {
    const claims = system.converges ? withRefutation(system.claims) : system.claims;
    const isRead = claims.some(({ property }) => definitionOf(property).bounds?.includes(key));
    return isRead ? undefined : 'a claim of refutation';
  }
  // The other workloads have no writes.
  if (key === 'serviceMs' && !system.workloads.some((name) => isDataWorkload(name) || name === 'lin-kv'))
    return "'register' in workloads";
  const missing = BOUND_CHECKS[key].map((property) => support.claim(property)?.missing);
  return missing.includes(undefined) ? undefined : missing[0];
}

const STRENGTHS = ['guaranteed', 'probable', 'none'];

function checkClaim(claim: FallbackClaim, own: readonly FallbackClaim[], support: AdapterSupport): void {
  const { property, strength } = claim;
  if (!isPropertyName(property)) {
    const known = propertiesWhere(({ adapterNeeds }) => adapterNeeds);
    throw unknownName('the adapter claims an unknown property', String(property), known, 'see hearsay list');
  }
  if (strength !== undefined && !STRENGTHS.includes(strength))
    throw unknownName(
      `the claim of ${property} has an unknown strength`,
      strength,
      STRENGTHS,
      `use ${STRENGTHS.join(', ')}`,
    );
  if (own.find((other) => other.property === property) !== claim)
    throw new UserError('the adapter has two claims of one property', property, 'remove one of them');
  if (strength === 'none') return;
  const found = support.claim(property);
  if (found !== undefined && found.missing === undefined) return;
  const hint =
    found === undefined ? 'remove it, since only protocols have it' : `add ${found.missing}, or remove the claim`;
  throw new UserError("no run can check the adapter's claim", property, hint);
}
