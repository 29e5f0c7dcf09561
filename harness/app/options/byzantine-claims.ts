/** Finds out before a run whether its Byzantine members leave no claim to check, and which flags would leave one. */

import { type CheckedChannel, checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { declarationOf, MAELSTROM_PROTOCOL } from '../../../domain/model/claims/declarations.ts';
import { configuredOf, defencesOf } from '../../../domain/model/claims/tolerance.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Claim } from '../../../impl/protocol.ts';
import { byzantine } from '../../../nemesis/byzantine.ts';
import { UserError } from '../../../util/errors.ts';
import { type ToleranceContext, whyToleranceExceeded } from '../../../workloads/checkers/common/tolerance.ts';
import { changePlan } from '../../plan/make-plan.ts';
import { isOwnProtocol } from '../protocol-registry.ts';
import type { Subject } from '../subjects/subject.ts';
import { type PlannedRuns, type PlanSourceOptions, planFromOptions } from './plan-from-options.ts';

/**
 * Throws a UserError if no run could check a claim. Returns a warning instead for a stored plan, which shows what an
 * attack does, and for foreign code, which may crash on what it is sent.
 */
export function checkByzantineClaims(
  subject: Subject,
  options: PlanSourceOptions,
  planned: Pick<PlannedRuns, 'first' | 'at'>,
  runs = 1,
): string | undefined {
  const plan = planned.first;
  if (!plan.faults.some(({ type }) => type === byzantine.type)) return undefined;
  const context = contextOf(subject, plan);
  const reason = whyNoClaimApplies(context);
  if (reason === undefined) return undefined;
  for (let run = 2; run <= runs; run++) if (leavesClaim(subject, () => planned.at(run))) return undefined;
  const what = `no property can be checked: ${reason}`;
  const fix = findFix(subject, options, plan, context) ?? 'run without Byzantine members';
  const hint = [...context.channels.map((channel) => describeTolerance(context, channel)), fix].join('; ');
  const isBuiltIn = plan.channels.every((channel) =>
    isOwnProtocol(declarationOf(channel, subject.registry.catalog.protocols)),
  );
  if (isBuiltIn && options.plan === undefined) throw new UserError(what, undefined, hint);
  return `${what}; ${hint}`;
}

function contextOf({ registry }: Subject, plan: Plan): ToleranceContext {
  const conditions = conditionsOf(plan, 'sim');
  return { plan, conditions, channels: checkedChannels(plan, conditions, registry.catalog.protocols) };
}

function whyNoClaimApplies(context: ToleranceContext): string | undefined {
  const reasons = context.channels.flatMap((channel) =>
    channel.claims
      .filter(({ strength }) => strength !== 'none')
      .map(
        (claim) => whyToleranceExceeded(context, channel, claim.property) ?? whyTooManyFaulty(context, channel, claim),
      ),
  );
  return reasons.includes(undefined) ? undefined : reasons[0];
}

/** A quorum protocol counts Byzantine members together with those that lose their state. */
function whyTooManyFaulty(
  { conditions }: ToleranceContext,
  { plan, role }: CheckedChannel,
  claim: Claim,
): string | undefined {
  return role === 'reliable-broadcast' ? claim.beyond?.(plan.settings, conditions) : undefined;
}

function leavesClaim(subject: Subject, makePlan: () => Plan): boolean {
  try {
    return whyNoClaimApplies(contextOf(subject, makePlan())) === undefined;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

function describeTolerance(
  { conditions: { n } }: ToleranceContext,
  { name, plan, tolerates = [] }: CheckedChannel,
): string {
  const countOf = (entry: (typeof tolerates)[number]): number => entry.byzantineMembers(plan.settings, n);
  const max = Math.max(0, ...tolerates.map(countOf));
  if (max === 0) return `${name} tolerates none among ${n} members`;
  const behaviours = new Set(tolerates.filter((entry) => countOf(entry) === max).flatMap((entry) => entry.behaviours));
  return `${name} tolerates ${max} of ${n} members (${behaviours.has('all') ? 'any behaviour' : [...behaviours].join(', ')})`;
}

/** Tries other settings, then the default behaviours with fewer Byzantine members, then a larger cluster. */
function findFix(
  subject: Subject,
  options: PlanSourceOptions,
  plan: Plan,
  context: ToleranceContext,
): string | undefined {
  const { byzantine: faulty, livesLost, n } = context.conditions;
  const set = context.channels.flatMap((channel) => {
    const { protocol } = channel.plan;
    if (protocol === MAELSTROM_PROTOCOL) return [{ protocol, key: 'byzantineMembers', text: String(faulty.length) }];
    return defencesOf(configuredOf(channel, n)).map((key) => ({ protocol, key, text: 'true' }));
  });
  if (leavesClaim(subject, () => changePlan(plan, set, subject.registry.catalog)))
    return `use ${set.map(({ protocol, key, text }) => `--set ${protocol}.${key}=${text}`).join(' ')}`;
  if (options.plan !== undefined) return undefined;
  const works = (count: number, members: number | undefined): boolean => {
    const faults = options.faults?.map((fault) =>
      fault.nemesis.type === byzantine.type ? { ...fault, argument: byzantine.parse(String(count)) } : fault,
    );
    return leavesClaim(subject, () => planFromOptions(subject, { ...options, seed: plan.seed, faults, members }));
  };
  const counts = [faulty.length, n - 2, Math.floor((n - 1) / 3), 1].filter(
    (count) => count >= 1 && count <= faulty.length,
  );
  const fewer = counts.find((count) => works(count, options.members));
  if (fewer !== undefined) return `use --byzantine ${fewer}`;
  const members = 3 * (faulty.length + livesLost.length) + 1;
  return works(faulty.length, members) ? `use --byzantine ${faulty.length} --members ${members}` : undefined;
}
