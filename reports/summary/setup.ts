/** What ran, and the faults with their measured effects. */

import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import { describeNetwork, networkHeading } from '../../domain/model/plans/describe-network.ts';
import { describeMessageSize } from '../../domain/model/plans/message-size.ts';
import { isShaped } from '../../domain/model/plans/network.ts';
import { describeRoleTargets } from '../../domain/model/plans/role-targets.ts';
import { describeUpgrade } from '../../domain/model/plans/upgrade.ts';
import { storedEffects } from '../../domain/model/results/stored-effects.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { runsCopies } from '../../nemesis/copies.ts';
import { serverActionOf } from '../../nemesis/dependency.ts';
import { isPartitionFault, type PlannedFault, strengthOf } from '../../nemesis/registry.ts';
import { isTcpFault } from '../../nemesis/tcp-fault.ts';
import { formatDuration, formatNumber, percent, plural } from '../../util/format.ts';
import { nameList } from '../../util/member-names.ts';
import { actualSystemName } from '../system-version.ts';
import type { FaultRow, Setup } from './model.ts';

export function setupOf(plan: PlanWithoutOps, verdict: RunVerdict, version: string | undefined): Setup {
  const names = plan.channels.map(({ name }) =>
    name === MAELSTROM_PROTOCOL ? 'program' : actualSystemName(name, verdict.product),
  );
  const loadMs = verdict.steps?.loadMs ?? plan.closing.healAtMs;
  const conditions = [plural(plan.members.length, 'member'), verdict.cluster, formatDuration(loadMs)];
  const size = describeMessageSize(plan);
  if (size !== undefined) conditions.push(`${size} messages`);
  conditions.push(...networkHeading(describeNetwork(plan)));
  // It matters most where packets wait or get lost, and the report has it for every run.
  const isSlowed = isShaped(plan) || plan.faults.some((fault) => linksOf(fault) && !isPartitionFault(fault));
  if (verdict.congestionControl && (isSlowed || plan.network.congestionControl))
    conditions.push(`TCP ${verdict.congestionControl}`);
  const tested = [version ?? [], describeUpgrade(plan) ?? []].flat();
  return { subject: names.join(', '), conditions, version: tested.length === 0 ? undefined : tested.join('; ') };
}

/** Returns the facts for a page header. A version such as `alertmanager 0.35.0` already names the subject. */
export function setupFacts({ subject, version, conditions }: Setup): (string | undefined)[] {
  return [version?.startsWith(`${subject} `) ? undefined : subject, version, ...conditions];
}

export function faultRows({ faults }: PlanWithoutOps, { properties }: Pick<RunVerdict, 'properties'>): FaultRow[] {
  const effects = storedEffects(properties);
  return faults.map((fault) => {
    const effect = effects.get(fault.id);
    return {
      id: fault.id,
      type: fault.type,
      fromMs: effect?.atMs ?? fault.atMs,
      untilMs: effect?.untilMs ?? fault.untilMs,
      parameters: faultParameters(fault, effect?.found),
      isSkipped: effect === undefined ? fault.after !== undefined && effects.size > 0 : effect.isSkipped === true,
      effect: effect && {
        seen: effect.met,
        affected: effect.hit,
        unit: effect.what,
        peak: effect.peak,
        connections: effect.connections,
      },
    };
  });
}

/** Describes a fault's planned strength and targets, such as `10 % · all links`. */
export function faultParameters(fault: PlannedFault, roleHolders = describeRoleTargets(fault)): string {
  const targets =
    roleHolders ?? (linksOf(fault) === 'all' && !isTcpFault(fault) ? 'all links' : nameList(targetsOf(fault)));
  if (serverActionOf(fault) !== undefined) return strengthOf(fault);
  if (runsCopies(fault)) return `${fault.type} of ${targets}, ${strengthOf(fault)}`;
  return [strengthOf(fault), targets].filter((part) => part !== '').join(' · ');
}

export function effectText({ type, effect, isSkipped }: FaultRow): string {
  if (isSkipped === true) return effect === undefined ? 'never started' : 'skipped';
  if (effect === undefined) return 'effect not counted';
  const { seen, affected, unit, peak, connections } = effect;
  if (connections !== undefined) return connections;
  if (peak !== undefined) return `${affected === 0 ? 'never reached' : 'nothing dropped'}: ${peak}`;
  if (seen === 0) return `no ${unit} affected`;
  if (isPartitionFault({ type }) && affected === seen) return `${formatNumber(affected)} ${unit} dropped`;
  const rate = affected === seen || affected === 0 ? '' : ` (${percent(affected / seen)})`;
  return `${formatNumber(affected)} of ${formatNumber(seen)} ${unit} affected${rate}`;
}
