/**
 * Each member's traffic in each scope of the bandwidth metrics, and the traffic of bootstrap. Peaks come from single
 * traffic lines, so they do not depend on the length of the run. Memory is a few numbers per scope and member or pair.
 */

import { countBefore } from '../../impl/primitives/search-sorted.ts';
import { NS_PER_SECOND } from '../../util/time-units.ts';
import type { InvokeLine, MessageCount, StreamCount, TrafficLine } from '../model/history.ts';
import type { Plan } from '../model/plan.ts';
import { groupScope } from '../model/plans/groups.ts';
import { regionByMember } from '../model/plans/network.ts';
import { nonMembersOf } from '../model/plans/non-members.ts';
import { headerBytes, packetHeaderBytes } from '../model/recorded/packet-headers.ts';
import { type NamedSteps, partsWhileMixed } from './named-steps.ts';
import { PairTraffic, pairIntervalOf } from './pair-traffic.ts';
import { type Intervals, mergeIntervals } from './timeline/intervals.ts';
import type { Timeline } from './timeline.ts';
import { channelOf, type TrafficTotal } from './traffic.ts';

/** The bytes of a longer line may all fall in one of its seconds. Shorter ones are one second plus timer jitter. */
const LONG_LINE_SECONDS = 1.5;
/** Lines are classified in batches, because finding the end of bootstrap takes a pass over all views. */
const BATCH_LINES = 10_000;
/** Steps begin with a check that the cluster has formed, so that pass is made only once. */
const BATCH_LINES_WITH_STEPS = 500;

/** What is counted. Lists of amounts are in this order. */
export const BYTE_COUNTS = ['bytes', 'wire_bytes', 'received_bytes', 'received_wire_bytes'] as const;
export type ByteCount = (typeof BYTE_COUNTS)[number];
const WIDTH = BYTE_COUNTS.length;
type Direction = 'sent' | 'received';

/** The amounts of one traffic line, or of one protocol in it. */
class Amounts {
  messages = 0;
  bytes = 0;
  wireBytes = 0;
  receivedBytes = 0;
  receivedWireBytes = 0;

  add(direction: Direction, messages: number, payload: number, headers: number): void {
    if (direction === 'sent') {
      this.messages += messages;
      this.bytes += payload;
      this.wireBytes += payload + headers;
    } else {
      this.receivedBytes += payload;
      this.receivedWireBytes += payload + headers;
    }
  }

  clear(): void {
    this.messages = 0;
    this.bytes = 0;
    this.wireBytes = 0;
    this.receivedBytes = 0;
    this.receivedWireBytes = 0;
  }
}

/** What one `channel.kind` adds to, so that a count takes one lookup. */
interface KindAmounts {
  readonly perPacket: number;
  /** The amounts of its protocol. */
  readonly channel: Amounts | undefined;
  sent: ReturnType<typeof emptyTotal> | undefined;
}

function increment(values: Float64Array, index: number, amount: number): void {
  values[index] = (values[index] ?? 0) + amount;
}

function raise(values: Float64Array, index: number, value: number): void {
  if (value > (values[index] ?? 0)) values[index] = value;
}

/** Bytes per second. */
export interface Rates {
  readonly mean: number;
  readonly busiest: number;
  readonly peak: readonly [low: number, high: number];
}

/** The traffic lines of one scope. */
export class ScopeTraffic {
  /** The total duration of the lines. */
  seconds = 0;
  messages = 0;
  readonly #secondsByMember: Float64Array;
  readonly #bytesByMember: Float64Array;
  readonly #peaks = new Float64Array(WIDTH);
  readonly #longLineBytes = new Float64Array(WIDTH);

  constructor(members: number) {
    this.#secondsByMember = new Float64Array(members);
    this.#bytesByMember = new Float64Array(members * WIDTH);
  }

  add(member: number, seconds: number, amounts: Amounts): void {
    this.seconds += seconds;
    this.messages += amounts.messages;
    increment(this.#secondsByMember, member, seconds);
    this.#addBytes(member, seconds, 0, amounts.bytes);
    this.#addBytes(member, seconds, 1, amounts.wireBytes);
    this.#addBytes(member, seconds, 2, amounts.receivedBytes);
    this.#addBytes(member, seconds, 3, amounts.receivedWireBytes);
  }

  /** `at` is an index into `BYTE_COUNTS`. */
  #addBytes(member: number, seconds: number, at: number, bytes: number): void {
    increment(this.#bytesByMember, member * WIDTH + at, bytes);
    raise(this.#peaks, at, perSecond(bytes, seconds));
    if (seconds > LONG_LINE_SECONDS) raise(this.#longLineBytes, at, bytes);
  }

  rates(count: ByteCount): Rates {
    const at = BYTE_COUNTS.indexOf(count);
    let total = 0;
    let busiest = 0;
    this.#secondsByMember.forEach((seconds, member) => {
      const bytes = this.#bytesByMember[member * WIDTH + at] ?? 0;
      total += bytes;
      busiest = Math.max(busiest, perSecond(bytes, seconds));
    });
    const peak = this.#peaks[at] ?? 0;
    return { mean: total / this.seconds, busiest, peak: [peak, Math.max(peak, this.#longLineBytes[at] ?? 0)] };
  }
}

/** One message in the few milliseconds before a crash must not count as a high rate. */
const perSecond = (bytes: number, seconds: number): number => bytes / Math.max(1, seconds);

interface BandwidthOptions {
  readonly plan?: Pick<Plan, 'closing' | 'systemData' | 'network' | 'faults' | 'steps'> | undefined;
  readonly steps?: NamedSteps | undefined;
  /** By member. */
  readonly groupOf?: ReadonlyMap<string, string>;
}

export class BandwidthLog {
  /** When a client first read or changed data, in ns. Reads of the member list cause no traffic between members. */
  firstDataOperationAt = Number.POSITIVE_INFINITY;
  /** By scope: empty for the whole load, a protocol, a group, `during:FAULT`, `after:STEP`, `idle` or `load`. None is without lines. */
  readonly scopes = new Map<string, ScopeTraffic>();
  /** By the same scopes except protocols and groups, where traffic was counted by pair. Empty without a plan. */
  readonly pairs = new Map<string, PairTraffic>();
  readonly #groupOf: ReadonlyMap<string, string>;
  readonly #regionOf: ReadonlyMap<string, string> | undefined;
  /** What was sent during the load, by `channel.kind`. */
  readonly kinds = new Map<string, TrafficTotal & { wireBytes: number }>();
  /** Bytes sent by all members before bootstrap ended: an estimate and its bounds. */
  readonly bootstrap = { bytes: 0, low: 0, high: 0 };
  readonly #timeline: Timeline;
  readonly #steps: NamedSteps | undefined;
  readonly #members: ReadonlyMap<string, number>;
  readonly #findBootstrapEnd: () => number | undefined;
  /** When the load of an extended run ended, before its heal. */
  readonly #loadEnd: number;
  /**
   * Polls after the heal read all keys. If members forward those reads, a line that spans the heal has a burst that is
   * no load.
   */
  readonly #pollsAddTraffic: boolean;
  #bootstrapEnd: number | undefined;
  readonly #pending: TrafficLine[] = [];
  readonly #batchLines: number;
  /** Reused for each line. */
  readonly #total = new Amounts();
  readonly #byChannel: ReadonlyMap<string, Amounts>;
  readonly #byKind = new Map<string, KindAmounts>();

  /** `findBootstrapEnd` returns a time in ns, or undefined if the cluster has not formed so far. */
  constructor(
    timeline: Timeline,
    channels: readonly string[],
    findBootstrapEnd: () => number | undefined,
    { plan, steps, groupOf = new Map() }: BandwidthOptions = {},
  ) {
    this.#groupOf = groupOf;
    this.#steps = steps;
    this.#batchLines = plan?.steps === undefined ? BATCH_LINES : BATCH_LINES_WITH_STEPS;
    this.#regionOf = plan && regionByReceiver(plan);
    this.#loadEnd = (plan?.closing.loadEndMs ?? Number.POSITIVE_INFINITY) * 1e6;
    this.#pollsAddTraffic = plan?.systemData?.isCompared === true && plan.systemData.hasLocalReads !== true;
    this.#timeline = timeline;
    this.#members = new Map([...timeline.uptimes.keys()].map((name, index) => [name, index]));
    this.#byChannel = new Map(channels.map((name) => [name, new Amounts()]));
    this.#findBootstrapEnd = findBootstrapEnd;
  }

  invoke({ f, time }: InvokeLine): void {
    if (f !== 'members') this.firstDataOperationAt = Math.min(this.firstDataOperationAt, time);
  }

  add(line: TrafficLine): void {
    if (this.#pending.push(line) >= this.#batchLines) this.flush();
  }

  /** Classifies the lines added so far. Call this before reading the results. */
  flush(): void {
    const [bootstrapEnd, loadEnd, scopesOf] = [this.#formedAt(), this.loadEnd, this.classifier()];
    for (const line of this.#pending.splice(0)) {
      const { since, time } = line;
      if (since < bootstrapEnd) this.#addToBootstrap(line, bootstrapEnd);
      if (time > since && (this.#pollsAddTraffic ? time : (since + time) / 2) < loadEnd)
        this.#addToScopes(line, scopesOf(since, time));
      if (line.sentTo !== undefined && this.#regionOf !== undefined) this.#addToPairs(line, scopesOf);
    }
  }

  /** In ns; Infinity while the load goes on. */
  get loadEnd(): number {
    return Math.min(this.#timeline.healedAt ?? Number.POSITIVE_INFINITY, this.#loadEnd);
  }

  /** Returns a function that gives the scopes of a span of the load so far: `''`, its steps, and its faults or phase. */
  classifier(): (since: number, time: number) => string[] {
    const [bootstrapEnd, faults] = [this.#formedAt(), faultsByKind(this.#timeline)];
    return (since, time) => {
      const scopes = ['', ...(this.#steps?.scopesOf(since, time) ?? [])];
      let isSteady = since >= bootstrapEnd;
      for (const { scope, windows } of faults) {
        const window = windows[countBefore(windows.length, (at) => (windows[at]?.[1] ?? 0) <= since)];
        if (window === undefined || window[0] >= time) continue;
        isSteady = false;
        if (window[0] <= since && window[1] >= time) scopes.push(scope);
      }
      if (isSteady && time <= this.firstDataOperationAt) scopes.push('idle');
      else if (isSteady && (since + time) / 2 > this.firstDataOperationAt) scopes.push('load');
      return [...scopes, ...partsWhileMixed(scopes, scopes)];
    };
  }

  #formedAt(): number {
    this.#bootstrapEnd ??= this.#findBootstrapEnd();
    return this.#bootstrapEnd ?? Number.POSITIVE_INFINITY;
  }

  #addToPairs(line: TrafficLine, scopesOf: (since: number, time: number) => string[]): void {
    const [since, until] = pairIntervalOf(line);
    // Half of an interval of several seconds would dilute the load's rate.
    const graceNs = this.#pollsAddTraffic ? 0 : Math.min(until - since, NS_PER_SECOND) / 2;
    if (until <= since || until - graceNs >= this.loadEnd || !this.#members.has(line.member)) return;
    for (const scope of scopesOf(since, until))
      this.pairs.getOrInsertComputed(scope, () => new PairTraffic(this.#regionOf)).add(line);
  }

  #addToScopes(line: TrafficLine, scopes: readonly string[]): void {
    const member = this.#members.get(line.member);
    if (member === undefined) return;
    this.#count('sent', line.sent, line.streamed?.sent);
    this.#count('received', line.received, line.streamed?.received);
    const seconds = (line.time - line.since) / NS_PER_SECOND;
    for (const scope of scopes) this.#scope(scope).add(member, seconds, this.#total);
    const group = this.#groupOf.get(line.member);
    if (group !== undefined) this.#scope(groupScope(group)).add(member, seconds, this.#total);
    this.#total.clear();
    for (const [channel, amounts] of this.#byChannel) {
      this.#scope(channel).add(member, seconds, amounts);
      for (const part of partsWhileMixed([channel], scopes)) this.#scope(part).add(member, seconds, amounts);
      amounts.clear();
    }
  }

  #count(direction: Direction, counts: TrafficLine['sent'], streamed?: Readonly<Record<string, StreamCount>>): void {
    for (const kind in counts) {
      const { 0: messages, 1: bytes } = counts[kind] as MessageCount;
      const amounts = this.#byKind.get(kind) ?? this.#addKind(kind);
      const headers = headerBytes(amounts.perPacket, messages, streamed?.[kind]);
      this.#total.add(direction, messages, bytes, headers);
      amounts.channel?.add(direction, messages, bytes, headers);
      if (direction === 'received') continue;
      amounts.sent ??= this.kinds.getOrInsertComputed(kind, emptyTotal);
      amounts.sent.messages += messages;
      amounts.sent.bytes += bytes;
      amounts.sent.wireBytes += bytes + headers;
    }
  }

  #addKind(kind: string): KindAmounts {
    const channel = this.#byChannel.get(channelOf(kind));
    const amounts = { perPacket: packetHeaderBytes(kind), channel, sent: undefined };
    this.#byKind.set(kind, amounts);
    return amounts;
  }

  #scope(name: string): ScopeTraffic {
    return this.scopes.get(name) ?? this.scopes.getOrInsertComputed(name, () => new ScopeTraffic(this.#members.size));
  }

  #addToBootstrap({ since, time, sent, firstSends = [] }: TrafficLine, end: number): void {
    const all = Object.values(sent).reduce((sum, [, bytes]) => sum + bytes, 0);
    const certain = time <= end ? all : firstSends.reduce((sum, [at, bytes]) => sum + (at < end ? bytes : 0), 0);
    const timedUntil = firstSends.at(-1)?.[0] ?? since;
    const untimed = timedUntil < end ? all - certain : 0;
    this.bootstrap.low += certain;
    this.bootstrap.high += certain + untimed;
    this.bootstrap.bytes += certain + (untimed === 0 ? 0 : (untimed * (end - timedUntil)) / (time - timedUntil));
  }
}

const emptyTotal = () => ({ messages: 0, bytes: 0, wireBytes: 0 });

function regionByReceiver(plan: Pick<Plan, 'network' | 'faults'>): ReadonlyMap<string, string> {
  const regions = new Map(regionByMember(plan));
  for (const { name, original = '' } of nonMembersOf(plan)) {
    const region = regions.get(original);
    if (region !== undefined) regions.set(name, region);
  }
  return regions;
}

function faultsByKind({ faults }: Timeline): { readonly scope: string; readonly windows: Intervals }[] {
  const windows = new Map<string, [from: number, until: number][]>();
  for (const { kind, from, until } of faults) windows.getOrInsertComputed(kind, () => []).push([from, until]);
  return Array.from(windows, ([kind, intervals]) => ({ scope: `during:${kind}`, windows: mergeIntervals(intervals) }));
}
