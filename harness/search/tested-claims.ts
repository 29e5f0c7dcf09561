/** How many trials of a search tested each claimed property. */
import type { Declarations } from '../model/channel-claims.ts';
import { declarationOf } from '../model/declarations.ts';
import type { Plan } from '../model/plan.ts';
import type { PropertyResult } from '../model/verdict.ts';

export interface ClaimCount {
  /** Trials in which the property was valid or invalid. */
  readonly tested: number;
  /** Trials whose plan gave it no chance, and which would be unknown as single runs. */
  readonly missed: number;
}

/** By `PROTOCOL/PROPERTY`, in the order of these keys. */
export type ClaimCounts = Readonly<Record<string, ClaimCount>>;

const keyOf = (channel: string, property: string): string => `${channel}/${property}`;

/** Returns the counts of one trial. `missed` are those of its results that were unknown only because the plan did not test them. */
export function claimCountsOf(
  { channels }: Plan,
  protocols: Declarations,
  results: readonly PropertyResult[],
  missed: readonly PropertyResult[],
): ClaimCounts {
  const counts: Record<string, ClaimCount> = {};
  // A checker may have no result for a plan that does not concern it.
  for (const channel of channels) {
    for (const { property, strength } of declarationOf(channel, protocols.values())?.claims ?? [])
      if (strength !== 'none') counts[keyOf(channel.name, property)] = { tested: 0, missed: 0 };
  }
  for (const result of results) {
    const { name, channel, verdict } = result;
    if (channel === undefined) continue;
    const key = keyOf(channel, name);
    const isTested = verdict === 'valid' || verdict === 'invalid' || counts[key]?.tested === 1;
    counts[key] = { tested: Number(isTested), missed: Number(missed.includes(result) || counts[key]?.missed === 1) };
  }
  return counts;
}

export function addClaimCounts(a: ClaimCounts, b: ClaimCounts): ClaimCounts {
  const sum = (key: string, field: keyof ClaimCount): number => (a[key]?.[field] ?? 0) + (b[key]?.[field] ?? 0);
  const keys = Object.keys({ ...a, ...b }).sort();
  return Object.fromEntries(keys.map((key) => [key, { tested: sum(key, 'tested'), missed: sum(key, 'missed') }]));
}

/** Returns the claims that no trial tested. */
export const untestedClaims = (counts: ClaimCounts = {}): string[] =>
  Object.keys(counts).filter((key) => counts[key]?.tested === 0);

/** Returns those of them that some trial should have tested. They make the search unknown. */
export const missedClaims = (counts: ClaimCounts = {}): string[] =>
  untestedClaims(counts).filter((key) => counts[key]?.missed !== 0);
