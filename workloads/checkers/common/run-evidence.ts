/** Shows a claim what occurred in the run, and collects the exemptions that it derives from that. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { ghostsAt } from '../../../domain/facts/membership/ghosts.ts';
import { FAIL, OK, OPEN } from '../../../domain/facts/operations.ts';
import { endOf, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import type { ViewHistory } from '../../../domain/facts/views.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type {
  Claim,
  Exemption,
  ObservedProcess,
  ObservedSuspicion,
  ObservedWrite,
  RunEvidence,
} from '../../../impl/protocol.ts';
import { observedEffect } from '../../../nemesis/contract/effects.ts';
import { PRELOAD_VALUE_BYTES } from '../../../nemesis/contract/plan-limits.ts';
import { effectOf } from '../../../nemesis/registry.ts';
import { truncate } from '../../../util/format.ts';
import { mask } from '../../../util/mask.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { activeWindows } from './active-windows.ts';
import { acquaintedGroups } from './disconnected-members.ts';
import { withObservedEffects } from './exempt-intervals.ts';
import type { AppliedExemption } from './exemptions.ts';

/** Returns a claim's `exemptions`. Call it after the last line. */
export function observedExemptions(
  context: CheckContext,
  channel: CheckedChannel,
  claim: Claim,
): readonly AppliedExemption[] {
  if (claim.exemptions === undefined) return [];
  const conditions = withObservedEffects(context.conditions, context);
  const found = claim.exemptions(channel.plan.settings, conditions, evidenceOf(context, channel));
  const roster = new Set(context.plan.members.map(({ name }) => name));
  const wrong = Array.isArray(found) ? found.filter((one) => !isExemption(one, roster)) : [found];
  if (wrong.length === 0) return found.map((one) => ({ ...one, cause: undefined, why: mask(one.why) }));
  throw new Error(
    `the claim ${claim.property} returned a malformed exemption (given: ${truncate(`${JSON.stringify(wrong[0])}`)}); ` +
      'return a list of { why, fromMs, untilMs?, members?, writes? }, with members of the plan',
  );
}

function isExemption(given: Partial<Exemption> | undefined, roster: ReadonlySet<string>): boolean {
  const { why, fromMs, untilMs = Infinity, members = [], writes } = given ?? {};
  const hasTimes = [fromMs, untilMs, writes === undefined ? 0 : writes?.sinceMs].every(
    (time) => typeof time === 'number' && !Number.isNaN(time),
  );
  return typeof why === 'string' && hasTimes && Array.isArray(members) && members.every((name) => roster.has(name));
}

function evidenceOf(context: CheckContext, channel: CheckedChannel): RunEvidence {
  const { timeline, facts } = context;
  const views = facts.views.get(channel.name) ?? [...facts.views.values()][0];
  const begun = new Set(timeline.faults.map(({ id }) => id));
  return {
    endMs: timeline.lastTime / NS_PER_MS,
    finalAtMs: (timeline.finalAt ?? timeline.lastTime) / NS_PER_MS,
    preloadBytes: (context.plan.preload?.keys ?? 0) * PRELOAD_VALUE_BYTES,
    writes: () => writesOf(context, channel),
    owners: () => facts.ownership.reports(),
    roles: () => facts.roleChanges.get(channel.name)?.periods(timeline) ?? [],
    suspicions: () => suspicionsOf(context, views),
    processes: () => processesOf(context, views),
    ghosts: () => [
      ...new Set(
        [...ghostsAt(context, channel, timeline.finalAt ?? timeline.lastTime)].flatMap(({ subject }) => subject ?? []),
      ),
    ],
    groups: () => acquaintedGroups(timeline, views),
    faults: () =>
      activeWindows(context)
        .filter(({ fault }) => begun.has(fault.id))
        .map(({ fault, from, until }) => ({
          ...observedEffect(effectOf(fault), facts.effects),
          atMs: from,
          untilMs: until,
        }))
        .sort((a, b) => a.atMs - b.atMs),
  };
}

function suspicionsOf({ timeline }: CheckContext, views: ViewHistory | undefined): ObservedSuspicion[] {
  const suspicions = (views?.suspicionPeriods() ?? []).map(({ log, first, dead, end }) => {
    const { observer, subject, uptimeIndex } = log;
    const uptime = timeline.uptimes.get(observer)?.[uptimeIndex];
    const observerEnd = uptime === undefined ? Infinity : endOf(uptime);
    return {
      observer,
      subject,
      fromMs: first.time / NS_PER_MS,
      deadAtMs: dead && dead.time / NS_PER_MS,
      untilMs: (end?.time ?? Math.min(observerEnd, timeline.lastTime)) / NS_PER_MS,
      status: (log.entries.at(end === undefined ? -1 : log.entries.indexOf(end) - 1) ?? first).status,
      wasUp: uptimeAt(timeline, subject, (dead ?? first).time)?.life === (dead ?? first).life,
    };
  });
  return suspicions.sort((a, b) => a.fromMs - b.fromMs);
}

function processesOf({ timeline }: CheckContext, views: ViewHistory | undefined): ObservedProcess[] {
  const processes = [...timeline.uptimes].flatMap(([member, uptimes]) =>
    uptimes.map((uptime, index) => ({
      member,
      life: uptime.life,
      fromMs: uptime.from / NS_PER_MS,
      untilMs: endOf(uptime) / NS_PER_MS,
      leftAtMs: uptime.leftAt === undefined ? undefined : uptime.leftAt / NS_PER_MS,
      renewedAtMs: (views?.of(member, member, index)?.entries ?? [])
        .filter(({ incarnation }, at, entries) => incarnation > (entries[at - 1]?.incarnation ?? Infinity))
        .map(({ time }) => time / NS_PER_MS),
    })),
  );
  return processes.sort((a, b) => a.fromMs - b.fromMs);
}

/** Keys that were stored before the run count as writes of the first member at time 0. */
function writesOf({ facts, timeline, plan }: CheckContext, channel: CheckedChannel): ObservedWrite[] {
  const { operations, storedKeys } = facts;
  const keys = operations.keysOf(channel.name);
  const early = { member: plan.members[0]?.name ?? '', isDelete: false, fromMs: 0, untilMs: 0, outcome: 'ok' } as const;
  const writes = storedKeys.names.map((key): ObservedWrite => ({ ...early, key, error: undefined }));
  for (let op = 0; op < operations.size; op++) {
    const key = keys.get(operations.key.get(op));
    if (key === undefined || operations.isRead(op)) continue;
    const outcome = operations.outcome.get(op);
    writes.push({
      member: operations.memberOf(op),
      key,
      isDelete: operations.kinds[operations.kind.get(op)]?.f === 'delete',
      fromMs: operations.invokedAt.get(op) / NS_PER_MS,
      untilMs: (outcome === OPEN ? timeline.lastTime : operations.endedAt.get(op)) / NS_PER_MS,
      outcome: outcome === OK ? 'ok' : outcome === FAIL ? 'fail' : 'info',
      error: operations.errorOf(op) || undefined,
    });
  }
  return writes.sort((a, b) => a.fromMs - b.fromMs);
}
