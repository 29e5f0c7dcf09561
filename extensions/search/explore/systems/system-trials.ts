/**
 * A system in the simulator, as searches and `shrink` use it: it generates plans that real processes accept too, and
 * runs them as trials.
 */

import type { Plan } from '../../../../domain/model/plan.ts';
import { startsNewVersion } from '../../../../domain/model/plans/upgrade.ts';
import type { AnySystem } from '../../../../domain/model/system.ts';
import type { PropertyResult } from '../../../../domain/model/verdict.ts';
import { withUpgrade } from '../../../../harness/app/options/plan-upgrade.ts';
import { chooseSubject } from '../../../../harness/app/subjects/choose-subject.ts';
import type { SystemSubject } from '../../../../harness/app/subjects/subject.ts';
import { checkSupport } from '../../../../harness/app/support/check-support.ts';
import { supportedBy } from '../../../../harness/app/support/sampled-faults.ts';
import { invariant } from '../../../../util/errors.ts';
import { createOpenSimSystem } from '../../../go/services/system/open-sim-system.ts';
import { hasSurvivors } from '../../generate/survivors.ts';
import type { SearchedSystem, TrialSpace } from '../../generate/trial-space.ts';
import { violationsBy } from '../../shrink/oracle.ts';
import { generateSystemPlan, type SystemSpace } from '../../systems/generate-plan.ts';
import type { SystemTrialDependencies } from '../../trial.ts';

export class SystemTrials {
  readonly subject: SystemSubject;
  readonly system: AnySystem;
  readonly deps: SystemTrialDependencies;
  /** Builds and loads the programs, unless a trial has done so. */
  readonly prepare: () => unknown;
  readonly #supports: SystemSpace['supports'];

  /** Rejects with a UserError if the simulator cannot run the system. */
  static async load(flags: SearchedSystem): Promise<SystemTrials> {
    const subject = (await chooseSubject({ ...flags, cluster: 'sim' })) as SystemSubject;
    return new SystemTrials(subject.simulation.counterpart?.() ?? subject);
  }

  /** The programs are built when the first trial runs. */
  private constructor(subject: SystemSubject) {
    const { only: system, builds } = subject;
    invariant(builds !== undefined, `${system.name} is not simulated`);
    this.subject = subject;
    this.system = system;
    this.#supports = supportedBy(system, 'sim');
    let open: SystemTrialDependencies['open'] | undefined;
    const prepare = () => (open ??= createOpenSimSystem(system, builds, { traffic: false }));
    this.prepare = prepare;
    this.deps = {
      ...subject.registry.analyzerDeps,
      open(options, simOptions) {
        checkSupport(options.plan, subject, { backend: { cluster: 'sim' } });
        return prepare()(options, simOptions);
      },
    };
  }

  spaceOf({
    nodes,
    timeMs,
    settings,
    overrides = [],
    faults,
    excludedFaults,
    ratePerSecond,
  }: SystemTrialSpace): SystemSpace {
    return {
      system: this.system,
      nodes,
      timeMs,
      profile: settings === 'production' ? 'default' : 'quick',
      overrides,
      ratePerSecond,
      kinds: faults,
      excluded: excludedFaults,
      supports: this.#supports,
      isSimulated: true,
      isUpgrade: this.subject.upgrade !== undefined,
    };
  }

  /** Generates a trial's plan. Undefined if it would leave no two views to compare, or lacks the requested upgrade. */
  generate(trials: SystemTrialSpace, seed: string): Plan | undefined {
    const space = { ...this.spaceOf(trials), trials };
    const plan = generateSystemPlan(space, seed, this.subject.registry.catalog);
    if (!hasSurvivors(plan) || (space.isUpgrade === true && !startsNewVersion(plan))) return undefined;
    return withUpgrade(plan, this.subject, space.profile);
  }

  /** Returns the violated properties; none if the plan is malformed, or if real processes would not accept it. */
  violationsBy(plan: Plan, isFull = false, expect?: TrialSpace['expect']): readonly PropertyResult[] {
    if (!plan.faults.every(this.#supports)) return [];
    return violationsBy(plan, { ...this.deps, expect }, this.subject.registry.catalog, isFull);
  }
}

type SystemTrialSpace = Omit<TrialSpace, 'timeMs'> & Partial<Pick<TrialSpace, 'timeMs'>>;
