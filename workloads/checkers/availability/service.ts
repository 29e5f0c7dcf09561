/**
 * Checks `service`: within a bound after a fault, clients can write again through every running member. The bound
 * restarts whenever a severe fault ends, or a member goes down or comes back. Until it expires, writes may fail, and
 * count only if they show a recovery. Under mild packet loss, failures count only if they are significantly more than
 * the loss explains. Unchecked: writes before the first fault, and while members are down together that the plan kills
 * one at a time.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { clientImpact } from '../../../domain/facts/clients.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { formatClientError } from '../../../domain/model/recorded/client-error.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { combinedLossRate } from '../../../impl/primitives/effects.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { formatDuration, formatTimestamp, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { claimOf, concludeInModel, type Findings, operationsPlanned, whyIncomplete } from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import {
  firstEndingAfter,
  type Intervals,
  mergeIntervals,
  timingMarginMs,
  unplannedDowntimes,
} from '../common/fault-free-intervals.ts';
import { formByTime } from '../common/forms.ts';
import {
  falsePositiveScaleMs,
  observedImpairments,
  severeIntervals,
  withoutWallClocks,
} from '../common/mild-faults.ts';
import { chernoffBound } from '../common/tail-bound.ts';
import { FaultEpisodes } from '../common/time-bounds.ts';
import { describeWallClockErrors } from '../common/wall-clock-errors.ts';

/**
 * Operations that write new data. Deletes are excluded: one may fail because its member has not received the data yet.
 */
const WRITE_OPERATIONS = ['write', 'add'];
/** The messages between members of which a write may need every one. */
const MESSAGES_PER_WRITE = 8;
const ALPHA = 1e-9;
/** An outage is over after this many times the mean number of writes from one of its failures to the next. */
const RECOVERY_FACTOR = 10;

export function createServiceChecker(context: CheckContext): Checker {
  return { end: () => context.channels.flatMap((channel) => checkService(context, channel)) };
}

function checkService(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'service');
  const { serviceMs } = channel.bounds;
  if (claimed === undefined || serviceMs === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) => findFailedWrites(context, channel, exemptions));
}

/** Finds writes that failed after the recovery bound, outside the exemptions. */
function findFailedWrites(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions): Findings {
  const episodes = new FaultEpisodes(context, channel);
  const { facts, timeline, plan } = context;
  const { operations } = facts;
  const marginMs = timingMarginMs(context);
  const crashes: [from: number, until: number][] = [];
  const faults = observedImpairments(context);
  const otherEvents = [
    ...severeIntervals(withoutWallClocks(faults), falsePositiveScaleMs(channel, channel.bounds.serviceMs ?? 0)),
    ...unplannedDowntimes(plan, timeline),
    ...exemptions.of(),
  ];
  /** When members stopped and started for planned restarts. */
  const maintenance = new Set<number | undefined>();
  for (const uptimes of timeline.actualUptimes.values()) {
    for (const [boot, { from, until, leftAt, isMaintenance }] of uptimes.entries()) {
      if (isMaintenance) for (const time of [leftAt, until, uptimes[boot + 1]?.from]) maintenance.add(time);
      if (Number.isFinite(until)) crashes.push([until, until + marginMs * NS_PER_MS]);
      // The first boot is not an event: the run starts only when all members are ready.
      const eventTimes = boot === 0 ? [leftAt] : [from, leftAt];
      for (const time of eventTimes) if (time !== undefined) otherEvents.push([time, time + marginMs * NS_PER_MS]);
    }
  }
  const events = mergeIntervals([...crashes, ...otherEvents]);
  // The steps of a rollout follow each other too closely to recover from each, so they count as one outage.
  const outageStarts = mergeIntervals([...crashes, ...otherEvents].filter(([from]) => !maintenance.has(from)));
  const serviceMsAt = (time: number): number => episodes.boundsAt(time).serviceMs ?? 0;
  // The bound after a restart or a heal may be longer than the one after a crash.
  const backInServiceMsAt = (time: number): number => episodes.boundsAt(time).backInServiceMs ?? serviceMsAt(time);
  const recovering = mergeIntervals([
    ...crashes.map(([from, until]) => [from, until + serviceMsAt(until) * NS_PER_MS] as const),
    ...otherEvents.map(([from, until]) => [from, until + backInServiceMsAt(until) * NS_PER_MS] as const),
  ]);
  const firstAt = Math.min(events[0]?.[0] ?? 0, ...faults.map(({ from }) => from));
  let boundMs = channel.bounds.serviceMs ?? 0;
  const violations = new Violations();
  const isDown = (member: string, time: number): boolean =>
    (timeline.uptimes.get(member)?.[0]?.from ?? Infinity) < time && !timeline.upThroughout(member, time, time);
  /** A long stall restarts the bound like a pause. Short ones only extend the bound of the last event. */
  const stallOf = (op: number): string | undefined => {
    const at = operations.invokedAt.get(op);
    const lastEnd = (intervals: Intervals): number => intervals.findLast(([, end]) => end <= at)?.[1] ?? 0;
    const since = lastEnd(events);
    return (
      timeline.delays.explainEvent(at - backInServiceMsAt(at) * NS_PER_MS, at) ??
      timeline.delays.explainDelay(since, at, (lastEnd(recovering) - since) / NS_PER_MS)
    );
  };
  const addFailure = (op: number): void => {
    const [at, until] = [operations.invokedAt.get(op), operations.endedAt.get(op)];
    boundMs = Math.min(boundMs, serviceMsAt(at), backInServiceMsAt(at));
    violations.add(
      [...timeline.uptimes.keys()].some((member) => isDown(member, at)) ? 'member-down' : formByTime(context, at),
      () =>
        `At ${formatTimestamp(at)} a client could not write through ${operations.memberOf(op)}: ${formatClientError(operations.errorOf(op))}. ` +
        `${describeLastEvent(events, at)}${describeWallClockErrors(plan, at - serviceMsAt(at) * NS_PER_MS, until)}`,
      () => [],
      undefined,
      stallOf(op),
    );
  };
  // Retransmissions outlast the loss.
  const losses = faults
    .filter(({ effect }) => effect.lossRate !== undefined)
    .map(({ from, until, effect }) => ({
      effect,
      interval: [from, until + backInServiceMsAt(until) * NS_PER_MS] as const,
    }));
  const anyLoss = mergeIntervals(losses.map(({ interval }) => interval));
  const stalled = timeline.stalls.long;
  let checked = 0;
  const underLoss = { writes: 0, expectedFailures: 0, failed: [] as number[] };
  /** By the event that they follow: whether each write within its bound succeeded. */
  const withinBound = new Map<number, boolean[]>();
  /** For each write after its bound: false if it failed during a stall of the host. */
  const afterBound: boolean[] = [];
  for (const { op, impact } of clientImpact(operations, timeline, copiedMembers(plan))) {
    const { f = '' } = operations.kinds[operations.kind.get(op)] ?? {};
    if (!WRITE_OPERATIONS.includes(f) || (impact !== 'ok' && impact !== 'failed')) continue;
    const [at, until] = [operations.invokedAt.get(op), operations.endedAt.get(op)];
    // Skip writes before the first fault, which say nothing about recovery.
    if (at < firstAt) continue;
    // A permanently isolated member counts as crashed.
    if (!timeline.upThroughout(operations.memberOf(op), at, until)) continue;
    const isExempt = (...members: string[]): boolean =>
      exemptions.covers(members, at - backInServiceMsAt(at) * NS_PER_MS, until);
    if (exemptions.list.length > 0 && isExempt(operations.memberOf(op)) && !isExempt()) continue;
    const overlaps = ([from, end]: Intervals[number]): boolean => from < until && at < end;
    const touches = (all: Intervals): boolean => (all[firstEndingAfter(all, at)]?.[0] ?? Infinity) < until;
    const isStalled = stalled.some(overlaps);
    if (!touches(recovering)) afterBound.push(impact === 'ok' || !isStalled);
    if (isStalled) continue;
    if (touches(recovering)) {
      if (!touches(events))
        withinBound
          .getOrInsertComputed(
            countBefore(outageStarts.length, (index) => (outageStarts[index]?.[0] ?? 0) <= at) - 1,
            () => [],
          )
          .push(impact === 'ok');
      continue;
    }
    checked++;
    const recent = touches(anyLoss) ? losses.filter(({ interval }) => overlaps(interval)) : [];
    const lossRate = combinedLossRate(recent.map(({ effect }) => effect));
    if (lossRate > 0) {
      underLoss.writes++;
      underLoss.expectedFailures += 1 - (1 - lossRate) ** MESSAGES_PER_WRITE;
      if (impact !== 'ok') underLoss.failed.push(op);
    } else if (impact !== 'ok') addFailure(op);
  }
  const { writes: count, expectedFailures, failed } = underLoss;
  const isSignificant = (failures: number): boolean =>
    count > 0 && chernoffBound(failures / count, expectedFailures / count, count) < ALPHA;
  if (isSignificant(failed.length)) {
    // The loss may account for all failures that stalls do not explain.
    const explained = failed.filter((op) => stallOf(op) !== undefined);
    (isSignificant(failed.length - explained.length) ? failed : explained).forEach(addFailure);
  }
  // An outage that the next event or the end of the load cut short is undecided, and other recoveries do not make up
  // for it.
  const recoveries = [...withinBound.values()];
  if (recoveries.every((outcomes) => !outcomes.includes(false) || writesAfterRecovery(outcomes) > 0))
    for (const outcomes of recoveries) checked += writesAfterRecovery(outcomes);
  const writes = plural(checked, 'write');
  return {
    checked,
    ...violations.findings,
    isLate: true,
    inapplicable:
      checked > 0 || whyIncomplete(context) !== undefined
        ? undefined
        : WRITE_OPERATIONS.some((f) => operationsPlanned(context, channel.name).has(f))
          ? `no write was attempted after a quiet period as long as the recovery bound (${formatDuration(boundMs)})`
          : 'no write was attempted',
    hasUncheckedCases: withinBound.size > 0,
    missing: whyIncomplete(context) ?? whyStallsHideOutage(afterBound),
    validReason: `writes recovered in time after every fault (${writes})`,
    invalidReason: `${violations.count} of ${writes} failed ${formatDuration(boundMs)} or more after a fault`,
  };
}

/**
 * A write that times out is far more likely to overlap a stall than one that succeeds, so the remaining writes prove no
 * recovery.
 */
function whyStallsHideOutage(outcomes: readonly boolean[]): string | undefined {
  const failed = outcomes.filter((isOk) => !isOk).length;
  if (failed === 0 || writesAfterRecovery(outcomes) > 0) return undefined;
  return `${plural(failed, 'write')} failed while the host was stalled, and too few succeeded afterwards`;
}

/**
 * Counts the successes after the last failure, or returns 0 if they are so few that they may have missed a shard that
 * is still down.
 */
function writesAfterRecovery(outcomes: readonly boolean[]): number {
  const last = outcomes.lastIndexOf(false);
  const spacing = last < 0 ? 1 : (last + 1 - outcomes.indexOf(false)) / outcomes.filter((isOk) => !isOk).length;
  const successes = outcomes.length - 1 - last;
  return successes >= RECOVERY_FACTOR * spacing ? successes : 0;
}

function describeLastEvent(events: Intervals, at: number): string {
  const [, last = 0] = events.findLast(([, until]) => until <= at) ?? [];
  return `No member had started or stopped, and no severe fault had begun or ended, since ${formatTimestamp(last)}.`;
}
