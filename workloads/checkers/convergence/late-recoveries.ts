/** Finds views and data that stayed wrong beyond the bound, although they may be right at the end. Times are in ns. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { groupByForm, mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { plural, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { convergingInTurn, type Findings } from '../common/claims.ts';
import { type BoundBefore, boundBefore } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { describeBound, recoveryIntervals } from '../common/recovery-intervals.ts';
import { recoveryWidening } from '../common/recovery-widening.ts';
import { KeyHistory, OPERATION_LINES } from '../data/key-history.ts';
import { MIN_FLAPS } from './divergences.ts';
import { keptValues } from './kept-values.ts';
import type { LagFinder } from './lag.ts';
import { missedWrites } from './missed-writes.ts';
import { OldVersions } from './old-versions.ts';
import { UnequalDigests } from './unequal-digests.ts';
import { type ViewLag, WrongViews } from './wrong-views.ts';

const boundOf = (context: CheckContext, channel: CheckedChannel): BoundBefore =>
  boundBefore(context, convergingInTurn(context, channel), 'convergenceMs');

/** Returns what can show lags of this subject, apart from the statuses in its members' views. */
export function lagFindersOf(context: CheckContext, channel: CheckedChannel): LagFinder[] {
  const { plan, facts } = context;
  if (plan.faults.length === 0) return [];
  if (plan.systemData?.isCompared) {
    const keys = new KeyHistory(channel.name, copiedMembers(plan));
    const within: LagFinder['within'] = (group) => [
      ...missedWrites(context, channel, group),
      ...keptValues(context, channel, keys, group),
    ];
    return [{ lineKinds: OPERATION_LINES, line: (line) => keys.line(line), within }];
  }
  if (channel.plan.system === true) return [];
  const [minNs, writes] = [boundOf(context, channel)(0) * NS_PER_MS, facts.writes.get(channel.name)];
  return [...(writes ? [new OldVersions(context, writes, minNs)] : []), new UnequalDigests(context, channel, minNs)];
}

/** Adds the late recoveries to the findings of the final check. */
export function withLateRecoveries(
  context: CheckContext,
  channel: CheckedChannel,
  exemptions: Exemptions,
  finders: readonly LagFinder[],
  final: Findings,
): Findings {
  const widening = recoveryWidening(context, channel, 'convergence', 'convergenceMs');
  const bound = boundOf(context, channel);
  const { groups, tooShort } = recoveryIntervals(context, bound, exemptions, widening);
  const views = new WrongViews(
    context,
    channel,
    final,
    (scope, factor) => recoveryIntervals(context, (time) => factor * bound(time), exemptions, widening, scope).groups,
  );
  const hasFailed = final.violations > 0 && final.witness?.stall === undefined;
  const ofData = groups.flatMap((group) =>
    finders.flatMap((finder) => finder.within(group).map((lag): ViewLag => ({ ...lag, group }))),
  );
  const late = [...views.lags(bound(0) * NS_PER_MS), ...ofData]
    .filter(({ from, until, group }) => until - from > group.boundMs * NS_PER_MS)
    // What is wrong at the end was usually wrong before, and is one failure.
    .filter(({ isData }) => !hasFailed || isData !== (final.details?.isData === true))
    .sort((a, b) => rankOf(a) - rankOf(b) || b.until - b.from - (a.until - a.from));
  const { delays } = context.timeline;
  const { detectionMs = 0 } = channel.bounds;
  const causeOf = (time: number) =>
    delays.explainSuspicion(time) ?? delays.explainEvent(time - detectionMs * NS_PER_MS, time, detectionMs);
  // Stalls explain a series only if too few of its relapses are left without them.
  const stallOf = ({ from, until, group, relapses = [] }: ViewLag) => {
    const causes = relapses.map(causeOf);
    const isExplained = causes.filter((cause) => !cause).length < Math.min(relapses.length, MIN_FLAPS);
    return delays.explainDelay(from, until, group.boundMs) ?? (isExplained ? causes.find(Boolean) : undefined);
  };
  const shown = late.find((lag) => stallOf(lag) === undefined) ?? late[0];
  const unjudgedRecoveries = views.unjudged(tooShort);
  const [checked, unjudged] = [groups.flatMap(({ intervals }) => intervals).length, unjudgedRecoveries.length];
  const details = {
    ...final.details,
    ...(checked > 0 && { recoveryIntervals: checked }),
    ...(unjudged > 0 && { unjudged, unjudgedRecoveries }),
  };
  if (shown === undefined) {
    const skipped = `; ${plural(unjudged, 'recovery', 'recoveries')} not checked, because the next fault came before the bound expired`;
    return checked + unjudged === 0
      ? final
      : { ...final, details, validReason: final.validReason + (unjudged > 0 ? skipped : '') };
  }
  const [what, lines] = shown.describe();
  const forms = groupByForm(
    [shown],
    ({ relapses = [] }) => (relapses.length > 1 ? 'flapping' : 'late'),
    () => ({ summary: `At ${seconds(shown.until)}, ${what}.`, lines }),
    stallOf,
  );
  const both = { ...final, details, violations: 1, forms: mergeForms([...(final.forms ?? []), ...forms]) };
  if (hasFailed) return both;
  return {
    ...both,
    checked: Math.max(1, final.checked),
    isLate: true,
    witness: forms[0]?.witness,
    invalidReason: `${describeLag(shown)}, ${describeBound(shown.group)}`,
    details: { ...details, isData: shown.isData },
  };
}

/** The plainest evidence is shown. */
const rankOf = ({ group }: ViewLag): number => Number(group.isOfBystanders === true);

function describeLag({ from, until, isData, relapses: [first, second] = [] }: ViewLag): string {
  const period = `from ${seconds(first ?? from)} to ${seconds(until)}`;
  if (first === undefined) return `${isData ? 'data differed' : 'views were wrong'} ${period}`;
  if (second !== undefined) return `a view kept flapping ${period}`;
  return `views were wrong again ${period}, after a recovery that began at ${seconds(from)}`;
}
