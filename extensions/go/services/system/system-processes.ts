/**
 * The processes of a simulated system, as the protocol that the simulator runs. They report nothing: the driver
 * observes them.
 */

import type { MemberCommand } from '../../../../domain/model/system.ts';
import { gracefulStopOf, type SystemWith, startupOf } from '../../../../domain/model/systems/system-capabilities.ts';
import type { OpaqueMessage } from '../../../../harness/clusters/sim/opaque-message.ts';
import type {
  ProgramProtocol,
  ProgramRunContext,
  RunProtocol,
} from '../../../../harness/clusters/sim/program-environment.ts';
import type { AnyDeclaration, AnyProtocol, Context, ProtocolEvent } from '../../../../impl/protocol.ts';
import type { Version } from '../../../../nemesis/contract/nemesis.ts';
import { invariant } from '../../../../util/errors.ts';
import { drive } from '../../../maelstrom/drive.ts';
import type { StartProgram } from '../../../sandbox/program.ts';
import { FIRST_MEMBER_IP } from '../network/sim-network.ts';
import { ServiceProcess } from '../service-process.ts';
import { ServiceRun } from '../service-run.ts';

export type Programs = Readonly<Record<Version, StartProgram>>;

/**
 * The time that loading and initializing a Go program takes, during which no virtual time passes. Its spread keeps
 * timers out of step.
 */
const [MIN_START_MS, MAX_START_MS] = [20, 120];

interface MemberSlot {
  readonly command: MemberCommand;
  readonly version: Version;
  process?: ServiceProcess;
  isLeaving?: true;
}

export class SystemProcesses {
  readonly protocol: ProgramProtocol;
  readonly #system: SystemWith<'lifecycle'>;
  readonly #programs: Programs;
  /** The latest boot of each member. */
  readonly #slots = new Map<string, MemberSlot>();
  #run: ServiceRun | undefined;

  constructor(system: AnyDeclaration & SystemWith<'lifecycle'>, programs: Programs) {
    this.#system = system;
    this.#programs = programs;
    const { name, summary, source, role, settings, converges, bounds } = system;
    const protocol: AnyProtocol = {
      name,
      summary,
      source,
      role,
      settings,
      converges,
      bounds,
      workloads: [],
      claims: [],
      hasAddresses: true,
      init: () => undefined,
      handle(process: ServiceProcess, event: ProtocolEvent<unknown>) {
        if (event.type === 'timer') process.onTimer(event.timer);
      },
      view: () => null,
      decode: (raw: unknown) => raw,
      kindOf: ({ kind }: OpaqueMessage) => kind,
    };
    this.protocol = { ...protocol, inRun: (env) => this.#inRun(protocol, env) };
  }

  /** Exists once a simulator has been created with `protocol`. */
  get run(): ServiceRun {
    invariant(this.#run !== undefined, 'the protocol is in no simulator');
    return this.#run;
  }

  /** Sets what the member's next process runs. */
  prepare(member: string, command: MemberCommand, version: Version): void {
    this.#slots.set(member, { command, version });
  }

  /** When the member is stopped, it then gets its `leaveSignal` and the time to exit by itself. */
  markLeaving(member: string): void {
    const slot = this.#slots.get(member);
    if (slot !== undefined) slot.isLeaving = true;
  }

  /** Returns the end of what the member's latest process has logged. */
  outputOf(member: string): string {
    return this.#processOf(member)?.output ?? '';
  }

  /** Frees the processes that still run. */
  dispose(): void {
    for (const { process } of this.#slots.values()) process?.dispose();
  }

  #processOf(member: string): ServiceProcess | undefined {
    return this.#slots.get(member)?.process;
  }

  #inRun(protocol: AnyProtocol, env: ProgramRunContext): RunProtocol {
    const { name } = this.#system;
    const { startMs } = startupOf(this.#system);
    const { stopSignal = 'SIGTERM', leaveSignal, leaveMs } = gracefulStopOf(this.#system);
    const run = new ServiceRun(env);
    this.#run = run;
    return {
      ...protocol,
      firstIp: FIRST_MEMBER_IP,
      init: (ctx: Context<unknown>) => {
        const slot = this.#slots.get(ctx.self) as MemberSlot;
        const delayMs = startMs + MIN_START_MS + ctx.random.next() * (MAX_START_MS - MIN_START_MS);
        const start = this.#programs[slot.version];
        slot.process = new ServiceProcess(run, ctx, { name, start, command: slot.command, delayMs });
        return slot.process;
      },
      drive: (step) => drive(run, step),
      onHostFailure: (member) => run.losePower(member),
      onFaults: (active) => run.callFaults.setFaults(active),
      onExit: (member) => this.#processOf(member)?.dispose(),
      inspect: (member, inspection) => this.#processOf(member)?.inspect(inspection),
      terminate: (member) => this.#processOf(member)?.signal(stopSignal),
      stop: (member) => {
        if (this.#slots.get(member)?.isLeaving !== true) return undefined;
        if (leaveSignal !== undefined) this.#processOf(member)?.signal(leaveSignal);
        return leaveMs;
      },
    };
  }
}
