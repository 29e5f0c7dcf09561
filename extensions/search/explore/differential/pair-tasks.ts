/** What a worker thread does for a differential search. A thread serves one search, so it loads the builds once. */

import { type Api, commonApi } from '../../../../domain/model/systems/api.ts';
import type { CoveredFile } from '../../../../domain/model/systems/code-coverage.ts';
import { UserError } from '../../../../util/errors.ts';
import { latestBuild } from '../../../go/services/build/build-service.ts';
import { withUnbuiltFiles } from '../../../go/services/build/program-inputs.ts';
import { type CodeChange, changeBetween } from '../../../go/services/change/code-change.ts';
import { servicePart } from '../../../go/subject/service-part.ts';
import { discoverApi, firstFaultFreePlan } from '../../api/discover.ts';
import { makeTrialPlan } from '../../differential/directed/make-plan.ts';
import type { PairTask } from '../../differential/pair.ts';
import { type PairDependencies, runPair, type TalliedPair } from '../../differential/run-pair.ts';
import type { SearchedBuilds } from '../../explore-file.ts';
import { withMembers } from '../../shrink/smaller-plan.ts';
import { type ComparisonTask, type LoadedBuilds, loadBuilds } from './builds.ts';

type Loaded = LoadedBuilds & PairDependencies;

let loading: Promise<Loaded> | undefined;

const loadedFor = (task: ComparisonTask): Promise<Loaded> => (loading ??= load(task));

async function load({ builds, space }: ComparisonTask): Promise<Loaded> {
  const loaded = await loadBuilds(builds, space);
  // Two modules differ in more than their Go source.
  if (loaded.sources === undefined || builds.old.binary === undefined) return { ...loaded, go: undefined };
  const [old, next] = [latestBuild(loaded.sources.old), latestBuild(loaded.sources.new)];
  const change = changeBetween(...withUnbuiltFiles(old.inputs, next.inputs), { old: old.covered, new: next.covered });
  return { ...loaded, go: { change, counters: { old: old.counters, new: next.counters } } };
}

interface ComparedSources {
  readonly identities: SearchedBuilds;
  /** Of the new build. */
  readonly covered: readonly CoveredFile[];
  readonly change: CodeChange | undefined;
}

/** Compiles both builds. Resolves to undefined unless they are Go programs. */
export async function compareSources(task: ComparisonTask): Promise<ComparedSources | undefined> {
  const { sources, go } = await loadedFor(task);
  if (sources === undefined) return undefined;
  const identities = { tested: await servicePart(sources.new), against: await servicePart(sources.old) };
  return { identities, covered: latestBuild(sources.new).covered, change: go?.change };
}

interface DeclaredApis {
  readonly old: Api | undefined;
  /** The part that the new build declares too. */
  readonly common: Api | undefined;
}

/** Loads both builds. Rejects with a UserError if a cluster of the old one does not start. */
export async function discoverApis(task: ComparisonTask): Promise<DeclaredApis> {
  const loaded = await loadedFor(task);
  loaded.prepare();
  if (loaded.sources === undefined) return { old: undefined, common: undefined };
  const plan = firstFaultFreePlan(task.space, task.seed, loaded.generate);
  const size = task.space.nodes[0];
  const small = withMembers(plan, new Set(plan.members.slice(0, size).map(({ name }) => name)));
  let next: Api | undefined;
  try {
    next = discoverApi(small, loaded.new);
  } catch (error) {
    // A new build that cannot start is a finding, which the trials make.
    if (!(error instanceof UserError)) throw error;
  }
  // If only functions have changed, the glue and the types that it reads are the same.
  const old = next !== undefined && loaded.go?.change.guards !== undefined ? next : discoverApi(small, loaded.old);
  return { old, common: commonApi(old, next) };
}

export async function pair(task: ComparisonTask & PairTask): Promise<TalliedPair | undefined> {
  const loaded = await loadedFor(task);
  const { space, seed } = task;
  const plan = makeTrialPlan(task, { ...loaded, space, seed, isConcurrent: loaded.go?.change.isConcurrent === true });
  return plan && runPair(plan, task, space, loaded);
}
