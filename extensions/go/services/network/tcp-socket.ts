/**
 * One end of a simulated TCP connection, with Linux's default timers (tcp(7)). It outlives its process, as in a kernel.
 */

import { NS_PER_MS, NS_PER_SECOND } from '../../../../util/time-units.ts';
import { ByteQueue } from '../../../sandbox/byte-queue.ts';
import { type Endpoint, ERRNO, ignoreChange, type PacketPort, type Socket } from './socket.ts';
import { type Acknowledgement, type DataSegment, RECEIVE_BUFFER_BYTES, TcpSender } from './tcp-sender.ts';

/** Payload of a segment on Ethernet, and on loopback. */
const [ETHERNET_SEGMENT_BYTES, LOCAL_SEGMENT_BYTES] = [1448, 65_483];
const [MIN_RTO_NS, MAX_RTO_NS] = [200 * NS_PER_MS, 120 * NS_PER_SECOND];
/** tcp_syn_retries, tcp_synack_retries and tcp_retries2. */
const RETRIES = { connecting: 6, accepting: 5, open: 15, dead: 0 };
/** tcp_syn_linear_timeouts: these retransmissions of a SYN come before the backoff, and are additional. */
const LINEAR_SYN_RETRIES = 4;
/** A gap counts as a loss after two round trips and this time, so that mere reordering causes no retransmission. */
const REORDER_NS = 2 * NS_PER_MS;
const NO_BYTES = new Uint8Array();

type Segment =
  | { readonly kind: 'reset' }
  /** A `probe` asks for an acknowledgement. */
  | (Acknowledgement & { readonly kind: 'ack' | 'probe' | 'syn-ack' })
  | (Acknowledgement & { readonly kind: 'data'; readonly data: DataSegment });

export class TcpListener implements Socket {
  readonly isWritable = false;
  onChange = ignoreChange;
  readonly local: Endpoint;
  readonly #unbind: () => void;
  /** Connections that are established, but not accepted yet. Undefined once the listener is closed. */
  #backlog: TcpSocket[] | undefined = [];

  constructor(local: Endpoint, unbind: () => void) {
    this.local = local;
    this.#unbind = unbind;
  }

  get isReadable(): boolean {
    return this.#backlog?.length !== 0;
  }

  read = (): number => -ERRNO.EINVAL;
  write = this.read;

  get pending(): readonly TcpSocket[] {
    return [...(this.#backlog ?? [])];
  }

  /** Takes one of the pending connections, by default the oldest. */
  accept(socket = this.#backlog?.[0]): TcpSocket | undefined {
    if (socket !== undefined) this.#backlog?.splice(this.#backlog.indexOf(socket), 1);
    return socket;
  }

  enqueue(socket: TcpSocket): void {
    if (this.#backlog === undefined) socket.abort();
    else this.#backlog.push(socket);
    this.onChange();
  }

  close(): void {
    this.#unbind();
    for (const socket of this.#backlog ?? []) socket.abort();
    this.#backlog = undefined;
  }
}

export class TcpSocket implements Socket {
  onChange = ignoreChange;
  readonly local: Endpoint;
  readonly peer: Endpoint;
  /** Times are in seconds. */
  readonly keepAlive = { isOn: false, idle: 7200, interval: 75, count: 9 };
  /** SO_LINGER is 0, so `close` sends a reset. */
  abortsOnClose = false;
  readonly #host: PacketPort;
  readonly #isLossy: boolean;
  readonly #sender: TcpSender;
  #state: keyof typeof RETRIES;
  #other: TcpSocket | undefined;
  /** The end that this socket's SYN created. A duplicate of the SYN goes there. */
  #accepted: TcpSocket | undefined;
  readonly #listener: TcpListener | undefined;
  readonly #received = new ByteQueue();
  /** Segments that arrived after a gap, by index. */
  #early: Map<number, DataSegment> | undefined;
  #nextIndex = 0;
  #readBytes = 0;
  #advertisedLimit = RECEIVE_BUFFER_BYTES;
  #hasFin = false;
  #isReadShut = false;
  #isClosed = false;
  /** The errno that the next call reports, once. */
  #error = 0;
  #retries = 0;
  /** Only the latest retransmission timer is valid. */
  #timer = 0;
  #isTimerSet = false;
  #keepAliveTimer = 0;
  #unansweredProbes = 0;
  #lastHeardAt: number;

  /** Connects to `peer`. With `incoming`, accepts its connection instead. */
  constructor(
    host: PacketPort,
    local: Endpoint,
    peer: Endpoint,
    incoming?: { listener: TcpListener; from: TcpSocket },
  ) {
    this.#host = host;
    this.local = local;
    this.peer = peer;
    this.#isLossy = host.isLossy(peer.ip);
    this.#sender = new TcpSender(this.#isLossy ? ETHERNET_SEGMENT_BYTES : LOCAL_SEGMENT_BYTES);
    this.#state = incoming === undefined ? 'connecting' : 'accepting';
    this.#listener = incoming?.listener;
    this.#other = incoming?.from;
    this.#lastHeardAt = host.now();
    this.#handshake();
  }

  get isReadable(): boolean {
    return this.#received.length > 0 || this.#hasFin || this.#isReadShut || this.#state === 'dead';
  }

  get isWritable(): boolean {
    return this.#state === 'dead' || (this.#state === 'open' && (this.#sender.room > 0 || this.#sender.isShut));
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  get unreadBytes(): number {
    return this.#received.length;
  }

  /** Returns 0 once the connection is established, and otherwise a negated errno. */
  connectResult(): number {
    if (this.#state === 'connecting') return -ERRNO.EAGAIN;
    return this.#other === undefined ? -this.#error : 0;
  }

  /** Returns 0 at the end of the stream. */
  read(buffer: Uint8Array): number {
    if (this.#received.length === 0) {
      if (this.#hasFin || this.#isReadShut) return 0;
      return this.#state === 'dead' ? this.#takeError(0) : -ERRNO.EAGAIN;
    }
    const count = this.#received.take(buffer);
    this.#readBytes += count;
    // Announce the new room once half of the advertised window is used up.
    if (this.#state === 'open' && this.#advertisedLimit - this.#readBytes <= RECEIVE_BUFFER_BYTES / 2)
      this.#send('ack');
    return count;
  }

  write(bytes: Uint8Array): number {
    if (this.#state === 'dead' || this.#sender.isShut) return this.#takeError(-ERRNO.EPIPE);
    if (!this.isWritable) return -ERRNO.EAGAIN;
    const count = this.#sender.write(bytes);
    this.#flush();
    return count;
  }

  #takeError(otherwise: number): number {
    const error = this.#error;
    this.#error = 0;
    return error === 0 ? otherwise : -error;
  }

  shutRead(): void {
    this.#isReadShut = true;
  }

  shutWrite(): void {
    this.#sender.shut();
    this.#flush();
  }

  /** Sends the remaining data and a FIN, or a reset if there is unread data. A failed host forgets the connection. */
  close(): void {
    this.#isClosed = true;
    this.onChange = ignoreChange;
    if (this.#state !== 'open' || this.#received.length > 0 || this.abortsOnClose || this.#host.isDown()) this.abort();
    else this.shutWrite();
  }

  abort(): void {
    if (this.#state === 'open') this.#transmit({ kind: 'reset' });
    this.#die(ERRNO.ECONNRESET);
  }

  /** Breaks the connection as if the unread data had never arrived. */
  fail(errno: number): void {
    this.#received.take(new Uint8Array(this.#received.length));
    this.#hasFin = false;
    this.abort();
    this.#error = errno;
  }

  #die(errno: number): void {
    if (this.#state === 'dead') return;
    this.#state = 'dead';
    this.#error = errno;
    this.#timer++;
    this.onChange();
  }

  /** Sends the SYN or the SYN-ACK. */
  #handshake(): void {
    if (this.#state === 'accepting') this.#send('syn-ack');
    else this.#host.send(this.local.ip, this.peer.ip, 'tcp', NO_BYTES, (host) => this.#synArrives(host));
    this.#setTimer(NS_PER_SECOND * 2 ** Math.max(0, this.#retries - this.#linearRetries), false);
  }

  get #linearRetries(): number {
    return this.#state === 'connecting' ? LINEAR_SYN_RETRIES : 0;
  }

  #synArrives(host: PacketPort): void {
    const accepted = this.#accepted;
    const listener = host.bound('tcp', this.peer);
    if (accepted !== undefined && accepted.#host === host && accepted.#state !== 'dead') accepted.#send('syn-ack');
    else if (listener instanceof TcpListener)
      this.#accepted = new TcpSocket(host, this.peer, this.local, { listener, from: this });
    else this.#resetFrom(host, undefined);
  }

  /** Makes the peer's host respond with a reset. `other` is the end that this socket tried to reach. */
  #resetFrom(host: PacketPort, other: TcpSocket | undefined): void {
    host.send(this.peer.ip, this.local.ip, 'tcp', NO_BYTES, (back) => {
      if (back === this.#host && other === this.#other) this.#onReset();
    });
  }

  #send(kind: 'ack' | 'probe' | 'syn-ack', latest = -1): void {
    this.#transmit({ kind, next: this.#nextIndex, latest, limit: this.#advertise() });
  }

  #advertise(): number {
    this.#advertisedLimit = this.#readBytes + RECEIVE_BUFFER_BYTES;
    return this.#advertisedLimit;
  }

  #transmit(segment: Segment): void {
    const other = this.#other as TcpSocket;
    const payload = segment.kind === 'data' ? segment.data.bytes : NO_BYTES;
    this.#host.send(this.local.ip, this.peer.ip, 'tcp', payload, (host) => {
      const isKnown = host === other.#host && other.#state !== 'dead' && (other.#other ?? this) === this;
      if (isKnown) other.#arrive(segment, this);
      else if (segment.kind !== 'reset') this.#resetFrom(host, other);
    });
  }

  #onReset(): void {
    this.#die(this.#state === 'connecting' ? ERRNO.ECONNREFUSED : this.#hasFin ? ERRNO.EPIPE : ERRNO.ECONNRESET);
  }

  #arrive(segment: Segment, from: TcpSocket): void {
    if (segment.kind === 'reset') {
      this.#onReset();
      return;
    }
    const now = this.#host.now();
    if (this.#state !== 'open') this.#establish(from, now);
    if (this.#state !== 'open') return;
    this.#lastHeardAt = now;
    this.#unansweredProbes = 0;
    const wasWritable = this.isWritable;
    const hasProgressed = this.#sender.acknowledge(segment, now);
    if (hasProgressed || this.#sender.isBlocked) this.#retries = 0;
    if (segment.kind === 'data') this.#receive(segment.data);
    else if (segment.kind !== 'ack') this.#send('ack');
    this.#flush(hasProgressed);
    if (!wasWritable && this.isWritable) this.onChange();
  }

  #establish(other: TcpSocket, now: number): void {
    if (this.#retries === 0) this.#sender.sample(now - this.#lastHeardAt);
    this.#other = other;
    this.#state = 'open';
    this.#retries = 0;
    this.#clearTimer();
    this.#listener?.enqueue(this);
    this.onChange();
  }

  #receive(data: DataSegment): void {
    if (this.#isClosed && data.bytes.length > 0 && data.index >= this.#nextIndex) {
      this.abort();
      return;
    }
    if (data.index > this.#nextIndex) this.#early = (this.#early ?? new Map()).set(data.index, data);
    let next = data.index === this.#nextIndex ? data : undefined;
    for (; next !== undefined; next = this.#early?.get(this.#nextIndex)) {
      this.#early?.delete(next.index);
      this.#nextIndex++;
      this.#received.push(next.bytes);
      this.#hasFin ||= next.bytes.length === 0;
      this.onChange();
    }
    this.#send('ack', data.index);
  }

  /** Sends what the windows allow, and keeps the retransmission timer running while anything is unacknowledged. */
  #flush(restartsTimer = false): void {
    if (this.#state !== 'open') return;
    const sender = this.#sender;
    const now = this.#host.now();
    const wasBlocked = sender.isBlocked;
    for (let data = sender.next(now); data !== undefined; data = sender.next(now))
      this.#transmit({ kind: 'data', data, next: this.#nextIndex, latest: -1, limit: this.#advertise() });
    if (!this.#isLossy || sender.isIdle) this.#clearTimer();
    else if (restartsTimer && sender.hasGap) this.#setTimer(2 * sender.roundTripNs + REORDER_NS, true);
    else if (restartsTimer || !this.#isTimerSet || (wasBlocked && !sender.isBlocked))
      this.#setTimer(Math.min((MIN_RTO_NS + 2 * sender.roundTripNs) * 2 ** this.#retries, MAX_RTO_NS), false);
  }

  #clearTimer(): void {
    this.#timer++;
    this.#isTimerSet = false;
  }

  #setTimer(delayNs: number, isForGap: boolean): void {
    if (!this.#isLossy) return;
    const timer = ++this.#timer;
    this.#isTimerSet = true;
    this.#host.after(delayNs + this.#host.backlogNs(), () => timer === this.#timer && this.#onTimer(isForGap));
  }

  #onTimer(isForGap: boolean): void {
    this.#isTimerSet = false;
    if (!isForGap && this.#retries++ === RETRIES[this.#state] + this.#linearRetries) this.#die(ERRNO.ETIMEDOUT);
    else if (this.#state !== 'open') this.#handshake();
    else {
      if (this.#sender.isBlocked) this.#send('probe');
      else this.#sender.markLost(!isForGap, this.#host.now());
      this.#flush();
    }
  }

  /**
   * Call after a change of `keepAlive`. The first check comes early, so that no timer keeps a closed socket in memory
   * for hours.
   */
  restartKeepAlive(delayNs = Math.min(this.keepAlive.idle, 15) * NS_PER_SECOND): void {
    const timer = ++this.#keepAliveTimer;
    if (!this.keepAlive.isOn || !this.#isLossy) return;
    this.#host.after(delayNs, () => timer === this.#keepAliveTimer && this.#onKeepAlive());
  }

  #onKeepAlive(): void {
    if (this.#state !== 'open' || this.#isClosed) return;
    const { idle, interval, count } = this.keepAlive;
    const remainingNs = this.#sender.isIdle
      ? this.#lastHeardAt + idle * NS_PER_SECOND - this.#host.now()
      : idle * NS_PER_SECOND;
    if (remainingNs > 0) this.restartKeepAlive(Math.min(remainingNs, idle * NS_PER_SECOND));
    else if (this.#unansweredProbes++ < count) {
      this.#send('probe');
      this.restartKeepAlive(interval * NS_PER_SECOND);
    } else {
      this.#transmit({ kind: 'reset' });
      this.#die(ERRNO.ETIMEDOUT);
    }
  }
}
