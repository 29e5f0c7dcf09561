/** A real system's claim of refutation, which follows from its claim of convergence unless it makes its own. */
import type { Claim } from '../../../impl/protocol.ts';

type DerivedClaim<Settings> = Claim<Settings> & { readonly isDerived?: true };

const STATEMENT =
  'a running member that was suspected, marked dead or dropped is listed as alive again once it is reachable';

/** Whether `refutationFrom` made the claim. It then says nothing about how a member refutes a suspicion. */
export const isDerived = (claim: DerivedClaim<unknown>): boolean => claim.isDerived === true;

/**
 * Returns a claim of refutation with the fault model of convergence: views cannot converge unless false suspicions are
 * cleared, and a member that is never readmitted is exempt from both.
 */
export function refutationFrom<Settings>(
  convergence: Claim<Settings>,
  details: Pick<Claim<Settings>, 'statement' | 'source' | 'bound' | 'beyond'>,
): DerivedClaim<Settings> {
  return { ...convergence, ...details, property: 'refutation', isDerived: true };
}

/** Adds refutation unless the claims mention it. A claim of reinstatement says the same, so it takes precedence. */
export function withRefutation(claims: readonly Claim[]): readonly Claim[] {
  const find = (name: Claim['property']) => claims.find(({ property }) => property === name);
  const basis = find('reinstatement') ?? find('convergence');
  if (basis === undefined || basis.strength === 'none' || find('refutation') !== undefined) return claims;
  return [...claims, refutationFrom(basis, { statement: STATEMENT, source: `its claim of ${basis.property}` })];
}
