/**
 * Finds the intervals in which a run is outside a claim's fault model. Only those intervals are exempt: the claim is
 * still checked before and after them, and time bounds restart when they end.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { RoleChanges } from '../../../domain/facts/role-changes.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsWithin } from '../../../domain/model/claims/conditions.ts';
import type { PlanWithoutOps } from '../../../domain/model/plan.ts';
import { definitionOf } from '../../../domain/model/properties/catalogue.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Absence, Claim, Conditions } from '../../../impl/protocol.ts';
import { observedEffect } from '../../../nemesis/contract/effects.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { losesState } from '../../../nemesis/registry.ts';
import { Sweep } from '../../../util/sweep.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type ActiveWindow, activeWindows } from './active-windows.ts';
import type { AppliedExemption } from './exemptions.ts';
import { timingMarginMs } from './fault-free-intervals.ts';
import { StateRecoveries } from './state-recoveries.ts';

/** Returns the conditions without the effects of limits that the run never reached. */
export function withObservedEffects(conditions: Conditions, { facts }: CheckContext): Conditions {
  return { ...conditions, effects: conditions.effects.map((effect) => observedEffect(effect, facts.effects)) };
}

/** Returns why a claim does not apply to this configuration even without faults, if so. */
export function whyNotGuaranteed(
  context: CheckContext,
  channel: CheckedChannel,
  { beyond }: Claim,
): string | undefined {
  const { plan, conditions } = context;
  if (beyond?.(channel.plan.settings, conditions) === undefined) return undefined;
  const faultFree = conditionsWithin(conditions, {
    ...plan,
    faults: [],
    closing: { ...plan.closing, core: undefined },
  });
  return beyond(channel.plan.settings, { ...faultFree, added: undefined, seedless: undefined, newRoles: [] });
}

/**
 * Returns the intervals in which the claim's `beyond` gives a reason. Faults that have not begun use their planned
 * times.
 */
export function exemptIntervals(context: CheckContext, channel: CheckedChannel, claim: Claim): AppliedExemption[] {
  const whyOutside = (under: Conditions) => claim.beyond?.(channel.plan.settings, withObservedEffects(under, context));
  const why = whyOutside(context.conditions);
  if (why === undefined) return [];
  const when = definitionOf(claim.property).recovers;
  const recovers = when === 'always' || (channel.role === 'membership' && when === 'without-versions');
  const roleChanges = context.facts.roleChanges.get(channel.name);
  const { plan, conditions } = context;
  const windows = activeWindows(context);
  const conditionsUnder = (subset: readonly ActiveWindow[]): Conditions => {
    const faults = subset.map((window) => ({ ...window.fault, atMs: window.from, untilMs: window.until }));
    const within = conditionsWithin(conditions, { ...plan, faults });
    return roleChanges === undefined
      ? within
      : { ...within, absences: withRoles(within.absences ?? [], plan, roleChanges) };
  };
  const losses = stateLosses(context, channel, windows);
  const edges = [...windows, ...(losses ?? [])].flatMap(({ from, until }) => [from, until]);
  const times = [...new Set([-Infinity, ...edges])].filter((time) => time < Infinity).sort((a, b) => a - b);
  const whyBy = (time = Infinity) => whyOutside(conditionsUnder(windows.filter(({ from }) => from <= time)));
  // More faults never bring a plan back into the fault model.
  const firstOutside = recovers ? Infinity : countBefore(times.length, (index) => whyBy(times[index]) === undefined);
  const [faults, lost] = [new Sweep(windows), losses && new Sweep(losses)];
  let { livesLost, stayDown } = conditionsUnder([]);
  const exempt: AppliedExemption[] = [];
  for (const [index, from] of times.entries()) {
    const until = times[index + 1] ?? Infinity;
    // State loss persists after the fault has ended.
    for (const window of faults.advance(from).filter(({ fault }) => losesState(fault))) {
      const more = conditionsUnder([window]);
      [livesLost, stayDown] = [union(livesLost, more.livesLost), union(stayDown, more.stayDown)];
    }
    lost?.advance(from);
    const current: Conditions = {
      ...conditionsUnder(faults.active),
      livesLost,
      stayDown,
      ...(lost && {
        unrecovered: union(
          stayDown,
          lost.active.map(({ member }) => member),
        ),
      }),
      ...(faults.hasAnyEnded ? { isLater: true } : {}),
      newRoles: roleChanges?.within(from * NS_PER_MS, (until + recoveryMs(channel)) * NS_PER_MS),
    };
    const whyNow = whyOutside(current) ?? (index < firstOutside ? undefined : whyBy(from));
    if (whyNow === undefined) continue;
    if (!recovers || claim.staysBeyond === true) return [{ cause: 'faults', why: whyNow, fromMs: from }];
    const cause = lost && whyOutside({ ...current, unrecovered: [] }) === undefined ? 'state-loss' : 'faults';
    exempt.push({ cause, why: whyNow, fromMs: from, untilMs: until });
  }
  return recovers ? exempt : [{ cause: 'faults', why, fromMs: times[1] ?? -Infinity }];
}

const union = (a: readonly string[] = [], b: readonly string[] = []): string[] => [...new Set([...a, ...b])].sort();

/** Returns when members had lost their state and not yet recovered, ms. Undefined if the run cannot show that. */
function stateLosses(context: CheckContext, channel: CheckedChannel, windows: readonly ActiveWindow[]) {
  const { plan, conditions } = context;
  if (plan.systemData === undefined || conditions.livesLost.length === 0) return undefined;
  const recoveries = new StateRecoveries(context, channel, recoveryMs(channel));
  const marginMs = timingMarginMs(context);
  return windows
    .filter(({ fault }) => losesState(fault))
    .flatMap(({ fault, from }) =>
      targetsOf(fault).map((member) => {
        const until = recoveries.recoveredAt(member, (from + marginMs) * NS_PER_MS) / NS_PER_MS;
        return { member, from, until };
      }),
    );
}

/**
 * Adds each member's self-reported role at the time it went down, unless the fault already targeted a role. `places`
 * are member indexes.
 */
function withRoles(absences: readonly Absence[], { members }: PlanWithoutOps, roleChanges: RoleChanges): Absence[] {
  return absences.flatMap((absence) => {
    if (absence.role !== undefined) return [absence];
    return absence.places.map((index) => {
      const role = roleChanges.roleOf(members[index]?.name ?? '', absence.atMs * NS_PER_MS);
      return { ...absence, places: [index], ...(role === undefined ? {} : { role }) };
    });
  });
}

/** Returns the longest time that a protocol may need to recover from a fault. */
export function recoveryMs({ bounds }: CheckedChannel): number {
  const { convergenceMs = 0, serviceMs = 0, backInServiceMs = 0, failoverMs = 0 } = bounds;
  return Math.max(convergenceMs, serviceMs, backInServiceMs, failoverMs);
}
