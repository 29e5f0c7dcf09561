/** What a worker thread does for a search of one build. A thread serves one search, so it loads its subject once. */

import { Tinypool } from 'tinypool';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { ScopedExpectation } from '../../../domain/model/results/expectation.ts';
import { isSameForm } from '../../../domain/slo/expected-failures.ts';
import { withProtocolFiles } from '../../../harness/app/load-custom-protocols.ts';
import { builtinProtocols, createProtocolSet, type ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { goProtocolsAmong } from '../../../harness/clusters/sim/program-environment.ts';
import type { ProtocolSources } from '../../../harness/subjects/protocol-sources.ts';
import { SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { takeCodeCoverage } from '../../go/services/build/build-service.ts';
import { withBuilds } from '../../go/services/other-builds.ts';
import { withSearchedProgram } from '../../maelstrom/searched-program.ts';
import { type BatchTask, runBatch, runTrials } from '../batch.ts';
import type { SearchedSystem, TrialSpace } from '../generate/trial-space.ts';
import { FEW_REGENERATED, type ShrinkResult, shrink as shrinkPlan } from '../shrink/shrink.ts';
import type { SearchTally } from '../tally.ts';
import { SystemTrials } from './systems/system-trials.ts';

let loadedProtocols: ProtocolSet | undefined;
let loadedSystem: SystemTrials | undefined;

const systemOf = async (flags: SearchedSystem) => (loadedSystem ??= await SystemTrials.load(flags));

async function loadProtocols(space: TrialSpace): Promise<ProtocolSet> {
  const sources: ProtocolSources = Tinypool.workerData;
  const loaded = await withProtocolFiles(builtinProtocols().byName, sources.files);
  const declared = sources.program === undefined ? loaded : withSearchedProgram(loaded, sources.program);
  return createProtocolSet(withBuilds(declared, space), sources);
}

export async function batch(task: BatchTask): Promise<SearchTally> {
  const { space } = task;
  if (space.system !== undefined) {
    const system = await systemOf(space.system);
    const tally = runTrials(task, (seed) => system.generate(space, seed), system.deps);
    return { ...tally, code: takeCodeCoverage(system.subject.builds?.go) };
  }
  loadedProtocols ??= await loadProtocols(space);
  const { byName, catalog, analyzerDeps: deps } = loadedProtocols;
  const tally = runBatch(task, { catalog, nemeses: SEARCHED_NEMESES, deps });
  const [tested] = goProtocolsAmong(space.protocols, byName);
  return { ...tally, code: takeCodeCoverage(tested?.programSource()) };
}

interface ShrinkTask {
  readonly system: SearchedSystem;
  readonly plan: Plan;
  /** The property that must stay violated. */
  readonly property: PropertyName;
  readonly expect?: readonly ScopedExpectation[] | undefined;
  readonly timeoutMs: number;
}

export async function shrink({ system, plan, property, expect, timeoutMs }: ShrinkTask): Promise<ShrinkResult> {
  const trials = await systemOf(system);
  const endAt = performance.now() + timeoutMs;
  const violationsBy = (each: Plan) => trials.violationsBy(each, false, expect).filter(({ name }) => name === property);
  const original = expect && violationsBy(plan)[0];
  return shrinkPlan({
    plan,
    fails: (candidate) =>
      violationsBy(candidate).some((found) => original === undefined || isSameForm(original, found)),
    maxRuns: Infinity,
    maxRegenerated: FEW_REGENERATED,
    isOver: () => performance.now() >= endAt,
  });
}
