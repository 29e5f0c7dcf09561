/** Has the nemeses plan the faults of steps, and follows the members that these add and remove. */
import type { AnyDeclaration, Random } from '../../../impl/protocol.ts';
import { faultId, originField } from '../../../nemesis/arguments.ts';
import { addedBy, isPermanent, type PlannedFault } from '../../../nemesis/registry.ts';
import { UserError } from '../../model/errors.ts';
import { linksOf, targetsOf } from '../../model/fault.ts';
import type { TimeWindow } from '../../model/nemesis.ts';
import type { PlannedChannel } from '../../model/plan.ts';
import { PLAN_LIMITS } from '../../model/plans/plan-limits.ts';
import { checkFaultCount, checkFaultNameCount, faultNameCount } from '../../model/plans/plan-size.ts';
import type { Selection } from '../../model/plans/steps.ts';
import { refuseIfAny } from '../../model/support/refusal.ts';
import { nemesisFor, systemAmong } from '../../model/support/subject-support.ts';
import { sharedContext, unplannable } from '../nemesis-context.ts';
import { regionsFor } from '../plan-network.ts';
import type { PlanRequest } from '../plan-request.ts';
import type { RequestedInjection } from './requested-steps.ts';
import { aimable, type KnownNames } from './selectors.ts';

export interface StepSubject {
  readonly protocols: readonly AnyDeclaration[];
  readonly channels: readonly PlannedChannel[];
  readonly members: readonly string[];
}

export class StepFaults {
  readonly all: PlannedFault[] = [];
  /** With the members that have been added or removed so far. */
  names: Omit<KnownNames, 'labels'>;
  readonly #request: PlanRequest;
  readonly #subject: StepSubject;
  readonly #shared: ReturnType<typeof sharedContext>;
  readonly #removed = new Set<string>();
  /** Only the run knows who is left. */
  #hasOpenRemoval = false;
  /** By index in `all`: the name under which a fault waits for its heal. */
  readonly #unhealed = new Map<number, string | undefined>();
  readonly #counts = new Map<string, number>();
  #nameCount = 0;

  constructor(request: PlanRequest, subject: StepSubject) {
    const { protocols, channels, members } = subject;
    this.#request = request;
    this.#subject = subject;
    this.#shared = sharedContext(request, protocols, channels, members.length);
    this.names = {
      members,
      regions: regionsFor(request, members, []),
      roles: this.#shared.roles,
      hasViews: protocols.some(({ role }) => role === 'membership'),
    };
  }

  get present(): string[] {
    return this.names.members.filter((name) => !this.#removed.has(name));
  }

  plan(step: RequestedInjection, select: Selection | undefined, window: TimeWindow, random: Random): PlannedFault[] {
    const drafts = this.#draft(step, window, random);
    if (select === undefined && this.#hasOpenRemoval && drafts.some(needsKnownMembers)) {
      const what = 'this fault chooses its members before the run, but an earlier step removes one during the run';
      throw new UserError(
        what,
        step.fault?.nemesis.type,
        'remove that member by its name, such as n3, or give this fault its victims with at',
      );
    }
    const faults = select === undefined ? drafts : drafts.map((fault) => this.#withCandidates(fault, select));
    for (const fault of faults) {
      if (step.length === undefined) this.#unhealed.set(this.all.length, step.as);
      this.all.push(fault);
    }
    this.#nameCount += faultNameCount(faults);
    checkFaultCount(this.all.length, 'lower repeat');
    checkFaultNameCount(this.#nameCount, 'lower repeat or members');
    this.#followMembers(faults, select);
    return faults;
  }

  /** Ends the faults of this name, or all. */
  heal(name: string | undefined, atMs: number): void {
    for (const [index, own] of this.#unhealed) {
      const fault = this.all[index];
      if (fault === undefined || (name !== undefined && name !== own)) continue;
      this.all[index] = { ...fault, untilMs: Math.max(fault.untilMs, atMs) };
      this.#unhealed.delete(index);
    }
  }

  #draft(step: RequestedInjection, window: TimeWindow, random: Random): PlannedFault[] {
    if (step.fault === undefined) return [];
    const { protocols } = this.#subject;
    const nemesis = nemesisFor(step.fault.nemesis, protocols);
    refuseIfAny(unplannable([{ ...step.fault, nemesis }], protocols));
    if (nemesis.type === 'leave') checkLeave(protocols, 'runsOn' in (step.fields ?? {}));
    const { withoutState = this.#shared.withoutState, graceMs = this.#shared.graceMs } = step;
    const planned = nemesis.plan(step.fault.argument, {
      ...this.#shared,
      members: this.present,
      takenNames: this.names.members,
      regions: this.names.regions,
      timeMs: nemesis.deployment === undefined ? window.untilMs : PLAN_LIMITS.timeMs,
      windows: [window],
      withoutState,
      graceMs,
      random,
    });
    const own = aimable(step, planned);
    const first = this.#counts.get(nemesis.type) ?? 0;
    this.#counts.set(nemesis.type, first + own.length);
    return own.map(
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

  /** Backends prepare for the planned targets, so these must cover all that the run can choose. */
  #withCandidates({ role: _, howMany: __, ...fault }: PlannedFault, select: Selection): PlannedFault {
    const { members } = this.names;
    if (linksOf(fault) === undefined) return { ...fault, targets: fixedMembers(select) ?? members } as PlannedFault;
    if (fault.type !== 'partition' || 'shape' in select) return fault as PlannedFault;
    return { ...fault, shape: select.members.role ?? 'chosen', cuts: [{ from: members, to: members }] };
  }

  #followMembers(faults: readonly PlannedFault[], select: Selection | undefined): void {
    const added = [...addedBy(faults).keys()];
    if (added.length > 0) {
      const members = [...this.names.members, ...added];
      if (members.length > PLAN_LIMITS.joining)
        throw new UserError(`the steps would have more than ${PLAN_LIMITS.joining} members`, undefined, 'add fewer');
      this.names = { ...this.names, members, regions: regionsFor(this.#request, this.#subject.members, this.all) };
    }
    for (const fault of faults.filter(isPermanent)) {
      if (select !== undefined && fixedMembers(select) === undefined) this.#hasOpenRemoval = true;
      else for (const name of targetsOf(fault)) this.#removed.add(name);
    }
    if (this.#removed.size === this.names.members.length)
      throw new UserError('this step removes the last member', undefined, 'keep one, or add one before it');
  }
}

function checkLeave(protocols: readonly AnyDeclaration[], keepsRunning: boolean): void {
  const hint = 'use remove without keepRunning, or an operator action';
  if (protocols.some(({ cannotLeave }) => cannotLeave))
    throw new UserError('these members cannot leave', undefined, hint);
  if (keepsRunning && systemAmong(protocols)?.leaveSignal !== undefined)
    throw new UserError('these members leave only by exiting', 'keepRunning', hint);
}

const needsKnownMembers = (fault: PlannedFault): boolean =>
  fault.targets !== undefined && fault.role === undefined && fault.type !== 'add';

const fixedMembers = (select: Selection): readonly string[] | undefined =>
  'members' in select && Object.keys(select.members).length === 1 ? select.members.names : undefined;
