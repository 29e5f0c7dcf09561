/**
 * The load and the faults of a plan, without what a seed or the run's number decides. Runs are comparable only if these
 * are equal.
 */

import { addTo } from '../../impl/primitives/entries.ts';
import { type PlannedFault, strengthOf } from '../../nemesis/registry.ts';
import { UserError } from '../model/errors.ts';
import { linksOf } from '../model/fault.ts';
import { nominalTimes, type Plan, type PlanWithoutOps } from '../model/plan.ts';
import { describeNetwork, networkHeading } from '../model/plans/describe-network.ts';
import { groupSizesOf, groupSizesText } from '../model/plans/groups.ts';
import { describePreload } from '../model/plans/preload.ts';
import { describeRoleTargets } from '../model/plans/role-targets.ts';
import { plural } from '../util/format.ts';
import { describeConditions, hasChurn, type Summary } from './summary.ts';

/** Describes each condition, by name: `load` is `broadcast 5/s`, and `partition` is `halves for 10 s at 4 s`. */
export function loadAndFaultsOf(plan: PlanWithoutOps): Record<string, string> {
  const load = plan.workloads
    .filter(({ ratePerSecond }) => ratePerSecond > 0)
    .map(({ name, ratePerSecond }) => `${name} ${Number(ratePerSecond.toPrecision(6))}/s`);
  const byType = new Map<string, PlannedFault[]>();
  for (const fault of nominalTimes(plan).faults) addTo(byType, fault.origin === 'churn' ? 'churn' : fault.type, fault);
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
    addTo(starts, what.filter((part) => part !== '').join(' '), fault.atMs / 1000);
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

type RunConditions = Pick<Summary, 'ran' | 'conditions' | 'hasChurn'>;

export function runConditionsOf(plan: Plan, cluster: string): RunConditions {
  return {
    ran: describeConditions(plan, cluster),
    conditions: loadAndFaultsOf(plan),
    ...(hasChurn(plan) && { hasChurn: true }),
  };
}

/** Returns `7 members, 20 s, sim, RTT 80 ms; partition`. The stored `ran` is compared, and lacks the network. */
export function conditionsHeading({ ran, conditions }: RunConditions): string {
  const [cluster, ...faults] = ran.split('; ');
  return [[cluster, ...networkHeading(conditions)].join(', '), ...faults].join('; ');
}

/** Returns the planned length of the load, in ms. */
export function loadTimeOf({ ran }: RunConditions): number | undefined {
  const [, seconds] = /^\d+ members, (\d+(?:\.\d+)?) s,/.exec(ran) ?? [];
  return seconds === undefined ? undefined : Math.round(Number(seconds) * 1000);
}

/**
 * Throws a UserError that names the difference, unless both sides have the same cluster, members, duration, load and
 * faults.
 */
export function checkSameConditions(before: RunConditions, after: RunConditions): void {
  const [a, b] = [inCurrentWording(before), inCurrentWording(after)];
  const difference = setupDifference(a, b) ?? detailDifference(a, b);
  if (difference === undefined) return;
  const hint = `run both with the same flags${loadTimeOf(a) === loadTimeOf(b) ? '' : ', including --time'}`;
  throw new UserError('the two sides ran under different conditions', difference, hint);
}

/**
 * Summaries store each fault's strength as text. These are the phrases of earlier releases, with their current wording.
 */
const LEGACY_STRENGTHS: readonly (readonly [legacy: string, current: string])[] = [
  ['for good', 'permanently'],
  ['kill disk ', 'kill, disk '],
  ['disk kept', 'restart with state'],
  ['disk lost', 'restart without state'],
  ['the process runs on', 'the process keeps running'],
  ['of a processor', 'of one CPU'],
  ['% held ', '% delayed by '],
];

function inCurrentWording(side: RunConditions): RunConditions {
  const reword = (text: string): string =>
    LEGACY_STRENGTHS.reduce((result, [legacy, current]) => result.replaceAll(legacy, current), text);
  const details = side.conditions && Object.entries(side.conditions).map(([name, text]) => [name, reword(text)]);
  return { ...side, ran: reword(side.ran), ...(details && { conditions: Object.fromEntries(details) }) };
}

function setupDifference(before: RunConditions, after: RunConditions): string | undefined {
  // With churn, the kinds of fault that follow the setup vary with the seed.
  const setupOnly = [before, after].every((side) => side.hasChurn && side.conditions);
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
  if (a === undefined || b === undefined) return undefined;
  // Summaries of earlier releases describe regions and round trips only by their link latencies.
  const isEarlier = [a, b].some((side) => side['link latency'] !== undefined && side.RTT === undefined);
  const ignored = isEarlier ? ['RTT', 'regions'] : a.RTT === b.RTT ? [] : ['link latency', 'regions'];
  const differing = Object.keys({ ...a, ...b }).filter((name) => a[name] !== b[name] && !ignored.includes(name));
  return differing.map((name) => `${name}: ${a[name] ?? 'none'} → ${b[name] ?? 'none'}`).join('; ') || undefined;
}
