/**
 * Runs a plan's operator steps on protocols and libraries, as operations. A real system's steps are run by its driver.
 */

import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import { declarationOf, isSystem } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import {
  completedStep,
  isOperatorFault,
  type StepOutcome,
  StepScheduler,
} from '../../domain/model/plans/operator-steps.ts';
import type { MemberStatus, Observation, OperatorStep } from '../../impl/protocol.ts';
import type { OperatorFault } from '../../nemesis/operator.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import type { AdminOperations } from './admin-operations.ts';

/** What the director provides for its own operations. */
export interface AdminContext {
  readonly plan: Plan;
  readonly protocols: Declarations;
  readonly operations: AdminOperations;
  /** Whether the member is up and not paused. */
  isRunning(member: string): boolean;
  record(member: string, channel: string, observation: Observation): void;
}

type ChannelStep = OperatorStep & { readonly channel: string };

export class ProtocolSteps {
  readonly #context: AdminContext;
  readonly #steps = new Map<string, ChannelStep>();
  readonly #scheduler: StepScheduler;
  /** The members that steps target. */
  readonly #subjects: ReadonlySet<string>;
  /**
   * By channel, observer and subject: the statuses reported since the observer last received a step, and the one before
   * them.
   */
  readonly #statuses = new Map<string, MemberStatus[]>();

  constructor(context: AdminContext) {
    this.#context = context;
    const { plan, protocols, record } = context;
    const faults = plan.faults.filter(isOperatorFault);
    this.#subjects = new Set(faults.flatMap(({ targets }) => targets));
    for (const channel of plan.channels) {
      const protocol = declarationOf(channel, protocols.values());
      if (protocol === undefined || isSystem(protocol)) continue;
      for (const [name, step] of Object.entries(protocol.operatorSteps ?? {}))
        this.#steps.set(name, { ...step, channel: channel.name });
    }
    const channelOf = (fault: string): string =>
      this.#steps.get(faults.find(({ id }) => id === fault)?.step ?? '')?.channel ?? '';
    this.#scheduler = new StepScheduler(
      (fault, subject, _, done) => this.#attempt(fault, subject, done),
      (result) => {
        const reporter = plan.members.find(({ name }) => context.isRunning(name))?.name ?? result.subject;
        record(reporter, channelOf(result.fault), { kind: 'operator', ...result });
      },
    );
  }

  start(faults: readonly PlannedFault[]): void {
    if (this.#steps.size > 0) this.#scheduler.add(faults);
  }

  observe(member: string, channel: string, observation: Observation): void {
    if (this.#subjects.size === 0 || observation.kind !== 'status' || !this.#subjects.has(observation.subject)) return;
    const key = `${channel} ${member} ${observation.subject}`;
    this.#statuses.set(key, [...(this.#statuses.get(key) ?? []), observation.status]);
  }

  #attempt({ step: name, abortAfter }: OperatorFault, subject: string, done: (outcome: StepOutcome) => void): void {
    const { plan, isRunning, operations } = this.#context;
    const { channel, sentTo, marks } = this.#steps.get(name) as ChannelStep;
    const peers = plan.members.map((member) => member.name).filter((peer) => peer !== subject && isRunning(peer));
    const receivers = sentTo === undefined ? [subject] : sentTo === 'peer' ? peers.slice(0, 1) : peers;
    const sendFrom = (commands: number): void => {
      const receiver = receivers[commands];
      if (receiver === undefined)
        done(commands === 0 ? { refused: 'no other member was running' } : completedStep(commands, abortAfter));
      else if (commands === abortAfter) done({ aborted: true });
      else if (!isRunning(receiver)) done({ refused: `${receiver} was not running` });
      else send(receiver, () => sendFrom(commands + 1));
    };
    const send = (receiver: string, next: () => void): void => {
      const key = `${channel} ${receiver} ${subject}`;
      this.#statuses.set(key, this.#statuses.get(key)?.slice(-1) ?? []);
      operations.send(receiver, channel, name, { member: subject }, (outcome) => {
        if (outcome.type === 'fail') done({ refused: outcome.error, response: 'rejected' });
        else if (outcome.type === 'info') done({ refused: outcome.error });
        else if (marks === undefined || this.#statuses.get(key)?.includes(marks) === true) next();
        else done({ refused: `accepted, but ${receiver} did not mark ${subject} ${marks}`, response: 'accepted' });
      });
    };
    sendFrom(0);
  }
}
