/**
 * Keeps a run from failing on a setting that could not be read. A result rests on one if another of its values would
 * relax a bound or the claim of its property. Adapters declare no such dependencies: their bounds and claims are
 * evaluated with the other values.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { type CheckedChannel, type Declarations, retentionOf } from '../../../domain/model/claims/channel-claims.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import {
  configLinesOf,
  describeUnread,
  unreadCaveats,
  unreadThatMatter,
} from '../../../domain/model/claims/unread-settings.ts';
import type { PlannedChannel } from '../../../domain/model/plan.ts';
import { definitionOf } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { AnyDeclaration, Bounds } from '../../../impl/protocol.ts';
import { claimOf } from './claims.ts';

/**
 * Turns the violations that rest on unread settings into `unknown`. The caveat names the settings on which any result
 * rests.
 */
export function discountAssumptions(
  context: CheckContext,
  protocols: Declarations,
  results: readonly PropertyResult[],
): { readonly properties: readonly PropertyResult[]; readonly caveats: readonly string[] } {
  const channel = context.channels.find(({ plan }) => plan.attached !== undefined);
  const system = channel && declarationOf(channel.plan, protocols.values());
  if (channel === undefined || system === undefined) return { properties: results, caveats: [] };
  const relevant = new Set<string>();
  const properties = results.map((result): PropertyResult => {
    if (result.verdict === 'not-applicable' && result.judged === 0 && result.isOpen !== true) return result;
    const keys = unreadThatMatter(channel.plan, system, (other) =>
      relaxes({ context, channel, system }, other, result),
    );
    for (const key of keys) relevant.add(key);
    if (keys.length === 0 || result.verdict !== 'invalid') return result;
    const reason = `${result.reason}, but that rests on ${describeUnread(channel.plan, keys)}`;
    return { ...result, verdict: 'unknown', reason };
  });
  return { properties, caveats: unreadCaveats(channel.plan, [...relevant]) };
}

interface Assumed {
  readonly context: CheckContext;
  readonly channel: CheckedChannel;
  readonly system: AnyDeclaration;
}

function relaxes({ context, channel, system }: Assumed, other: PlannedChannel, result: PropertyResult): boolean {
  const guaranteeOf = (plan: PlannedChannel) => {
    const conditions = { ...context.conditions, config: configLinesOf(plan) };
    const bounds = system.bounds(plan.settings, conditions);
    const claim = claimOf({ ...context, conditions }, { ...channel, plan }, result.name);
    const statuses = result.name === 'ghosts' ? (['dead', 'left'] as const) : [];
    const limits = [
      claim?.rate ?? 0,
      ...boundsOf(result).map((name) => bounds[name] ?? Infinity),
      ...statuses.map((status) => retentionOf(system, plan.settings, { status }, conditions)),
    ];
    return { limits, exemptions: claim?.exemptions.list.map(({ why: _, ...scope }) => JSON.stringify(scope)) ?? [] };
  };
  const [assumed, possible] = [guaranteeOf(channel.plan), guaranteeOf(other)];
  const isRelaxed = (limit: number, index: number): boolean =>
    definitionOf(result.name).isFalsePositive ? limit !== assumed.limits[index] : limit > (assumed.limits[index] ?? 0);
  return possible.limits.some(isRelaxed) || possible.exemptions.some((scope) => !assumed.exemptions.includes(scope));
}

function boundsOf({ name, channel, isLate }: PropertyResult): readonly (keyof Bounds)[] {
  const { bounds, lateBound = 'convergenceMs' } = definitionOf(name);
  return bounds ?? (isLate && channel !== undefined ? [lateBound] : []);
}
