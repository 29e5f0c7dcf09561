/** What a team does not promise of its upgrades. */

import type { Plan } from '../../../../domain/model/plan.ts';
import { type PlannedStep, phaseOf, stepsByFault } from '../../../../domain/model/plans/steps.ts';
import { PHASES, type Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import { commitOf, type Repository, tryGit } from '../../../revisions/git.ts';

export const ROLLBACKS = ['always', 'mixed', 'never'] as const;

export interface IntendedBreak {
  /** The last revision before it. */
  readonly from: string;
  readonly phases: readonly Phase[];
  readonly reason: string;
}

export interface UpgradePolicy {
  readonly rolling?: boolean | undefined;
  readonly rollback?: (typeof ROLLBACKS)[number] | undefined;
  readonly break?: IntendedBreak | undefined;
}

/** Returns the part of the policy that rules the phase out, as it is written. */
export function whySkipped({ rolling, rollback }: UpgradePolicy, phase: Phase): string | undefined {
  if (rolling === false && PHASES[phase].isRolling) return 'rolling: false';
  const isSkipped =
    rollback === 'never' ? PHASES[phase].version === 'old' : rollback === 'mixed' && phase === 'rollback';
  return isSkipped ? `rollback: ${rollback}` : undefined;
}

/** A step goes with the sleeps and checkpoints right after it. So does a rollback that has nothing left to undo. */
export function withoutPhases(plan: Plan, isSkipped: (phase: Phase) => boolean): Plan {
  const steps: PlannedStep[] = [];
  let isAfterSkip = false;
  const isIdle = (phase: Phase): boolean => PHASES[phase].version === 'old' && !steps.some(phaseOf);
  for (const step of plan.steps ?? []) {
    if (step.type === 'inject' && step.phase !== undefined && (isSkipped(step.phase) || isIdle(step.phase))) {
      const { phase: _, forMs: __, ...naming } = step;
      if (step.as !== undefined) steps.push({ ...naming, faults: [] });
      isAfterSkip = true;
      continue;
    }
    isAfterSkip &&= step.type === 'sleep' || step.type === 'checkpoint';
    if (!isAfterSkip) steps.push(step);
  }
  return withSteps(plan, steps);
}

export function withSteps(plan: Plan, steps: readonly PlannedStep[]): Plan {
  const kept = stepsByFault(steps);
  return { ...plan, steps, faults: plan.faults.filter(({ id }) => kept.has(id)) };
}

export const phasesOf = ({ steps = [] }: Pick<Plan, 'steps'>): Phase[] => [
  ...new Set(steps.flatMap((step) => phaseOf(step) ?? [])),
];

/**
 * Returns why a break does not apply to an upgrade from `old`, which is a revision or else names a build. It applies to
 * `from` and its ancestors, so that it covers the last release too. A branch would move on, and excuse all later breaks.
 */
export async function whyBreakIsIdle(
  { from }: IntendedBreak,
  old: string,
  repository: Repository | undefined,
): Promise<string | undefined> {
  const oldCommit = await commitOf(old, repository);
  if (oldCommit === undefined || repository === undefined) return from === old ? undefined : `the old build is ${old}`;
  const named = /^[\da-f]{7,64}$/i.test(from) ? await commitOf(from, repository) : undefined;
  const commit = named?.startsWith(from.toLowerCase()) ? named : await commitOf(`refs/tags/${from}`, repository);
  if (commit === undefined) return 'that is neither the hash of a commit nor a tag in this clone';
  const { failed } = await tryGit(repository, 'merge-base', '--is-ancestor', oldCommit, commit);
  return failed ? `${oldCommit.slice(0, 7)} is neither that revision nor an ancestor of it` : undefined;
}
