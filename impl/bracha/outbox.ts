/**
 * Implements the reliable links that Bracha's proof assumes over lossy datagrams. A vote is sent immediately, then
 * retransmitted with capped exponential backoff until the peer acknowledges it or it is withdrawn.
 *
 * Everything that one step sends to a peer is batched, and acks are delayed briefly to piggyback on votes. At most
 * WINDOW_VOTES votes are in flight per peer, so that healing a long partition does not cause a flood.
 */
import { messageBytes } from '../wire/data.ts';
import { type Ack, type BrachaMessage, type BrachaPhase, MAX_BATCH_BYTES, type Vote } from './messages.ts';

const WINDOW_VOTES = 128;
/** Pending acks are sent immediately once there are this many. */
const ACK_BATCH_SIZE = 64;
/** On a clock with fractional milliseconds, timers may fire this much early. */
const TIMER_TOLERANCE_MS = 0.5;

interface QueuedVote {
  readonly vote: Vote;
  /** Encoded size. */
  readonly bytes: number;
}

interface PeerQueue {
  readonly name: string;
  /** Votes not yet sent, oldest first, by `voteKey`. */
  readonly unsent: Map<number, QueuedVote>;
  /** Votes sent but not acknowledged, oldest first. */
  readonly inFlight: Map<number, QueuedVote>;
  acks: Ack[];
  /** The life of the peer that `acks` are addressed to. */
  ackedLife: number;
  /** Deadlines in ms on the monotonic clock; Infinity if nothing is pending. */
  ackDueAt: number;
  resendDueAt: number;
  intervalMs: number;
}

export interface OutboxSettings {
  readonly resendMs: number;
  readonly resendMaxMs: number;
  readonly ackDelayMs: number;
}

export interface OutboxPorts {
  monotonic(): number;
  send(to: string, message: BrachaMessage): void;
  setTimer(delayMs: number, timer: number): void;
}

/**
 * Returns a key that is unique among one member's votes: a correct member votes once in each of an instance's three
 * phases.
 */
export function voteKey(phase: BrachaPhase, instance: number): number {
  return 3 * instance + phase;
}

export class Outbox {
  readonly #settings: OutboxSettings;
  readonly #peers = new Map<string, PeerQueue>();
  #wakeAt = Number.POSITIVE_INFINITY;
  /** Token of the most recently set timer. Timers with older tokens are ignored. */
  #wakeToken = 0;
  /** Whether there may be something to send now. */
  #dirty = false;
  /** Earliest ack or retransmission deadline over all peers. */
  #nextDueAt = Number.POSITIVE_INFINITY;

  constructor(peers: readonly string[], settings: OutboxSettings) {
    this.#settings = settings;
    for (const name of peers) {
      this.#peers.set(name, {
        name,
        unsent: new Map(),
        inFlight: new Map(),
        acks: [],
        ackedLife: 0,
        ackDueAt: Number.POSITIVE_INFINITY,
        resendDueAt: Number.POSITIVE_INFINITY,
        intervalMs: settings.resendMs,
      });
    }
  }

  get peerCount(): number {
    return this.#peers.size;
  }

  /** Queues a vote for every peer; the next `flush` sends it. */
  enqueue(key: number, vote: Vote): void {
    const entry = { vote, bytes: messageBytes(vote) };
    for (const peer of this.#peers.values()) peer.unsent.set(key, entry);
    this.#dirty = true;
  }

  /** Stops sending a vote that no member needs any more. Returns how many peers had not acknowledged it. */
  withdraw(key: number): number {
    let withdrawn = 0;
    for (const peer of this.#peers.values()) {
      if (peer.unsent.delete(key) || peer.inFlight.delete(key)) withdrawn++;
      if (peer.inFlight.size === 0) this.#resetBackoff(peer);
    }
    return withdrawn;
  }

  /**
   * Handles a peer's ack of a vote. Returns false if the vote was not pending, or if the ack is from a superseded life
   * of the peer.
   */
  onAck(from: string, life: number, key: number, ports: OutboxPorts): boolean {
    const peer = this.#peers.get(from);
    if (peer === undefined || life < peer.ackedLife) return false;
    const [oldest] = peer.inFlight.keys();
    if (!(peer.inFlight.delete(key) || peer.unsent.delete(key))) return false;
    // Peers ack in order, so an ack of the oldest vote restarts the retransmission timer. An ack of a later vote
    // suggests that the oldest was lost, and must not keep postponing its retransmission.
    this.#resetBackoff(peer);
    if (key === oldest && peer.inFlight.size > 0) this.#postponeResend(peer, ports.monotonic() + peer.intervalMs);
    if (peer.unsent.size > 0) this.#dirty = true;
    return true;
  }

  #resetBackoff(peer: PeerQueue): void {
    peer.intervalMs = this.#settings.resendMs;
    if (peer.inFlight.size === 0) peer.resendDueAt = Number.POSITIVE_INFINITY;
  }

  #postponeResend(peer: PeerQueue, until: number): void {
    peer.resendDueAt = until;
    this.#nextDueAt = Math.min(this.#nextDueAt, until);
  }

  /** Queues an ack for the given life of a peer. */
  queueAck(to: string, life: number, ack: Ack, ports: OutboxPorts): void {
    const peer = this.#peers.get(to);
    if (peer === undefined || life < peer.ackedLife) return;
    if (life > peer.ackedLife) peer.acks = [];
    peer.ackedLife = life;
    peer.acks.push(ack);
    const delay = peer.acks.length >= ACK_BATCH_SIZE ? 0 : this.#settings.ackDelayMs;
    peer.ackDueAt = Math.min(peer.ackDueAt, ports.monotonic() + delay);
    this.#nextDueAt = Math.min(this.#nextDueAt, peer.ackDueAt);
  }

  /** Sends whatever is due and sets the timer. Call at the end of each step. */
  flush(ports: OutboxPorts): void {
    const now = ports.monotonic();
    if (this.#dirty || this.#nextDueAt <= now + TIMER_TOLERANCE_MS) this.#sendDue(now, ports);
    if (this.#nextDueAt >= this.#wakeAt) return;
    this.#wakeAt = this.#nextDueAt;
    this.#wakeToken++;
    ports.setTimer(Math.max(0, this.#wakeAt - now), this.#wakeToken);
  }

  #sendDue(now: number, ports: OutboxPorts): void {
    this.#dirty = false;
    this.#nextDueAt = Number.POSITIVE_INFINITY;
    for (const peer of this.#peers.values()) {
      if (peer.unsent.size > 0 && peer.inFlight.size < WINDOW_VOTES) this.#sendUnsent(peer, now, ports);
      if (peer.resendDueAt <= now + TIMER_TOLERANCE_MS) this.#resend(peer, now, ports);
      if (peer.ackDueAt <= now + TIMER_TOLERANCE_MS) this.#pack(peer, [], ports);
      this.#nextDueAt = Math.min(this.#nextDueAt, peer.ackDueAt, peer.resendDueAt);
    }
  }

  /** Handles a timer: the next `flush` checks all peers, unless the timer has been superseded. */
  onTimer(token: unknown): void {
    if (token !== this.#wakeToken) return;
    this.#wakeAt = Number.POSITIVE_INFINITY;
    this.#dirty = true;
  }

  #sendUnsent(peer: PeerQueue, now: number, ports: OutboxPorts): void {
    if (peer.inFlight.size === 0) peer.resendDueAt = now + peer.intervalMs;
    const entries: QueuedVote[] = [];
    for (const [key, entry] of peer.unsent) {
      if (peer.inFlight.size >= WINDOW_VOTES) break;
      peer.unsent.delete(key);
      peer.inFlight.set(key, entry);
      entries.push(entry);
    }
    this.#pack(peer, entries, ports);
  }

  #resend(peer: PeerQueue, now: number, ports: OutboxPorts): void {
    peer.intervalMs = Math.min(2 * peer.intervalMs, this.#settings.resendMaxMs);
    peer.resendDueAt = now + peer.intervalMs;
    this.#pack(peer, [...peer.inFlight.values()], ports);
  }

  /** Sends these votes and the pending acks in as few messages as possible. */
  #pack(peer: PeerQueue, entries: readonly QueuedVote[], ports: OutboxPorts): void {
    const { ackedLife } = peer;
    let votes: Vote[] = [];
    let acks: Ack[] = [];
    let bytes = 0;
    const reserve = (needed: number): void => {
      if (bytes + needed > MAX_BATCH_BYTES) {
        ports.send(peer.name, { votes, acks, ackedLife });
        votes = [];
        acks = [];
        bytes = 0;
      }
      bytes += needed;
    };
    for (const entry of entries) {
      reserve(entry.bytes);
      votes.push(entry.vote);
    }
    for (const ack of peer.acks) {
      reserve(messageBytes(ack));
      acks.push(ack);
    }
    peer.acks = [];
    peer.ackDueAt = Number.POSITIVE_INFINITY;
    if (bytes > 0) ports.send(peer.name, { votes, acks, ackedLife });
  }
}
