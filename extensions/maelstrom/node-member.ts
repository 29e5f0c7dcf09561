/** A member that runs a Maelstrom program as an OS process, and counts its messages. */

import { digestOf } from '../../domain/model/canonical-json.ts';
import type { TrafficLine } from '../../domain/model/history.ts';
import type { ControllerCommand } from '../../harness/clusters/common/control.ts';
import type { Launch, MemberEvents, MemberHandle } from '../../harness/clusters/common/deployment.ts';
import { errorLineOfLog, MemberProcess } from '../../harness/clusters/common/member-process.ts';
import { RunQueueMonitor } from '../../harness/clusters/common/run-queue-monitor.ts';
import { ReceiverCounts } from '../../harness/shaping/receiver-counts.ts';
import type { RealClock } from './clock.ts';
import { nodes } from './declaration.ts';
import type { Receiver } from './directory.ts';
import { kindOfMessage, type MaelstromMessage, writeMessage } from './messages.ts';
import type { NodeRead } from './node-workload.ts';
import { MAX_MESSAGES_PER_SECOND, RATE_LIMIT_ERROR, StdoutParser } from './output.ts';
import type { Router } from './router.ts';
import { Session } from './session.ts';
import type { SharedNodeContext } from './shared-context.ts';

/** The shared context of nodes that run as real processes. */
export interface NodeProcessContext extends SharedNodeContext {
  readonly clock: RealClock;
  readonly router: Router;
  /** The shell command that starts a node. */
  readonly command: string;
  /** The directory of the cgroup that counts the node's CPU time. */
  readonly cgroup: string | undefined;
}

const TRAFFIC_EVERY_NS = 1e9;

type PollCommand = Extract<ControllerCommand, { type: 'poll' }>;
type KindTraffic = [messages: number, bytes: number];

export class NodeMember implements MemberHandle, Receiver {
  readonly ended: Promise<void>;
  readonly #shared: NodeProcessContext;
  readonly #launch: Launch;
  readonly #events: MemberEvents;
  readonly #process: MemberProcess;
  readonly #output: StdoutParser;
  readonly #session: Session;
  readonly #cpuWait: RunQueueMonitor;
  #hasStarted = false;
  #isClosed = false;
  #sent = new Map<string, KindTraffic>();
  #received = new Map<string, KindTraffic>();
  readonly #receivers = new ReceiverCounts();
  #since = 0;
  /** Messages sent since the last tick, for the rate limit. */
  #messages = 0;

  constructor(shared: NodeProcessContext, launch: Launch, log: string, events: MemberEvents, storedLog = log) {
    this.#shared = shared;
    this.#launch = launch;
    this.#events = events;
    const command = { file: 'sh', args: ['-c', shared.command], owns: { cgroup: shared.cgroup } };
    const ended = (exitReason: string): void => {
      this.#end();
      if (exitReason === 'SIGKILL') events.ended(exitReason);
      else {
        const stderr = `${errorLineOfLog(log)} (all of it: ${storedLog})`;
        events.ended(`${exitReason}; on stderr it said: ${stderr}${this.#session.hint}`);
      }
    };
    const { directory, clock } = shared;
    const { member, life } = launch;
    const failed = (reason: string): void => this.#fail(reason);
    const onMessage = (message: MaelstromMessage, bytes: number): void => this.#onMessage(message, bytes);
    this.#output = new StdoutParser({ name: member, directory, onMessage, failed });
    this.#process = new MemberProcess(command, log, { ...events, ended }, (chunk) => this.#output.read(chunk));
    this.ended = this.#process.ended;
    this.#cpuWait = new RunQueueMonitor(this.#process.pid);
    this.#session = new Session({
      shared,
      clock,
      directory,
      member,
      life,
      failed,
      write: (message) => this.#write(message),
      ready: () => events.report({ type: 'ready', port: 0 }),
      reply: (id, outcome) => events.report({ type: 'reply', time: clock.now(), id, outcome }),
      observe: (observation) => events.report({ type: 'observe', time: clock.now(), channel: nodes.name, observation }),
    });
    directory.connect(member, this);
    this.#scheduleTick();
    this.#session.handshake();
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  signal(signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    this.#process.signal(signal);
  }

  isStopped(): Promise<boolean> {
    return this.#process.isStopped();
  }

  send(command: ControllerCommand): void {
    switch (command.type) {
      case 'start':
        this.#shared.clock.start(BigInt(command.originNs));
        this.#hasStarted = true;
        this.#since = this.#shared.clock.now();
        // Discard the scheduling delay accumulated during startup.
        this.#cpuWait.take(0);
        this.#events.report({ type: 'up', time: this.#since });
        this.#session.start();
        break;
      case 'operation':
        this.#session.operate(command.id, command.f, command.value);
        break;
      case 'poll':
        this.#session.poll((view) => this.#reportView(command, view));
        break;
      case 'stop':
        this.#reportTraffic();
        this.signal('SIGKILL');
        break;
      default:
    }
  }

  /** Delivers a message from another node or a service. */
  receive(message: MaelstromMessage, bytes: number): void {
    // Only messages between members count as traffic; responses from services do not.
    if (this.#shared.directory.isNode(message.src)) countMessage(this.#received, message, bytes);
    this.#write(message);
  }

  #write(message: MaelstromMessage): void {
    this.#process.write(writeMessage(this.#shared.directory.newMessage(), message));
  }

  #onMessage(message: MaelstromMessage, bytes: number): void {
    const { router, directory } = this.#shared;
    if (++this.#messages > MAX_MESSAGES_PER_SECOND) {
      this.#fail(RATE_LIMIT_ERROR);
      return;
    }
    if (router.uplinkFor(this.#launch.member, message)?.drops(bytes, 'udp', this.#shared.clock.now())) return;
    if (directory.isClient(message.dest)) this.#session.onClientMessage(message.body);
    else countMessage(this.#sent, message, bytes);
    router.route(message, bytes, {
      name: this.#launch.member,
      isReading: this.#session.isReading,
      receivers: this.#receivers,
    });
  }

  #fail(reason: string): void {
    if (this.#isClosed) return;
    this.#events.report({ type: 'failed', reason });
    this.#end();
    this.signal('SIGKILL');
  }

  #end(): void {
    if (this.#isClosed) return;
    this.#reportTraffic();
    this.#isClosed = true;
    this.#shared.directory.connect(this.#launch.member, undefined);
    this.#output.close();
    this.#session.close();
  }

  #reportView({ round, full }: PollCommand, view: NodeRead | Record<string, never>): void {
    const time = this.#shared.clock.now();
    const digest = digestOf(view);
    this.#events.report({ type: 'view', time, round, channel: nodes.name, digest, ...(full ? { view } : {}) });
  }

  // --- traffic
  // --------------------------------------------------------------------------------------------------------

  #scheduleTick(): void {
    const { clock } = this.#shared;
    clock.at(clock.now() + TRAFFIC_EVERY_NS, () => {
      if (this.#isClosed) return;
      this.#messages = 0;
      this.#reportTraffic();
      this.#scheduleTick();
    });
  }

  #reportTraffic(): void {
    if (!this.#hasStarted || this.#isClosed) return;
    const time = this.#shared.clock.now();
    const { member, life } = this.#launch;
    const counts = (kinds: Map<string, KindTraffic>) =>
      Object.fromEntries([...kinds].map(([kind, total]) => [`${nodes.name}.${kind}`, total]));
    const monotonicMs = (time - this.#since) / 1e6;
    const line: TrafficLine = {
      type: 'traffic',
      time,
      member,
      life,
      since: this.#since,
      dropped: {},
      wallAheadMs: 0,
      sent: counts(this.#sent),
      received: counts(this.#received),
      sentTo: this.#receivers.take(),
      monotonicMs,
      lateMs: this.#cpuWait.take(monotonicMs),
    };
    this.#events.report({ type: 'traffic', line: this.#shared.router.uplinks.get(member)?.addTo(line) ?? line });
    this.#sent = new Map();
    this.#received = new Map();
    this.#since = time;
  }
}

/** Further message kinds beyond this many are counted as `other`. */
const MAX_KINDS = 30;

function countMessage(kinds: Map<string, KindTraffic>, { body }: MaelstromMessage, bytes: number): void {
  const messageKind = kindOfMessage(body);
  const kind = kinds.has(messageKind) || kinds.size < MAX_KINDS ? messageKind : 'other';
  const [messages, total] = kinds.get(kind) ?? [0, 0];
  kinds.set(kind, [messages + 1, total + bytes]);
}
