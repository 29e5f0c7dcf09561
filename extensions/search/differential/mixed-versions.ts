/** Lets some plans run both builds side by side. The plan without versions, on the old build, is the control. */
import type { Plan } from '../../../domain/model/plan.ts';
import { startsNewVersion } from '../../../domain/model/plans/upgrade.ts';
import { sampledKindOf } from '../../../domain/slo/fault-kinds.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import { split } from '../../../util/rng.ts';

/** The probability that a plan's rollout is an upgrade. */
const UPGRADE_P = 0.6;
/** The second of this many trials is mixed from the start. An incompatibility shows under almost any plan. */
const MIXED_EVERY = 7;

/**
 * `changed` names the protocols whose builds differ. Returns undefined if all members of this trial are to run one
 * build.
 */
export function withMixedVersions(plan: Plan, trial: number, changed: readonly string[]): Plan | undefined {
  if (changed.length === 0 || plan.members.length < 2 || startsNewVersion(plan)) return undefined;
  const random = split(plan.seed, 'mixed versions');
  const upgrade = { settings: {}, needsBuild: true } as const;
  const channels = plan.channels.map((each) => (changed.includes(each.protocol) ? { ...each, upgrade } : each));
  const upgraded = { ...plan, channels, faults: asUpgrade(plan.faults) };
  if (startsNewVersion(upgraded) && random.next() < UPGRADE_P) return upgraded;
  if (trial % MIXED_EVERY !== 1) return undefined;
  const parity = random.int(2);
  const members = plan.members.map((each, index) =>
    index % 2 === parity ? { ...each, version: 'new' as const } : each,
  );
  return { ...plan, channels, members };
}

/** A rollout upgrades the members that it starts, and rolls back those that it restarts again. */
function asUpgrade(faults: readonly PlannedFault[]): PlannedFault[] {
  const upgraded = new Set<string>();
  return faults.map((fault) => {
    if (sampledKindOf(fault) !== rollout.type || (fault.type !== 'restart' && fault.type !== 'add')) return fault;
    const version = fault.targets.some((member) => upgraded.has(member)) ? 'old' : 'new';
    for (const member of fault.targets) upgraded.add(member);
    return { ...fault, version };
  });
}

/** Returns the control of a plan that `withMixedVersions` has returned, and any other plan as it is. */
export function withOneBuild(plan: Plan): Plan {
  if (!plan.channels.some(({ upgrade }) => upgrade?.needsBuild)) return plan;
  return {
    ...plan,
    channels: plan.channels.map(({ upgrade: _, ...channel }) => channel),
    members: plan.members.map(({ version: _, ...member }) => member),
    faults: plan.faults.map((fault) => {
      const { version: _, ...rest } = fault as PlannedFault & { readonly version?: unknown };
      return rest as PlannedFault;
    }),
  };
}

export const needsNewBuild = (plan: Plan): boolean =>
  startsNewVersion(plan) && plan.channels.some(({ upgrade }) => upgrade?.needsBuild === true);
