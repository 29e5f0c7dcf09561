/** Collects the faults of the steps, with the members and links that each can hit, and its earliest end. */

import type { Selection, Selector } from '../../../domain/model/plans/steps.ts';
import type { Random } from '../../../impl/protocol.ts';
import { faultId } from '../../../nemesis/arguments.ts';
import { linksOf, targetsOf, withLinks } from '../../../nemesis/contract/fault.ts';
import type { TimeWindow } from '../../../nemesis/contract/nemesis.ts';
import { checkFaultCount, checkFaultNameCount, faultNameCount } from '../../../nemesis/contract/plan-size.ts';
import { isDependencyFault } from '../../../nemesis/dependency.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksOfSelection } from '../../../nemesis/targets.ts';
import { type ClusterState, presentIn } from './cluster-state.ts';
import type { FaultDrafts } from './fault-drafts.ts';
import type { StepOf } from './requested-steps.ts';
import type { Release } from './step-context.ts';
import { mostTargets } from './version-steps.ts';

interface Injection {
  readonly step: StepOf<'inject'>;
  readonly state: ClusterState;
  readonly select: Selection | undefined;
}

export class StepFaults {
  readonly all: PlannedFault[] = [];
  readonly #drafts: FaultDrafts;
  /** With those that any step adds. */
  readonly #members: readonly string[];
  /** By index in `all`: the step of a fault that waits for its heal. */
  readonly #unhealed = new Map<number, StepOf<'inject'>>();
  readonly #counts = new Map<string, number>();
  #nameCount = 0;

  constructor(drafts: FaultDrafts, members: readonly string[]) {
    this.#drafts = drafts;
    this.#members = members;
  }

  /** With `isDivided`, a fault on members becomes one for each. */
  plan({ step, state, select }: Injection, window: TimeWindow, random: Random, isDivided: boolean): PlannedFault[] {
    const type = step.fault?.nemesis.type ?? '';
    const first = this.#counts.get(type) ?? 0;
    const drafts = this.#drafts.plan(step, state, window, random, first);
    const aimed = drafts.map((fault) => (select ? this.#withCandidates(fault, select, state) : this.#withLater(fault)));
    const faults =
      isDivided && aimed[0] !== undefined
        ? targetsOfEach(aimed[0], select, state).map(
            (targets, index) => ({ ...aimed[0], id: faultId(type, first + index), targets }) as PlannedFault,
          )
        : aimed;
    this.#counts.set(type, first + faults.length);
    for (const fault of faults) {
      if (step.length === undefined) this.#unhealed.set(this.all.length, step);
      this.all.push(fault);
    }
    this.#nameCount += faultNameCount(faults);
    checkFaultCount(this.all.length, 'lower repeat');
    checkFaultNameCount(this.#nameCount, 'lower repeat or members');
    return faults;
  }

  /** Ends the faults of this name, or all. */
  heal(name: string | undefined, atMs: number): void {
    this.#end(atMs, ({ as }) => name === undefined || name === as);
  }

  release({ steps, partial, ids }: Release, atMs: number): void {
    const isCovered = (fault: PlannedFault): boolean => fault.targets?.every((name) => ids.includes(name)) === true;
    this.#end(atMs, ({ step }, fault) => steps.includes(step) && (!partial.includes(step) || isCovered(fault)));
  }

  #end(atMs: number, matches: (step: StepOf<'inject'>, fault: PlannedFault) => boolean): void {
    for (const [index, step] of this.#unhealed) {
      const fault = this.all[index];
      if (fault === undefined || !matches(step, fault)) continue;
      this.all[index] = { ...fault, untilMs: Math.max(fault.untilMs, atMs) };
      this.#unhealed.delete(index);
    }
  }

  /** The members that later steps add lose a dependency too. */
  #withLater(fault: PlannedFault): PlannedFault {
    return isDependencyFault(fault) ? { ...fault, targets: this.#members } : fault;
  }

  /** Backends prepare for the planned targets, so these must cover all that the run can choose. */
  #withCandidates({ role: _, howMany: __, ...fault }: PlannedFault, select: Selection, { members }: ClusterState) {
    if ('shape' in select) return fault as PlannedFault;
    const [own, peers] = [select.members, select.peers].map((end) => end && fixedMembers(end));
    if (linksOf(fault) === undefined) return { ...fault, targets: own ?? members } as PlannedFault;
    const others = (side: readonly string[]) => this.#members.filter((name) => !side.includes(name));
    const [near, far] = own
      ? [own, (peers ?? this.#members).filter((name) => !own.includes(name))]
      : [peers && others(peers), peers];
    const links = near && far?.length && near.length ? linksOfSelection(near, far, select.direction) : undefined;
    if (fault.type !== 'partition') return (links ? withLinks(fault, links) : fault) as PlannedFault;
    return { ...fault, shape: select.members.role ?? 'chosen', cuts: links ?? [{ from: members, to: members }] };
  }
}

function targetsOfEach(fault: PlannedFault, select: Selection | undefined, state: ClusterState): (readonly string[])[] {
  const fixed = select && 'members' in select ? fixedMembers(select.members) : undefined;
  const present = presentIn(state);
  if (fixed !== undefined) return present.filter((name) => fixed.includes(name)).map((name) => [name]);
  return Array.from({ length: mostTargets(select, present.length) }, () => targetsOf(fault));
}

export const fixedMembers = (selector: Selector): readonly string[] | undefined =>
  Object.keys(selector).length === 1 ? selector.names : undefined;
