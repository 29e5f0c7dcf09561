/**
 * Shrinks the failures that a search found in a simulated system, and formats the commands that confirm them on real
 * processes.
 */

import { join } from 'node:path';
import { aborted } from 'node:util';
import { type Plan, planText } from '../../../../domain/model/plan.ts';
import type { ScopedExpectation } from '../../../../domain/model/results/expectation.ts';
import { obstaclesOf } from '../../../../domain/model/support/obstacles.ts';
import { SYSTEMS_CLUSTER } from '../../../../harness/app/cluster-registry.ts';
import { formatCommand } from '../../../../harness/app/execution/artifacts.ts';
import { parseUpgrade } from '../../../../harness/app/options/parse-upgrade.ts';
import { wrapped } from '../../../../harness/app/text/terminal-text.ts';
import { backendSupport } from '../../../../harness/clusters/capabilities.ts';
import { writeAtomically } from '../../../../harness/run/store/store.ts';
import { plural } from '../../../../util/format.ts';
import { shellQuote } from '../../../../util/shell-quote.ts';
import { knownFailuresOf, similarFailureLines } from '../../../systems/known-failures/match-known-failure.ts';
import { needsNewBuild } from '../../differential/mixed-versions.ts';
import type { SearchedSystem } from '../../generate/trial-space.ts';
import type { FailureGroup } from '../../tally.ts';
import type { SearchPool } from '../pool.ts';
import { failureName } from '../stored-search.ts';
import { faultLines } from './summary.ts';

/** The time for shrinking is shared by all failures, but each gets a minimum. */
const SHRINK_MS = 120_000;
const MIN_SHRINK_MS = 20_000;

export interface ShrunkFailure {
  readonly plan: Plan;
  readonly path: string;
  /** The lines that describe the shrunk plan. */
  readonly lines: readonly string[];
  readonly isMinimal: boolean;
}

export interface ShrinkContext {
  readonly pool: SearchPool;
  readonly system: SearchedSystem;
  readonly threads: number;
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

/** Shrinks each failure and stores its plan. After an interrupt, it returns those that are done. */
export async function shrinkFailures(
  groups: readonly FailureGroup[],
  { pool, system, threads, directory, signal, expect }: ShrinkContext,
): Promise<ReadonlyMap<FailureGroup, ShrunkFailure>> {
  const shrunk = new Map<FailureGroup, ShrunkFailure>();
  const known = await knownFailuresOf(groups[0]?.plan.channels[0]?.protocol ?? '');
  const timeoutMs = Math.max(MIN_SHRINK_MS, SHRINK_MS / Math.ceil(groups.length / threads));
  const tasks = groups.map(async (group, index) => {
    const { property } = group;
    const { plan, minimal, runs } = await pool.run('shrink', { system, plan: group.plan, property, expect, timeoutMs });
    const path = join(directory, `${failureName(group, index)}.shrunk.json`);
    writeAtomically(path, planText(plan));
    const size = `${plural(plan.members.length, 'member')} and ${plural(plan.operations.length, 'operation')}`;
    const lines = [
      ...wrapped('  ', `${minimal ? 'shrunk' : 'partly shrunk'} in ${plural(runs, 'run')} to ${size}, with:`),
      ...faultLines({ plan }).flatMap((line) => wrapped('    ', line, 6)),
      ...similarFailureLines({ property, plan }, known).flatMap((line) => wrapped('  ', line)),
    ];
    shrunk.set(group, { plan, path, lines, isMinimal: minimal });
  });
  await Promise.race([Promise.all(tasks), aborted(signal, signal)]);
  return shrunk;
}

/**
 * Returns the flags that select the system for a plan on this backend. In the simulator a build is Go source. For real
 * processes it is a binary that only the user has, so the flags have a placeholder.
 */
export function systemFlagsFor(plan: Plan, searched: SearchedSystem, cluster: string): string {
  const { system, binary, strict, upgradeTo = [] } = searched;
  const isSim = cluster === 'sim';
  const flags = ['--system', system, '--cluster', cluster];
  if (strict === true) flags.push('--strict');
  if (binary !== undefined) flags.push('--binary', isSim ? binary : 'BINARY');
  // The plan has the other parts of an upgrade.
  const { build } = needsNewBuild(plan) && upgradeTo.length > 0 ? parseUpgrade(upgradeTo) : { build: undefined };
  if (build !== undefined) flags.push('--upgrade-to', isSim ? build : 'NEW_BINARY');
  return flags.map(shellQuote).join(' ');
}

/** Returns the command that runs a stored plan, by default on real processes. */
export function runCommand(plan: Plan, path: string, system: SearchedSystem, cluster = SYSTEMS_CLUSTER): string {
  return formatCommand(`nemesis --plan ${shellQuote(path)} ${systemFlagsFor(plan, system, cluster)}`);
}

/** Whether real processes can run the plan. Some faults exist only in the simulator. */
export const isConfirmable = (plan: Plan): boolean => obstaclesOf(plan, backendSupport('netns', 'system')).length === 0;
