/**
 * A simulated member that runs a gossip library's program in this thread, in virtual time, wired to the simulator's
 * network and clients.
 */

import { errorLineOf } from '../../../harness/clusters/common/member-process.ts';
import { OpaqueMessage } from '../../../harness/clusters/sim/opaque-message.ts';
import { NO_HOLDER, ProgramExit } from '../../../harness/clusters/sim/program-environment.ts';
import type { Context, Data, Observation, ProtocolEvent } from '../../../impl/protocol.ts';
import { changesSeeds } from '../../../nemesis/registry.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { createMachine, type DrivenRun, type MemberMachine, ROUNDING_MS } from '../../maelstrom/drive.ts';
import { MemoryDisk } from '../../sandbox/memory-disk.ts';
import type { SandboxedProgram, StartProgram } from '../../sandbox/program.ts';
import { type ConnectionEndpoint, type ConnectionListener, SimSocket, type TcpSegment } from './connections.ts';
import { withoutForeign } from './foreign-entries.ts';
import { encodeUint, eventFrame, FrameReader, frameOf, KIND, type LibraryFrame } from './frames.ts';

/**
 * Start jitter. Real processes never start simultaneously, and libraries rely on that: memberlist's timers tick from
 * its start, so all members would otherwise probe in lockstep.
 */
export const MAX_START_DELAY_MS = 1000;
/** How often a program's pending lookup of its seeds is checked for a response. */
const LOOKUP_POLL_MS = 50;
const LOOKUP_TIMER = 'lookup';
const FIRST_INCOMING_ID = 2 ** 31;

/** State shared by the members of one run. */
export interface LibraryRun extends DrivenRun {
  readonly start: StartProgram;
  /** The latest boot of each member, by name. */
  readonly members: Map<string, LibraryMember>;
  /** The names of the members of other clusters. */
  readonly foreign: readonly string[];
  /** The library declares a retention time, so its glue must report the entries that it removes. */
  readonly forgetsMembers: boolean;
}

/** The JSON in an `event` frame from the program. */
type LibraryEvent =
  | { readonly observe: Observation }
  | { readonly view: Data }
  | { readonly lookUpSeeds: true }
  | { readonly reply: number; readonly value: Data }
  | { readonly refuse: number; readonly error: string };

export class LibraryMember implements ConnectionEndpoint {
  readonly name: string;
  readonly #run: LibraryRun;
  readonly #start: LibraryRun['start'];
  readonly #ctx: Context<OpaqueMessage>;
  readonly #machine: MemberMachine;
  #instance: SandboxedProgram | undefined;
  #hasStarted = false;
  readonly #frames = new FrameReader();
  readonly #sockets = new Map<number, SimSocket>();
  /** Actions deferred to the member's next timer event. */
  readonly #deferred: (() => void)[] = [];
  #nextIncomingId = FIRST_INCOMING_ID;
  #outputFrames: LibraryFrame[] = [];
  #wakeAt = Number.POSITIVE_INFINITY;
  /** The number of address changes that the program has been notified of. */
  #addressChanges = 0;
  /** Undefined until the program reports a view. */
  view: Data | undefined;

  /** `start` differs from the run's in the new version of an upgrade. */
  constructor(run: LibraryRun, ctx: Context<OpaqueMessage>, start = run.start) {
    this.#start = start;
    this.name = ctx.self;
    this.#run = run;
    this.#ctx = ctx;
    const onStdout = (bytes: Uint8Array) => this.#outputFrames.push(...this.#frames.push(bytes));
    this.#machine = createMachine(run, ctx, new MemoryDisk(), onStdout);
    run.members.set(ctx.self, this);
  }

  /** Created lazily: in a restart storm most boots are killed during their start delay. */
  get #program(): SandboxedProgram {
    this.#instance ??= this.#start(this.#machine);
    return this.#instance;
  }

  get isUp(): boolean {
    return this.#hasStarted && this.#run.members.get(this.name) === this && this.#run.env.isUp(this.name);
  }

  get #isForeign(): boolean {
    return this.#run.foreign.includes(this.name);
  }

  dispose(): void {
    this.#instance?.dispose?.();
  }

  handle(event: ProtocolEvent<OpaqueMessage>): void {
    if (this.#hasStarted) this.#sendAddresses();
    switch (event.type) {
      case 'start':
        this.#deferred.push(() => this.#begin(event.seeds));
        // A foreign member starts at once, because each message that arrives counts as evidence.
        this.#ctx.setTimer(this.#isForeign ? 0 : this.#ctx.random.next() * MAX_START_DELAY_MS, null);
        break;
      case 'message':
        this.#receive(event.message);
        break;
      case 'timer':
        if (event.timer === LOOKUP_TIMER) this.#lookUpSeeds();
        for (const action of this.#deferred.splice(0)) action();
        if (event.timer === this.#wakeAt) this.#wakeAt = Number.POSITIVE_INFINITY;
        this.#runProgram();
        break;
      case 'operation':
        this.#deliver(eventFrame({ operation: { id: event.id, f: event.f, value: event.value } }));
        break;
      case 'leave':
        this.#deliver(eventFrame({ leave: true }));
        break;
      default:
    }
  }

  #begin(seeds: readonly string[]): void {
    this.#hasStarted = true;
    const { self: name, life, roster: members, settings } = this.#ctx;
    this.#ctx.emit({ kind: 'status', subject: name, subjectLife: life, status: 'alive', incarnation: 0 });
    const seedIndexes = seeds.map((seed) => members.indexOf(seed));
    const lookups = this.#run.env.plan.faults.some(changesSeeds) && { seedsChange: true };
    const start = { name, life, members, seeds: seedIndexes, settings: settings as Data };
    const tracksRetention = this.#run.forgetsMembers || undefined;
    this.#program.push(eventFrame({ ...start, tracksRetention, ...lookups, ...this.#addressFields() }));
  }

  /** Responds to the program's lookup with the indexes of its seeds, or with null if it failed. */
  #lookUpSeeds(): void {
    const { roster } = this.#ctx;
    const answer = this.#ctx.lookUpSeeds?.() ?? 'failed';
    if (answer === 'pending') this.#ctx.setTimer(LOOKUP_POLL_MS, LOOKUP_TIMER);
    else {
      const seeds = answer === 'failed' ? null : answer.map((seed) => roster.indexOf(seed));
      this.#deliverLater(frameOf(KIND.seeds, Buffer.from(JSON.stringify(seeds))));
    }
  }

  /** Returns the fields of the start frame that are needed only if addresses have changed, or in another cluster. */
  #addressFields(): object {
    const { env } = this.#run;
    this.#addressChanges = env.addresses.changes;
    return {
      ...(env.addresses.changes > 0 && { addresses: this.#ctx.roster.map((name) => env.addresses.of(name)) }),
      ...(this.#isForeign && { isForeign: true }),
    };
  }

  /** Updates the program's addresses of members, which stand in for DNS. */
  #sendAddresses(): void {
    const { addresses } = this.#run.env;
    if (addresses.changes === this.#addressChanges) return;
    this.#addressChanges = addresses.changes;
    this.#program.push(frameOf(KIND.addresses, ...this.#ctx.roster.map((name) => encodeUint(addresses.of(name), 2))));
  }

  #receive({ content, segment, route }: OpaqueMessage): void {
    if (!this.#hasStarted) return;
    if (route === undefined) (segment as TcpSegment).to.arrive(segment as TcpSegment);
    else if (route.to === this.#run.env.addresses.of(this.name))
      this.#deliver(frameOf(KIND.packet, encodeUint(route.from, 2), content));
  }

  #deliver(frame: Buffer): void {
    if (this.#hasStarted) {
      this.#program.push(frame);
      this.#runProgram();
    } else this.#deferred.push(() => this.#program.push(frame));
  }

  // --- connections --------------------------------------------------------------------------------------------------

  send(to: string, segment: TcpSegment): void {
    this.#ctx.send(to, new OpaqueMessage('stream', segment.bytes, segment));
  }

  accept(from: string, socket: SimSocket): ConnectionListener {
    const connId = this.#nextIncomingId++;
    this.#sockets.set(connId, socket);
    this.#deliverLater(frameOf(KIND.dial, encodeUint(connId, 4), encodeUint(this.#run.env.addresses.of(from), 2)));
    return this.#listenerFor(connId);
  }

  #listenerFor(connection: number): ConnectionListener {
    const connId = encodeUint(connection, 4);
    return {
      connected: () => this.#deliverLater(frameOf(KIND.connected, connId)),
      refused: (why) => this.#deliverLater(frameOf(KIND.refused, connId, Buffer.from(why))),
      data: (bytes) => this.#deliverLater(frameOf(KIND.data, connId, bytes)),
      closed: () => this.#deliverLater(frameOf(KIND.closed, connId)),
    };
  }

  /** Delivers a frame to the program in a separate timer event, which is delayed while the member is paused. */
  #deliverLater(frame: Buffer): void {
    this.#deferred.push(() => this.#program.push(frame));
    this.#ctx.setTimer(0, null);
  }

  #dial(connId: number, address: number): void {
    const { env, members } = this.#run;
    const socket = new SimSocket(env, this);
    this.#sockets.set(connId, socket);
    socket.dial(
      () => env.addresses.holderOf(address),
      this.#listenerFor(connId),
      (name) => {
        const member = members.get(name);
        return member?.isUp === true ? member : undefined;
      },
    );
  }

  // --- the program --------------------------------------------------------------------------------------------------

  /** Runs the program until it blocks, handles its output, and sets a timer for its next wake-up. */
  #runProgram(): void {
    const program = this.#program;
    while (program.isDue) {
      this.#run.running = this.name;
      program.run();
      this.#run.running = undefined;
      for (const frame of this.#outputFrames.splice(0)) this.#handleFrame(frame);
    }
    if (program.exitReason !== undefined)
      throw new ProgramExit(`${program.exitReason}; on stderr it said: ${errorLineOf(this.#machine.stderr)}`);
    const { wakeAt } = program;
    if (wakeAt === this.#wakeAt) return;
    this.#wakeAt = wakeAt;
    if (wakeAt === Number.POSITIVE_INFINITY) return;
    this.#ctx.setTimer(Math.max(0, wakeAt / NS_PER_MS - this.#ctx.monotonic()) + ROUNDING_MS, wakeAt);
  }

  #handleFrame({ kind, content }: LibraryFrame): void {
    const { addresses } = this.#run.env;
    if (kind === KIND.packet) {
      const datagram = content.subarray(2);
      const route = { from: addresses.of(this.name), to: content.readUInt16LE(0) };
      const message = new OpaqueMessage('packet', datagram, undefined, route);
      this.#ctx.send(addresses.holderOf(route.to) ?? NO_HOLDER, message);
      return;
    }
    if (kind === KIND.event) {
      this.#handleEvent(JSON.parse(content.toString()) as LibraryEvent);
      return;
    }
    const connId = content.readUInt32LE(0);
    if (kind === KIND.dial) this.#dial(connId, content.readUInt16LE(4));
    else if (kind === KIND.data) this.#sockets.get(connId)?.write(content.subarray(4));
    else if (kind === KIND.closed) {
      this.#sockets.get(connId)?.close();
      this.#sockets.delete(connId);
    }
  }

  #handleEvent(event: LibraryEvent): void {
    const { foreign } = this.#run;
    if ('view' in event) this.view = withoutForeign(event.view, foreign);
    else if ('lookUpSeeds' in event) this.#lookUpSeeds();
    else if ('reply' in event)
      this.#ctx.reply(event.reply, { type: 'ok', value: withoutForeign(event.value, foreign) });
    else if ('refuse' in event) this.#ctx.reply(event.refuse, { type: 'fail', error: event.error });
    else {
      const { observe } = event;
      this.#ctx.emit(observe);
      if (observe.kind !== 'status' || this.#isForeign || foreign.includes(observe.subject)) return;
      const isPresent = observe.status === 'alive' || observe.status === 'suspect';
      this.#ctx.announce(observe.subject, observe.subjectLife, isPresent);
    }
  }
}
