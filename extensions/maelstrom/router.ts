/**
 * The network between Maelstrom programs. It applies the same link rules as the simulator, and tampers with the
 * messages of Byzantine nodes.
 */

import type { Plan } from '../../domain/model/plan.ts';
import type { FaultInjector } from '../../harness/clusters/common/deployment.ts';
import { BaseLatency } from '../../harness/shaping/base-latency.ts';
import type { ReceiverCounts } from '../../harness/shaping/receiver-counts.ts';
import { createUplinks, type Uplink } from '../../harness/shaping/uplink.ts';
import type { ActiveBehaviour, BehaviourContext } from '../../impl/protocol.ts';
import { type EffectCounts, Effects } from '../../nemesis/contract/effects.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { blocksIo, byzantineBehaviourOf, type PlannedFault } from '../../nemesis/registry.ts';
import { LinkShaper } from '../../nemesis/shaping/shaper.ts';
import { stringifyExact } from '../../util/exact-json.ts';
import { split } from '../../util/rng.ts';
import { NODE_BYZANTINE_BEHAVIOURS } from './byzantine.ts';
import type { Clock } from './clock.ts';
import type { Directory } from './directory.ts';
import { kindOfMessage, type MaelstromBody, type MaelstromMessage } from './messages.ts';
import { createServices } from './services.ts';

/** The process that sent a message. The message's `src` may differ: a node can forward a client's request. */
export interface Sender {
  readonly name: string;
  /** The sender is currently serving one of hearsay's polling reads. */
  readonly isReading: boolean;
  /** Counts what leaves its uplink for other nodes. */
  readonly receivers?: ReceiverCounts;
}

/** A recorded message, for diagrams of the run. Times are in ns since the run's start. */
export interface RoutedMessage {
  readonly from: string;
  readonly to: string;
  readonly kind: string;
  readonly sentAt: number;
  /** Empty if the message was lost. */
  readonly deliveredAt: number[];
  readonly body: MaelstromBody;
}

export interface MessageRecording {
  readonly messages: readonly RoutedMessage[];
  /** The recording reached its count or size limit. */
  readonly isTruncated: boolean;
}

interface ByzantineMember {
  readonly fault: PlannedFault;
  readonly behaviour: ActiveBehaviour<MaelstromMessage>;
}

/** Limits on the recording of a run's first messages, which is used to trace what happened to a value. */
const MAX_RECORDED = 200_000;
const MAX_RECORDED_BYTES = 64 * 1024 * 1024;

/** Whether the fault acts only on messages, and so needs no support from the program. */
function isMessageFault(fault: PlannedFault): boolean {
  const actsOnLinks = linksOf(fault) !== undefined || blocksIo(fault);
  return actsOnLinks || byzantineBehaviourOf(fault) !== undefined;
}

export class Router implements FaultInjector {
  readonly uplinks: ReadonlyMap<string, Uplink>;
  readonly #baseLatency: BaseLatency;
  #sentCount = 0;
  readonly #clock: Clock;
  readonly #directory: Directory;
  readonly #recorded: RoutedMessage[] = [];
  #recordedBytes = 0;
  readonly #services: ReturnType<typeof createServices>;
  readonly #seed: string;
  readonly #effects = new Effects();
  readonly #shaper: LinkShaper;
  #byzantineMembers: ReadonlyMap<string, ByzantineMember> = new Map();

  constructor({ seed, network }: Pick<Plan, 'seed' | 'network'>, directory: Directory, clock: Clock) {
    this.uplinks = createUplinks({ network });
    this.#baseLatency = new BaseLatency(seed, network.links);
    this.#clock = clock;
    this.#directory = directory;
    this.#services = createServices(split(seed, 'services'));
    this.#seed = seed;
    this.#shaper = new LinkShaper(seed, this.#effects);
  }

  handles(fault: PlannedFault): boolean {
    return isMessageFault(fault);
  }

  async apply(active: readonly PlannedFault[]): Promise<void> {
    this.#shaper.setFaults(active);
    const byzantineMembers = new Map<string, ByzantineMember>();
    for (const fault of active) {
      const behaviour = NODE_BYZANTINE_BEHAVIOURS[byzantineBehaviourOf(fault)?.behaviour ?? ''];
      if (behaviour === undefined) continue;
      for (const name of targetsOf(fault)) {
        const before = this.#byzantineMembers.get(name);
        const instance = before?.fault.id === fault.id ? before.behaviour : behaviour(this.#contextOf(name));
        byzantineMembers.set(name, { fault, behaviour: instance });
      }
    }
    this.#byzantineMembers = byzantineMembers;
  }

  #contextOf(name: string): BehaviourContext {
    return {
      self: name,
      life: 1,
      roster: this.#directory.nodes,
      settings: {},
      signer: undefined,
      random: split(this.#seed, 'router', name),
      monotonic: () => this.#clock.now() / 1e6,
    };
  }

  async restarted(): Promise<void> {}

  async effects(): Promise<EffectCounts> {
    return this.#effects.take();
  }

  get routed(): MessageRecording {
    return { messages: this.#recorded, isTruncated: this.#isFull };
  }

  get #isFull(): boolean {
    return this.#recorded.length >= MAX_RECORDED || this.#recordedBytes > MAX_RECORDED_BYTES;
  }

  /**
   * Routes a node's message to another node, to a service (which responds), or to a client. Faults never affect
   * messages to clients.
   */
  route(message: MaelstromMessage, bytes: number, sender: Sender): void {
    if (this.#directory.isClient(message.dest)) {
      this.#directory.receiverOf(message.dest)?.receive(message, bytes);
      return;
    }
    for (const outgoing of this.#applyBehaviour(message, sender)) {
      const sendAt = this.#shaper.blockedUntilNs(sender.name, this.#clock.now());
      this.#at(sendAt, () => this.#enqueue(outgoing, bytes, sender));
    }
  }

  /**
   * Applies the sender's Byzantine behaviour, if any, and returns the messages that its send hook (`tell`) substitutes.
   */
  #applyBehaviour(message: MaelstromMessage, sender: Sender): readonly MaelstromMessage[] {
    const byzantineMember = this.#byzantineMembers.get(sender.name);
    if (byzantineMember === undefined || !this.#directory.isNode(message.dest)) return [message];
    const tally = this.#effects.of(byzantineMember.fault.id);
    const outgoing = byzantineMember.behaviour.tell(message.dest, message, false).map((one) => one.message);
    tally.seen++;
    if (outgoing.length !== 1 || outgoing[0] !== message) tally.affected++;
    return outgoing;
  }

  #isToPeer(from: string, { dest }: MaelstromMessage): boolean {
    return this.#directory.isNode(dest) && dest !== from;
  }

  /** Returns the uplink that a message has to pass, if any. */
  uplinkFor(from: string, message: MaelstromMessage): Uplink | undefined {
    return this.#isToPeer(from, message) ? this.uplinks.get(from) : undefined;
  }

  #enqueue(message: MaelstromMessage, bytes: number, sender: Sender): void {
    const uplink = this.uplinkFor(sender.name, message);
    const leftAt = uplink === undefined ? this.#clock.now() : uplink.send(bytes, 'udp', this.#clock.now());
    if (leftAt === undefined) return;
    this.#at(leftAt, () => {
      if (this.#isToPeer(sender.name, message)) sender.receivers?.addMessage(message.dest, bytes, false);
      this.#transmit(message, bytes, sender);
    });
  }

  #transmit(message: MaelstromMessage, bytes: number, sender: Sender): void {
    const { src, dest, body } = message;
    const from = sender.name;
    const sentAt = this.#clock.now();
    const deliveredAt: number[] = [];
    this.#recordedBytes += bytes;
    if (!this.#isFull) this.#recorded.push({ from, to: dest, kind: kindOfMessage(body), sentAt, deliveredAt, body });
    const { isLost, isCorrupt, delayNs, copies } = this.#shaper.shape(from, dest, bytes, sentAt);
    // A real receiver would drop a corrupt message on its checksum.
    if (isLost || isCorrupt) return;
    const deliver = (): void => {
      const service = this.#services.get(dest);
      const receiver = this.#directory.receiverOf(dest);
      if (service === undefined && receiver === undefined) return;
      // Services ignore duplicates: a late copy of a write would undo other writes, and no client could be correct.
      if (service !== undefined && deliveredAt.length > 0) return;
      deliveredAt.push(this.#clock.now());
      receiver?.receive(message, bytes);
      if (service === undefined) return;
      const serviceRequest = { request: body, client: src, isReading: sender.isReading };
      const response = { ...service.handle(serviceRequest), in_reply_to: body.msg_id };
      const responder = { name: dest, isReading: false };
      this.#transmit({ src: dest, dest: src, body: response }, stringifyExact(response).length, responder);
    };
    const arriveAt = sentAt + this.#baseLatency.sampleNs(from, dest, this.#sentCount++) + delayNs;
    for (let copy = 0; copy < copies; copy++) {
      this.#at(arriveAt, () => this.#at(this.#shaper.blockedUntilNs(dest, this.#clock.now()), deliver));
    }
  }

  #at(time: number, action: () => void): void {
    if (time <= this.#clock.now()) action();
    else this.#clock.at(time, action);
  }
}
