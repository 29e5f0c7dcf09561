/** Resolves the claims and time bounds of each protocol in a plan. */

import type {
  AnyDeclaration,
  Bounds,
  Claim,
  Conditions,
  DepartedEntry,
  Tolerance,
  Words,
} from '../../../impl/protocol.ts';
import { UserError } from '../../../util/errors.ts';
import { mapTexts } from '../../../util/map-texts.ts';
import { mask } from '../../../util/mask.ts';
import type { Plan, PlannedChannel } from '../plan.ts';
import { copiedMembers } from '../plans/copied-members.ts';
import { newSideOf } from '../plans/upgrade.ts';
import { definitionOf } from '../properties/catalogue.ts';
import type { AnySystem } from '../system.ts';
import { dependencyNamesOf } from '../systems/system-capabilities.ts';
import { dataCaveats } from '../systems/system-data.ts';
import { declarationOf, isProgram, isSystem } from './declarations.ts';
import { claimsOfBounds } from './declared-checks.ts';
import { boundsOnNetwork } from './network-bounds.ts';
import { isDerived, withRefutation } from './refutation-claim.ts';
import { guaranteesOf } from './weaker-claims.ts';

/** The protocols and systems that a plan may name, as an array or a map. */
export interface Declarations {
  values(): Iterable<AnyDeclaration>;
}

/** A protocol instance of the plan, with its claims. `words` holds the system's own terms, for messages. */
export interface CheckedChannel {
  readonly name: string;
  readonly plan: PlannedChannel;
  readonly role: string;
  readonly converges: boolean;
  readonly claims: readonly Claim<unknown>[];
  /** The time bounds under all faults of the plan. */
  readonly bounds: Bounds;
  /** Returns the time bounds under a subset of the faults. Undefined if they do not depend on faults. */
  readonly boundsUnder?: ((conditions: Conditions) => Bounds) | undefined;
  /** Undefined if the protocol does not tolerate Byzantine members. */
  readonly tolerates?: readonly Tolerance<unknown>[] | undefined;
  readonly words?: Words | undefined;
  readonly isSystem?: boolean | undefined;
  /** It is a system behind an adapter, unlike a Maelstrom program. */
  readonly hasAdapter?: boolean | undefined;
  readonly isProgram?: boolean | undefined;
  /**
   * The plan broadcasts through an adapter that reports deliveries. A member need not deliver its own broadcasts then.
   */
  readonly hasAdapterDeliveries?: boolean | undefined;
  readonly hasKeyPerMember?: true | undefined;
  /** The names in a system's `dependsOn`. */
  readonly dependencies?: readonly string[] | undefined;
  readonly restartMs?: number | undefined;
  /**
   * Returns how long views keep such an entry, by default under the plan's settings. Undefined if the protocol does not
   * say.
   */
  readonly retentionMs?: ((entry: DepartedEntry, settings?: unknown) => number) | undefined;
  /** What a wrapper or adapter does for the protocol in this plan. */
  readonly assistance?: string | undefined;
  /** What limits the meaning of all its results. */
  readonly caveat?: string | undefined;
}

/** The longest retention time that a run waits for. */
export const MAX_RETENTION_MS = 600_000;

/** Returns how long a protocol keeps an entry: Infinity if forever, or if it declares no valid time. */
export function retentionOf(
  { retentionMs }: AnyDeclaration,
  ...args: [settings: unknown, entry: DepartedEntry, conditions: Conditions]
): number {
  const ms = typeof retentionMs === 'function' ? retentionMs(...args) : retentionMs;
  return typeof ms === 'number' && ms >= 0 ? ms : Infinity;
}

const GHOSTS_CLAIM: Claim<unknown> = {
  property: 'ghosts',
  strength: 'guaranteed',
  statement: 'After the retention time, departed members and old incarnations are gone from every view.',
  source: 'its retentionMs',
};

/**
 * Time bound for a protocol without claims. It gets default claims, because a run that checks nothing must not pass.
 */
const DEFAULT_BOUND_MS = 60_000;
/** Prefix of the `source` of a default claim. */
export const DEFAULT_CLAIM_SOURCE = "hearsay's default";
export type FallbackClaim = Claim<unknown> & {
  /** hearsay supplied the claim, because the protocol or system makes none. */
  readonly isDefault?: boolean;
  /** It follows from another field of the adapter, and is no entry of its `claims`. */
  readonly isImplied?: true;
  /** `--strict` removed its fault model, so Byzantine members excuse no violation either. */
  readonly isStrict?: true;
};
export const DEFAULT_CLAIMS: readonly FallbackClaim[] = (
  [
    ['convergence', 'views converge within 60 s of the heal; membership views are also accurate'],
    ['phantom-values', 'every value that is read or stored was written'],
    ['delivery', 'every broadcast that is delivered was sent, and is delivered once'],
    ['broadcast-safety', 'correct members deliver the same broadcasts, within 60 s'],
  ] as const
).map(([property, statement]) => ({
  property,
  strength: 'guaranteed',
  statement,
  source: `${DEFAULT_CLAIM_SOURCE}: the protocol declares no claims`,
  isDefault: true,
}));

/** Gossip may miss a member by design. The rate is that of the protocol that `hearsay new protocol` writes. */
const DEFAULT_COVERAGE: FallbackClaim = {
  property: 'coverage',
  strength: 'probable',
  rate: () => 0.01,
  statement: 'without faults, at most 1% of deliveries are missing',
  source: `${DEFAULT_CLAIM_SOURCE}: the protocol declares no claims`,
  isDefault: true,
};

/** Returns the plan's channels with their protocols' claims. Throws UserError for an unregistered protocol. */
export function checkedChannels(
  plan: Plan,
  conditions: Conditions,
  protocols: Declarations,
): readonly CheckedChannel[] {
  return plan.channels.map((channel) => {
    const protocol = declarationOf(channel, protocols.values());
    if (protocol === undefined) {
      const known = [...new Set([...protocols.values()].map(({ name }) => name))].join(', ');
      throw new UserError('the plan names an unknown protocol', channel.protocol, `use ${known}`);
    }
    const { role, words } = protocol;
    const guarantees = guaranteesOf(channel, protocol);
    const { converges, tolerates } = guarantees;
    const hasAdapter = 'connect' in protocol;
    const inThisPlan = (all: readonly Claim<unknown>[]): readonly Claim<unknown>[] =>
      hasAdapter && role === 'membership' && converges && plan.mayOverload !== true
        ? withRefutation(all)
        : all.filter((claim) => !isDerived(claim));
    const claims = inThisPlan(withLostBroadcasts(plan, withLostWrites(plan, guarantees.claims))).map(withMaskedReason);
    const boundsUnder = boundsOnNetwork(plan, channel, protocol);
    const bounds = boundsUnder(conditions);
    const next = newSideOf(channel, protocol);
    const retentionMs: CheckedChannel['retentionMs'] =
      protocol.retentionMs === undefined
        ? undefined
        : (entry, settings = channel.settings) =>
            Math.max(
              retentionOf(protocol, settings, entry, conditions),
              next === undefined ? 0 : retentionOf(next.protocol, next.settings, entry, conditions),
            );
    const implied = [
      ...(retentionMs === undefined ? [] : [GHOSTS_CLAIM]),
      ...(hasAdapter ? claimsOfBounds(bounds, conditions) : []),
    ].filter((one) => claims.every(({ property }) => property !== one.property));
    const common = {
      name: channel.name,
      plan: channel,
      role,
      converges,
      words,
      isSystem: isSystem(protocol),
      hasAdapter,
      isProgram: isProgram(protocol),
      hasKeyPerMember: protocol.hasKeyPerMember,
      dependencies: hasAdapter ? dependencyNamesOf(protocol as AnySystem) : undefined,
      hasAdapterDeliveries:
        hasAdapter &&
        conditions.load.has('broadcast') &&
        claims.some(({ property }) => definitionOf(property).checks === 'deliveries'),
      restartMs: protocol.restartMs,
      retentionMs,
      assistance: mapTexts(protocol.assistance?.(channel.settings, conditions), mask),
      caveat:
        [mapTexts(protocol.caveat, mask) ?? [], dataCaveats(plan, channel, protocol)].flat().join('; ') || undefined,
    };
    if (claims.length > 0) return { ...common, claims: [...claims, ...implied], tolerates, bounds, boundsUnder };
    const defaultBounds = { convergenceMs: DEFAULT_BOUND_MS, deliveryMs: DEFAULT_BOUND_MS };
    // Plans without final broadcasts need not last until the default bound.
    const coverage = role === 'dissemination' && plan.closing.hasFinalBroadcasts ? [DEFAULT_COVERAGE] : [];
    return {
      ...common,
      claims: [...inThisPlan(DEFAULT_CLAIMS), ...coverage, ...implied],
      bounds: { ...defaultBounds, ...bounds },
    };
  });
}

/** What a system loses to Byzantine members is reported even if it does not claim to keep writes. */
function withLostWrites(plan: Plan, claims: readonly FallbackClaim[]): readonly FallbackClaim[] {
  const isNeeded = plan.systemData !== undefined && copiedMembers(plan).size > 0 && claims.length > 0;
  if (!isNeeded || claims.some(({ property }) => property === 'lost-writes')) return claims;
  const claim: FallbackClaim = {
    property: 'lost-writes',
    strength: 'guaranteed',
    statement: 'no acknowledged write is lost; fails a run only with --strict',
    source: `${DEFAULT_CLAIM_SOURCE} with Byzantine members`,
    ...(claims[0]?.isStrict ? { isStrict: true } : { beyond: () => 'the adapter does not claim this' }),
  };
  return [...claims, claim];
}

/** With `--strict`, the broadcasts that a system loses to Byzantine members fail the run, whatever it claims. */
function withLostBroadcasts(plan: Plan, claims: readonly FallbackClaim[]): readonly FallbackClaim[] {
  const isNeeded =
    claims.some(({ property, isStrict }) => property === 'delivery' && isStrict) && copiedMembers(plan).size > 0;
  if (!isNeeded || claims.some(({ property }) => property === 'broadcast-safety')) return claims;
  const claim: FallbackClaim = {
    property: 'broadcast-safety',
    strength: 'guaranteed',
    statement: 'no acknowledged broadcast is lost',
    source: `${DEFAULT_CLAIM_SOURCE} with Byzantine members and --strict`,
    isStrict: true,
  };
  return [...claims, claim];
}

/** A custom claim may quote the settings that it is given. */
const withMaskedReason = (claim: Claim<unknown>): Claim<unknown> =>
  claim.beyond === undefined ? claim : { ...claim, beyond: (...given) => mapTexts(claim.beyond?.(...given), mask) };

const isDefault = (claim: FallbackClaim): boolean => claim.isDefault === true;

/** Whether the protocol is checked against hearsay's default claims. */
export const hasDefaultClaims = ({ claims }: Pick<CheckedChannel, 'claims'>): boolean => claims.some(isDefault);

/**
 * For a protocol with default claims, returns the properties that it also guarantees itself, such as linearizability.
 */
export const explicitGuarantees = ({ claims }: Pick<CheckedChannel, 'claims'>): ReadonlySet<string> =>
  new Set(
    hasDefaultClaims({ claims }) ? claims.filter((claim) => !isDefault(claim)).map(({ property }) => property) : [],
  );

const MIN_RESPONSE_BOUND_MS = 10_000;

/**
 * Returns how long a real system's process may run without responding, once faults have ended. It is generous, so that
 * only a hang misses it.
 */
export const responseBoundMs = ({
  plan,
  channels,
}: {
  readonly plan: Pick<Plan, 'closing'>;
  readonly channels: readonly CheckedChannel[];
}): number =>
  Math.max(MIN_RESPONSE_BOUND_MS, 2 * plan.closing.deadlineMs, ...channels.map(({ restartMs = 0 }) => restartMs));
