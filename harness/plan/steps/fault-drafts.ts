/** Has the nemeses plan the faults of a step, among the members of that moment. */

import { promisesConvergence } from '../../../domain/facts/recovery/guarantees.ts';
import type { PlannedChannel, PlannedMember } from '../../../domain/model/plan.ts';
import { nemesisFor, systemAmong } from '../../../domain/model/support/subject-support.ts';
import type { AnyDeclaration, Random } from '../../../impl/protocol.ts';
import { faultId, originField } from '../../../nemesis/arguments.ts';
import type { TimeWindow } from '../../../nemesis/contract/nemesis.ts';
import { PLAN_LIMITS } from '../../../nemesis/contract/plan-limits.ts';
import { refuseIfAny } from '../../../nemesis/contract/refusal.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import { lacksLeave, sharedContext, unplannable } from '../nemesis-context.ts';
import { groupsAfter } from '../plan-groups.ts';
import { regionsFor } from '../plan-network.ts';
import type { PlanRequest } from '../plan-request.ts';
import { type ClusterState, presentIn } from './cluster-state.ts';
import type { RequestedInjection } from './requested-steps.ts';
import { aimable, type KnownNames } from './selectors.ts';

export interface StepSubject {
  readonly protocols: readonly AnyDeclaration[];
  readonly channels: readonly PlannedChannel[];
  readonly members: readonly PlannedMember[];
}

export class FaultDrafts {
  readonly initial: readonly string[];
  readonly #members: readonly PlannedMember[];
  readonly #request: PlanRequest;
  readonly #protocols: readonly AnyDeclaration[];
  readonly #shared: ReturnType<typeof sharedContext>;
  readonly #abilities: Pick<KnownNames, 'roles' | 'hasViews' | 'converges'>;
  readonly #samples = new Map<RequestedInjection, readonly PlannedFault[]>();
  readonly #places = new WeakMap<object, Pick<KnownNames, 'regions' | 'groups'>>();

  constructor(request: PlanRequest, { protocols, channels, members }: StepSubject) {
    this.initial = members.map(({ name }) => name);
    this.#members = members;
    this.#request = request;
    this.#protocols = protocols;
    this.#shared = sharedContext(request, protocols, channels, members.length);
    this.#abilities = {
      roles: this.#shared.roles,
      hasViews: protocols.some(({ role }) => role === 'membership'),
      converges: protocols.some(promisesConvergence),
    };
  }

  namesIn({ members, deployments, labels }: ClusterState): KnownNames {
    if (!this.#places.has(deployments)) {
      const regions = regionsFor(this.#request, this.initial, deployments);
      this.#places.set(deployments, { regions, groups: groupsAfter(this.#members, deployments) });
    }
    return { ...this.#abilities, members, ...this.#places.get(deployments), labels: new Set(Object.keys(labels)) };
  }

  /** Returns faults like those of the step. Only a deployment's have the members that the plan will have. */
  sample(step: RequestedInjection, state: ClusterState): readonly PlannedFault[] {
    const known = this.#samples.get(step);
    if (known !== undefined) return known;
    const faults = this.plan(step, state, { atMs: 0, untilMs: step.length?.[1] ?? 1 }, split('', 'sample'));
    if (step.fault?.nemesis.type === 'leave') checkLeave(this.#protocols, 'runsOn' in (step.fields ?? {}));
    if (step.fault?.nemesis.deployment === undefined) this.#samples.set(step, faults);
    return faults;
  }

  /** Their IDs are counted on from `first`. */
  plan(step: RequestedInjection, state: ClusterState, window: TimeWindow, random: Random, first = 0): PlannedFault[] {
    if (step.fault === undefined) return [];
    const nemesis = nemesisFor(step.fault.nemesis, this.#protocols);
    refuseIfAny(unplannable([{ ...step.fault, nemesis }], this.#protocols));
    const { withoutState = this.#shared.withoutState, graceMs = this.#shared.graceMs } = step;
    const { regions, groups } = this.namesIn(state);
    const planned = nemesis.plan(step.fault.argument, {
      ...this.#shared,
      members: presentIn(state),
      takenNames: state.members,
      regions,
      groups,
      timeMs: nemesis.deployment === undefined ? window.untilMs : PLAN_LIMITS.timeMs,
      windows: [window],
      withoutState,
      graceMs,
      random,
    });
    return aimable(step, planned).map(
      (fault, index) =>
        ({
          id: faultId(nemesis.type, first + index),
          ...fault,
          ...originField(nemesis.type, fault),
          ...step.fields,
          // As flags, some faults begin with the run.
          ...(fault.atMs < window.atMs && window),
          ...(fault.after !== undefined && { after: faultId(nemesis.type, first + index - 1) }),
          ...('group' in fault && { group: faultId('group', first) }),
        }) as PlannedFault,
    );
  }
}

function checkLeave(protocols: readonly AnyDeclaration[], keepsRunning: boolean): void {
  const others = `use ${keepsRunning ? 'remove without keepRunning' : 'stop'}, or an operator action`;
  if (protocols.some(({ cannotLeave }) => cannotLeave))
    throw new UserError('these members cannot leave', undefined, others);
  if (lacksLeave(protocols))
    throw new UserError('these members cannot leave', undefined, `give the adapter's client leave(), or ${others}`);
  if (keepsRunning && systemAmong(protocols)?.leaveSignal !== undefined)
    throw new UserError('these members leave only by exiting', 'keepRunning', others);
}
