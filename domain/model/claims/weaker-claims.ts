/** During an upgrade both versions run, so a cluster guarantees only what both do. */
import type { AnyDeclaration, Bounds, Claim, Conditions, Tolerance } from '../../../impl/protocol.ts';
import type { PlannedChannel } from '../plan.ts';
import { channelAt, newSideOf, type Side } from '../plans/upgrade.ts';

type Guarantees = Pick<AnyDeclaration, 'claims' | 'bounds' | 'tolerates' | 'converges'>;
/** `conditionsOf` gives the conditions the new version's configuration. */
type NewSide = Side<AnyDeclaration> & { conditionsOf(conditions: Conditions): Conditions };

/** Returns a channel's guarantees. Their functions take the settings of the old version. */
export function guaranteesOf(channel: PlannedChannel, protocol: AnyDeclaration): Guarantees {
  const side = newSideOf(channel, protocol);
  if (side === undefined) return protocol;
  const config = channelAt(channel, 'new').config?.lines;
  const next: NewSide = { ...side, conditionsOf: (conditions) => ({ ...conditions, config }) };
  return {
    converges: protocol.converges && next.protocol.converges,
    claims: protocol.claims.map((claim) => weakerClaim(claim, next)),
    tolerates: protocol.tolerates?.map((tolerance) => weakerTolerance(tolerance, next)),
    bounds: (settings, conditions) =>
      longerBounds(
        protocol.bounds(settings, conditions),
        next.protocol.bounds(next.settings, next.conditionsOf(conditions)),
      ),
  } as Guarantees;
}

function weakerClaim(
  claim: Claim<unknown>,
  { protocol, settings: newSettings, conditionsOf }: NewSide,
): Claim<unknown> {
  const other = protocol.claims.find(({ property }) => property === claim.property);
  if (other === undefined || other.strength === 'none') return { ...claim, strength: 'none' };
  const beyond = (settings: unknown, conditions: Conditions): string | undefined =>
    claim.beyond?.(settings, conditions) ?? other.beyond?.(newSettings, conditionsOf(conditions));
  const exemptions: Claim['exemptions'] = (settings, conditions, run) => [
    ...(claim.exemptions?.(settings, conditions, run) ?? []),
    ...(other.exemptions?.(newSettings, conditionsOf(conditions), run) ?? []),
  ];
  const rate = (settings: unknown, conditions: Conditions): number =>
    Math.max(claim.rate?.(settings, conditions) ?? 0, other.rate?.(newSettings, conditionsOf(conditions)) ?? 0);
  return {
    ...claim,
    strength: claim.strength === 'guaranteed' ? other.strength : claim.strength,
    ...((claim.beyond ?? other.beyond) && { beyond }),
    ...((claim.exemptions ?? other.exemptions) && { exemptions }),
    ...((claim.rate ?? other.rate) && { rate }),
    ...(claim.staysSafe && { staysSafe: (under) => [claim, other].every(({ staysSafe }) => staysSafe?.(under)) }),
    ...(other.except && { except: eitherException(other.except, claim.except) }),
    ...(other.staysBeyond && { staysBeyond: true }),
  };
}

type Exception = NonNullable<Claim['except']>;

function eitherException(next: Exception, old = next): Exception {
  if (old.said.source === next.said.source) return old;
  const why = [...new Set([old.why, next.why])].join(', or ');
  return { said: new RegExp(`${old.said.source}|${next.said.source}`, next.said.flags), why };
}

function weakerTolerance(tolerance: Tolerance<unknown>, { protocol, settings: newSettings }: NewSide) {
  const other = protocol.tolerates?.find(({ statement }) => statement === tolerance.statement);
  const byzantineMembers = (settings: unknown, n: number): number =>
    Math.min(tolerance.byzantineMembers(settings, n), other?.byzantineMembers(newSettings, n) ?? 0);
  return { ...tolerance, byzantineMembers };
}

/** A bound that one side lacks does not hold for the cluster. */
function longerBounds(a: Bounds, b: Bounds): Bounds {
  const shared = (Object.keys(a) as (keyof Bounds)[]).filter((key) => a[key] !== undefined && b[key] !== undefined);
  return Object.fromEntries(shared.map((key) => [key, Math.max(a[key] ?? 0, b[key] ?? 0)]));
}
