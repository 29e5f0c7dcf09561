/** How many trials of a search tested each claimed property. */

import { type Declarations, MAX_RETENTION_MS, retentionOf } from '../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import { declarationOf } from '../../domain/model/claims/declarations.ts';
import { isDerived } from '../../domain/model/claims/refutation-claim.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { definitionOf, type PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { withKillsFor } from './generate/host-failures.ts';
import type { TrialSpace } from './generate/trial-space.ts';

export interface ClaimCount {
  /** Trials in which the property was valid or invalid. */
  readonly tested: number;
  /** Trials that did not test it, although the search's flags allow that. */
  readonly missed: number;
}

/** By `PROTOCOL/PROPERTY`, in the order of these keys. */
export type ClaimCounts = Readonly<Record<string, ClaimCount>>;

const keyOf = (channel: string, property: PropertyName): string => `${channel}/${property}`;

function allowsFaultsFor(
  property: PropertyName,
  { program, faults = program?.faults, excludedFaults }: TrialSpace,
): boolean {
  const isAllowed = (kind: string): boolean =>
    withKillsFor(faults)?.includes(kind) !== false && excludedFaults?.includes(kind) !== true;
  return definitionOf(property).needsFault?.some(isAllowed) ?? true;
}

/** Whether the settings or the cluster's size void a claim even without faults. */
function isVoid(property: PropertyName, subject: AnyDeclaration, settings: unknown, plan: Plan): boolean {
  const conditions = conditionsOf({ ...plan, faults: [], closing: { ...plan.closing, core: undefined } }, 'sim');
  // No run waits that long for an entry to go.
  if (property === 'ghosts' && retentionOf(subject, settings, { status: 'dead' }, conditions) > MAX_RETENTION_MS)
    return true;
  const claim = subject.claims.find((one) => one.property === property);
  return claim?.beyond?.(settings, conditions) !== undefined || (claim?.rate?.(settings, conditions) ?? 0) >= 1;
}

/** Returns the counts of one trial. */
export function claimCountsOf(
  space: TrialSpace,
  plan: Plan,
  protocols: Declarations,
  results: readonly PropertyResult[],
): ClaimCounts {
  const counts: Record<string, ClaimCount> = {};
  for (const channel of plan.channels) {
    const subject = declarationOf(channel, protocols.values());
    if (subject === undefined) continue;
    const claims = subject.claims.filter(({ strength }) => strength !== 'none');
    // A program's claims are those of all its workloads, and a search runs one.
    const applies = (property: PropertyName): boolean =>
      space.program === undefined || definitionOf(property).workloads?.includes(space.program.workload) === true;
    const own = results.filter(
      (one) => one.channel === channel.name && (applies(one.name) || one.verdict !== 'not-applicable'),
    );
    // A checker may have no result for a plan that does not concern it.
    const declared = claims.map(({ property }) => property).filter(applies);
    for (const property of new Set([...declared, ...own.map(({ name }) => name)])) {
      // A system need not ever suspect a running member, so only its own claim of refutation has to be tested.
      if (property === 'refutation' && !claims.some((one) => one.property === property && !isDerived(one))) continue;
      const isTested = own.some(
        ({ name, verdict }) => name === property && (verdict === 'valid' || verdict === 'invalid'),
      );
      const isMissed =
        !isTested && allowsFaultsFor(property, space) && !isVoid(property, subject, channel.settings, plan);
      counts[keyOf(channel.name, property)] = { tested: Number(isTested), missed: Number(isMissed) };
    }
  }
  for (const { name, verdict } of results) {
    if (definitionOf(name).isOccasional && (verdict === 'valid' || verdict === 'invalid'))
      counts[name] = { tested: 1, missed: 0 };
  }
  return counts;
}

export function addClaimCounts(a: ClaimCounts, b: ClaimCounts): ClaimCounts {
  const sum = (key: string, field: keyof ClaimCount): number => (a[key]?.[field] ?? 0) + (b[key]?.[field] ?? 0);
  const keys = Object.keys({ ...a, ...b }).sort();
  return Object.fromEntries(keys.map((key) => [key, { tested: sum(key, 'tested'), missed: sum(key, 'missed') }]));
}

/** Returns the claims that no trial tested. */
export const untestedClaims = (counts: ClaimCounts): string[] =>
  Object.keys(counts).filter((key) => counts[key]?.tested === 0);

/** Returns those of them that some trial should have tested. They make the search unknown. */
export const missedClaims = (counts: ClaimCounts): string[] =>
  untestedClaims(counts).filter((key) => counts[key]?.missed !== 0);
