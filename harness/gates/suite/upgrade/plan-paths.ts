/** Plans each path of an upgrade twice: from the old build to the new one, and from the old build to itself. */

import { dirname, isAbsolute } from 'node:path';
import { PHASES, type Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import { shellQuote } from '../../../../util/shell-quote.ts';
import { formatCommand } from '../../../app/execution/artifacts.ts';
import { planForSlos } from '../../../app/execution/execute.ts';
import { resolvePlacement } from '../../../app/options/plan-from-options.ts';
import { parseSteps } from '../../../app/options/steps/parse-steps.ts';
import { resolveBaseline } from '../../../app/subjects/baseline.ts';
import { pairSides, sidesOfUpgrade } from '../../../app/subjects/pair-sides.ts';
import type { SystemSubject } from '../../../app/subjects/subject.ts';
import { planSupportedRuns } from '../../../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../../../library/resolve-options.ts';
import type { Step } from '../../../library/types.ts';
import { VARIANT_COUNT } from '../../../plan/variants.ts';
import { repositoryOf } from '../../../revisions/git.ts';
import type { Builds } from '../../../revisions/suite/builds.ts';
import type { GateSide } from '../../multi-run/plan-gate.ts';
import { checkSubjectIsNamed, loadedSlos, type PlannedScenario, type ScenarioFlags } from '../plan-scenario.ts';
import type { Scenario, UpgradeScenario } from '../suite.ts';
import { phasesOf, type UpgradePolicy, whyBreakIsIdle, whySkipped, withoutPhases } from './policy.ts';
import { canApplyWhileMixed } from './while-mixed.ts';

type Sides = readonly [old: GateSide, next: GateSide];
type PathArm = PlannedScenario['after'];
type Flags = Pick<ScenarioFlags, 'seed' | 'log'>;

export interface PlannedPath {
  readonly name: string;
  /** Those that it has a result for, including those that the policy skips. */
  readonly phases: readonly Phase[];
  /** Undefined if the policy skips them all. */
  readonly arms: Readonly<Record<'upgrade' | 'control', PathArm>> | undefined;
}

export interface PlannedUpgrade {
  readonly scenario: Scenario;
  /** Empty if there is no other build. */
  readonly paths: readonly PlannedPath[];
  /** Without a break that does not apply. */
  readonly policy: UpgradePolicy;
  /** What a break would name as `from`. */
  readonly from?: string | undefined;
  readonly parallel?: number | undefined;
  readonly hasTwoAdapters?: boolean;
  readonly notes: readonly string[];
}

export function sideOf(options: Scenario['options']) {
  checkSubjectIsNamed(options);
  return resolveOptions(options);
}

/** Rejects with a UserError. */
export async function planUpgrade(
  scenario: Scenario,
  { paths, policy: written }: UpgradeScenario,
  flags: Flags & { readonly builds?: Builds | undefined; readonly file: string },
): Promise<PlannedUpgrade> {
  const [{ options }, oldName] = [scenario, flags.builds?.oldName];
  const sides = await sidesOf(scenario, flags.builds);
  if (sides === undefined) return { scenario, paths: [], policy: written, notes: [] };
  const from = options.upgradeTo === undefined ? oldName : (options.image ?? options.binary);
  const repository = written.break && (await repositoryOf(dirname(flags.file), flags.file));
  const whyIdle = written.break && (await whyBreakIsIdle(written.break, from ?? 'unnamed', repository));
  const policy = whyIdle === undefined ? written : { ...written, break: undefined };
  const seed = options.seed?.toString() ?? flags.seed;
  // The old revision's checkout is gone after the test.
  const args = [
    'test',
    scenario.name,
    '--file',
    flags.file,
    '--seed',
    seed,
    ...(oldName ? ['--against', oldName] : []),
  ];
  const replay = formatCommand(args.map(shellQuote).join(' '));
  const slos = loadedSlos(scenario.sharedSlos.filter(canApplyWhileMixed));
  const planned: PlannedPath[] = [];
  for (const [name, steps] of Object.entries(paths)) {
    const arms = await planPath(sides, steps, { ...flags, seed });
    const phases = phasesOf(arms.upgrade.planOf(1));
    const only = (kept: readonly Phase[]): PlannedPath['arms'] => {
      const cut = ({ target, planOf }: PathArm): PathArm => ({
        target: { ...target, replay },
        planOf: (run) =>
          withoutPhases(planForSlos(planOf(run), slos), (phase) => phases.includes(phase) && !kept.includes(phase)),
      });
      const [upgrade, control] = [cut(arms.upgrade), cut(arms.control)];
      return phasesOf(upgrade.planOf(1)).length === 0 ? undefined : { upgrade, control };
    };
    const due = phases.filter((phase) => whySkipped(policy, phase) === undefined);
    // A rollback that is meant to fail ends its run, and must not excuse the phases after it.
    const isBroken = (phase: Phase) => PHASES[phase].version === 'old' && policy.break?.phases.includes(phase);
    const later = due.some(isBroken) ? due.slice(due.findIndex(isBroken)).filter((phase) => !isBroken(phase)) : [];
    const isEarlier = (phase: Phase): boolean => !later.includes(phase);
    planned.push({ name, phases: phases.filter(isEarlier), arms: only(due.filter(isEarlier)) });
    if (later.length > 0)
      planned.push({ name: `${name}.no-rollback`, phases: later, arms: only(due.filter((phase) => !isBroken(phase))) });
  }
  const notes = whyIdle === undefined ? [] : [`the break from ${written.break?.from} excuses nothing: ${whyIdle}`];
  return {
    scenario,
    paths: planned,
    policy,
    from,
    notes,
    parallel: options.parallel,
    hasTwoAdapters: hasTwoAdapters(sides),
  };
}

function hasTwoAdapters(sides: Sides): boolean {
  const [from, to] = sides.map(({ subject }) => (subject as Partial<SystemSubject>).origin?.spec);
  return from !== to && from !== undefined && isAbsolute(from);
}

async function sidesOf(scenario: Scenario, builds: Builds | undefined): Promise<Sides | undefined> {
  const { protocols, ...own } = await sideOf(scenario.options);
  if (scenario.options.upgradeTo !== undefined) return sidesOfUpgrade(own.request, protocols);
  const against = builds?.baselineOf?.(scenario);
  return against && ['subject' in against ? against : await resolveBaseline(against, own.request, protocols), own];
}

export async function planPath([old, next]: Sides, steps: readonly Step[], { seed, log }: Flags) {
  const plan = async (side: GateSide, like?: PathArm): Promise<PathArm> => {
    // Two adapters share no variables. The release is not to blame for that, so the control loads its adapter twice.
    const { subject: paired, request } = await pairSides(old, side, { loadsTwice: hasTwoAdapters([old, next]) });
    // The adapters may differ in their defaults.
    const { nodes } = (like?.target.subject ?? paired).defaults;
    const subject = { ...paired, defaults: { ...paired.defaults, nodes } };
    const shared = like && { workload: [...new Set(like.planOf(1).workloads.map(({ name }) => name))] };
    const planning = {
      ...request.planning,
      ...(subject.only && shared),
      steps: parseSteps(steps),
      seed,
      faultShift: 0,
    };
    const { first, at } = await planSupportedRuns(subject, { ...request, planning }, VARIANT_COUNT);
    const target = await resolvePlacement(subject, request.backend, first.members.length, (text) =>
      log(text.trimEnd()),
    );
    return { target, planOf: at };
  };
  const upgrade = await plan(next);
  return { upgrade, control: await plan(old, upgrade) };
}
