/** The changes of silences that Alertmanager may lose by design (silence/silence.go, cluster/cluster.go). */

import { SEEDS } from '../../../../domain/model/claims/conditions.ts';
import { consulProfiles } from '../../../../impl/consul/profiles.ts';
import { combinedDelayMs } from '../../../../impl/primitives/effects.ts';
import type { Conditions, Exemption, ObservedProcess, ObservedWrite, RunEvidence } from '../../../../impl/protocol.ts';
import { formatDuration } from '../../../../util/format.ts';
import { JOURNAL_COMMIT_MS } from '../../../sandbox/page-cache.ts';
import { hasShutDown } from '../shared/deployments.ts';
import { activeIn, disconnecting, successorOf, undisturbedAt } from '../shared/disruptions.ts';
import { clockErrorMs, exemptWrites, latestTimestampMs, mayBeReordered } from '../shared/exempt-writes.ts';

interface Timers {
  readonly stableNames?: boolean;
  readonly gossipIntervalMs: number;
  readonly maintenanceIntervalMs: number;
  readonly retentionMs: number;
  /** The bound for full state exchanges to repair whatever gossip missed. */
  readonly convergenceMs: number;
}

/** Longer than any run. */
export const SILENCE_DURATION_MS = 30 * 86_400_000;
/** On SIGTERM a member waits up to this long for its leave message to be sent. */
const SHUTDOWN_MS = 10_000;
/** Allowance for writing a snapshot, and for seeing a crash late. */
const MARGIN_MS = 1000;
/** memberlist's UDPBufferSize, and a generous size of a silence without its comment. */
const [PACKET_BYTES, SILENCE_BYTES] = [1400, 250];
const { gossipNodes: FANOUT, retransmitMultiplier: TRANSMISSIONS } = consulProfiles.lan;

export function losableSilences(timers: Timers, conditions: Conditions, run: RunEvidence): Exemption[] {
  const faults = run.faults();
  const maxErrorMs = Math.max(0, ...(conditions.roster ?? []).map((member) => clockErrorMs(faults, member)));
  const hasExpired = ({ isDelete, fromMs }: ObservedWrite): boolean =>
    fromMs + (isDelete ? timers.retentionMs : SILENCE_DURATION_MS) - 2 * maxErrorMs < run.endMs;
  // A silence starts no earlier than its member's clock says.
  const mayBePending = (write: ObservedWrite): boolean => {
    const startMs = latestTimestampMs(faults, write);
    return startMs > write.untilMs && startMs > run.finalAtMs;
  };
  const copies = new SilenceCopies(timers, conditions, run);
  return exemptWrites(run, (write, ofKey) => {
    if (mayBeReordered(faults, write, ofKey) || ofKey.some(mayBePending))
      return 'documented: last write wins, by wall clocks that were wrong by more than the time between the changes';
    if (ofKey.some((other) => other.untilMs >= write.fromMs && hasExpired(other)))
      return `ended silences were past their retention of ${formatDuration(timers.retentionMs)}, after which an older copy counts as new`;
    return copies.whyAllMayBeLost(write);
  });
}

/** Works out which members must have had a change, in memory or in a snapshot. */
class SilenceCopies {
  readonly #timers: Timers;
  readonly #conditions: Conditions;
  readonly #processes: readonly ObservedProcess[];
  readonly #suspicions: ReturnType<RunEvidence['suspicions']>;
  readonly #cuts: ReturnType<RunEvidence['faults']>;
  /** When each process had the cluster's state at the latest. */
  readonly #syncedAt = new Map<ObservedProcess, number>();
  /** How long gossip takes to send a change to other members. */
  readonly #gossipMs: number;

  constructor(timers: Timers, conditions: Conditions, run: RunEvidence) {
    const faults = run.faults();
    const cuts = disconnecting(faults);
    this.#timers = timers;
    this.#conditions = conditions;
    this.#processes = run.processes();
    this.#suspicions = run.suspicions();
    this.#cuts = faults.filter((fault) => cuts.includes(fault) || fault.disturbsSeeds);
    const delayMs = (conditions.addedLatencyMs ?? 0) + combinedDelayMs(faults.filter((fault) => !cuts.includes(fault)));
    const roundsMs = TRANSMISSIONS * (timers.gossipIntervalMs + delayMs) + MARGIN_MS;
    this.#gossipMs = run.preloadBytes > 0 || this.#isGossipSaturated() ? timers.convergenceMs : roundsMs;
    for (const process of this.#processes) this.#syncedAt.set(process, this.#joinedAt(process));
  }

  whyAllMayBeLost(write: ObservedWrite): string | undefined {
    const writer = this.#processes.findLast(({ member, fromMs }) => member === write.member && fromMs <= write.fromMs);
    if (writer === undefined || this.#keeps(writer, write)) return undefined;
    if (writer.untilMs < this.#gossipedAt(writer, write))
      return 'by design: silences are persisted periodically, and a member went down before it had to have gossiped a change';
    const mayLeaveNoCopy = this.#processes.some(({ untilMs }) => {
      if (untilMs < write.fromMs || untilMs === Infinity) return false;
      const started = new Set(this.#processes.filter(({ fromMs }) => fromMs <= untilMs).map(({ member }) => member));
      const synced = this.#syncedDuring(untilMs, untilMs + MARGIN_MS).length;
      // Gossip is only sure to reach as many members as its fanout.
      return synced === 0 || (started.size - synced > FANOUT && untilMs < this.#repairedAt(write.untilMs));
    });
    return mayLeaveNoCopy
      ? 'by design: silences are persisted periodically, and the members that had a change were down or rejoining together'
      : undefined;
  }

  /**
   * Whether the member still has the change at the end. Snapshots are written periodically, and by a clean shutdown.
   */
  #keeps(writer: ObservedProcess, write: ObservedWrite): boolean {
    if (writer.untilMs === Infinity) return true;
    const last = this.#processes.findLast(({ member }) => member === writer.member);
    if (last?.life !== writer.life || last.untilMs < Infinity) return false;
    const stalls = this.#cuts.filter(({ stallMs, targets }) => stallMs && targets.includes(writer.member));
    const savedAt = undisturbedAt(stalls, write.untilMs, this.#timers.maintenanceIntervalMs + MARGIN_MS);
    const diskFaults = stalls.filter(({ failsCalls, limit }) => failsCalls === 'files' || limit?.resource === 'disk');
    const hasSavedAtExit =
      hasShutDown(writer, this.#conditions, SHUTDOWN_MS) &&
      activeIn(diskFaults, writer.leftAtMs ?? writer.untilMs, writer.untilMs).length === 0;
    // A snapshot is synced, but its directory is not, so a host failure may undo the rename.
    const { absences = [], roster = [] } = this.#conditions;
    const committedAt = Math.min(savedAt, writer.untilMs) + JOURNAL_COMMIT_MS;
    const losesPower = absences.some(
      ({ isSilent, places, atMs }) =>
        isSilent && places.includes(roster.indexOf(writer.member)) && write.fromMs <= atMs && atMs < committedAt,
    );
    return (savedAt < writer.untilMs || hasSavedAtExit) && !losesPower;
  }

  #gossipedAt(writer: ObservedProcess, { fromMs, untilMs }: ObservedWrite): number {
    const sentAt = untilMs + this.#gossipMs;
    // Gossip also goes to processes that have ended, until well after they are marked dead.
    const ended = this.#processes.filter((one) => one.untilMs < sentAt && this.#repairedAt(one.untilMs) > fromMs);
    const isEstranged = this.#suspicions.some(
      (one) => one.observer === writer.member && one.wasUp && one.fromMs < sentAt && one.untilMs > fromMs,
    );
    const synced = this.#syncedDuring(fromMs, sentAt);
    const isConnected = synced.includes(writer) && synced.length > 1 && ended.length < FANOUT && !isEstranged;
    return isConnected && activeIn(this.#cuts, fromMs, sentAt).length === 0 ? sentAt : this.#repairedAt(untilMs);
  }

  /** A process exchanges its full state with each of its seeds before it serves clients. */
  #joinedAt(process: ObservedProcess): number {
    const { roster = [], added = [], absences = [] } = this.#conditions;
    const { member, fromMs } = process;
    const previous = this.#processes.find((other) => successorOf(this.#processes, other) === process);
    if (previous === undefined && !added.some(({ name }) => name === member)) return fromMs;
    const hasMoved = absences.some(
      ({ moves, places, atMs }) => moves && atMs <= fromMs && places.includes(roster.indexOf(member)),
    );
    // Peers that did not see it leave still gossip to the old address of its name.
    if (this.#timers.stableNames && hasMoved && previous && !hasShutDown(previous, this.#conditions, SHUTDOWN_MS))
      return this.#repairedAt(fromMs);
    const sinceMs = previous?.untilMs ?? 0;
    const seeds = roster.filter((name) => name !== member).slice(0, SEEDS);
    const hasSeed = this.#syncedDuring(previous?.untilMs ?? fromMs, fromMs).some((one) => seeds.includes(one.member));
    return hasSeed && activeIn(this.#cuts, sinceMs, fromMs).length === 0 ? fromMs : this.#repairedAt(fromMs);
  }

  #repairedAt(fromMs: number): number {
    return undisturbedAt(this.#cuts, fromMs, this.#timers.convergenceMs);
  }

  #syncedDuring(fromMs: number, untilMs: number): ObservedProcess[] {
    return this.#processes.filter((one) => (this.#syncedAt.get(one) ?? Infinity) <= fromMs && one.untilMs > untilMs);
  }

  #isGossipSaturated(): boolean {
    const { load } = this.#conditions;
    const { perSecond = 0, valueBytes = 0 } = load.get('write') ?? {};
    const bytesPerSecond = (perSecond + (load.get('delete')?.perSecond ?? 0)) * (valueBytes + SILENCE_BYTES);
    // Each round sends one packet to each of its targets.
    return bytesPerSecond * this.#timers.gossipIntervalMs > 1000 * PACKET_BYTES;
  }
}
