import type { OperatorStep } from '../../../impl/protocol.ts';
import type { Declared } from './core.ts';
import type { Member } from './member.ts';

/** The roles that faults can target, and what operators can do to a running cluster. */
export interface AdministrationCapability<Settings> extends Declared<Settings, 'memberRoles'> {
  /** Administrative actions by name. Plans refer to them in the fault `operator`, and a search samples from them. */
  readonly operatorSteps?: { readonly [step: string]: SystemStep<Settings> };
}

/**
 * An administrative action that operators perform on a running cluster. In an upgrade, the adapter of the target's
 * version runs the step, or else the one that has it.
 */
export interface SystemStep<Settings = unknown> extends OperatorStep {
  /** It may lose data or change the cluster permanently, so `--attach` refuses it. */
  readonly isIrreversible?: true | undefined;
  /**
   * Performs the step on `member`; it or any other member may be down. Resolve only once the step has taken effect:
   * many systems acknowledge before they act, so poll for the result. Reject if the system refuses the step or it times
   * out. If the error is the system's own response, set `isRejection: true` on it: a planned repeat then counts as
   * delivered.
   */
  run(member: Member<Settings>, context: StepContext): Promise<void>;
}

export interface StepContext {
  /**
   * Runs one of the step's commands; `send` should resolve once the command has taken effect. In a step that the plan
   * aborts after N commands, it rejects from then on, without calling `send`. A step that does not use it cannot be
   * aborted.
   */
  command<T>(send: () => Promise<T>): Promise<T>;
  /** The plan repeats or races an attempt that has already begun, so the step's work may be partly or fully done. */
  readonly isRepeat: boolean;
}
