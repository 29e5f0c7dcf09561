/**
 * Carries datagrams and streams between simulated members: their links, latency, faults and traffic counts, and
 * optionally the codec.
 */

import { regionsOf } from '../../../domain/model/plans/network.ts';
import type { MemberChannel } from '../../../impl/member/member.ts';
import {
  decodeFrame,
  decodeWithin,
  encodeFrame,
  encodeStream,
  MAX_DATAGRAM_BYTES,
  MAX_STREAM_BYTES,
} from '../../../impl/wire/frame.ts';
import type { MessageTransit, Version } from '../../../nemesis/contract/nemesis.ts';
import { type Link, LinkShaper, newLink } from '../../../nemesis/shaping/shaper.ts';
import { InvariantError, UserError } from '../../../util/errors.ts';
import { hash32, randomAt, streamKeyOf } from '../../../util/rng.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { BaseLatency } from '../../shaping/base-latency.ts';
import { createUplinks, type Uplink } from '../../shaping/uplink.ts';
import { MessageSizes } from './message-sizes.ts';
import { isConnectionSegment, KernelPacket, OpaqueMessage } from './opaque-message.ts';
import { NO_HOLDER } from './program-environment.ts';
import type { SimAddresses } from './sim-addresses.ts';
import type { SimContext, SimLink, SimMember, SimPacket } from './sim-member.ts';
import { SparseLinks } from './sparse-links.ts';

/** Attempts of a stream transfer, and the initial retry delay, which doubles each time. */
const STREAM_TRIES = 6;
const STREAM_RETRY_NS = 200 * NS_PER_MS;
/** Across a partition, TCP sends a SYN immediately and after 1, 3 and 7 s. Then memberlist, for example, gives up. */
const CONNECT_TRIES = 4;
const CONNECT_RETRY_NS = 1000 * NS_PER_MS;

export interface TransportOptions {
  /** Passes every message through the codec, as on a real network. Slower, and must not change the history. */
  readonly codec?: boolean;
  /** Foreign members get the cluster's own id, so that the frame does not keep the clusters apart. */
  readonly sharesClusterId?: boolean;
  /** Observes every message without affecting the run. */
  readonly tap?: MessageTap;
}

/** A message that a member sent. `index` numbers the run's messages from 0; `time` is in ns. */
export interface TappedMessage {
  readonly index: number;
  readonly from: string;
  readonly to: string;
  readonly channel: string;
  /** The kind that the protocol's `kindOf` returns. */
  readonly kind: string;
  readonly stream: boolean;
  readonly time: number;
  readonly message: unknown;
}

/** Observes messages. Each is sent once, and delivered zero times, once, or several times if duplicated. */
export interface MessageTap {
  sent(message: TappedMessage): void;
  delivered(index: number, time: number): void;
}

interface TransportEnvironment {
  readonly sim: Pick<SimContext, 'plan' | 'faultEffects' | 'countsTraffic' | 'kinds' | 'now' | 'at'>;
  /** The simulator's events. It passes a packet to `arrive` at the given time. */
  readonly queue: { push(time: number, packet: SimPacket): void };
  readonly addresses: SimAddresses;
  readonly hosts: ReadonlyMap<string, SimMember>;
  readonly channels: Readonly<Record<Version, readonly MemberChannel[]>>;
}

export class SimTransport {
  readonly shaper: LinkShaper;
  readonly uplinks: ReadonlyMap<string, Uplink>;
  readonly #sim: TransportEnvironment['sim'];
  readonly #queue: TransportEnvironment['queue'];
  readonly #addresses: SimAddresses;
  readonly #hosts: TransportEnvironment['hosts'];
  readonly #channels: TransportEnvironment['channels'];
  readonly #countsTraffic: boolean;
  readonly #codec: boolean;
  readonly #tap: MessageTap | undefined;
  /** Each packet's message index. Used only with a tap. */
  readonly #tapped = new WeakMap<SimPacket, number>();
  #tappedCount = 0;
  readonly #clusterId: number;
  readonly #sharesClusterId: boolean;
  readonly #latencyNs: number;
  readonly #jitterNs: number;
  readonly #baseLatency: BaseLatency;
  /** Off where members are named after their regions, because stored runs of such plans must replay unchanged. */
  readonly #delaysHandshakes: boolean;
  /** Set only in a cluster that starts already bootstrapped. Otherwise members keep all their links. */
  readonly #sparseLinks: SparseLinks | undefined;
  readonly #sizes = new MessageSizes();

  constructor({ sim, queue, addresses, hosts, channels }: TransportEnvironment, options: TransportOptions) {
    const { plan } = sim;
    this.shaper = new LinkShaper(plan.seed, sim.faultEffects);
    this.uplinks = createUplinks(plan);
    this.#sim = sim;
    this.#queue = queue;
    this.#addresses = addresses;
    this.#hosts = hosts;
    this.#channels = channels;
    this.#countsTraffic = sim.countsTraffic;
    this.#codec = options.codec === true;
    this.#tap = options.tap;
    this.#clusterId = hash32(plan.seed, 'cluster');
    this.#sharesClusterId = options.sharesClusterId === true;
    this.#latencyNs = Math.round(plan.network.latencyMs * NS_PER_MS);
    this.#jitterNs = Math.round(plan.network.jitterMs * NS_PER_MS);
    this.#baseLatency = new BaseLatency(plan.seed, plan.network.links, plan.hasFormed !== true);
    this.#delaysHandshakes =
      (plan.network.regions ?? plan.network.uplinks) !== undefined || regionsOf(plan).length === 0;
    this.#sparseLinks = plan.hasFormed === true ? new SparseLinks(hosts.size) : undefined;
  }

  /** Returns the link to a receiver. Counts the message as dropped if the receiver is unknown or is the sender. */
  #linkTo(host: SimMember, name: string): SimLink | undefined {
    const to = this.#hosts.get(this.#addresses.receiverOf(name));
    if (to === undefined || to === host) {
      host.counts.dropped(to === host ? 'to-itself' : 'no-address');
      return undefined;
    }
    if (this.#sparseLinks === undefined) {
      host.links[to.number] ??= this.#newLink(host, to, this.shaper.link(host.name, to.name));
      return host.links[to.number];
    }
    // A recreated link must not repeat earlier random samples.
    const index = host.nextMessage() * STREAM_TRIES;
    return this.#sparseLinks.find(host, to) ?? this.#newLink(host, to, newLink(host.name, to.name, index));
  }

  #newLink(from: SimMember, to: SimMember, state: Link): SimLink {
    const latencyKey = streamKeyOf(this.#sim.plan.seed, 'latency', from.name, to.name);
    return { to, state, reverse: undefined, latencyKey, sequence: this.#sparseLinks === undefined ? 0 : state.index };
  }

  #transitOf({ from, link, bytes }: SimPacket, isStream: boolean): Readonly<MessageTransit> {
    const transit = this.shaper.shapeOn(link.state, bytes, this.#sim.now(), isStream);
    this.#sparseLinks?.recordUse(from, link, this.#sim.now());
    return transit;
  }

  send(host: SimMember, to: string, channel: number, message: unknown): void {
    const link = this.#linkTo(host, to);
    if (link === undefined && to !== NO_HOLDER) return;
    const bytes = this.#bytesOf(host, channel, message);
    if (bytes > MAX_DATAGRAM_BYTES && !host.isUnbounded(channel, message)) {
      host.counts.dropped('oversized');
      return;
    }
    if (this.#uplinkOf(host)?.drops(bytes, isConnectionSegment(message) ? 'tcp' : 'udp', this.#sim.now())) return;
    const countedAs = this.#countsTraffic ? this.#sim.kinds.numberOf(channel, message) : 0;
    if (this.#countsTraffic) host.counts.sent(countedAs, bytes, isConnectionSegment(message), this.#sim.now());
    if (link === undefined) return;
    const sequence = link.sequence++;
    const isEncoded = this.#codec && !(message instanceof OpaqueMessage);
    const wire = isEncoded ? this.#encode(host, to, channel, message) : undefined;
    const packet = this.#packet(host, link, channel, message, { wire, countedAs, bytes, sequence, stream: false });
    const departAt = this.shaper.blockedUntilNs(host.name, this.#sim.now());
    if (departAt > this.#sim.now()) this.#sim.at(departAt, this.#enqueue.bind(this, packet));
    else this.#enqueue(packet);
  }

  #uplinkOf({ name }: SimMember): Uplink | undefined {
    return this.uplinks.size === 0 ? undefined : this.uplinks.get(name);
  }

  /** A packet passes its sender's uplink first, and then meets the faults of its link. */
  #enqueue(packet: SimPacket): void {
    const uplink = this.#uplinkOf(packet.from);
    if (uplink === undefined) this.#depart(packet);
    else {
      const leftAt = uplink.send(packet.bytes, packet.stream || packet.isSegment ? 'tcp' : 'udp', this.#sim.now());
      if (leftAt !== undefined) this.#sim.at(leftAt, this.#depart.bind(this, packet));
    }
  }

  #depart(packet: SimPacket): void {
    if (!packet.stream) this.#transmit(packet);
    else if (packet.from.boot === packet.fromBoot) this.#tryStream(packet, 1);
  }

  #bytesOf(host: SimMember, channel: number, message: unknown): number {
    if (message instanceof OpaqueMessage) return message.content.length;
    return host.overheadBytes(channel) + this.#sizes.of(message, this.#sim.now(), host.listCaches[channel]);
  }

  #transmit(packet: SimPacket): void {
    const { link } = packet;
    if (this.#countsTraffic) packet.from.counts.receivers?.addMessage(link.to.name, packet.bytes, packet.isSegment);
    const { isCorrupt, isLost, delayNs, copies } = this.#transitOf(packet, packet.isSegment);
    if (isCorrupt) packet.corrupt = true;
    if (isLost) return;
    const arriveAt = this.#sim.now() + this.#latency(link, packet.sequence) + delayNs;
    for (let copy = 0; copy < copies; copy++) this.#queue.push(arriveAt, packet);
  }

  pass(from: string, to: string, bytes: number, arrive: () => void): void {
    this.#sim.at(this.shaper.blockedUntilNs(from, this.#sim.now()), () => {
      const link = this.shaper.link(from, to);
      const { isCorrupt, isLost, delayNs, copies } = this.shaper.shapeOn(link, bytes, this.#sim.now(), false, 'tcp');
      if (isLost || isCorrupt) return;
      const read = (): void => this.#sim.at(this.shaper.blockedUntilNs(to, this.#sim.now()), arrive);
      const latencyNs = this.#latencyNs + (this.#delaysHandshakes ? this.#baseLatency.sampleNs(from, to, 0) : 0);
      for (let copy = 0; copy < copies; copy++) this.#sim.at(this.#sim.now() + latencyNs + delayNs, read);
    });
  }

  stream(host: SimMember, to: string, channel: number, message: unknown): void {
    const link = this.#linkTo(host, to);
    if (link === undefined) return;
    const bytes = this.#bytesOf(host, channel, message);
    const countedAs = this.#countsTraffic ? this.#sim.kinds.numberOf(channel, message) : 0;
    const wire = this.#codec ? JSON.stringify(message) : undefined;
    const sequence = host.nextStream();
    this.#enqueue(this.#packet(host, link, channel, message, { wire, countedAs, bytes, sequence, stream: true }));
  }

  #packet(
    from: SimMember,
    link: SimLink,
    channel: number,
    message: unknown,
    fields: Pick<SimPacket, 'wire' | 'countedAs' | 'bytes' | 'sequence' | 'stream'>,
  ): SimPacket {
    const isOpaque = message instanceof OpaqueMessage;
    const packet: SimPacket = {
      kind: 'packet',
      from,
      fromBoot: from.boot,
      fromLife: from.life,
      link,
      channel,
      message,
      wire: fields.wire,
      countedAs: fields.countedAs,
      bytes: fields.bytes,
      sequence: fields.sequence,
      corrupt: false,
      stream: fields.stream,
      isSegment: isOpaque && isConnectionSegment(message),
      isForKernel: isOpaque && message instanceof KernelPacket,
    };
    if (this.#tap !== undefined) this.#tapSent(packet, this.#tap);
    return packet;
  }

  #tapSent(packet: SimPacket, tap: MessageTap): void {
    const index = this.#tappedCount++;
    this.#tapped.set(packet, index);
    const { from, link, stream, message } = packet;
    const kind = this.#sim.kinds.kindOf(packet.channel, message);
    const channel = from.channelName(packet.channel);
    tap.sent({ index, from: from.name, to: link.to.name, channel, kind, stream, time: this.#sim.now(), message });
  }

  /** Connects and sends. Lost packets, and connects across a partition, are retried with backoff as in TCP. */
  #tryStream(packet: SimPacket, attempt: number, connects = 1): void {
    const { from, link } = packet;
    const retry = (afterNs: number, nextAttempt: number, nextConnects: number): void =>
      this.#sim.at(this.#sim.now() + afterNs, () => {
        if (from.boot === packet.fromBoot) this.#tryStream(packet, nextAttempt, nextConnects);
      });
    if (this.#isPartitioned(packet)) {
      if (connects < CONNECT_TRIES) retry(CONNECT_RETRY_NS * 2 ** (connects - 1), attempt, connects + 1);
      return;
    }
    const { isCorrupt, isLost, delayNs } = this.#transitOf(packet, true);
    if (!isCorrupt && !isLost) {
      // Two one-way trips for the handshake, one for the data.
      const latency = 3 * this.#latency(link, packet.sequence);
      this.#queue.push(this.#sim.now() + latency + delayNs, packet);
    } else if (attempt < STREAM_TRIES) retry(STREAM_RETRY_NS * 2 ** (attempt - 1), attempt + 1, connects);
  }

  /** Returns whether the link is partitioned in either direction, which blocks a stream. */
  #isPartitioned({ link }: SimPacket): boolean {
    const { from, to } = link.state;
    link.reverse ??= this.#sparseLinks === undefined ? this.shaper.link(to, from) : newLink(to, from);
    return this.shaper.isLinkPartitioned(link.state) || this.shaper.isLinkPartitioned(link.reverse);
  }

  /** Call when a packet's event is due. */
  arrive(packet: SimPacket): void {
    const { to } = packet.link;
    if (packet.stream && this.#isPartitioned(packet)) return;
    const { isForKernel } = packet;
    if (!to.isUp && !isForKernel) return;
    const readAt = this.shaper.blockedUntilNs(to.name, this.#sim.now());
    if (readAt > this.#sim.now()) this.#deliverAt(readAt, packet);
    else if (isForKernel) this.#deliver(to, packet);
    else to.runPacket(packet, this.#deliver);
  }

  #deliverAt(time: number, packet: SimPacket): void {
    const { to } = packet.link;
    const deliver = (): void => this.#deliver(to, packet);
    this.#sim.at(time, packet.isForKernel ? deliver : () => to.run(deliver));
  }

  readonly #deliver = (host: SimMember, packet: SimPacket): void => {
    if (packet.corrupt) {
      host.counts.dropped('corrupted');
      return;
    }
    if ((host.isForeign || packet.from.isForeign) && this.#isRejected(host, packet)) return;
    const message = packet.wire === undefined ? packet.message : this.#decode(host, packet, packet.wire);
    if (message === undefined) return;
    const index = this.#tap === undefined ? undefined : this.#tapped.get(packet);
    if (index !== undefined) this.#tap?.delivered(index, this.#sim.now());
    host.receive(packet, message);
  };

  /**
   * Passes a protocol's message between two clusters through the frame codec, as on a real network. Counts it if that
   * drops it.
   */
  #isRejected(host: SimMember, { from, fromLife, channel, message }: SimPacket): boolean {
    if (message instanceof OpaqueMessage) return false;
    const clusterOf = ({ isForeign, name }: SimMember) =>
      isForeign && !this.#sharesClusterId ? hash32(this.#sim.plan.seed, name) : this.#clusterId;
    const frame = { cluster: clusterOf(from), from: from.name, life: fromLife, channel: from.channelName(channel) };
    const wire = encodeStream({ ...frame, message }, host.name);
    const decoded = decodeWithin(wire, MAX_STREAM_BYTES, clusterOf(host), () => undefined);
    if ('dropped' in decoded) host.counts.dropped(decoded.dropped);
    return 'dropped' in decoded;
  }

  /** Encodes at send time, so that the receiver does not see the sender's later mutations of the object. */
  #encode(host: SimMember, to: string, channel: number, message: unknown): Uint8Array {
    const { name: from, life } = host;
    return encodeFrame({ cluster: this.#clusterId, from, life, channel: host.channelName(channel), message }, to);
  }

  #decode(host: SimMember, packet: SimPacket, wire: Uint8Array | string): unknown {
    let raw: unknown;
    if (typeof wire === 'string') raw = JSON.parse(wire);
    else {
      const decoded = decodeFrame(wire, this.#clusterId, () => undefined);
      if ('dropped' in decoded)
        throw new InvariantError(`the codec rejected a message that it had encoded: ${decoded.dropped}`);
      raw = decoded.frame.message;
    }
    const message = host.decode(packet.channel, raw);
    // Two versions of a protocol may well reject each other's messages.
    const hasOneVersion = this.#channels.old[packet.channel]?.protocol === this.#channels.new[packet.channel]?.protocol;
    if (message === undefined && host.isUp && hasOneVersion) {
      const name = host.channelName(packet.channel);
      const hint = 'decode must accept every message passed to send';
      throw new UserError(`${name} rejected a message that it had sent`, JSON.stringify(raw), hint);
    }
    return message;
  }

  #latency({ state, latencyKey }: SimLink, sequence: number): number {
    const baseNs = this.#baseLatency.sampleNs(state.from, state.to, sequence);
    if (this.#jitterNs === 0) return this.#latencyNs + baseNs;
    return this.#latencyNs + baseNs + Math.floor(randomAt(latencyKey, sequence) * this.#jitterNs);
  }
}
