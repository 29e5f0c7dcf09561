/**
 * Whether each protocol's traffic has returned to its idle level. One window within the limit is enough, so that a periodic full sync
 * does not count. The level is in messages: their size grows with the data that members store.
 */
import { changesAddress, isPermanent } from '../../../nemesis/registry.ts';
import type { CheckedChannel } from '../../model/channel-claims.ts';
import type { IdleBaseline } from '../../model/idle.ts';
import { segmentsOf } from '../../model/packet-headers.ts';
import { formatNumber, seconds } from '../../util/format.ts';
import type { CheckContext } from '../checker.ts';
import { upAtEnd } from '../timeline.ts';
import { channelOf, sum, type Traffic } from '../traffic.ts';
import {
  type Assessment,
  baselineOf,
  type Excess,
  formedAtMs,
  idlingChannels,
  overdueAt,
  peerGrowth,
  settledAt,
  unchecked,
} from './assessment.ts';

/** The limit is this multiple of the idle level, plus so many messages per member and second for timers that did not fire in it. */
const [FACTOR, SLACK] = [2, 3];
/** Time buckets in a window after a quiet lead. Other runs have one, and so need not last longer. */
const QUIET_WINDOW = 3;
/** Allowance for a write to reach all members. */
const SPREAD_MS = 1000;
const TCP_PACKETS = /\.(tcp|stream)$/;

type Buckets = readonly [first: number, end: number];

/** Returns the messages per member and second of each kind. Without `countsBulk`, full TCP segments and their acknowledgements are left out. */
function ratesOf(traffic: Traffic, channel: string, buckets: Buckets, countsBulk: boolean): [string, number][] {
  return [...traffic.kinds]
    .filter(([kind]) => channelOf(kind) === channel)
    .map(([kind, { messagesAt, bytesAt }]) => {
      const bulk = countsBulk || !TCP_PACKETS.test(kind) ? 0 : 2 * (segmentsOf(sum(bytesAt, ...buckets)) - 1);
      return [kind, Math.max(0, sum(messagesAt, ...buckets) - bulk) / traffic.upSeconds(buckets)];
    });
}

const totalRate = (rates: readonly [string, number][]): number => rates.reduce((total, [, rate]) => total + rate, 0);

/** Returns the windows from just before the final read on that the members' counts cover at least by half. */
function finalWindows(context: CheckContext, { isQuiet }: IdleBaseline): Buckets[] {
  const {
    facts: { traffic },
    timeline,
  } = context;
  const bucketOf = (time: number): number => Math.floor(time / traffic.bucketNs);
  const width = isQuiet ? QUIET_WINDOW : 1;
  const minSeconds = (Math.max(1, upAtEnd(timeline).size) * width * traffic.bucketNs) / 2e9;
  const last = bucketOf(Math.min(timeline.lastTime, overdueAt(context) - traffic.bucketNs));
  // A real system's last second is never counted. Traffic that is low even under the last of the load will do instead.
  const faultsEnd = Math.max(0, ...timeline.faults.map(({ until }) => until));
  const afterFaults = Math.round(Math.min(faultsEnd, timeline.healedAt ?? Infinity) / traffic.bucketNs);
  const windows: Buckets[] = [];
  for (
    let first = Math.max(afterFaults, bucketOf(settledAt(context)) - QUIET_WINDOW);
    first + width - 1 <= last;
    first++
  )
    if (traffic.upSeconds([first, first + width]) >= minSeconds) windows.push([first, first + width]);
  return windows;
}

/** Returns why a correct protocol may permanently send more than before. */
function whyBusier(
  { plan, timeline, facts, conditions }: CheckContext,
  channel: CheckedChannel,
  idle: number,
): string | undefined {
  if (
    upAtEnd(timeline).size < plan.members.length ||
    plan.faults.some((one) => isPermanent(one) || changesAddress(one))
  )
    return 'members may keep contacting those that are gone';
  // Such a system may keep the member's old identity.
  if (channel.isSystem === true && conditions.livesLost.length > 0)
    return 'members may keep contacting earlier incarnations';
  if (channel.plan.upgrade !== undefined || conditions.effects.some(({ operatorStep }) => operatorStep !== undefined))
    return 'an upgrade or an operator step may have changed the idle level';
  if ((channel.role === 'consensus' || channel.role === 'reliable-broadcast') && conditions.livesLost.length > 0)
    return 'members may wait for the votes of those that lost their state';
  if (channel.converges && facts.convergenceOf(channel.name).equalAt === undefined) return 'the views still differed';
  // Anti-entropy may begin with the first write.
  const { untilMs = 0, isQuiet } = plan.idle?.baseline ?? {};
  const firstChangeMs = (facts.resources.firstChangeAt.get(channel.name) ?? Number.NEGATIVE_INFINITY) / 1e6;
  if (channel.converges && firstChangeMs > untilMs / 2 - SPREAD_MS && (idle === 0 || !isQuiet))
    return `${channel.name} had no data to synchronize when its idle level was measured`;
  return undefined;
}

/** With `latest`, that window is assessed if none has followed the faults yet. */
export function assessTraffic(context: CheckContext, latest?: Buckets): Assessment {
  const baseline = baselineOf(context);
  if (typeof baseline === 'string') return unchecked(baseline);
  const {
    facts: { traffic },
    timeline,
  } = context;
  const fromMs = formedAtMs(context, baseline);
  const before: Buckets = [
    Math.ceil((fromMs * 1e6) / traffic.bucketNs),
    Math.floor((baseline.untilMs * 1e6) / traffic.bucketNs),
  ];
  if (traffic.upSeconds(before) === 0 || traffic.kinds.size === 0)
    return unchecked('no traffic was measured before the first fault');
  const windows = finalWindows(context, baseline);
  if (windows.length === 0 && latest !== undefined && traffic.upSeconds(latest) > 0) windows.push(latest);
  const lastWindow = windows.at(-1);
  if (lastWindow === undefined) return unchecked('the run ended too soon after the heal');
  const excesses: Excess[] = [];
  const reasons: string[] = [];
  const channels = idlingChannels(context);
  for (const channel of channels) {
    const idleRates = ratesOf(traffic, channel.name, before, true);
    const idle = totalRate(idleRates);
    const limit = FACTOR * peerGrowth(context) * idle + SLACK;
    const lowest = Math.min(...windows.map((window) => totalRate(ratesOf(traffic, channel.name, window, false))));
    if (lowest <= limit) continue;
    const reason = whyBusier(context, channel, idle);
    if (reason !== undefined) {
      reasons.push(reason);
      continue;
    }
    const rates = ratesOf(traffic, channel.name, lastWindow, false);
    const sinceHeal = seconds(timeline.lastTime - (timeline.healedAt ?? 0));
    excesses.push({
      resource: 'traffic',
      cause: channel.name,
      summary: `${channel.name} kept sending ${formatNumber(lowest)} or more messages per member and second until ${sinceHeal} after the heal; its idle level was at most ${formatNumber(idle)}`,
      evidence: { idle: Object.fromEntries(idleRates), final: Object.fromEntries(rates) },
      isOverdue: timeline.lastTime >= overdueAt(context),
    });
  }
  return { checked: channels.length - reasons.length, excesses, whyUnchecked: reasons[0] };
}
