/**
 * A member runs several protocols, each on its own channel, behind one set of ports. It is pure: the cluster owns the
 * clock, network and disk, and injects them as `MemberPorts`. A membership protocol, if there is one, supplies the
 * peers of the protocols that sample them; the others use the plan's roster.
 */
import type {
  ActiveBehaviour,
  AnyProtocol,
  Context,
  Data,
  Observation,
  Outcome,
  OutgoingMessage,
  Probe,
  ProtocolEvent,
  Random,
  SeedAnswer,
  Signer,
} from '../protocol.ts';
import { dryRun } from './dry-run.ts';
import { PeerSet } from './peers.ts';
import type { ValueCodec } from './value-codec.ts';

export interface MemberChannel {
  readonly name: string;
  readonly protocol: AnyProtocol;
  readonly settings: unknown;
  /** Set if the plan gives the values of its operations a size. */
  readonly values?: ValueCodec | undefined;
}

/** The I/O that the environment provides to a member. `channel` is the index of one of the member's protocols. */
export interface MemberPorts {
  send(to: string, channel: number, message: unknown): void;
  stream(to: string, channel: number, message: unknown): void;
  setTimer(delayMs: number, channel: number, timer: Data): void;
  persist(channel: number, record: Data): void;
  reply(operation: number, outcome: Outcome): void;
  observe(channel: number, observation: Observation): void;
  /** Reports that one of the protocol's `sometimes` conditions was reached. Undefined if they are not counted. */
  reach?(channel: number, condition: string): void;
  /** Reports a Byzantine member's send; `isChanged` is true if its behaviour altered, dropped or added a message. */
  onByzantineSend?(channel: number, isChanged: boolean): void;
  /** Undefined if the seeds never change. */
  lookUpSeeds?(): SeedAnswer;
  wallMs(): number;
  monotonicMs(): number;
  /** Returns the random stream of this name, derived from (seed, member, life, boot). */
  random(name: string): Random;
}

export interface MemberIdentity {
  readonly name: string;
  readonly life: number;
  readonly roster: readonly string[];
  /** The cluster was already formed when this life began (`Context.hasFormed`). */
  readonly hasFormed?: true | undefined;
  /** The member's private key and all public keys, if the plan has a key directory. */
  readonly signer?: Signer | undefined;
  /** Overlay neighbours, to which peer sampling is restricted. Defaults to all members. */
  readonly neighbours?: readonly string[] | undefined;
}

/** Tags the timers of a Byzantine behaviour. No protocol uses this value. */
const BEHAVIOUR_TIMER = '#behaviour';
/** Field indexes of such a timer. */
const TAG = 0;
const GENERATION = 1;
/** Tags the timer of a delayed answer to a probe: the tag, the probe's id and its outcome. */
const PROBE_TIMER = '#probe';
const SERVED: Outcome = { type: 'ok' };

/** The persisted records of one life, by protocol name, in write order. */
export type RecordsByChannel = ReadonlyMap<string, readonly Data[]>;

interface ChannelSlot {
  readonly channel: MemberChannel;
  readonly context: Context<unknown>;
  readonly peers: PeerSet;
  /** The members that `peers` may contain; undefined for the whole roster. */
  readonly neighbours: ReadonlySet<string> | undefined;
  state: unknown;
  /** Intercepts the protocol's messages; undefined while the member is honest. */
  activeBehaviour: ActiveBehaviour<unknown> | undefined;
  behaviour: string | undefined;
  /** Incremented on each change of behaviour, so that stale timers can be ignored. */
  generation: number;
  snapshot: ViewSnapshot | undefined;
  /** The protocol's own view, which `snapshot` was made from. */
  view: Data | undefined;
  /** Whether the protocol has taken a step since `snapshot` was made. */
  isStale: boolean;
}

/** Wraps a protocol's view. The same object is returned for as long as the view is known to be unchanged. */
export interface ViewSnapshot {
  readonly view: Data;
}

export class ProtocolHost {
  readonly #identity: MemberIdentity;
  readonly #ports: MemberPorts;
  readonly #slots: ChannelSlot[];
  /** Whether any protocol needs to hear of membership changes. */
  readonly #samplesPeers: boolean;
  /** Membership changes announced in the current step, passed to the other protocols when it ends. */
  #announced: { from: number; member: string; life: number; up: boolean }[] = [];
  /** The random stream of dry runs, which must not advance those of the protocols. */
  #probeRandom: Random | undefined;
  #startSeeds: readonly string[] = [];

  constructor(identity: MemberIdentity, channels: readonly MemberChannel[], ports: MemberPorts) {
    this.#identity = identity;
    this.#ports = ports;
    this.#samplesPeers = channels.some(({ protocol }) => samplesPeers(protocol));
    const hasMembership = channels.some((channel) => channel.protocol.role === 'membership');
    this.#slots = Array.from(channels, (channel, index) => this.#createSlot(channel, index, hasMembership));
    for (const slot of this.#slots) slot.state = slot.channel.protocol.init(slot.context);
  }

  #createSlot(channel: MemberChannel, index: number, hasMembership: boolean): ChannelSlot {
    const identity = this.#identity;
    const ports = this.#ports;
    const { values } = channel;
    const random = ports.random(channel.name);
    const peers = new PeerSet(identity.name, ports.random(`${channel.name}.peers`));
    const isSampling = samplesPeers(channel.protocol);
    const neighbours = isSampling && identity.neighbours !== undefined ? new Set(identity.neighbours) : undefined;
    // With a membership protocol, peers start empty until it reports them. Reliable broadcast always uses the roster.
    const startsEmpty = (hasMembership && isSampling) || identity.hasFormed === true;
    if (!startsEmpty) for (const name of neighbours ?? identity.roster) peers.add(name);
    const sendInstead = (to: string, message: unknown, outgoing: readonly OutgoingMessage<unknown>[]): void => {
      const [first] = outgoing;
      ports.onByzantineSend?.(index, outgoing.length !== 1 || first?.to !== to || first.message !== message);
      this.#sendAll(index, outgoing);
    };
    const context: Context<unknown> = {
      self: identity.name,
      life: identity.life,
      roster: identity.roster,
      settings: channel.settings,
      hasFormed: identity.hasFormed,
      random,
      peers,
      now: () => ports.wallMs(),
      monotonic: () => ports.monotonicMs(),
      signer: identity.signer,
      send(to, message) {
        if (slot.activeBehaviour === undefined) ports.send(to, index, message);
        else sendInstead(to, message, slot.activeBehaviour.tell(to, message, false));
      },
      stream(to, message) {
        if (slot.activeBehaviour === undefined) ports.stream(to, index, message);
        else sendInstead(to, message, slot.activeBehaviour.tell(to, message, true));
      },
      setTimer: (delayMs, timer) => ports.setTimer(delayMs, index, timer),
      persist: (record) => ports.persist(index, record),
      reply: (operation, outcome) => ports.reply(operation, values?.shorten(outcome) ?? outcome),
      emit: (observation) => ports.observe(index, values?.shorten(observation) ?? observation),
      announce: (member, life, up) => {
        if (this.#samplesPeers) this.#announced.push({ from: index, member, life, up });
      },
      lookUpSeeds: () => {
        const answer = ports.lookUpSeeds?.() ?? this.#startSeeds;
        return typeof answer === 'string' ? answer : usableSeeds(slot, answer);
      },
      reach: (condition) => ports.reach?.(index, condition),
    };
    const slot: ChannelSlot = {
      channel,
      context,
      peers,
      neighbours,
      state: undefined,
      activeBehaviour: undefined,
      behaviour: undefined,
      generation: 0,
      snapshot: undefined,
      view: undefined,
      isStale: false,
    };
    return slot;
  }

  #sendAll(index: number, outgoing: readonly OutgoingMessage<unknown>[]): void {
    for (const { to, message, stream } of outgoing) {
      if (stream === true) this.#ports.stream(to, index, message);
      else this.#ports.send(to, index, message);
    }
  }

  #step(index: number, event: ProtocolEvent<unknown>): void {
    const slot = this.#slots[index];
    if (slot === undefined) return;
    slot.isStale = true;
    slot.channel.protocol.handle(slot.state, event, slot.context);
    if (this.#announced.length > 0) this.#dispatchAnnouncements();
  }

  #dispatchAnnouncements(): void {
    const announced = this.#announced;
    this.#announced = [];
    for (const { from, member, life, up } of announced) {
      this.#slots.forEach((slot, index) => {
        if (index === from || !samplesPeers(slot.channel.protocol)) return;
        // Skip updates about members that are not this protocol's neighbours on the overlay.
        if (slot.neighbours?.has(member) === false) return;
        if (up) slot.peers.add(member);
        else slot.peers.remove(member);
        slot.isStale = true;
        slot.channel.protocol.handle(slot.state, { type: 'membership', member, life, up }, slot.context);
      });
    }
  }

  /** Starts the member; must be the first call of each boot. */
  start(restored: RecordsByChannel | undefined, seeds: readonly string[]): void {
    this.#startSeeds = seeds;
    this.#slots.forEach((slot, index) => {
      const records = restored === undefined ? undefined : (restored.get(slot.channel.name) ?? []);
      this.#step(index, { type: 'start', restored: records, seeds: usableSeeds(slot, seeds) });
    });
  }

  /** `message` must have passed `decode`. */
  receive(channel: number, from: string, fromLife: number, message: unknown): void {
    this.#slots[channel]?.activeBehaviour?.hear?.(from, fromLife, message);
    this.#step(channel, { type: 'message', from, fromLife, message });
  }

  timer(channel: number, timer: Data): void {
    if (Array.isArray(timer) && timer[TAG] === BEHAVIOUR_TIMER) this.#onBehaviourTimer(channel, timer[GENERATION]);
    else if (Array.isArray(timer) && timer[TAG] === PROBE_TIMER) this.#ports.reply(timer[1], timer[2]);
    else this.#step(channel, { type: 'timer', timer });
  }

  /** Invokes a client operation. Replies `fail` if this member does not run the protocol. */
  operate(channelName: string, operation: number, f: string, value: Data): void {
    const index = this.channelIndex(channelName);
    const expanded = this.#slots[index]?.channel.values?.expand(f, value) ?? value;
    if (index < 0) this.#ports.reply(operation, { type: 'fail', error: `no channel ${channelName}` });
    else this.#step(index, { type: 'operation', id: operation, f, value: expanded });
  }

  /** Answers availability probes without changing the protocol's state. */
  probe(channelName: string, probes: readonly Probe[]): void {
    const index = this.channelIndex(channelName);
    const slot = this.#slots[index];
    if (slot === undefined) return;
    const { protocol } = slot.channel;
    if (protocol.probing !== false && protocol.probing?.answersLocally === true) {
      for (const { id } of probes) this.#ports.reply(id, SERVED);
      return;
    }
    this.#probeRandom ??= this.#ports.random('#probes');
    const context = { ...slot.context, random: this.#probeRandom, peers: slot.peers.using(this.#probeRandom) };
    for (const { id, outcome, afterMs } of dryRun(protocol, slot.state, context, probes)) {
      if (afterMs === 0) this.#ports.reply(id, outcome);
      else this.#ports.setTimer(afterMs, index, [PROBE_TIMER, id, outcome]);
    }
  }

  leave(): void {
    for (let index = 0; index < this.#slots.length; index++) this.#step(index, { type: 'leave' });
  }

  /**
   * Sets the Byzantine behaviour of a protocol; undefined makes it honest again. Setting the current behaviour is a
   * no-op.
   */
  setBehaviour(channelName: string, behaviour: string | undefined): void {
    const index = this.channelIndex(channelName);
    const slot = this.#slots[index];
    if (slot === undefined || slot.behaviour === behaviour) return;
    slot.behaviour = behaviour;
    slot.generation++;
    const createBehaviour =
      behaviour === undefined ? undefined : slot.channel.protocol.byzantineBehaviours?.[behaviour];
    slot.activeBehaviour = createBehaviour?.({
      self: this.#identity.name,
      life: this.#identity.life,
      roster: this.#identity.roster,
      settings: slot.channel.settings,
      random: this.#ports.random(`${channelName}.${behaviour}`),
      signer: this.#identity.signer,
      monotonic: () => this.#ports.monotonicMs(),
    });
    this.#armBehaviour(index, slot);
  }

  #armBehaviour(index: number, slot: ChannelSlot): void {
    const everyMs = slot.activeBehaviour?.everyMs;
    if (everyMs !== undefined) this.#ports.setTimer(everyMs, index, [BEHAVIOUR_TIMER, slot.generation]);
  }

  #onBehaviourTimer(index: number, generation: unknown): void {
    const slot = this.#slots[index];
    if (slot === undefined || slot.generation !== generation) return;
    const outgoing = slot.activeBehaviour?.act?.() ?? [];
    for (const _ of outgoing) this.#ports.onByzantineSend?.(index, true);
    this.#sendAll(index, outgoing);
    this.#armBehaviour(index, slot);
  }

  viewSnapshot(channel: number): ViewSnapshot {
    const slot = this.#slots[channel] as ChannelSlot;
    if (slot.snapshot === undefined || slot.isStale) {
      const view = slot.channel.protocol.view(slot.state) as Data;
      if (slot.snapshot === undefined || slot.view !== view || !Object.isFrozen(view))
        slot.snapshot = { view: slot.channel.values?.shorten(view) ?? view };
      slot.view = view;
      slot.isStale = false;
    }
    return slot.snapshot;
  }

  decode(channel: number, raw: unknown): unknown {
    return this.#slots[channel]?.channel.protocol.decode(raw);
  }

  kindOf(channel: number, message: unknown): string {
    const slot = this.#slots[channel];
    return slot === undefined ? '?' : slot.channel.protocol.kindOf(message);
  }

  get channels(): readonly MemberChannel[] {
    return this.#slots.map((slot) => slot.channel);
  }

  /** Returns -1 if the member runs no protocol of this name. */
  channelIndex(name: string): number {
    return this.#slots.findIndex((slot) => slot.channel.name === name);
  }
}

/** On an overlay, a member can join only through its neighbours. */
function usableSeeds({ neighbours }: ChannelSlot, seeds: readonly string[]): readonly string[] {
  return neighbours === undefined ? seeds : [...neighbours].slice(0, seeds.length);
}

/**
 * Returns whether a protocol samples random peers, which come from the membership protocol or the overlay if there is
 * one.
 */
function samplesPeers({ role }: AnyProtocol): boolean {
  return role === 'dissemination' || role === 'map' || role === 'aggregation';
}
