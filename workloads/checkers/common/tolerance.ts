/** Determines whether Byzantine members exceed what a protocol tolerates, in number or behaviour. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { configuredOf, toleratedMembers } from '../../../domain/model/claims/tolerance.ts';
import { definitionOf, type PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { byzantineBehaviourOf } from '../../../nemesis/registry.ts';
import { names, plural } from '../../../util/format.ts';
import { activeWindows } from './active-windows.ts';

/** The kinds of protocol that get their peers from the membership protocol. */
const MEMBERSHIP_DEPENDENT_ROLES = ['dissemination', 'map', 'aggregation'];

/** A run, or only its plan. Until the effects are counted, every planned fault is assumed to act. */
export interface ToleranceContext extends Pick<CheckContext, 'plan' | 'channels' | 'conditions'> {
  readonly facts?: { readonly effects: EffectCounts | undefined };
}

/** A fault that makes members Byzantine in one protocol. */
interface Attack {
  readonly targets: readonly string[];
  readonly behaviour: string;
  /** The messages that it altered, dropped or added, if they were counted. */
  readonly affected: number | undefined;
}

/** Returns whether the protocol gets its peers from a membership protocol, if the plan has one. */
export function usesMembership({ role }: CheckedChannel): boolean {
  return MEMBERSHIP_DEPENDENT_ROLES.includes(role);
}

/**
 * Returns why the Byzantine members are outside the fault model of this property, or undefined if they are tolerated.
 */
export function whyToleranceExceeded(
  context: ToleranceContext,
  channel: CheckedChannel,
  property: PropertyName,
): string | undefined {
  const reason = whyExceededOnChannel(context, channel, property);
  if (reason !== undefined || !usesMembership(channel) || definitionOf(property).isIndependentOfPeers) return reason;
  const membership = context.channels.find(({ role }) => role === 'membership');
  const inherited = membership && whyExceededOnChannel(context, membership, 'convergence');
  return inherited && `${channel.name} samples its peers from views that need not converge: ${inherited}`;
}

/** Returns since when the Byzantine members were outside the fault model, in ms. Call it only if they were. */
export function toleranceExceededSinceMs(
  context: CheckContext,
  channel: CheckedChannel,
  property: PropertyName,
): number {
  const attacks = activeWindows(context)
    .filter(({ fault }) => byzantineBehaviourOf(fault) !== undefined)
    .sort((a, b) => a.from - b.from);
  const isToleratedUpTo = (index: number): boolean => {
    const faults = attacks.slice(0, index + 1).map(({ fault }) => fault);
    return whyToleranceExceeded({ ...context, plan: { ...context.plan, faults } }, channel, property) === undefined;
  };
  return attacks[countBefore(attacks.length, isToleratedUpTo)]?.from ?? 0;
}

function attacksOn({ plan, facts, conditions }: ToleranceContext, channel: string): Attack[] {
  // A real process that is killed before its first report takes its counts with it.
  const unreported = conditions.schedulingMs === 0 ? 0 : undefined;
  return plan.faults.flatMap((fault) => {
    const byzantine = byzantineBehaviourOf(fault);
    // A real system's claims are checked in any case: see excess-copies.ts.
    if (byzantine?.channel !== channel || isCopyFault(fault)) return [];
    const affected = facts?.effects && (facts.effects[fault.id]?.[1] ?? unreported);
    return [{ targets: targetsOf(fault), behaviour: byzantine.behaviour, affected }];
  });
}

function whyExceededOnChannel(
  context: ToleranceContext,
  channel: CheckedChannel,
  property: PropertyName,
): string | undefined {
  const attacks = attacksOn(context, channel.name).filter(({ affected }) => affected !== 0);
  const byzantineMembers = new Set(attacks.flatMap(({ targets }) => targets));
  let maxTolerated = Number.POSITIVE_INFINITY;
  for (const { behaviour } of attacks) {
    const tolerated = toleratedMembers(configuredOf(channel, context.conditions.n), behaviour, property);
    if (tolerated === 0)
      return `${describe(attacks, channel.name)}; the claim tolerates no member with the behaviour ${behaviour}`;
    maxTolerated = Math.min(maxTolerated, tolerated);
  }
  return byzantineMembers.size <= maxTolerated
    ? undefined
    : `${describe(attacks, channel.name)}; the claim tolerates at most f = ${maxTolerated}`;
}

function describe(attacks: readonly Attack[], channel: string): string {
  const byzantineMembers = [...new Set(attacks.flatMap(({ targets }) => targets))];
  const behaviours = [...new Set(attacks.map(({ behaviour }) => behaviour))].join(', ');
  const messages = attacks.reduce((sum, { affected = 0 }) => sum + affected, 0);
  const evidence = messages === 0 ? '' : ` affected ${plural(messages, 'message')}`;
  return `${plural(byzantineMembers.length, 'Byzantine member')} on ${channel} (${names(byzantineMembers)}: ${behaviours})${evidence}`;
}
