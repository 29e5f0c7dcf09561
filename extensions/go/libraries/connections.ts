/**
 * TCP-like connections between simulated members: bytes arrive in order and are retransmitted until they do. A running
 * member accepts a connection immediately, even while paused; one that is down refuses it, unless its host has failed.
 */

import type { ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';

export type SocketContext = Pick<ProgramRunContext, 'now' | 'at' | 'pass' | 'uplinkBacklogNs' | 'failedHosts'>;

/** Linux retransmits a SYN after 1, 3, 7, 15 and 31 s. */
const SYN_RETRY_NS = 1000 * NS_PER_MS;
const CONNECT_TRIES = 6;
/** The retransmission timeout doubles each time, from 200 ms up to 2 min. */
const INITIAL_RTO_NS = 200 * NS_PER_MS;
const MAX_RTO_NS = 120_000 * NS_PER_MS;
/** Size of a packet without payload. */
const HEADER_BYTES = 40;

/** A member's process, as the endpoint of connections. */
export interface ConnectionEndpoint {
  readonly name: string;
  readonly isUp: boolean;
  /** Sends a segment, which may be lost. */
  send(to: string, segment: TcpSegment): void;
  /** Accepts an incoming connection, and returns the listener for its events. */
  accept(from: string, connection: SimSocket): ConnectionListener;
}

/** Returns a member's running process, or undefined if it is down. */
type EndpointOf = (name: string) => ConnectionEndpoint | undefined;

export interface ConnectionListener {
  connected(): void;
  refused(why: string): void;
  data(bytes: Uint8Array): void;
  closed(): void;
}

/** Bytes in flight on a connection. */
export interface TcpSegment {
  readonly bytes: Uint8Array;
  readonly isEnd: boolean;
  /** The receiving socket. */
  readonly to: SimSocket;
  hasArrived: boolean;
}

/** One member's side of a connection. */
export class SimSocket {
  readonly #env: SocketContext;
  readonly #local: ConnectionEndpoint;
  peer: SimSocket | undefined;
  listener: ConnectionListener | undefined;
  #sendBuffer: Uint8Array[] = [];
  #isClosing = false;
  #inFlight: TcpSegment | undefined;
  #isClosed = false;
  #hasResponse = false;

  constructor(env: SocketContext, local: ConnectionEndpoint) {
    this.#env = env;
    this.#local = local;
  }

  write(bytes: Uint8Array): void {
    this.#sendBuffer.push(Uint8Array.from(bytes));
    this.#flush();
  }

  close(): void {
    this.#isClosing = true;
    this.#flush();
  }

  /** Delivers a segment that has reached this socket's member. Duplicates are ignored. */
  arrive(segment: TcpSegment): void {
    if (segment.hasArrived) return;
    segment.hasArrived = true;
    if (segment.bytes.length > 0) this.listener?.data(segment.bytes);
    if (segment.isEnd) this.listener?.closed();
    this.peer?.acknowledge();
  }

  acknowledge(): void {
    this.#inFlight = undefined;
    this.#flush();
  }

  /** Sends all buffered bytes as one segment, unless a segment is still in flight (stop-and-wait). */
  #flush(): void {
    const { peer } = this;
    if (this.#inFlight !== undefined || this.#isClosed || peer === undefined) return;
    if (this.#sendBuffer.length === 0 && !this.#isClosing) return;
    this.#isClosed = this.#isClosing;
    this.#inFlight = { bytes: Buffer.concat(this.#sendBuffer), isEnd: this.#isClosing, to: peer, hasArrived: false };
    this.#sendBuffer = [];
    this.#transmit(this.#inFlight, INITIAL_RTO_NS);
  }

  #transmit(segment: TcpSegment, waitNs: number): void {
    const { peer } = this;
    if (segment.hasArrived || !this.#local.isUp || peer === undefined) return;
    if (!peer.#local.isUp && !this.#env.failedHosts.has(peer.#local.name)) {
      this.listener?.closed();
      return;
    }
    this.#local.send(peer.#local.name, segment);
    const leftAt = this.#env.now() + this.#env.uplinkBacklogNs(this.#local.name);
    this.#env.at(leftAt + waitNs, () => this.#transmit(segment, Math.min(2 * waitNs, MAX_RTO_NS)));
  }

  /** `holder` returns the member that has the dialled address, if any. */
  dial(holder: () => string | undefined, listener: ConnectionListener, endpointOf: EndpointOf): void {
    this.listener = listener;
    this.#sendSyn(holder, endpointOf, CONNECT_TRIES, SYN_RETRY_NS);
  }

  #sendSyn(holder: () => string | undefined, endpointOf: EndpointOf, tries: number, waitNs: number): void {
    const env = this.#env;
    const { name } = this.#local;
    const to = holder();
    const respond = (from: string, notify: () => void): void =>
      env.pass(from, name, HEADER_BYTES, () => {
        if (this.#hasResponse || !this.#local.isUp) return;
        this.#hasResponse = true;
        notify();
      });
    if (to !== undefined)
      env.pass(name, to, HEADER_BYTES, () => {
        if (holder() !== to || env.failedHosts.has(to)) return;
        const endpoint = endpointOf(to);
        if (endpoint === undefined) respond(to, () => this.listener?.refused('connection refused'));
        else respond(to, () => this.#connect(endpoint));
      });
    env.at(env.now() + waitNs, () => {
      if (this.#hasResponse || !this.#local.isUp || this.#isClosing) return;
      if (tries > 1) this.#sendSyn(holder, endpointOf, tries - 1, 2 * waitNs);
      else this.listener?.refused('connection timed out');
    });
  }

  #connect(endpoint: ConnectionEndpoint): void {
    if (this.#isClosing || this.peer !== undefined) return;
    const other = new SimSocket(this.#env, endpoint);
    this.peer = other;
    other.peer = this;
    other.listener = endpoint.accept(this.#local.name, other);
    this.listener?.connected();
    this.#flush();
  }
}
