/** A real system's claim of refutation, which follows from its claim of convergence unless it makes its own. */
import type { Claim } from '../../../impl/protocol.ts';

type DerivedClaim<Settings> = Claim<Settings> & { readonly isDerived?: true };

const DEFAULT = {
  statement:
    'a running member that was suspected, marked dead or dropped is listed as alive again once it is reachable',
  source: 'its claim of convergence',
};

export const isAboutSuspicions = ({ property }: Pick<Claim, 'property'>): boolean =>
  property === 'refutation' || property === 'reinstatement';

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

export function withRefutation(claims: readonly Claim[]): readonly Claim[] {
  const convergence = claims.find(({ property, strength }) => property === 'convergence' && strength !== 'none');
  if (convergence === undefined || claims.some(isAboutSuspicions)) return claims;
  return [...claims, refutationFrom(convergence, DEFAULT)];
}
