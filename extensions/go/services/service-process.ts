/**
 * One process of a Go service in the simulator: its command, files, descriptors and signals. It runs only in its
 * member's timer events.
 */

import { readFileSync } from 'node:fs';
import type { Inspection } from '../../../domain/model/plans/idle.ts';
import { resolvConf } from '../../../domain/model/plans/resolv-conf.ts';
import { formatExitReason, parseExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { MemberCommand } from '../../../domain/model/system.ts';
import { errorLineOf } from '../../../harness/clusters/common/member-process.ts';
import { ProgramCrash, ProgramExit } from '../../../harness/clusters/sim/program-environment.ts';
import type { Context, Data } from '../../../impl/protocol.ts';
import { parseExact, withPlainNumbers } from '../../../util/exact-json.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { createMachine, type MemberMachine, ROUNDING_MS } from '../../maelstrom/drive.ts';
import type { DiskFile, DiskHost, MemoryDisk } from '../../sandbox/memory-disk.ts';
import type { ProcessInterface, SandboxedProgram, StartProgram } from '../../sandbox/program.ts';
import { Descriptors } from './descriptors.ts';
import { cgoStubRefusal, childProcessRefusal, type SpawnAttempt } from './exit-refusals.ts';
import { FailedCalls } from './failed-calls.ts';
import { heapEnvironment } from './heap-size.ts';
import { Inspector } from './inspector.ts';
import { NAME_SERVER } from './network/sim-network.ts';
import { Preemptor } from './preemption/preemptor.ts';
import { stacksOf } from './preemption/stacks.ts';
import type { ServiceRun } from './service-run.ts';
import { socketCalls } from './socket-calls.ts';

const STDERR = 2;
const WORKING_DIRECTORY = '/srv';
const DIRECTORIES = [WORKING_DIRECTORY, '/run', '/var/lib', '/var/log', '/var/run', '/var/tmp'];
/** Timer data. The timer of a sleeping program has its deadline instead. */
const [START, WAKE] = ['start', 'wake'];

const SIGNALS = { SIGHUP: 1, SIGINT: 2, SIGQUIT: 3, SIGABRT: 6, SIGKILL: 9, SIGTERM: 15 } as const;
export type SignalName = keyof typeof SIGNALS;
/** The actions of `signal_action`. */
const [DEFAULT_ACTION, HANDLED] = [0, 1];

/** After a panic or a fatal error, Go prints stacks and exits with 2. */
const isPanic = (reason: string, log: string): boolean =>
  reason === 'exit code 2' && /^goroutine \d+ .*\]:$/m.test(log);

/** The panic with which glue gives up on an error that the library has returned. */
const GLUE_GAVE_UP = /\[running\]:\nhearsay\.example\/hearsay\.Check\(/;

export interface ProcessOptions {
  /** The program's own name, its first argument. */
  readonly name: string;
  readonly start: StartProgram;
  /** Adds system calls to it. */
  readonly extend?: (start: StartProgram) => StartProgram;
  readonly command: MemberCommand;
  /** The time until the program's first instruction. */
  readonly delayMs: number;
  /** Receives what the program's glue reports (go/hearsay). */
  onMessage?(message: unknown): void;
}

export class ServiceProcess {
  readonly #run: ServiceRun;
  readonly #ctx: Context<unknown>;
  readonly #options: ProcessOptions;
  readonly #descriptors = new Descriptors(() => this.#wake());
  readonly #preemptor: Preemptor;
  readonly #failedCalls = new FailedCalls(() => this.#ctx.monotonic());
  readonly #inspector = new Inspector((depth) => this.#descriptors.count(depth, this.#run.network.client.ip()));
  readonly #signalActions = new Map<number, number>();
  /** Created after the start delay: in a restart storm most processes are killed before that. */
  #running: { readonly program: SandboxedProgram; readonly machine: MemberMachine } | undefined;
  #fatalSignal: string | undefined;
  #isAwake = false;
  #wakeAt = Number.POSITIVE_INFINITY;
  #lastSpawn: SpawnAttempt | undefined;
  #isStopping = false;

  /** Call in a step of the member, and pass it all timer events from then on. */
  constructor(run: ServiceRun, ctx: Context<unknown>, options: ProcessOptions) {
    this.#run = run;
    this.#ctx = ctx;
    this.#options = options;
    this.#preemptor = new Preemptor(run, ctx, stacksOf(options.start), () => this.#descriptors.hasSockets);
    run.names.seeds.launched(ctx.self);
    ctx.setTimer(options.delayMs, START);
  }

  /** The end of what the program has logged. */
  get output(): string {
    return this.#running?.machine.stderr ?? '';
  }

  /** Sends a message to the program's glue. */
  tell(message: object): void {
    this.#descriptors.control.push(Buffer.from(`${JSON.stringify(message)}\n`));
  }

  inspect(inspection: Inspection): void {
    this.#inspector.request(inspection);
    this.#wake();
  }

  /** A paused process gets the signal when it resumes. */
  signal(name: SignalName): void {
    this.#isStopping ||= name !== 'SIGHUP';
    this.#raise(SIGNALS[name]);
    this.#wake();
  }

  /** Call when the process has ended, for whatever reason. */
  dispose(): void {
    this.#descriptors.closeAll();
    this.#running?.program.dispose?.();
  }

  /**
   * Runs the program until it blocks. Throws ProgramExit if it has ended, or a UserError if it cannot run in the
   * simulator.
   */
  onTimer(timer: Data): void {
    if (timer === WAKE) this.#isAwake = false;
    else if (timer === this.#wakeAt) this.#wakeAt = Number.POSITIVE_INFINITY;
    this.#throwIfSignalled();
    if (timer === START) this.#running = this.#start();
    if (this.#running === undefined) return;
    const { program, machine } = this.#running;
    while (program.isDue || this.#inspector.takeWake()) {
      this.#run.running = this.#ctx.self;
      program.run();
      this.#run.running = undefined;
      this.#inspector.deliver();
      for (const line of this.#descriptors.control.takeLines()) this.#options.onMessage?.(parseGlueMessage(line));
      this.#throwIfSignalled();
    }
    if (program.exitReason !== undefined) throw this.#exitError(program.exitReason, machine.stderr);
    this.#throwIfDeadlocked(machine);
    // An earlier timer that is still pending sets the next one.
    if (program.wakeAt >= this.#wakeAt) return;
    this.#wakeAt = program.wakeAt;
    this.#ctx.setTimer(Math.max(0, this.#wakeAt / NS_PER_MS - this.#ctx.monotonic()) + ROUNDING_MS, this.#wakeAt);
  }

  #throwIfDeadlocked(machine: MemberMachine): void {
    const deadlock = this.#preemptor.findDeadlock();
    if (deadlock === undefined) return;
    machine.write(STDERR, Buffer.from(deadlock.stacks));
    throw new ProgramCrash(deadlock.reason);
  }

  #exitError(reason: string, log: string): Error {
    // Go's errors name the platform, as in "not implemented on wasip1".
    const line = errorLineOf(log).replace(/\bwasip1(\/wasm)?\b/g, 'the simulator');
    const exit = new ProgramExit(`${reason}; its log says: ${line}`);
    if (parseExitReason(reason).cause === 'busy-loop') return new ProgramCrash(exit.message);
    const isDeliberate = reason.startsWith('exit code ') && (!isPanic(reason, log) || GLUE_GAVE_UP.test(log));
    if (isDeliberate && this.#failedCalls.hasRecentDiskError)
      return new ProgramExit(formatExitReason({ cause: 'disk', detail: exit.message }));
    if (this.#isStopping) return isPanic(reason, log) ? new ProgramCrash(exit.message) : exit;
    return cgoStubRefusal(line) ?? childProcessRefusal(this.#lastSpawn, this.#ctx.monotonic(), line) ?? exit;
  }

  #wake(): void {
    if (this.#isAwake) return;
    this.#isAwake = true;
    this.#ctx.setTimer(0, WAKE);
  }

  /** As in any Go program, a signal without a handler is ignored unless it is one of SIGNALS. */
  #raise(signal: number): void {
    const action = signal === SIGNALS.SIGKILL ? DEFAULT_ACTION : (this.#signalActions.get(signal) ?? DEFAULT_ACTION);
    if (action === HANDLED) this.#descriptors.signals.push(Uint8Array.of(signal));
    else if (action === DEFAULT_ACTION)
      this.#fatalSignal ??= Object.entries(SIGNALS).find(([, number]) => number === signal)?.[0];
  }

  #throwIfSignalled(): void {
    if (this.#fatalSignal !== undefined) throw new ProgramExit(this.#fatalSignal);
  }

  #start(): { program: SandboxedProgram; machine: MemberMachine } {
    const { self, life } = this.#ctx;
    const { disk, cache } = this.#run.storageOf(self, life);
    const wallNs = (): number => this.#run.env.wallMs(self) * NS_PER_MS;
    // No fault affects the installation.
    disk.host = undefined;
    this.#writeFiles(disk);
    disk.host = { cache, wallNs, errorOf: this.#diskError };
    const machine: MemberMachine = createMachine(this.#run, this.#ctx, disk, (bytes) => machine.write(STDERR, bytes));
    Object.assign(machine, { process: this.#interface(), wallNs });
    const { start, extend } = this.#options;
    return { program: (extend?.(start) ?? start)(machine), machine };
  }

  readonly #diskError: DiskHost['errorOf'] = (call, needsSpace) => {
    const error = this.#run.callFaults.diskError(this.#ctx.self, call, needsSpace);
    if (error !== undefined) this.#failedCalls.addDiskError(call, error);
    return error;
  };

  #writeFiles(disk: MemoryDisk): void {
    const { self } = this.#ctx;
    const { files = {}, copies = {} } = this.#options.command;
    const write = (path: string, content: string | Uint8Array): void => {
      const file = disk.open(path, { creates: true, truncates: true }) as DiskFile;
      disk.write(file, 0, Buffer.from(content));
      file.modifiedNs ||= this.#ctx.now() * NS_PER_MS;
    };
    for (const directory of DIRECTORIES) disk.makeDirectories(directory);
    if (disk.find('/dev/null') === undefined) disk.makeFile('/dev/null', { type: 'null' });
    write(`/usr/local/bin/${this.#options.name}`, '');
    write('/etc/hosts', `127.0.0.1 localhost\n${this.#run.network.addressOf(self)} ${self}\n`);
    write('/etc/resolv.conf', resolvConf(NAME_SERVER, this.#run.env.plan));
    for (const [name, content] of Object.entries(files)) write(`${WORKING_DIRECTORY}/${name}`, content);
    for (const [name, path] of Object.entries(copies)) write(`${WORKING_DIRECTORY}/${name}`, readFileSync(path));
  }

  #interface(): ProcessInterface {
    const { name, command } = this.#options;
    const descriptors = this.#descriptors;
    const host = this.#run.network.hostOf(this.#ctx.self);
    const own = { HOME: WORKING_DIRECTORY, PWD: WORKING_DIRECTORY, USER: 'hearsay', HOSTNAME: this.#ctx.self };
    // A program that links pprof would otherwise have samples from before its idle level in the heap profile.
    const profiling = this.#run.env.plan.idle?.baseline?.isQuiet && { GODEBUG: 'memprofilerate=0' };
    const environment = {
      ...own,
      ...profiling,
      ...heapEnvironment(this.#run.env.plan.members.length),
      ...command.environment,
    };
    return {
      args: [name, ...command.args.map(String)],
      environment: Object.entries(environment).map(([key, value]) => `${key}=${value}`),
      isReady: (fd, isWrite) => (isWrite ? descriptors.get(fd)?.isWritable : descriptors.get(fd)?.isReadable) ?? true,
      calls: (memory, wasi) => ({
        ...this.#preemptor.calls(memory),
        ...socketCalls(host, descriptors, memory, wasi, {
          errorOf: (call, peerIp) => this.#run.callFaults.socketError(this.#ctx.self, call, peerIp),
          failed: this.#failedCalls,
        }),
        ...this.#inspector.calls(memory, wasi),
        signal_action: (signal: number, action: number) => void this.#signalActions.set(signal, action),
        signal_raise: (signal: number) => void this.#raise(signal),
        process_spawn: (at: number, length: number, stackAt: number, stackLength: number) => {
          const [program, stack] = [memory.text(at, length), memory.text(stackAt, stackLength)];
          this.#lastSpawn = { program, stack, atMs: this.#ctx.monotonic() };
          return undefined;
        },
      }),
    };
  }
}

/**
 * In views and replies, integers beyond 53 bits become strings of digits. Rounding them would hide differences between
 * members.
 */
function parseGlueMessage(line: string): object {
  const message = JSON.parse(line) as object;
  const mayBeRounded = ('view' in message || 'reply' in message) && /[:,[]-?\d{16}/.test(line);
  return mayBeRounded ? withPlainNumbers(parseExact(line) as object, String) : message;
}
