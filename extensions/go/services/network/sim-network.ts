/**
 * The network between the hosts of a run. Packets between members pass the simulator's links; no fault affects the
 * client or DNS.
 */

import { KernelPacket } from '../../../../harness/clusters/sim/opaque-message.ts';
import { NO_HOLDER, type ProgramRunContext } from '../../../../harness/clusters/sim/program-environment.ts';
import { formatIp, parseIp } from '../../../../harness/clusters/sim/sim-addresses.ts';
import { answerQuery, type DnsRecord, streamResponder } from '../../../../harness/subjects/dns-response.ts';
import { SimHost } from './sim-host.ts';
import { isLoopback, type PacketPort } from './socket.ts';
import type { TcpListener, TcpSocket } from './tcp-socket.ts';
import type { UdpSocket } from './udp-socket.ts';

/** The first member's address. It is private, because many services refuse to advertise any other. */
export const FIRST_MEMBER_IP = parseIp('10.0.0.1');
export const NAME_SERVER = '10.255.0.53';
const CLIENT_IP = parseIp('10.255.0.1');
const DNS_PORT = 53;
/** Latency on loopback, and to the client and the name server. */
const LOCAL_LATENCY_NS = 20_000;

export type NetworkContext = Pick<
  ProgramRunContext,
  'now' | 'at' | 'addresses' | 'transmit' | 'uplinkBacklogNs' | 'faultEffects' | 'failedHosts'
>;

export interface NetworkOptions {
  /** Returns what a name resolves to, for this member. */
  resolve(name: string, member: string): DnsRecord;
  /** Returns a datagram's kind, for traffic accounting. Defaults to `udp`. */
  readonly kindOf?: ((datagram: Uint8Array) => string) | undefined;
}

export class SimNetwork {
  /** A host for the connections of a system's adapter. */
  readonly client: SimHost;
  readonly #env: NetworkContext;
  readonly #options: NetworkOptions;
  readonly #members = new Map<string, SimHost>();
  /** The hosts that are no members, by address. */
  readonly #others = new Map<number, SimHost>();

  constructor(env: NetworkContext, options: NetworkOptions) {
    this.#env = env;
    this.#options = options;
    this.client = this.#otherHost(CLIENT_IP);
    const nameServer = this.#otherHost(parseIp(NAME_SERVER));
    const socket = nameServer.listen('udp', { ip: 0, port: DNS_PORT }) as UdpSocket;
    socket.onChange = () => this.#serveName(socket);
    const listener = nameServer.listen('tcp', { ip: 0, port: DNS_PORT }) as TcpListener;
    listener.onChange = () => this.#serveNames(listener.accept() as TcpSocket);
  }

  /** Returns a member's current address. */
  addressOf(member: string): string {
    return formatIp(this.#ipOf(member));
  }

  hostOf(member: string): SimHost {
    return this.#members.getOrInsertComputed(member, () => this.#createHost(() => this.#ipOf(member), member));
  }

  #ipOf(member: string): number {
    return FIRST_MEMBER_IP + this.#env.addresses.of(member);
  }

  holderOf(ip: number): string | undefined {
    return this.#env.addresses.holderOf(ip - FIRST_MEMBER_IP);
  }

  #otherHost(ip: number): SimHost {
    const host = this.#createHost(() => ip, undefined);
    this.#others.set(ip, host);
    return host;
  }

  #createHost(ip: () => number, member: string | undefined): SimHost {
    const env = this.#env;
    const after: PacketPort['after'] = (delayNs, callback) => env.at(env.now() + Math.round(delayNs), callback);
    const isLossy = (to: number): boolean =>
      member !== undefined && !isLoopback(to) && to !== ip() && !this.#others.has(to);
    const isDown = (): boolean => member !== undefined && env.failedHosts.has(member);
    const send: PacketPort['send'] = (from, to, protocol, payload, arrive) => {
      // A member that has moved no longer sends from its old address.
      if (member !== undefined && !isLoopback(from) && this.holderOf(from) !== member) return;
      const holder = this.holderOf(to);
      const receiver = isLoopback(to) ? host : holder === undefined ? this.#others.get(to) : this.hostOf(holder);
      const deliver = (): void => {
        if (receiver !== undefined && this.holderOf(to) === holder) arrive(receiver);
      };
      if (member === undefined || !isLossy(to)) return after(LOCAL_LATENCY_NS, deliver);
      if (isDown()) return;
      const kind = protocol === 'udp' ? (this.#options.kindOf?.(payload) ?? protocol) : protocol;
      env.transmit(member, holder ?? NO_HOLDER, new KernelPacket(kind, payload, protocol === 'tcp', deliver));
    };
    const host = new SimHost({
      ip,
      now: () => env.now(),
      after,
      isLossy,
      isDown,
      backlogNs: () => (member === undefined ? 0 : env.uplinkBacklogNs(member)),
      send,
    });
    return host;
  }

  #serveNames(connection: TcpSocket): void {
    const member = this.holderOf(connection.peer.ip) ?? NO_HOLDER;
    const respond = streamResponder(
      (name) => this.#options.resolve(name, member),
      (bytes) => connection.write(bytes),
    );
    connection.onChange = () => {
      const bytes = new Uint8Array(connection.unreadBytes);
      if (connection.read(bytes) > 0) respond(bytes);
    };
  }

  #serveName(socket: UdpSocket): void {
    const query = socket.receive();
    const member = query && this.holderOf(query.from.ip);
    if (query === undefined || member === undefined) return;
    const answer = answerQuery(Buffer.from(query.bytes), (name) => this.#options.resolve(name, member));
    if (answer === undefined) return;
    const env = this.#env;
    if (answer.fault !== undefined) env.faultEffects.count(answer.fault, true);
    env.at(env.now() + answer.delayMs * 1e6, () => socket.send(answer.response, query.from));
  }
}
