/**
 * Takes the traffic that probes cause between members out of a real system's byte counts, which cannot tell it from the rest. Probes are
 * requests like those of the load, so when a fault stops replication or a member catches up, both change by about the same factor. The
 * counts are therefore scaled: subtracting a fixed cost would remove too much in an outage and too little after it.
 */
import { entryOf } from '../../impl/primitives/entries.ts';
import type { InvokeLine, MessageCount, TrafficLine } from '../model/history.ts';
import { firstFaultMs, type PlannedProbes, type PlanWithoutOps, probesStartMs } from '../model/plan.ts';
import { isMutation } from '../model/workload.ts';

const MS = 1e6;
const SECOND = 1e9;
/** A kind of traffic that rose by less for each write probe carries none: no message with a key and a value is that small. */
const MIN_BYTES_PER_PROBE = 10;
/**
 * The lower bound assumes that writes cause all traffic, and that a probe costs this many of them. The upper bound is the count itself,
 * because a fault may cause traffic of its own.
 */
const MAX_WRITES_PER_PROBE = 4;
/** The lower bound of a kind that did not rise, in case noise hid the probes. */
const UNPROBED_LOW_SHARE = 0.5;

export type Side = 'estimate' | 'low' | 'high';
type Counts = TrafficLine['sent'];

/** What was sent in a part of the run. */
class Period {
  /** The total duration of the lines. */
  seconds = 0;
  /** The end of the last line, in ns. */
  until = 0;
  /** By kind: the most bytes per second in one line. */
  readonly peaks = new Map<string, number>();
  readonly #sent = new Map<string, [messages: number, bytes: number]>();

  add({ since, time, sent }: TrafficLine): void {
    this.seconds += (time - since) / SECOND;
    this.until = Math.max(this.until, time);
    for (const [kind, [messages, bytes]] of Object.entries(sent)) {
      const total = entryOf(this.#sent, kind, (): [number, number] => [0, 0]);
      total[0] += messages;
      total[1] += bytes;
      this.peaks.set(kind, Math.max(this.peaks.get(kind) ?? 0, bytes / Math.max(1, (time - since) / SECOND)));
    }
  }

  /** Per member and second. */
  rateOf(kind: string): MessageCount {
    const [messages, bytes] = this.#sent.get(kind) ?? [0, 0];
    return [messages / this.seconds, bytes / this.seconds];
  }
}

export class ProbeTraffic {
  readonly #members: number;
  readonly #startNs: number;
  readonly #faultNs: number;
  readonly #loadEndNs: number;
  /** Write probes per member of the plan and second. */
  readonly #probeRate: number;
  readonly #unprobed = new Period();
  readonly #probed = new Period();
  /** All lines that may hold traffic of probes. */
  readonly #affected = new Period();
  /** When clients wrote before the probes began, in ns. */
  readonly #earlyWrites: number[] = [];
  #writes = 0;
  #now = 0;

  /** Returns undefined if the plan has no probes that cause traffic. */
  static of(plan: PlanWithoutOps): ProbeTraffic | undefined {
    const { probes } = plan;
    return probes?.channels.some(({ addsTraffic }) => addsTraffic) ? new ProbeTraffic(plan, probes) : undefined;
  }

  private constructor(plan: PlanWithoutOps, probes: PlannedProbes) {
    this.#members = plan.members.length;
    this.#startNs = probesStartMs(plan, probes) * MS;
    this.#faultNs = firstFaultMs(plan) * MS;
    this.#loadEndNs = (plan.closing.loadEndMs ?? plan.closing.healAtMs) * MS;
    const keys = probes.channels.reduce((sum, { keys, addsTraffic }) => sum + (addsTraffic ? keys : 0), 0);
    this.#probeRate = (keys * Math.min(1, probes.members / this.#members) * 1000) / probes.everyMs;
  }

  invoke({ f, time }: InvokeLine): void {
    if (!isMutation(f)) return;
    this.#writes++;
    if (time < this.#startNs) this.#earlyWrites.push(time);
  }

  add(line: TrafficLine): void {
    this.#now = Math.max(this.#now, line.time);
    if (line.time <= this.#startNs) this.#unprobed.add(line);
    else {
      this.#affected.add(line);
      if (line.since >= this.#startNs && line.time <= this.#faultNs) this.#probed.add(line);
    }
  }

  /** Returns a line as it would be without probes. */
  removeFrom(line: TrafficLine, side: Side): TrafficLine {
    // Where clients do not write, no probe is sent.
    if (line.time <= this.#startNs || this.#writes === 0 || side === 'high') return line;
    const seconds = Math.max(1, (line.time - line.since) / SECOND);
    const scale = (counts: Counts): Counts =>
      Object.fromEntries(
        Object.entries(counts).map(([kind, [messages, bytes]]) => {
          const shares = this.#sharesOf(kind, side);
          const steady =
            this.#isCalibrated && this.#carriesProbes(kind)
              ? Math.min(bytes, (this.#probed.peaks.get(kind) ?? 0) * seconds)
              : bytes;
          const burst = side === 'low' || steady === bytes ? 0 : this.#removeFromBurst(kind, bytes - steady);
          return [kind, [messages * shares[0], steady * shares[1] + burst]];
        }),
      );
    return { ...line, sent: scale(line.sent), received: scale(line.received) };
  }

  /** Returns how many of the messages of a kind that were sent in the run are due to probes. */
  messagesOf(kind: string, side: Side): number {
    if (this.#writes === 0 || this.#affected.seconds === 0) return 0;
    return this.#affected.rateOf(kind)[0] * this.#affected.seconds * (1 - this.#sharesOf(kind, side)[0]);
  }

  /**
   * A burst is taken for a member that catches up on writes, so it holds no background traffic. It is limited to one more copy of the
   * clients' writes, because a leader that sends its backlog again with each new write makes the cost of probes quadratic.
   */
  #removeFromBurst(kind: string, bytes: number): number {
    const bytesPerCopy = this.#bytesPerProbe(kind) / this.#members;
    return Math.min(bytes * this.#writeShare(1), this.#writes * bytesPerCopy);
  }

  /** Returns the shares of a kind's messages and bytes that probes did not cause. */
  #sharesOf(kind: string, side: Side): MessageCount {
    if (side === 'high') return [1, 1];
    if (!this.#carriesProbes(kind)) return side === 'low' ? [UNPROBED_LOW_SHARE, UNPROBED_LOW_SHARE] : [1, 1];
    const [messages, bytes] = this.#isCalibrated
      ? this.#calibratedShares(kind)
      : [this.#writeShare(1), this.#writeShare(1)];
    const most = side === 'low' ? this.#writeShare(MAX_WRITES_PER_PROBE) : 1;
    return [Math.min(messages, most), Math.min(bytes, most)];
  }

  get #isCalibrated(): boolean {
    return this.#unprobed.seconds >= this.#members / 2 && this.#probed.seconds > 0;
  }

  #carriesProbes(kind: string): boolean {
    return !this.#isCalibrated || this.#bytesPerProbe(kind) >= MIN_BYTES_PER_PROBE;
  }

  /** Returns what all members together sent for each write probe. */
  #bytesPerProbe(kind: string): number {
    return (this.#probed.rateOf(kind)[1] - this.#unprobed.rateOf(kind)[1]) / this.#probeRate;
  }

  /** The clients' writes per member and second since the probes began. */
  get #writeRate(): number {
    const probedNs = Math.min(this.#now, this.#loadEndNs) - this.#startNs;
    return this.#rateOf(this.#writes - this.#earlyWrites.length, probedNs);
  }

  /** Returns the clients' share of all writes, if a probe counts as `weight` of them. */
  #writeShare(weight: number): number {
    return this.#writeRate / (this.#writeRate + weight * this.#probeRate);
  }

  #calibratedShares(kind: string): MessageCount {
    const [before, after] = [this.#unprobed.rateOf(kind), this.#probed.rateOf(kind)];
    const { until } = this.#unprobed;
    const earlyRate = this.#rateOf(this.#earlyWrites.filter((time) => time < until).length, until);
    const shareOf = (at: 0 | 1): number => {
      const rise = after[at] - before[at];
      if (rise <= 0) return 1;
      // The load is random, so a few seconds of it have more or fewer writes than the rest. Each costs about as much as a probe.
      const usual = Math.max(0, before[at] + (rise / this.#probeRate) * (this.#writeRate - earlyRate));
      return usual / (usual + rise);
    };
    return [shareOf(0), shareOf(1)];
  }

  /** Per member and second. */
  #rateOf(count: number, ns: number): number {
    return count / this.#members / (ns / SECOND);
  }
}
