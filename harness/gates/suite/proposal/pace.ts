/** What the standard steps need to know about a subject to go as fast as it does. */

import { checkedChannels, MAX_RETENTION_MS } from '../../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../../domain/model/claims/conditions.ts';
import { declarationOf } from '../../../../domain/model/claims/declarations.ts';
import type { Bounds } from '../../../../impl/protocol.ts';
import { median, sumOf } from '../../../../util/statistics.ts';
import { hasLeave } from '../../../adapters/client-methods.ts';
import { isAdapter } from '../../../app/subjects/builtin-systems.ts';
import { timersOf } from '../../../plan/fault-shift.ts';
import type { PlannedScenario } from '../plan-scenario.ts';

type Side = PlannedScenario['after'];

export const MIN_PERIOD_MS = 1000;
/** A timer that is longer than this many typical ones gets other phases from the sum of the repetitions. */
const MAX_PERIODS = 5;

export interface Pace {
  /** The period of a typical timer, and that of the longest. */
  readonly periodMs: number;
  readonly longestPeriodMs: number;
  readonly shortestTimeoutMs: number;
  /** The bound. Undefined if views do not show failures. */
  readonly detectionMs: number | undefined;
  /** An adapter names its most important role first. */
  readonly role: string | undefined;
  /** That role, or else the first group. A random victim would seldom be one of a few servers. */
  readonly mainTarget: string | undefined;
  /** The seed of the other members. */
  readonly firstMember: string;
  readonly canLeave: boolean;
  readonly canGrow: boolean;
  /** A run would wait long for the entry of a removed member to expire. */
  readonly expiresSlowly: boolean;
}

function channelsOf({ target, planOf }: Side) {
  const plan = planOf(1);
  return checkedChannels(plan, conditionsOf(plan, target.cluster), target.subject.choices.protocols);
}

/** Protocols converge one after the other. */
export function boundsOf(side: Side): Pick<Bounds, 'convergenceMs' | 'detectionMs'> {
  const bounds = channelsOf(side).map(({ bounds }) => bounds);
  const [detectionMs] = bounds.flatMap(({ detectionMs }) => detectionMs ?? []);
  const convergenceMs = sumOf(bounds.map(({ convergenceMs = 0 }) => convergenceMs));
  return { ...(detectionMs && { detectionMs }), ...(convergenceMs && { convergenceMs }) };
}

/** `side` has no faults. */
export function paceOf(side: Side): Pace {
  const { subject, cluster } = side.target;
  const { only } = subject;
  const { channels, closing, members, groups } = side.planOf(1);
  const [timers, timeouts]: [number[], number[]] = [[], []];
  for (const channel of channels) {
    const protocol = declarationOf(channel, subject.choices.protocols);
    if (protocol === undefined) continue;
    timers.push(...timersOf(protocol, channel.settings));
    for (const [key, ms] of Object.entries(channel.settings))
      if (/timeout/i.test(key) && protocol.settings[key]?.unit === 'ms' && Number(ms) > 0) timeouts.push(Number(ms));
  }
  const periodMs = Math.max(MIN_PERIOD_MS, Math.min(timers.length && median(timers), closing.healAtMs / 10));
  const protocols = channels.flatMap((each) => declarationOf(each, subject.choices.protocols) ?? []);
  const checked = channelsOf(side);
  const retentions = checked.flatMap(({ retentionMs }) => retentionMs?.({ status: 'dead' }) ?? []);
  const [role] = Object.keys((isAdapter(only) && only.memberRoles) || {});
  return {
    periodMs,
    longestPeriodMs: Math.min(MAX_PERIODS * periodMs, Math.max(periodMs, ...timers)),
    shortestTimeoutMs: timeouts.length === 0 ? periodMs : Math.min(...timeouts),
    detectionMs: checked.find(({ role }) => role === 'membership')?.bounds.detectionMs,
    role,
    mainTarget: role ?? groups?.[0]?.name,
    firstMember: members[0]?.name ?? 'n1',
    canLeave: protocols.every((each) => !each.cannotLeave) && (!isAdapter(only) || hasLeave(only)),
    canGrow: protocols.every((each) => !each.hasFixedMembers),
    expiresSlowly: cluster !== 'sim' && retentions.some((ms) => ms > closing.healAtMs && ms <= MAX_RETENTION_MS),
  };
}
