import { createOutputDirectory, writeOutputFiles } from '../app/execution/files.ts';
import { publishDirectory } from '../app/execution/latest-link.ts';
import { defaultRunDirectory } from '../app/execution/run-directory.ts';
import { generateSeed } from '../app/options/parse-options.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { Estimates } from './estimates.ts';
import { figureOf } from './largest-cluster.ts';
import { loadOf } from './load.ts';
import { type CapacityOptions, requestOf, slosOf } from './options.ts';
import { Progress } from './progress.ts';
import { findRate, searchedSpec, USUAL_SEARCH_RUNS } from './rate-search.ts';
import { atFoundRate, type CapacityRequest, hasProfiles, loadsOf, OUT_HINT } from './request.ts';
import type { CapacityContext, CapacityResults } from './results.ts';
import type { RunSpec } from './run-spec.ts';
import {
  expectedRuns,
  type SimulationOptions,
  simulateCapacity,
  simulateCatchUp,
  simulatedPlan,
  simulateTrial,
} from './simulated-runs.ts';

/** Operations a second times members. The simulator has no CPU to run out of, so its search needs an end. */
const MAX_SIMULATED_WORK = 10_000;

export async function estimate(
  request: CapacityRequest,
  protocols: ProtocolSet,
  options: SimulationOptions,
): Promise<Estimates> {
  return new Estimates(
    await simulateCapacity(request, protocols, options),
    (name) => protocols.byName.get(name)?.syncIntervalScale,
    loadOf(request),
  );
}

/** Checks the options before the first run. Rejects with a UserError. */
export async function prepareSimulation(options: CapacityOptions, { protocols, log }: CapacityContext) {
  const seed = options.seed ?? generateSeed();
  const given = requestOf(options, seed);
  const chosen = given.protocols.flatMap((name) => protocols.byName.get(name) ?? []);
  const request = { ...given, hasProfiles: chosen.some(hasProfiles) };
  const planOf = (nodes = 0) => simulatedPlan(request, nodes, request.seeds[0] ?? seed, protocols);
  for (const nodes of request.members) planOf(nodes);
  const slos = await slosOf(options, planOf(request.members[0]), log, { protocols });
  const out = options.out ?? defaultRunDirectory(seed, new Date());
  // Validates the directory up front, then removes it again, so that an interrupted command leaves nothing behind.
  createOutputDirectory(out, OUT_HINT).discard();
  const write = (files: Readonly<Record<string, string>>): string => {
    writeOutputFiles(createOutputDirectory(out, OUT_HINT), files);
    return publishDirectory(out, options.out);
  };
  return { seed, request, slos, write };
}

/** Resolves to undefined if a system's runs were interrupted. */
export async function measureCapacity(
  options: CapacityOptions,
  context: CapacityContext,
): Promise<CapacityResults | undefined> {
  if (options.system !== undefined)
    return (await import('./measure-system.ts')).measureSystem(options.system, options, context);
  const { protocols, log, signal } = context;
  const { seed, request: given, slos, write } = await prepareSimulation(options, context);
  log(`seed ${seed}\n`);
  const progress = new Progress(context.progress);
  const simulation = { progress, signal, wanted: slos?.map(figureOf) ?? [] };
  const searched = searchedSpec(given);
  const trialAt = (spec: RunSpec) => simulateTrial(given, spec, protocols, simulation);
  progress.expect(USUAL_SEARCH_RUNS + expectedRuns(given, protocols));
  const rate =
    options.find && (await findRate(searched, slos ?? [], trialAt, Math.ceil(MAX_SIMULATED_WORK / searched.members)));
  const request = atFoundRate(given, rate);
  progress.expect(expectedRuns(request, protocols));
  const startMs = performance.now();
  const byLoad: Estimates[] = [];
  for (const load of loadsOf(request)) byLoad.push(await estimate({ ...request, ...load }, protocols, simulation));
  const runs = byLoad.flatMap(({ capacity }) => capacity.runs);
  // The cost of a simulation grows with the number of pairs of members.
  const perPairMs = (performance.now() - startMs) / runs.reduce((sum, { plan }) => sum + plan.members.length ** 2, 0);
  const catchUp = simulateCatchUp(request, protocols, simulation);
  return { request, byLoad, runs, catchUp, rate, runMsAt: (size) => perPairMs * size ** 2, slos, protocols, write };
}
