/**
 * The load and the faults of a plan, without what a seed or the run's number decides. Runs are comparable only if these
 * are equal.
 */

import { linksOf } from '../../nemesis/contract/fault.ts';
import { type PlannedFault, strengthOf } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';
import { plural } from '../../util/format.ts';
import { nominalTimes, type Plan, type PlanWithoutOps } from '../model/plan.ts';
import { describeNetwork, networkHeading } from '../model/plans/describe-network.ts';
import { groupSizesOf, groupSizesText } from '../model/plans/groups.ts';
import { describePreload } from '../model/plans/preload.ts';
import { describeRoleTargets } from '../model/plans/role-targets.ts';
import { areCurrent, DEFINITIONS } from './definitions.ts';
import { describeConditions, hasChurn, type Summary } from './summary.ts';

/** Describes each condition, by name: `load` is `broadcast 5/s`, and `partition` is `halves for 10 s at 4 s`. */
export function loadAndFaultsOf(plan: PlanWithoutOps): Record<string, string> {
  const load = plan.workloads
    .filter(({ ratePerSecond }) => ratePerSecond > 0)
    .map(({ name, ratePerSecond }) => `${name} ${Number(ratePerSecond.toPrecision(6))}/s`);
  const byType = new Map<string, PlannedFault[]>();
  for (const fault of nominalTimes(plan).faults)
    byType.getOrInsertComputed(fault.origin === 'churn' ? 'churn' : fault.type, () => []).push(fault);
  const faults = [...byType].map(([type, all]) => [
    type,
    type === 'churn' ? plural(all.length, 'event') : scheduleOf(all),
  ]);
  const latencies = new Set(plan.network.links?.map(({ latencyMs }) => latencyMs));
  return {
    load: load.sort().join(' + ') || 'none',
    ...(plan.outline === undefined ? Object.fromEntries(faults) : { steps: plan.outline }),
    ...(plan.preload && { preload: describePreload(plan.preload.keys) }),
    ...(plan.groups && { groups: groupSizesText(groupSizesOf(plan) ?? []) }),
    ...describeNetwork(plan),
    ...(latencies.size > 0 && { 'link latency': `${[...latencies].sort((a, b) => a - b).join(', ')} ms` }),
  };
}

function scheduleOf(faults: readonly PlannedFault[]): string {
  const starts = new Map<string, number[]>();
  for (const fault of faults) {
    const what = [...detailsOf(fault), `for ${(fault.untilMs - fault.atMs) / 1000} s`];
    starts.getOrInsertComputed(what.filter((part) => part !== '').join(' '), () => []).push(fault.atMs / 1000);
  }
  const startsText = (all: readonly number[]): string =>
    all.length <= 3 ? `at ${all.join(', ')} s` : `${all.length} times from ${all[0]} to ${all.at(-1)} s`;
  return [...starts]
    .map(([what, all]) => `${what} ${startsText(all)}`)
    .sort()
    .join(' + ');
}

/** Describes a fault's strength and how many members it affects. Which ones they are varies with the seed. */
function detailsOf(fault: PlannedFault): string[] {
  const strength = fault.type === 'partition' ? strengthOf(fault, fault.shape) : strengthOf(fault);
  const links = linksOf(fault);
  const isShape = fault.type === 'partition' && fault.shape !== 'chosen';
  const members = fault.targets ?? (links === 'all' || isShape ? undefined : links?.[0]?.from);
  const targets = describeRoleTargets(fault) ?? (members && plural(members.length, 'member'));
  return [strength, targets === undefined ? '' : `on ${targets}`];
}

type RunConditions = Pick<Summary, 'ran' | 'conditions' | 'hasChurn' | 'definitions'>;

export function runConditionsOf(plan: Plan, cluster: string): RunConditions {
  return {
    ran: describeConditions(plan, cluster),
    conditions: loadAndFaultsOf(plan),
    ...(hasChurn(plan) && { hasChurn: true }),
    definitions: DEFINITIONS,
  };
}

/** Returns `7 members, 20 s, sim, RTT 80 ms; partition`. The stored `ran` is compared, and lacks the network. */
export function conditionsHeading({ ran, conditions }: Pick<Summary, 'ran' | 'conditions'>): string {
  const [cluster, ...faults] = ran.split('; ');
  return [[cluster, ...networkHeading(conditions)].join(', '), ...faults].join('; ');
}

/** Returns the planned length of the load, in ms. */
export function loadTimeOf({ ran }: Pick<Summary, 'ran'>): number | undefined {
  const [, seconds] = /^\d+ members, (\d+(?:\.\d+)?) s,/.exec(ran) ?? [];
  return seconds === undefined ? undefined : Math.round(Number(seconds) * 1000);
}

/**
 * Throws a UserError that names the difference, unless both sides have the same cluster, members, duration, load and
 * faults. Another revision may describe the details differently, but its values are not compared either.
 */
export function checkSameConditions(before: RunConditions, after: RunConditions): void {
  const difference =
    setupDifference(before, after) ?? (areCurrent(before, after) ? detailDifference(before, after) : undefined);
  if (difference === undefined) return;
  const hint = `run both with the same flags${loadTimeOf(before) === loadTimeOf(after) ? '' : ', including --time'}`;
  throw new UserError('the two sides ran under different conditions', difference, hint);
}

function setupDifference(before: RunConditions, after: RunConditions): string | undefined {
  // With churn, the kinds of fault that follow the setup vary with the seed.
  const setupOnly = [before, after].every((side) => side.hasChurn);
  const partsOf = ({ ran }: RunConditions): string[] => (setupOnly ? (ran.split(';')[0] ?? '') : ran).split(/[;,] /);
  const [a, b] = [partsOf(before), partsOf(after)];
  const [onlyBefore, onlyAfter] = [a.filter((part) => !b.includes(part)), b.filter((part) => !a.includes(part))];
  if (onlyBefore.length + onlyAfter.length === 0) return undefined;
  // Errors are truncated, and how members restart is beside the point if only one side kills any.
  const textOf = (parts: readonly string[]): string =>
    parts.filter((part) => !(parts.includes('kill') && part.startsWith('restart '))).join(', ') || 'none';
  return `before: ${textOf(onlyBefore)}; after: ${textOf(onlyAfter)}`;
}

function detailDifference({ conditions: a }: RunConditions, { conditions: b }: RunConditions): string | undefined {
  const ignored = a.RTT === b.RTT ? [] : ['link latency', 'regions'];
  const differing = Object.keys({ ...a, ...b }).filter((name) => a[name] !== b[name] && !ignored.includes(name));
  return differing.map((name) => `${name}: ${a[name] ?? 'none'} → ${b[name] ?? 'none'}`).join('; ') || undefined;
}
