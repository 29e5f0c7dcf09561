/** Judges the final probes of a real system for `final-availability`, and tells the director how long to go on. */

import type { CheckContext, MaybeResult, NeedsProbes } from '../../../domain/facts/checker.ts';
import type { ProbedMember } from '../../../domain/facts/final-probes.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { groupByForm } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { initialNames } from '../../../domain/model/plans/added-members.ts';
import { whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import { formatDuration, formatTimestamp, listed, names, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import {
  claimOf,
  conclude,
  declaredClaim,
  faultFreeSince,
  NOTHING_CHECKED,
  unconditionalClaim,
  unplannedLosses,
  whyIncomplete,
} from '../common/claims.ts';
import { failedJoinExemptions } from '../common/disconnected-members.ts';
import { Exemptions } from '../common/exemptions.ts';
import { lastErrors } from '../common/forms.ts';
import { type Unserved, unservedOf } from './expected-service.ts';
import { recoveryTimes, whyOutageIsAllowed } from './recovery.ts';

const PROPERTY = 'final-availability';
/** A member may have had no request for most of its bound, so its final probes alone must fail for this long. */
export const MIN_PROBED_MS = 5000;
/** A stall is reported up to a second after it. */
const MARGIN_MS = 1000;

interface Outage extends Unserved {
  /** No member serves this kind of request. */
  readonly isFull: boolean;
  readonly exemption: string | undefined;
  /** It is a violation once it has outlasted each of these. */
  readonly waits: readonly (readonly [fromNs: number, ms: number])[];
}

export const boundOf = (context: CheckContext, channel: CheckedChannel): number =>
  recoveryTimes(context, channel).boundMs || context.plan.closing.deadlineMs;

function outagesOf(context: CheckContext, channel: CheckedChannel, all: readonly ProbedMember[]): Outage[] {
  const own = all.filter((one) => one.channel === channel.name);
  return [...Map.groupBy(own, ({ workload, f }) => `${workload} ${f}`).values()].flatMap((probed) => {
    const isFull = probed.every(({ state }) => state !== 'ok');
    return unservedOf(context, probed).map((one): Outage => {
      const exemption = exemptionOf(context, channel, one, isFull);
      const bound = [Math.max(one.failingSince, faultFreeSince(context)), boundOf(context, channel)] as const;
      return { ...one, isFull, exemption, waits: [[one.from, MIN_PROBED_MS], ...(exemption ? [] : [bound])] };
    });
  });
}

function exemptionOf(
  context: CheckContext,
  channel: CheckedChannel,
  { member, from, state }: Unserved,
  isFull: boolean,
): string | undefined {
  const { plan, timeline } = context;
  if (faultFreeSince(context) === Infinity) return 'a fault never ended';
  const silent = [...timeline.silences]
    .filter(([, { since }]) => since < (timeline.finalAt ?? from))
    .map(([name]) => name);
  const failed = [...unplannedLosses(context), ...silent];
  if (isFull && failed.length > 0) return `${names(failed)} had crashed or hung`;
  if (declaredClaim(channel, PROPERTY) !== undefined) return whyOutageIsAllowed(context, channel);
  const apart = claimOf(context, channel, 'convergence')?.exemptions ?? new Exemptions(failedJoinExemptions(context));
  if (apart.covers([member], from)) return apart.describe();
  const hadStep = plan.faults.some((fault) => fault.type === 'operator' && fault.targets.includes(member));
  if (hadStep && state === 'refused' && !isFull) return `an operator step may have taken ${member} out of service`;
  const isolated = nonCoreMembers(plan);
  const running = [...upAtEnd(timeline).keys()].filter((name) => !isolated.includes(name));
  const tooFew = whyTooFewRun(plan, initialNames(plan), running);
  if (tooFew !== undefined) return tooFew;
  // If another member serves the same request, no shard is missing.
  if (!isFull) return undefined;
  return isolated.length > 0 ? `${names(isolated)} stayed isolated` : whyOutageIsAllowed(context, channel, isFull);
}

export const needsFinalProbes: NeedsProbes = (context, all, stalls) =>
  context.channels
    .flatMap((channel) => outagesOf(context, channel, all))
    .some(({ until, waits }) =>
      waits.some(([from, ms]) => until - from - stalls.postponement(from, until) <= (ms + MARGIN_MS) * NS_PER_MS),
    );

/** Returns undefined if the history has no final probes. */
export function checkFinalProbes(context: CheckContext, channel: CheckedChannel): MaybeResult {
  const all = context.facts.finalProbes.all.filter((one) => one.channel === channel.name);
  if (all.length === 0 || whyIncomplete(context) !== undefined) return undefined;
  const claim = unconditionalClaim(PROPERTY, channel);
  const findings = { ...NOTHING_CHECKED, checked: membersOf(all).length };
  const outages = outagesOf(context, channel, all);
  const binding = outages.filter(({ exemption }) => exemption === undefined);
  const overdue = binding.filter(({ until, waits }) => waits.every(([from, ms]) => until - from > ms * NS_PER_MS));
  const bound = `bound: ${formatDuration(boundOf(context, channel))}`;
  if (overdue.length > 0) {
    const forms = groupByForm(
      overdue,
      ({ isFull }) => (isFull ? 'full-outage' : 'partial-outage'),
      ({ member, f, failingSince, failures, until, workload, state }, group) => ({
        summary: `No ${f} through ${member} succeeded from ${formatTimestamp(failingSince)} until ${formatTimestamp(until)}, and ${plural(failures, 'final probe')} failed.`,
        lines: [
          { type: 'final-probe', time: until, member, channel: channel.name, workload, f, event: state },
          ...lastErrors(context, 'operate', membersOf(group)),
        ],
      }),
      ({ until, waits }) =>
        waits.map(([from, ms]) => context.timeline.delays.explainDelay(from, until, ms)).find(Boolean),
    );
    const invalidReason = `${describe(overdue)} still failed at the end; ${bound}`;
    return conclude(claim, {
      ...findings,
      violations: 1,
      isLate: true,
      invalidReason,
      witness: forms[0]?.witness,
      forms,
    });
  }
  if (binding.length > 0)
    return conclude(claim, {
      ...findings,
      missing: `${describe(binding)} failed, but the run ended too soon to tell; ${bound}`,
    });
  const [served, declined] = [all.filter(({ state }) => state === 'ok'), all.filter(({ state }) => state !== 'ok')];
  if (outages.length > 0 || served.length === 0) {
    const inapplicable = outages[0]
      ? `${describe(outages)} failed at the end; the plan may rule out a recovery: ${outages[0].exemption}`
      : `${describe(declined)} never succeeded`;
    return conclude(claim, { ...findings, inapplicable, hasUncheckedCases: true });
  }
  const byRole =
    declined.length === 0 ? '' : `; ${describe(declined)} failed, which their roles or earlier answers explain`;
  return conclude(claim, {
    ...findings,
    validReason: `${plural(membersOf(served).length, 'member')} served clients at the end${byRole}`,
  });
}

const PLURALS: Readonly<Record<string, string>> = { echo: 'echoes', generate: 'requests for ids' };

const membersOf = (probed: readonly ProbedMember[]): string[] => [...new Set(probed.map(({ member }) => member))];

/** Returns a text such as `reads and writes through n2`. */
function describe(probed: readonly ProbedMember[]): string {
  const kinds = [...new Set(probed.map(({ f }) => f))].sort();
  const byMembers = Map.groupBy(kinds, (f) => names(membersOf(probed.filter((one) => one.f === f))));
  return listed(
    [...byMembers].map(([members, same]) => `${listed(same.map((f) => PLURALS[f] ?? `${f}s`))} through ${members}`),
  );
}
