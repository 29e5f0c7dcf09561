/**
 * Finds the complete epochs of an aggregation: those without a fault, in which the running members had each other as
 * peers, entered near the start and ran (nearly) all cycles. Only their estimates must be accurate, so a run waits for
 * one.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { isGuaranteedAtEnd } from '../common/claims.ts';
import { disturbances } from '../common/fault-free-intervals.ts';
import { type AggregateLog, type Epoch, type EpochLine, type EstimateLine, participantKey } from './aggregate-log.ts';

export interface CompleteEpoch {
  readonly number: number;
  readonly epoch: Epoch;
  /** When the last member entered the epoch, ns. */
  readonly enteredAt: number;
  /** When the last member ended it, ns. */
  readonly until: number;
  /** The error that is claimed for its participants, as a fraction of the input range. */
  readonly errorFraction: number;
}

/**
 * Returns the error that is claimed while only these members are up, as a fraction of the input range. 1 means that
 * none is.
 */
function claimedError({ plan, conditions }: CheckContext, channel: CheckedChannel, up: readonly string[]): number {
  const down = plan.members.map(({ name }) => name).filter((name) => !up.includes(name));
  const claim = channel.claims.find(({ property }) => property === 'estimate');
  if (claim?.strength !== 'probable') return 0;
  return claim.rate?.(channel.plan.settings, { ...conditions, livesLost: down, stayDown: down }) ?? 0;
}

/** Returns the error that is claimed for the members that are up at the end of the history so far. */
export const finalClaimedError = (context: CheckContext, channel: CheckedChannel): number =>
  claimedError(context, channel, [...upAtEnd(context.timeline).keys()]);

/** Whether the protocol claims anything about the estimates of an epoch after the heal. */
export function claimsFinalEstimate(context: CheckContext, channel: CheckedChannel): boolean {
  return isGuaranteedAtEnd(context, channel, 'estimate') && finalClaimedError(context, channel) < 1;
}

export function setting(channel: CheckedChannel, name: string): number {
  return Number(channel.plan.settings[name] ?? 0);
}

export function findCompleteEpochs(context: CheckContext, channel: CheckedChannel, log: AggregateLog): CompleteEpoch[] {
  const { timeline, conditions } = context;
  const disturbed = disturbances(context.plan, timeline, conditions.schedulingMs);
  const intervalMs = setting(channel, 'intervalMs');
  const entryCycles = setting(channel, 'entryCycles');
  const minCycles = setting(channel, 'cyclesPerEpoch') - entryCycles - 2;
  const found: CompleteEpoch[] = [];
  const instances = [...log.epochs].flatMap(([number, epoch]) =>
    instancesOf(timeline, withoutIsolated(timeline, epoch)).map((instance) => [number, instance] as const),
  );
  for (const [number, epoch] of instances) {
    const entered = [...epoch.entries.values()].map((line) => line.time);
    const from = Math.min(...entered);
    const enteredAt = Math.max(...entered);
    const until = Math.max(...[...epoch.finals.values()].map((line) => line.time));
    if (entered.length === 0 || epoch.finals.size !== entered.length) continue;
    if (enteredAt - from > entryCycles * intervalMs * 1e6) continue;
    if (disturbed.some(([on, off]) => on < until && off > from) || timeline.uplinks.wasFull(from, until)) continue;
    if ([...epoch.finals.values()].some((final) => final.cycles < minCycles)) continue;
    const up: string[] = [];
    const isComplete = context.plan.members.every(({ name }) => {
      const uptimes = timeline.uptimes.get(name) ?? [];
      const uptime = uptimes.find((interval) => interval.from <= until && interval.until > from);
      // A member that was down for the entire epoch is not a participant.
      if (uptime === undefined) return true;
      up.push(name);
      if (!timeline.reachableThroughout(name, name, from, until)) return false;
      const participantId = participantKey(name, uptime.life);
      return epoch.entries.has(participantId) && epoch.finals.has(participantId);
    });
    if (!isComplete || up.length !== entered.length) continue;
    if (context.facts.peers?.completeAmong(up, from, until) === false) continue;
    found.push({ number, epoch, enteredAt, until, errorFraction: claimedError(context, channel, up) });
  }
  return found;
}

/** Removes permanently isolated members from an epoch: they run their epochs alone. */
function withoutIsolated(timeline: Timeline, epoch: Epoch): Epoch {
  const isConnected = ({ member, life, time }: EpochLine | EstimateLine): boolean =>
    timeline.uptimes
      .get(member)
      ?.some((uptime) => uptime.life === life && uptime.from <= time && time <= uptime.until) ?? true;
  const filterConnected = <Line extends EpochLine | EstimateLine>(lines: ReadonlyMap<string, Line>) =>
    new Map([...lines].filter(([, line]) => isConnected(line)));
  return { ...epoch, entries: filterConnected(epoch.entries), finals: filterConnected(epoch.finals) };
}

/**
 * Splits the lines of one epoch number into separate epochs: a number is reused once all members that knew it have lost
 * their state. Participants that overlap in time share an epoch. A member that crashed before the others entered does
 * not, unless its messages were still being processed then (a paused member reads them late).
 */
function instancesOf(timeline: Timeline, epoch: Epoch): Epoch[] {
  const respondedAt = new Map<string, number>();
  for (const { initiator, responses } of epoch.exchanges.values()) {
    const last = Math.max(respondedAt.get(initiator) ?? 0, ...responses.map(({ time }) => time));
    respondedAt.set(initiator, last);
  }
  const participants = [...epoch.entries].map(([participantId, entry]) => {
    const uptime = timeline.uptimes
      .get(entry.member)
      ?.find((interval) => interval.from <= entry.time && entry.time <= interval.until);
    const until = epoch.finals.get(participantId)?.time ?? uptime?.until ?? Infinity;
    return { participantId, entry, until: Math.max(until, respondedAt.get(participantId) ?? 0) };
  });
  participants.sort((a, b) => a.entry.time - b.entry.time);
  const instances: Epoch[] = [];
  let until = -Infinity;
  for (const participant of participants) {
    if (participant.entry.time > until) instances.push({ ...epoch, entries: new Map(), finals: new Map() });
    until = Math.max(until, participant.until);
    const instance = instances.at(-1);
    instance?.entries.set(participant.participantId, participant.entry);
    const final = epoch.finals.get(participant.participantId);
    if (final !== undefined) instance?.finals.set(participant.participantId, final);
  }
  return instances;
}
