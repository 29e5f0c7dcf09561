/** A trial runs one plan in the simulator and checks it, without writing, hashing or storing the history. */

import { isProgram } from '../../domain/model/claims/declarations.ts';
import type { Cluster, ClusterOptions } from '../../domain/model/cluster.ts';
import type { HistorySink } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { uncheckedName } from '../../domain/model/properties/catalogue.ts';
import type { ExpectationResult, ScopedExpectation } from '../../domain/model/results/expectation.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import { withExpectedFailures } from '../../domain/slo/expected-failures.ts';
import type { StderrLogger } from '../../harness/clusters/sim/program-environment.ts';
import { createOpenSim, type SimOptions } from '../../harness/clusters/sim/sim.ts';
import type { AnalyzerDependencies, TrialDependencies } from '../../harness/run/analyzer.ts';
import { runPlanSync } from '../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../harness/subjects/watchdog/watchdog.ts';
import { SetupError, UserError } from '../../util/errors.ts';
import { isGuaranteedAtEnd } from '../../workloads/checkers/common/claims.ts';
import { nodes } from '../maelstrom/declaration.ts';
import { type Coverage, coverageOf, emptyCoverage, SometimesTracker } from './coverage.ts';
import { UntestedProperties } from './systems/untested.ts';

/** For a system, whose simulator is not made from protocols. */
export interface SystemTrialDependencies extends AnalyzerDependencies {
  open(options: ClusterOptions, simOptions?: SimOptions): Cluster;
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

export type AnyTrialDependencies = TrialDependencies | SystemTrialDependencies;

/** The measurements are empty unless `measures` was set. */
export interface TrialResult extends Measurements {
  readonly properties: readonly PropertyResult[];
  readonly coverage: Coverage;
  readonly expectations?: readonly ExpectationResult[] | undefined;
}

export interface TrialOptions {
  /** Receives every history line. If the simulation is rerun after a stall, it receives them again from the start. */
  readonly record?: HistorySink | undefined;
  /** Receives the output of programs. */
  readonly log?: StderrLogger | undefined;
  /** Also compute metrics. This is slower, and no verdict depends on them. */
  readonly measures?: boolean | undefined;
  /** Run as long as `nemesis` would, without an early exit. */
  readonly isFull?: boolean | undefined;
}

export function runTrial(plan: Plan, deps: AnyTrialDependencies, options: TrialOptions = {}): TrialResult {
  return rerunIfStalled(() => attemptTrial(plan, deps, options));
}

function attemptTrial(plan: Plan, deps: AnyTrialDependencies, options: TrialOptions): TrialResult {
  const { record, measures = false } = options;
  const isService = runsService(plan, deps);
  const isFull = options.isFull === true || isService;
  const { protocols, checkers } = deps;
  const tracker = new SometimesTracker(plan, 'open' in deps ? new Map() : deps.protocols);
  const onReach = (protocol: string, condition: string) => tracker.reach(protocol, condition);
  const simOptions = { traffic: measures, createLogger: () => options.log };
  const open =
    'open' in deps
      ? (cluster: ClusterOptions) => deps.open(cluster, simOptions)
      : createOpenSim(deps.protocols, { onReach, ...simOptions });
  const untested = isService ? new UntestedProperties(plan) : undefined;
  const {
    properties: results,
    metrics,
    metricBounds,
  } = runPlanSync({
    plan,
    cluster: 'sim',
    open,
    deps: { protocols, checkers, measures },
    // A system responds to polls, which changes its history, and `nemesis` must be able to reproduce a trial.
    pollLoad: 'open' in deps,
    // Metrics also cover behaviour that is not guaranteed, so a measured run must not exit early.
    isGuaranteed: measures || isFull ? undefined : isGuaranteedAtEnd,
    record: (line) => {
      if (line.type === 'fault') tracker.fault(line.fault, line.event);
      untested?.line(line);
      record?.(line);
    },
  });
  const properties = results.map((result) => untested?.discount(result) ?? result);
  const effective = plan.faults.filter(({ id }) => tookEffect(id, properties));
  const coverage = { ...coverageOf(effective), sometimes: tracker.reached };
  return withExpectedFailures({ properties, metrics, metricBounds, coverage }, plan, deps.expect);
}

/**
 * Whether members run a system or a library. Its timers may crash it at any time, so a trial must last as long as
 * `nemesis` would.
 */
export function runsService({ channels }: Plan, deps: AnyTrialDependencies): boolean {
  if ('open' in deps) return true;
  return channels.some(({ protocol: name }) => {
    const protocol = deps.protocols.get(name);
    return protocol !== undefined && isProgram(protocol) && name !== nodes.name;
  });
}

/**
 * Like `runTrial`, but members that do not form a cluster, or an adapter that fails, give an unknown verdict and not a
 * UserError.
 */
export function runTrialOrUnknown(plan: Plan, deps: AnyTrialDependencies, options: TrialOptions): TrialResult {
  return rerunIfStalled(() => attemptTrialOrUnknown(plan, deps, options));
}

/** Call it inside `rerunIfStalled`. */
export function attemptTrialOrUnknown(plan: Plan, deps: AnyTrialDependencies, options: TrialOptions): TrialResult {
  try {
    return attemptTrial(plan, deps, options);
  } catch (error) {
    if (!(error instanceof SetupError || ('open' in deps && error instanceof UserError))) throw error;
    const result = {
      name: uncheckedName('run'),
      verdict: 'unknown',
      reason: error.message,
      judged: 0,
      violations: 0,
    } as const;
    return { properties: [result], metrics: {}, coverage: emptyCoverage() };
  }
}

/**
 * Whether the fault had an observed effect (`hit` counts what it affected). If not, the run would have been the same
 * without it.
 */
export function tookEffect(fault: string, properties: readonly PropertyResult[]): boolean {
  const rows = properties.find(({ name }) => name === 'fault-effect')?.details?.effects ?? [];
  return (rows as readonly { readonly fault: string; readonly hit: number }[]).some(
    (row) => row.fault === fault && row.hit > 0,
  );
}

/** Returns the claimed properties that a run violated. */
export function violatedProperties(properties: readonly PropertyResult[]): readonly PropertyResult[] {
  return properties.filter((property) => property.verdict === 'invalid');
}
