/** Gives the calls of `startCluster` the targets and the waits of `steps`. */

import { promisesConvergence } from '../../domain/facts/recovery/guarantees.ts';
import { rolesOf } from '../../domain/model/claims/declarations.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { regionByMember } from '../../domain/model/plans/network.ts';
import type { InjectStep } from '../../domain/model/plans/steps.ts';
import { type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';
import { split } from '../../util/rng.ts';
import { withMemberNames } from '../app/options/member-aliases.ts';
import { parseStep } from '../app/options/steps/parse-steps.ts';
import { LINK_KEYS } from '../app/options/steps/step-kinds.ts';
import { isMapping, shown } from '../app/options/steps/step-values.ts';
import type { Subject } from '../app/subjects/subject.ts';
import { declarationsOf } from '../app/support/support.ts';
import type { RequestedFault } from '../plan/plan-request.ts';
import { aimable, checkDirection, checkLabel, type KnownNames, selectionOf, waitOf } from '../plan/steps/selectors.ts';
import type { LiveRun } from '../run/interactive-run.ts';
import type { TargetedFault, Wait } from './types.ts';

export const TARGET_KEYS: readonly string[] = [...LINK_KEYS, 'at', 'as'];
const AMOUNT = /^(one|minority|majority|[\d.]+%?)$/;

export class ClusterSteps {
  readonly #subject: Subject;
  readonly #run: LiveRun;
  readonly #known: KnownNames & { readonly labels: Set<string> };
  readonly #random: ReturnType<typeof split>;

  constructor(subject: Subject, plan: Plan, run: LiveRun) {
    this.#subject = subject;
    this.#run = run;
    const [members, roles] = [plan.members.map(({ name }) => name), rolesOf(declarationsOf(plan, subject))];
    const hasViews = declarationsOf(plan, subject).some(({ role }) => role === 'membership');
    // An interactive run compares only views.
    const converges = declarationsOf(plan, subject).some(
      (one) => one.role === 'membership' && promisesConvergence(one),
    );
    this.#known = { members, roles, regions: regionByMember(plan), hasViews, converges, labels: new Set() };
    this.#random = split(plan.seed, 'victims');
  }

  /** Whether the call needs more than a flag can say. A flag's random victim may already be down. */
  isStep(faults: TargetedFault): boolean {
    const given = Object.entries(faults).filter(([, value]) => value !== undefined);
    return given.some(
      ([key, value]) =>
        TARGET_KEYS.includes(key) ||
        isMapping(value) ||
        `${value}`.split(/[\s,]+/).some((word) => word === 'except' || this.#known.labels.has(word)) ||
        (given.length === 1 &&
          ['kill', 'pause'].includes(key) &&
          this.#run.active.length > 0 &&
          AMOUNT.test(`${value}`)),
    );
  }

  /** Resolves to the faults of such a call, on the members of this moment. */
  async aimStep(
    given: TargetedFault,
    plan: (fault: RequestedFault) => PlannedFault[],
  ): Promise<readonly PlannedFault[]> {
    const step = this.#parse(given);
    if (step.type !== 'inject' || step.fault === undefined || (step.length !== undefined && isMapping(given.partition)))
      throw new UserError('this call takes a fault and its targets', shown(given), "pass { loss: 0.1, from: 'n1' }");
    checkDirection(step);
    const select = step.select && selectionOf(step.select, this.#known);
    const faults = aimable(step, plan(step.fault)).map((fault) => ({
      ...fault,
      ...step.fields,
      ...(fault.type === 'partition' && select && 'members' in select && { shape: 'chosen' }),
    }));
    return (await this.#aim({ select, as: step.as }, faults)) ?? noMatch(step.text);
  }

  /** Does the same for faults that were planned as flags are. */
  async aimFlags(faults: readonly PlannedFault[]): Promise<PlannedFault[]> {
    const aimed = faults.filter(({ role }) => role === undefined);
    await this.#aim({}, aimed);
    for (const fault of faults) {
      const { role, howMany, ...named } = fault;
      if (role === undefined) continue;
      const found = await this.#aim({ select: { members: { role, howMany } } }, [named]);
      aimed.push(...(found ?? (processOf(fault) === undefined ? [fault] : noMatch(role))));
    }
    return aimed;
  }

  async wait(given: string | Wait): Promise<void> {
    const step = this.#parse(isMapping(given) ? given : { until: given ?? null });
    if (step.type !== 'wait' || step.onTimeout !== undefined)
      throw new UserError('wait() takes until, of, as and within', shown(given), "pass 'ready' or { until: 'ready' }");
    if (step.until === 'log' && this.#subject.attached !== undefined)
      throw new UserError('hearsay does not read the logs of attached members', step.text, 'wait for something else');
    const wait = waitOf(step, this.#known);
    const unmet = await this.#run.drive((steps) => steps.wait(wait, this.#random));
    if (unmet !== undefined)
      throw new Error(`${step.text} ${unmet.isVoid ? 'had nothing to observe' : 'timed out'}: ${unmet.reason}`);
    if (step.as !== undefined) this.#known.labels.add(step.as);
  }

  #parse(given: unknown): ReturnType<typeof parseStep> {
    const step = withMemberNames(parseStep(given), this.#subject.defaults.aliases);
    if ('as' in step && step.as !== undefined) checkLabel(step.as, this.#known);
    return step;
  }

  async #aim(step: Pick<InjectStep, 'select' | 'as'>, faults: readonly PlannedFault[]) {
    const aimed = await this.#run.drive((steps) => steps.aim(step, faults, this.#random));
    if (aimed !== undefined && step.as !== undefined) this.#known.labels.add(step.as);
    return aimed;
  }
}

function noMatch(targets: string): never {
  throw new UserError('too few members matched in time', targets, 'heal the cluster first, or name the members');
}
