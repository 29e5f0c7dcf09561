/**
 * Runs Maelstrom programs as simulated members, by turning the `nodes` declaration into a protocol. The programs,
 * hearsay's clients and the services all run in this thread, in virtual time.
 */

import { StringDecoder } from 'node:string_decoder';
import { errorLineOf } from '../../harness/clusters/common/member-process.ts';
import { ProgramExit, type ProgramProtocol } from '../../harness/clusters/sim/program-environment.ts';
import type { AnyProtocol, Context, Data, ProtocolEvent } from '../../impl/protocol.ts';
import { stringifyExact } from '../../util/exact-json.ts';
import { split } from '../../util/rng.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { MemoryDisk } from '../sandbox/memory-disk.ts';
import type { SandboxedProgram, StartProgram } from '../sandbox/program.ts';
import { NODE_BYZANTINE_BEHAVIOURS } from './byzantine.ts';
import { nodes } from './declaration.ts';
import { createMachine, type DrivenRun, drive, type MemberMachine, ROUNDING_MS } from './drive.ts';
import { kindOfMessage, type MaelstromMessage, writeMessage } from './messages.ts';
import { MAX_MESSAGES_PER_SECOND, RATE_LIMIT_ERROR, StdoutParser } from './output.ts';
import { createServices } from './services.ts';
import { Session } from './session.ts';
import { createSharedContext, type SharedNodeContext } from './shared-context.ts';

const SECOND_NS = 1e9;
/** Rust's panic message when it cannot start a thread. */
const NO_THREADS = /failed to spawn thread/;
const NEEDS_THREADS = 'it needs threads, which the simulator does not have; --cluster local runs it';

/** State shared by the nodes of one run. */
interface SimNodeRun extends DrivenRun {
  readonly shared: SharedNodeContext;
  readonly services: ReturnType<typeof createServices>;
  readonly start: StartProgram;
  /** The latest boot of each node, by name. */
  readonly nodes: Map<string, SimNode>;
  /** Each node's disk, and the life that it belongs to. */
  readonly disks: Map<string, { readonly life: number; readonly disk: MemoryDisk }>;
}

type NodeContext = Context<MaelstromMessage>;

class SimNode {
  readonly #run: SimNodeRun;
  readonly #ctx: NodeContext;
  readonly #machine: MemberMachine;
  readonly #program: SandboxedProgram;
  readonly #output: StdoutParser;
  readonly #session: Session;
  /** Pending actions, by timer id. */
  readonly #actions = new Map<number, () => void>();
  #nextTimerId = 0;
  /** The program's next wake-up time, for which a timer is set. */
  #wakeAt = Number.POSITIVE_INFINITY;
  #isRunning = false;
  /** Rate limiting: the second of the run in which the node last sent, and its message count in that second. */
  #second = 0;
  #messages = 0;
  /** Operations that arrived before the program was ready; undefined once it is. */
  #queued: (() => void)[] | undefined = [];
  readonly #decoder = new StringDecoder();
  /** The program's stdout that has not been parsed yet. */
  #stdout = '';

  constructor(run: SimNodeRun, ctx: NodeContext) {
    this.#run = run;
    this.#ctx = ctx;
    const { shared, env } = run;
    const failed = (reason: string): void => {
      throw new ProgramExit(reason);
    };
    // Jitter the wall clock: programs seed their RNG with their start time, which must differ between nodes.
    const wallOffsetNs = ctx.random.int(NS_PER_MS);
    const onStdout = (bytes: Uint8Array): void => {
      this.#stdout += this.#decoder.write(Buffer.from(bytes));
    };
    this.#machine = createMachine(run, ctx, diskOf(run, ctx), onStdout, wallOffsetNs);
    this.#program = run.start(this.#machine);
    const onMessage = (message: MaelstromMessage, bytes: number): void => this.#onMessage(message, bytes);
    this.#output = new StdoutParser({ name: ctx.self, directory: shared.directory, onMessage, failed });
    this.#session = new Session({
      shared,
      member: ctx.self,
      life: ctx.life,
      failed,
      clock: { now: () => env.now(), at: (time, callback) => this.#after((time - env.now()) / NS_PER_MS, callback) },
      directory: {
        newClient: () => shared.directory.newClient(),
        connect: (name, receiver) => {
          if (receiver === undefined) return shared.directory.connect(name, undefined);
          // Defer a response that arrives while this node is not executing: another node may send it, even after this
          // one was killed.
          const receive = (message: MaelstromMessage, bytes: number): void =>
            this.#isRunning ? receiver.receive(message, bytes) : this.#after(0, () => receiver.receive(message, bytes));
          shared.directory.connect(name, { receive });
        },
      },
      write: (message) => this.write(message),
      ready: () => this.#ready(),
      reply: (id, outcome) => ctx.reply(id, outcome),
      observe: (observation) => ctx.emit(observation),
    });
    run.nodes.set(ctx.self, this);
  }

  handle(event: ProtocolEvent<MaelstromMessage>): void {
    switch (event.type) {
      case 'start':
        this.#runProgram();
        this.#session.handshake();
        break;
      case 'message':
        this.write(event.message);
        break;
      case 'timer': {
        const action = this.#actions.get(event.timer as number);
        this.#actions.delete(event.timer as number);
        action?.();
        break;
      }
      case 'operation': {
        const operate = (): void => this.#session.operate(event.id, event.f, event.value);
        if (this.#queued === undefined) operate();
        else this.#queued.push(operate);
        break;
      }
      default:
    }
  }

  get view(): Data | undefined {
    return this.#queued === undefined ? (this.#session.view as Data | undefined) : undefined;
  }

  /** Delivers a message that arrives while this node is not executing, by scheduling an event for it. */
  deliver(message: MaelstromMessage): void {
    this.#after(0, () => this.write(message));
  }

  write(message: MaelstromMessage): void {
    const id = this.#run.shared.directory.newMessage();
    this.#program.push(Buffer.from(`${writeMessage(id, message)}\n`));
    this.#runProgram();
  }

  #ready(): void {
    const queued = this.#queued ?? [];
    this.#queued = undefined;
    this.#session.start();
    for (const operate of queued) operate();
  }

  #after(delayMs: number, action: () => void): void {
    const timer = this.#nextTimerId++;
    this.#actions.set(timer, action);
    this.#ctx.setTimer(Math.max(0, delayMs), timer);
  }

  /** Runs the program until it blocks. Its output may produce new input, hence the loop. */
  #runProgram(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    const program = this.#program;
    while (program.isDue) {
      this.#run.running = this.#ctx.self;
      program.run();
      this.#run.running = undefined;
      const text = this.#stdout;
      this.#stdout = '';
      this.#output.read(text);
    }
    this.#isRunning = false;
    if (program.exitReason !== undefined) {
      const { stderr } = this.#machine;
      if (NO_THREADS.test(stderr)) throw new ProgramExit(NEEDS_THREADS);
      throw new ProgramExit(`${program.exitReason}; on stderr it said: ${errorLineOf(stderr)}${this.#session.hint}`);
    }
    this.#scheduleWake(program.wakeAt);
  }

  #scheduleWake(wakeAt: number): void {
    if (wakeAt === this.#wakeAt) return;
    this.#wakeAt = wakeAt;
    if (wakeAt === Number.POSITIVE_INFINITY) return;
    this.#after(wakeAt / NS_PER_MS - this.#ctx.monotonic() + ROUNDING_MS, () => {
      if (wakeAt !== this.#wakeAt) return;
      this.#wakeAt = Number.POSITIVE_INFINITY;
      this.#runProgram();
    });
  }

  #onMessage(message: MaelstromMessage, bytes: number): void {
    const second = Math.floor(this.#run.env.now() / SECOND_NS);
    if (second !== this.#second) this.#messages = 0;
    this.#second = second;
    if (++this.#messages > MAX_MESSAGES_PER_SECOND) throw new ProgramExit(RATE_LIMIT_ERROR);
    const { directory } = this.#run.shared;
    const { dest, body } = message;
    if (directory.isClient(dest)) {
      this.#session.onClientMessage(body);
      directory.receiverOf(dest)?.receive(message, bytes);
    } else if (directory.isService(dest)) this.#callService(message, bytes);
    else if (dest === this.#ctx.self) this.#run.env.pass(dest, dest, bytes, () => this.deliver(message));
    else this.#ctx.send(dest, message);
  }

  /** Sends a request to a service, and the response to the node named in the request's `src`. */
  #callService({ src, dest, body }: MaelstromMessage, bytes: number): void {
    const { env, services, nodes: all } = this.#run;
    const { isReading } = this.#session;
    let isHandled = false;
    env.pass(this.#ctx.self, dest, bytes, () => {
      // Services ignore duplicates: a late copy of a write would undo other writes, and no client could be correct.
      if (isHandled) return;
      isHandled = true;
      const response = services.get(dest)?.handle({ request: body, client: src, isReading });
      const message = { src: dest, dest: src, body: { ...response, in_reply_to: body.msg_id } };
      env.pass(dest, src, stringifyExact(message.body).length, () => all.get(src)?.deliver(message));
    });
  }
}

/** Returns the node's disk. It survives a kill; a restart without state is a new life and gets an empty disk. */
function diskOf({ disks }: SimNodeRun, { self, life }: NodeContext): MemoryDisk {
  const existing = disks.get(self);
  if (existing?.life === life) return existing.disk;
  const disk = new MemoryDisk();
  disks.set(self, { life, disk });
  return disk;
}

/** Returns a protocol that runs the program in each member. */
export function createSimNode(start: StartProgram): ProgramProtocol {
  const protocol: AnyProtocol = {
    ...nodes,
    byzantineBehaviours: NODE_BYZANTINE_BEHAVIOURS,
    init: () => undefined,
    handle: (node: SimNode, event) => node.handle(event),
    view: (node: SimNode) => node.view,
    decode: (raw) => raw,
    kindOf: ({ body }: MaelstromMessage) => kindOfMessage(body),
  };
  return {
    ...protocol,
    inRun(env) {
      const shared = createSharedContext(env.plan);
      const services = createServices(split(env.plan.seed, 'services'));
      const run: SimNodeRun = { env, shared, start, services, nodes: new Map(), disks: new Map(), running: undefined };
      return { ...protocol, drive: (next) => drive(run, next), init: (ctx: NodeContext) => new SimNode(run, ctx) };
    },
  };
}
