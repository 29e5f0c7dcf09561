/** What the rules of a single step get, and what they decide for the plan. */
import type { Selection, WaitStep } from '../../../domain/model/plans/steps.ts';
import type { Phase } from '../../../domain/model/plans/upgrade-phases.ts';
import type { ClusterState } from './cluster-state.ts';
import type { FaultDrafts } from './fault-drafts.ts';
import { isFault, leavesOf, type RequestedStep } from './requested-steps.ts';

export interface StepContext {
  readonly drafts: FaultDrafts;
  /** All steps of the scenario that are no combination of others. */
  readonly leaves: readonly RequestedStep[];
  /** The other branches of each `together` around the step. They can change the cluster at any time. */
  readonly beside: readonly RequestedStep[];
}

/** The faults without a duration that a step ends for its own members. */
export interface Release {
  /** The positions of their steps. */
  readonly steps: readonly string[];
  /** Those of them that may go on for other victims. */
  readonly partial: readonly string[];
  readonly ids: readonly string[];
}

export interface Outcome {
  readonly state: ClusterState;
  readonly select?: Selection | undefined;
  readonly phase?: Phase | undefined;
  readonly release?: Release | undefined;
  readonly wait?: Omit<WaitStep, 'step' | 'text'>;
}

/** Whether another branch may end a fault, or add a member, while the step waits. */
export const mayChangeBeside = ({ beside }: StepContext): boolean =>
  beside
    .flatMap(leavesOf)
    .some(
      (one) => one.type === 'heal' || (isFault(one) && (one.bringsBack || one.fault?.nemesis.deployment !== undefined)),
    );
