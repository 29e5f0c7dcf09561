/** A naive protocol makes exactly the claims of the real one, and is checked against them. */
import type { Claim, Tolerance } from '../protocol.ts';

/**
 * Adapts the real protocol's claims to a naive protocol: `translate` converts the settings for `rate` and the fault
 * model.
 */
export function claimsLike<Naive, Real>(
  claims: readonly Claim<Real>[],
  translate: (settings: Naive) => Real,
): Claim<Naive>[] {
  return claims.map(({ rate, beyond, exemptions, ...claim }) => ({
    ...claim,
    ...(rate === undefined ? {} : { rate: (settings, conditions) => rate(translate(settings), conditions) }),
    ...(beyond === undefined ? {} : { beyond: (settings, conditions) => beyond(translate(settings), conditions) }),
    ...(exemptions && { exemptions: (settings, ...rest) => exemptions(translate(settings), ...rest) }),
  }));
}

export function tolerancesLike<Naive, Real>(
  tolerances: readonly Tolerance<Real>[],
  translate: (settings: Naive) => Real,
): Tolerance<Naive>[] {
  return tolerances.map(({ byzantineMembers, ...tolerance }) => ({
    ...tolerance,
    byzantineMembers: (settings, n) => byzantineMembers(translate(settings), n),
  }));
}
