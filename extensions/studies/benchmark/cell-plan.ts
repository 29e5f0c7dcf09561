/**
 * Builds the plan of one benchmark run. All systems get the same members and faults; each run has its own seed and
 * fault times.
 */

import type { DataFields } from '../../../domain/facts/data-fields.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import { type PlanOptions, planFromOptions, sharedWindowMs } from '../../../harness/app/options/plan-from-options.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { type Stratum, shiftOf } from '../../../harness/plan/fault-shift.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import { parsePlan } from '../../../harness/plan/read-plan.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { pickAmong } from '../../../nemesis/targets.ts';
import { split } from '../../../util/rng.ts';
import { type BenchmarkCell, type Column, columnsOf, settingsOf, systemRoleOf } from './cells.ts';
import { ORDINARY } from './definitions.ts';
import { isDissemination, measureOf } from './measures.ts';

/**
 * Operations per second if lost writes are counted or dissemination is timed. About half are writes, and each is read
 * back at every member.
 */
const COUNTED_RATE = 2;
/** Views need no fine resolution where only bandwidth is shown, and polling them is most of an idle run's CPU time. */
const SLOW_VIEW_EVERY_MS = 1000;

export async function planOf(cell: BenchmarkCell, subject: Subject, stratum: Stratum): Promise<Plan> {
  const { contender, column, scenario } = cell;
  const { protocol, system } = contender;
  const setOf = (side: Column): SettingOverride[] =>
    Object.entries({ ...contender.settings, ...settingsOf(contender, side) }).map(([key, value]) => ({
      protocol: protocol ?? system ?? '',
      key,
      text: String(value),
    }));
  const seed = `${scenario.name}-${stratum.run}`;
  const maxStretchMs = 1000 * (scenario.stretchSeconds ?? 0);
  const stretchMs = shiftOf(stratum, maxStretchMs)?.byMs ?? 0;
  const countsLostWrites = scenario.shows.includes('lost');
  const options: PlanOptions = {
    members: scenario.members,
    time: scenario.seconds * 1000 + stretchMs,
    seed,
    set: setOf(column),
    profile: 'default',
    protocol: protocol === undefined ? undefined : [protocol],
    rate: countsLostWrites || scenario.shows.some(isDissemination) ? COUNTED_RATE : undefined,
    workload: workloadsOf(cell, subject),
  };
  const plannedFaults = scenario.faults.map((fault) => ({
    ...withSystemRole(fault, cell, seed),
    untilMs: fault.untilMs + stretchMs,
  }));
  const timersMs = sharedWindowMs(subject, options, columnsOf(contender, scenario).map(setOf));
  // Faults of varied length already end at every phase of a shorter timer.
  const windowMs = maxStretchMs >= timersMs ? 0 : timersMs;
  const { probes, ...plan } = planFromOptions(subject, options, { plannedFaults, stratum: { ...stratum, windowMs } });
  const idleMs = 1000 * (scenario.idleSeconds ?? 0);
  const due = plan.operations.filter(({ atMs, f }) => atMs >= idleMs || f === 'members');
  const operations = countsLostWrites ? due.flatMap(withOwnKey) : due;
  // Probes load the system and the host, and only outages need them.
  const probed = scenario.shows.includes('writes') && probes !== undefined ? { probes } : {};
  const isBandwidthOnly = system !== undefined && scenario.shows.every((name) => measureOf(name).unit === 'kB/s');
  // A round of polls is complete only if each member's view is read before the next round.
  const closing = { ...plan.closing, pollEveryMs: 2 * SLOW_VIEW_EVERY_MS };
  const polled = isBandwidthOnly ? { viewEveryMs: SLOW_VIEW_EVERY_MS, closing } : {};
  return parsePlan(
    JSON.stringify({ ...plan, ...probed, ...polled, operations }),
    scenario.name,
    subject.registry.catalog,
  );
}

/** Returns undefined for the system's default workloads. */
function workloadsOf(
  { scenario, contender: { protocol = '' } }: BenchmarkCell,
  subject: Subject,
): string[] | undefined {
  if (scenario.clients === false) return ['membership'];
  if (!scenario.shows.some(isDissemination)) return undefined;
  const { workloads = [] } = subject.only ?? declarationOf({ protocol }, subject.registry.catalog.protocols) ?? {};
  const timed = ['broadcast', 'register', 'g-set'].find((name) => workloads.includes(name));
  return timed === undefined ? undefined : workloads.filter((name) => name === 'membership' || name === timed);
}

/** A later write of the same key would hide a lost one. So each write gets a key of its own, and nothing is deleted. */
function withOwnKey(operation: PlannedOperation): PlannedOperation[] {
  const { id, workload, f, value } = operation;
  if (workload !== 'register') return [operation];
  return f === 'write' ? [{ ...operation, value: { ...(value as DataFields), key: `k${id}` } }] : [];
}

/**
 * Replaces the scenario's role by the system's name for it. In a system without roles, any of the fault's targets is
 * ordinary.
 */
function withSystemRole(fault: PlannedFault, { contender }: BenchmarkCell, seed: string): PlannedFault {
  const { role, howMany, ...rest } = fault;
  if (role === undefined) return fault;
  const systemRole = systemRoleOf(contender, role);
  if (systemRole !== undefined || role !== ORDINARY) return { ...fault, role: systemRole ?? role };
  return { ...rest, targets: pickAmong(targetsOf(fault), howMany, split(seed, 'role', fault.id)) } as PlannedFault;
}
