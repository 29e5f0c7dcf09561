/**
 * Whether each protocol's traffic has returned to its idle level. One window within the limit is enough, so that a
 * periodic full sync does not count. The level is in messages: their size grows with the data that members store.
 */
import { changesAddress } from '../../../nemesis/registry.ts';
import { formatNumber, seconds } from '../../../util/format.ts';
import type { CheckedChannel } from '../../model/claims/channel-claims.ts';
import { segmentsOf } from '../../model/recorded/packet-headers.ts';
import type { CheckContext } from '../checker.ts';
import { ghostsAt } from '../membership/ghosts.ts';
import { overlaps } from '../timeline/intervals.ts';
import { upAtEnd } from '../timeline/uptimes.ts';
import { channelOf, type Traffic, type TrafficTotal } from '../traffic.ts';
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

/**
 * The limit is this multiple of the idle level, plus so many messages per member and second for timers that did not
 * fire in it.
 */
const [FACTOR, SLACK] = [2, 3];
/** The same allowance for the payload of TCP. */
const SLACK_BYTES = 1000;
/** Time buckets in a window after a quiet lead. Other runs have one, and so need not last longer. */
const QUIET_WINDOW = 3;
/** Allowance for a write to reach all members. */
const SPREAD_MS = 1000;
const TCP_PACKETS = /\.(tcp|stream)$/;

type Buckets = readonly [first: number, end: number];

/** Per member and second. */
type Rate = TrafficTotal & { readonly kind: string };

const perSecond = (kind: string, { messages, bytes }: TrafficTotal, seconds: number): Rate => ({
  kind,
  messages: messages / seconds,
  bytes: bytes / seconds,
});

const kindsOf = (traffic: Traffic, channel: string): string[] =>
  [...traffic.kinds.keys()].filter((kind) => channelOf(kind) === channel);

/** Returns the rate of each kind of a protocol's messages, of all that was sent. */
const idleRates = (traffic: Traffic, channel: string, buckets: Buckets): Rate[] =>
  kindsOf(traffic, channel).map((kind) =>
    perSecond(kind, traffic.sentByAll(kind, buckets), traffic.upSeconds(buckets)),
  );

/** As `idleRates`, but only among live members, and without full TCP segments and their acknowledgements. */
function finalRates(traffic: Traffic, channel: string, buckets: Buckets): Rate[] {
  return kindsOf(traffic, channel).map((kind) => {
    const { messages, bytes } = traffic.amongLive(kind, buckets);
    const bulk = TCP_PACKETS.test(kind) ? 2 * (segmentsOf(bytes) - 1) : 0;
    return perSecond(kind, { messages: Math.max(0, messages - bulk), bytes }, traffic.liveSeconds(buckets));
  });
}

type Level = (rates: readonly Rate[]) => number;

const messagesOf: Level = (rates) => rates.reduce((total, { messages }) => total + messages, 0);
const datagramsOf: Level = (rates) => messagesOf(rates.filter(({ kind }) => !TCP_PACKETS.test(kind)));
const tcpBytesOf: Level = (rates) =>
  rates.reduce((total, { kind, bytes }) => total + (TCP_PACKETS.test(kind) ? bytes : 0), 0);
const byKind = (rates: readonly Rate[]) => Object.fromEntries(rates.map(({ kind, messages }) => [kind, messages]));

/**
 * Returns the windows of `width` buckets, from just before the final read on, of which the members' counts cover at
 * least `coverage`.
 */
export function finalWindows(
  context: CheckContext,
  width: number,
  coverage: number,
  traffic = context.facts.traffic,
): Buckets[] {
  const { timeline } = context;
  const bucketOf = (time: number): number => Math.floor(time / traffic.bucketNs);
  const minSeconds = (coverage * Math.max(1, upAtEnd(timeline).size) * width * traffic.bucketNs) / 1e9;
  const last = bucketOf(Math.min(timeline.finalProbesAt ?? timeline.lastTime, overdueAt(context) - traffic.bucketNs));
  // A real system's last second is never counted. Traffic that is low even under the last of the load will do instead.
  const faultsEnd = Math.max(0, ...timeline.faults.map(({ until }) => until));
  const afterFaults = Math.round(Math.min(faultsEnd, timeline.healedAt ?? Infinity) / traffic.bucketNs);
  // A stalled member sends nothing, which says nothing about its idle level.
  const stalled = timeline.stalls.withoutInjector().long;
  const isStalled = (first: number): boolean =>
    overlaps(stalled, first * traffic.bucketNs, (first + width) * traffic.bucketNs);
  const windows: Buckets[] = [];
  for (
    let first = Math.max(afterFaults, bucketOf(settledAt(context)) - QUIET_WINDOW);
    first + width - 1 <= last;
    first++
  )
    if (traffic.liveSeconds([first, first + width]) >= minSeconds && !isStalled(first))
      windows.push([first, first + width]);
  return windows;
}

/** Whether an address that members knew has no member behind it at the end. */
const hasVacantAddress = ({ plan, timeline }: CheckContext): boolean =>
  upAtEnd(timeline).size < plan.members.length ||
  plan.faults.some((one) => changesAddress(one) && timeline.faults.some(({ id }) => id === one.id));

/** Returns why the live members of a correct protocol may permanently send each other more than before. */
function whyBusier(context: CheckContext, channel: CheckedChannel, idle: number): string | undefined {
  const { plan, timeline, facts } = context;
  const live = upAtEnd(timeline);
  // What is sent to a member's old identity reaches its new process.
  const ghosts = channel.isSystem === true ? [...ghostsAt(context, channel, timeline.lastTime)] : [];
  if (ghosts.some(({ subject }) => subject !== undefined && live.has(subject)))
    return 'views still listed an earlier incarnation of a running member';
  const { settings = {}, config } = channel.plan.upgrade ?? {};
  if (config !== undefined || Object.keys(settings).length > 0)
    return 'the idle level was measured with other settings than those of the upgrade';
  const hasLostState = [...timeline.uptimes].some(([member, [first]]) => first?.life !== live.get(member));
  if ((channel.role === 'consensus' || channel.role === 'reliable-broadcast') && hasLostState)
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
  const { timeline } = context;
  const { traffic } = context.facts.idle;
  const fromMs = formedAtMs(context, baseline);
  const before: Buckets = [
    Math.ceil((fromMs * 1e6) / traffic.bucketNs),
    Math.floor((baseline.untilMs * 1e6) / traffic.bucketNs),
  ];
  if (traffic.upSeconds(before) === 0 || traffic.kinds.size === 0)
    return unchecked('no traffic was measured before the first fault');
  const windows = finalWindows(context, baseline.isQuiet ? QUIET_WINDOW : 1, 0.5, traffic);
  if (windows.length === 0 && latest !== undefined && traffic.liveSeconds(latest) > 0) windows.push(latest);
  if (windows.length === 0) return unchecked('the run ended too soon after the heal');
  const excesses: Excess[] = [];
  const reasons: string[] = [];
  const channels = idlingChannels(context);
  for (const channel of channels) {
    const idle = idleRates(traffic, channel.name, before);
    const final = windows.map((window) => finalRates(traffic, channel.name, window));
    const lowest = (level: Level): number => Math.min(...final.map(level));
    const isHigh = (level: Level, slack = SLACK): boolean =>
      lowest(level) > FACTOR * peerGrowth(context) * level(idle) + slack;
    // Frequent full syncs over TCP would hide gossip that never ends.
    const level = isHigh(datagramsOf) ? datagramsOf : messagesOf;
    if (!isHigh(level)) continue;
    // The host of a member that is gone refuses connections. Its resets count as received, but have no payload.
    const mayBeResets = level === messagesOf && hasVacantAddress(context) && !isHigh(tcpBytesOf, SLACK_BYTES);
    const reason = mayBeResets
      ? 'the extra TCP packets had no payload, like refused connections to members that are gone'
      : whyBusier(context, channel, messagesOf(idle));
    if (reason !== undefined) {
      reasons.push(reason);
      continue;
    }
    const unit = level(idle) === messagesOf(idle) && lowest(level) === lowest(messagesOf) ? 'messages' : 'datagrams';
    const sinceHeal = seconds(timeline.lastTime - (timeline.healedAt ?? 0));
    excesses.push({
      resource: 'traffic',
      cause: channel.name,
      summary: `${channel.name} kept sending ${formatNumber(lowest(level))} or more ${unit} per member and second until ${sinceHeal} after the heal; its idle level was at most ${formatNumber(level(idle))}`,
      evidence: { idle: byKind(idle), final: byKind(final.at(-1) ?? []) },
      isOverdue: (timeline.finalProbesAt ?? timeline.lastTime) >= overdueAt(context),
    });
  }
  return { checked: channels.length - reasons.length, excesses, whyUnchecked: reasons[0] };
}
