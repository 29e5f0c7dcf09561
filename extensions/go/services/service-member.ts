/**
 * A member of a protocol that is a Go service. It relays between the simulator and the glue in the program
 * (go/hearsay).
 */

import { foreignNamesOf } from '../../../domain/model/plans/foreign-members.ts';
import type { Inspection } from '../../../domain/model/plans/idle.ts';
import type { Member, MemberCommand } from '../../../domain/model/system.ts';
import { hasCalls } from '../../../domain/model/systems/api.ts';
import { commandOf } from '../../../harness/adapters/member-command.ts';
import { ProgramExit } from '../../../harness/clusters/sim/program-environment.ts';
import type { Context, Data, Observation, Outcome, ProtocolEvent } from '../../../impl/protocol.ts';
import type { StartProgram } from '../../sandbox/program.ts';
import { withoutForeign } from '../libraries/foreign-entries.ts';
import { MAX_START_DELAY_MS } from '../libraries/library-member.ts';
import { checkObservation } from './check-observation.ts';
import type { FirstStarts } from './first-starts.ts';
import { ServiceProcess } from './service-process.ts';
import type { ServiceRun } from './service-run.ts';

/** One version of a service. */
export interface ServiceBuild {
  readonly name: string;
  readonly start: StartProgram;
  command(member: Member): MemberCommand;
  /** The service declares a retention time, so its glue must report the entries that it removes. */
  readonly forgetsMembers: boolean;
}

type GlueMessage =
  | { readonly observe: Observation }
  | { readonly view: Data }
  | { readonly reply: number; readonly outcome: Outcome }
  | { readonly canLeave: true }
  | { readonly hasLeft: true };

export class ServiceMember {
  readonly #run: ServiceRun;
  readonly #ctx: Context<unknown>;
  readonly #build: ServiceBuild;
  readonly #firstStarts: FirstStarts | undefined;
  readonly #foreign: readonly string[];
  #process: ServiceProcess | undefined;
  /** Progress of the glue's OnLeave. */
  #leave: 'none' | 'possible' | 'running' | 'done' = 'none';
  #isTerminating = false;
  /** The member was told to leave, and has not been stopped yet. */
  isLeaving = false;
  /** Undefined until the glue reports a view. */
  view: Data | undefined;

  constructor(run: ServiceRun, ctx: Context<unknown>, build: ServiceBuild, firstStarts: FirstStarts | undefined) {
    this.#run = run;
    this.#ctx = ctx;
    this.#build = build;
    this.#firstStarts = firstStarts;
    this.#foreign = foreignNamesOf(run.env.plan);
  }

  handle(event: ProtocolEvent<unknown>): void {
    if (event.type === 'start') this.#start(event.seeds, event.restored !== undefined);
    else if (event.type === 'timer') this.#onTimer(event.timer);
    else if (event.type === 'operation')
      this.#process?.tell({ operation: { id: event.id, f: event.f, value: event.value } });
    else if (event.type === 'leave') {
      this.isLeaving = true;
      this.#beginLeave();
    }
  }

  /** Sends SIGTERM, after the glue's OnLeave if the member leaves. */
  terminate(leaves: boolean): void {
    this.#isTerminating = true;
    this.isLeaving = false;
    if (leaves) this.#beginLeave();
    if (this.#leave !== 'running') this.#process?.signal('SIGTERM');
  }

  inspect(inspection: Inspection): void {
    this.#process?.inspect(inspection);
  }

  dispose(): void {
    this.#process?.dispose();
  }

  #onTimer(timer: Data): void {
    try {
      this.#process?.onTimer(timer);
    } catch (error) {
      if (error instanceof ProgramExit) this.#firstStarts?.exited(this.#ctx.self, error.message);
      throw error;
    }
  }

  #beginLeave(): void {
    if (this.#leave !== 'possible') return;
    this.#leave = 'running';
    this.#process?.tell({ leave: true });
  }

  get #isForeign(): boolean {
    return this.#foreign.includes(this.#ctx.self);
  }

  #start(seeds: readonly string[], isBack: boolean): void {
    const { env, network, addressBook } = this.#run;
    const { self: name, life, roster, settings, random } = this.#ctx;
    const located = (member: string) => ({ name: member, address: network.addressOf(member) });
    const own = { ...located(name), place: roster.indexOf(name), settings, isBack };
    const identity = { ...own, ...(this.#isForeign && { isForeign: true as const }) };
    const others = roster.filter((other) => other !== name && !env.discovery.absent.includes(other)).map(located);
    const command = commandOf(this.#build, { ...identity, others, seeds: seeds.map(located) }, 'protocol');
    const api = { options: env.plan.channels[0]?.options, ...(hasCalls(env.plan) && { hasCalls: true }) };
    const tracksRetention = this.#build.forgetsMembers || undefined;
    const forGlue = { ...identity, ...api, life, members: roster, seeds, tracksRetention };
    this.#ctx.emit({ kind: 'status', subject: name, subjectLife: life, status: 'alive', incarnation: 0 });
    addressBook.record(name);
    this.#process = new ServiceProcess(this.#run, this.#ctx, {
      name: this.#build.name,
      start: this.#build.start,
      extend: (start) => addressBook.offerTo(start),
      command: { ...command, environment: { ...command.environment, HEARSAY_MEMBER: JSON.stringify(forGlue) } },
      // A foreign member starts at once, because each message that arrives counts as evidence.
      delayMs: this.#isForeign ? 0 : random.next() * MAX_START_DELAY_MS,
      onMessage: (message) => this.#onMessage(message as GlueMessage),
    });
  }

  #onMessage(message: GlueMessage): void {
    if ('observe' in message || 'reply' in message) this.#firstStarts?.worked();
    if ('observe' in message) this.#observe(message.observe);
    else if ('view' in message) this.view = withoutForeign(message.view, this.#foreign);
    else if ('reply' in message) {
      const { reply, outcome } = message;
      const value = outcome.type === 'ok' ? { value: withoutForeign(outcome.value ?? null, this.#foreign) } : {};
      this.#ctx.reply(reply, { ...outcome, ...value });
    } else if ('canLeave' in message) {
      this.#leave = 'possible';
      if (this.isLeaving) this.#beginLeave();
    } else {
      this.#leave = 'done';
      if (this.#isTerminating) this.#process?.signal('SIGTERM');
    }
  }

  #observe(observation: Observation): void {
    checkObservation(observation);
    this.#ctx.emit(observation);
    if (observation.kind !== 'status' || this.#isForeign || this.#foreign.includes(observation.subject)) return;
    const { subject, subjectLife, status } = observation;
    this.#ctx.announce(subject, subjectLife, status === 'alive' || status === 'suspect');
  }
}
