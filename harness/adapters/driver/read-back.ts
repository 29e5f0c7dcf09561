/**
 * Schedules the reads that look for acknowledged writes at each member, within a rate for the whole cluster. Times are
 * in ns.
 */

import type { PlannedFault } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { ReadPacing } from './read-pacing.ts';
import { type Replica, type Write, WriteTracker } from './write-tracker.ts';

const TICK_MS = 5;
const MAX_TICK_MS = 100;
/**
 * Reads begin at the acknowledgement, or after this time: some systems acknowledge a write only once they have spread
 * it.
 */
const SLOW_WRITE_MS = 50;
const MAX_IN_FLIGHT = 4;
/**
 * About how many reads time one write at one member. If the rate does not allow that for all writes, a sample of them
 * is timed.
 */
const READS_PER_ARRIVAL = 10;
const OLD_MS = 1000;
/**
 * For an old write, reads are made this much less often if all have failed, or the last returned a concurrent write.
 */
const BACKOFF = 8;

/** A running process. `read` passes its result to the tracker, and never rejects. */
export interface KeyReader {
  read(key: string): Promise<unknown>;
}

/**
 * The interval grows with the write's age, so that the error is relative: a quarter up to 400 ms, and a twentieth from
 * 2 s.
 */
const intervalMsAt = (ageMs: number): number => Math.max(TICK_MS, Math.min(ageMs / 4, Math.max(100, ageMs / 20)));

class TokenBucket {
  #tokens = Infinity;
  #at = 0;

  take(now: number, perSecond: number, burst: number): boolean {
    this.#tokens = Math.min(Math.max(1, burst), this.#tokens + ((now - this.#at) / 1e9) * perSecond);
    this.#at = now;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }
}

export class ReadBack {
  readonly tracker = new WriteTracker();
  readonly #readsPerSecond: number;
  readonly #from: number;
  readonly #now: () => number;
  readonly #pacing: ReadPacing | undefined;
  /** Every member that has run. */
  readonly #members = new Set<string>();
  readonly #running = new Map<string, { readonly reader: KeyReader; readonly inFlight: Set<string> }>();
  readonly #askedAt = new Map<Replica, number>();
  readonly #reads = new TokenBucket();
  readonly #writes = new TokenBucket();
  /** When an old write last arrived. Others that a fault held up usually arrive with it, so all are read again. */
  #caughtUpAt = -Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readsPerSecond: number, now: () => number, fromMs = 0, pacing?: ReadPacing) {
    this.#pacing = pacing;
    this.#from = fromMs * NS_PER_MS;
    this.#readsPerSecond = readsPerSecond;
    this.#now = now;
  }

  start(member: string, reader: KeyReader): void {
    this.#members.add(member);
    this.#running.set(member, { reader, inFlight: new Set() });
    this.#tick();
  }

  stop(member: string, reader: KeyReader): void {
    if (this.#running.get(member)?.reader === reader) this.#running.delete(member);
  }

  setFaults(active: readonly PlannedFault[]): void {
    if (this.#pacing?.setFaults(active, this.#now())) this.#tick();
  }

  /** Call when a write is invoked. Returns the function to call once its `endedAt` is set. */
  begin(write: Write): () => void {
    this.tracker.begin(write);
    let isSlow = false;
    const timer = setTimeout(() => {
      isSlow = true;
      this.#sample(write);
    }, SLOW_WRITE_MS);
    return () => {
      clearTimeout(timer);
      if (!Number.isFinite(write.endedAt)) this.tracker.forget(write);
      // Deferred, so that the reads do not add to the write's latency.
      else if (!isSlow) setTimeout(() => this.#sample(write), 0);
    };
  }

  #sample(write: Write): void {
    if (write.invokedAt < this.#from || this.#pacing?.timesNextWrite() === false) return;
    const perSecond = this.#readsPerSecond / (READS_PER_ARRIVAL * this.#members.size);
    if (!this.#writes.take(this.#now(), perSecond, perSecond)) return;
    this.tracker.track(write, this.#members);
    this.#tick();
  }

  /** If a tick is late, the driver lacks CPU. It then reads less often, instead of delaying the clients. */
  #tick(dueAt = Infinity): void {
    clearTimeout(this.#timer);
    const now = this.#now();
    const waiting = [...this.tracker.pending].filter(({ member }) => this.#running.has(member));
    if (waiting.length === 0) return;
    const tickMs = Math.max(TICK_MS, (this.#pacing?.minIntervalMs ?? 0) / 2);
    const pauseMs = Math.min(MAX_TICK_MS, Math.max(tickMs, (4 * (now - dueAt)) / NS_PER_MS));
    this.#timer = setTimeout(() => this.#tick(now + pauseMs * NS_PER_MS), pauseMs);
    const due = waiting
      .map((replica) => ({ replica, urgency: this.#urgency(replica, now) }))
      .filter(({ urgency }) => urgency >= 1);
    // A backlog is not read in bursts.
    let oldReadsLeft = Math.ceil((this.#readsPerSecond * tickMs) / 1000);
    for (const { replica } of due.sort((a, b) => b.urgency - a.urgency)) {
      const { member, key } = replica;
      const process = this.#running.get(member);
      if (process === undefined || process.inFlight.has(key) || process.inFlight.size >= MAX_IN_FLIGHT) continue;
      const isOld = now - (replica.awaited.at(-1)?.write.invokedAt ?? 0) > OLD_MS * NS_PER_MS;
      if (isOld && oldReadsLeft-- <= 0) continue;
      if (!this.#reads.take(now, this.#readsPerSecond, this.#readsPerSecond / 10)) return;
      this.#askedAt.set(replica, now);
      process.inFlight.add(key);
      const missing = replica.awaited.filter(
        ({ found, write }) => found !== true && now - write.invokedAt > OLD_MS * NS_PER_MS,
      );
      const [oldest] = replica.awaited.filter(({ found }) => found === false);
      void process.reader.read(key).then(() => {
        process.inFlight.delete(key);
        if (missing.some(({ found }) => found === true)) this.#caughtUpAt = now;
        else if (oldest?.found) this.#pacing?.arrived((now - oldest.write.invokedAt) / NS_PER_MS);
      });
    }
  }

  /**
   * Returns the time since the last read, in intervals. Serving the highest first stretches all intervals alike if the
   * rate is too low.
   */
  #urgency(replica: Replica, now: number): number {
    const newest = replica.awaited.at(-1);
    const askedAt = this.#askedAt.get(replica) ?? -Infinity;
    if (newest === undefined || askedAt <= newest.write.invokedAt) return Number.MAX_VALUE;
    if (askedAt < this.#caughtUpAt && newest.found !== true) return Number.MAX_VALUE;
    const ageMs = (askedAt - newest.write.invokedAt) / NS_PER_MS;
    const isMissing = replica.awaited.some(({ found }) => found === false);
    const isPromising = isMissing || ageMs < OLD_MS;
    const intervalMs = isPromising ? Math.min(1000, intervalMsAt(ageMs)) : BACKOFF * intervalMsAt(ageMs);
    return (now - askedAt) / NS_PER_MS / Math.max(intervalMs, this.#pacing?.intervalMsOf(replica, this.#members) ?? 0);
  }
}
