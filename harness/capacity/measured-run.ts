/** Measures a stored run of a real system from its history, so that it follows today's definitions of the metrics. */

import { join } from 'node:path';
import type { HistoryLine, TrafficLine } from '../../domain/model/history.ts';
import { lackedCpu } from '../../domain/model/recorded/overload.ts';
import type { Contention } from '../../domain/model/verdict.ts';
import { combineVerdicts, type PropertyResult } from '../../domain/model/verdict.ts';
import { withExpectedFailures } from '../../domain/slo/expected-failures.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { createAnalyzer } from '../run/analyzer.ts';
import { readHistory } from '../run/store/history-file.ts';
import { FILES } from '../run/store/store.ts';
import { type CatchUp, watchCatchUp } from './catch-up.ts';
import { isLoaded } from './load.ts';
import { type LoadEvidence, loadLimitOf } from './load-limit.ts';
import { PhaseTraffic, type PhaseWindows, withTraffic } from './phase-traffic.ts';
import type { CapacityRun } from './rows.ts';
import type { PhasedPlan, RunSpec, SystemPhases, SystemSetup } from './run-spec.ts';
import { watchSharedCores } from './shared-cores.ts';
import { writtenKeysOf } from './store-load.ts';

export interface MeasuredRun
  extends CapacityRun,
    Pick<LoadEvidence, 'backlog' | 'isOverloaded' | 'stall' | 'uplink' | 'injectorLimit' | 'sharedCores'> {
  readonly spec: RunSpec;
  readonly phases: SystemPhases;
  readonly contention?: Contention | undefined;
  /** Whether the traffic kept its level during the steady state. */
  readonly isSteady: boolean;
  /** Deliveries were found by polls, whose cost is part of the members' CPU and memory. */
  readonly isPolled?: boolean;
  readonly catchUp?: CatchUp | undefined;
}

const MAX_CHANGE = 0.1;
/** A random load makes the traffic vary, so under load a change must also exceed this many standard errors. */
const MIN_ERRORS = 3;

/** Compares the halves of a series. */
export function isLevel(values: readonly number[], minErrors: number): boolean {
  const half = values.length >> 1;
  const summarize = (some: readonly number[]) => {
    const mean = some.reduce((sum, value) => sum + value, 0) / half;
    return { mean, error: Math.sqrt(some.reduce((sum, value) => sum + (value - mean) ** 2, 0)) / half };
  };
  const [first, last] = [summarize(values.slice(0, half)), summarize(values.slice(-half))];
  const allowed = Math.max(MAX_CHANGE * last.mean, minErrors * Math.hypot(first.error, last.error));
  return half < 2 || Math.abs(last.mean - first.mean) <= allowed;
}

/** Spreads a line's bytes over the seconds after `fromMs` that it covers. */
function addToSeconds(bytesBySecond: number[], fromMs: number, { since, time, sent }: TrafficLine): void {
  const [from, until] = [since / 1e9 - fromMs / 1000, time / 1e9 - fromMs / 1000];
  const rate = until > from ? Object.values(sent).reduce((sum, [, bytes]) => sum + bytes, 0) / (until - from) : 0;
  for (let at = Math.max(0, Math.floor(from)); at < Math.min(until, bytesBySecond.length); at++)
    bytesBySecond[at] = (bytesBySecond[at] ?? 0) + rate * (Math.min(until, at + 1) - Math.max(from, at));
}

/** A member that comes up after the restart phase would add the cost of its join to the idle phase. */
export const isLateRestart = (line: HistoryLine, { restart }: PhaseWindows): boolean =>
  line.type === 'member' && line.event === 'up' && restart !== undefined && line.time > restart[1] * NS_PER_MS;

const isPreloaded = ({ name, verdict }: PropertyResult): boolean => name === 'preload' && verdict === 'valid';

export function measureStored(
  { subject, options, expect }: SystemSetup,
  { plan, phases, windows, latencyWindows }: PhasedPlan,
  stored: { readonly spec: RunSpec; readonly directory: string; readonly cluster: string },
): MeasuredRun {
  const traffic = new PhaseTraffic(windows, latencyWindows);
  const analyzer = createAnalyzer(plan, stored.cluster, subject.registry.analyzerDeps);
  const watch = traffic.watch(analyzer.context);
  const bytesBySecond = Array.from({ length: phases.steadyMs / 1000 }, () => 0);
  const [fromMs, untilMs] = windows.steady ?? [0, 0];
  const catchUp = stored.spec.kind === 'catch-up' ? watchCatchUp(plan) : undefined;
  const sharedCores = watchSharedCores(plan.members.length, [fromMs, untilMs]);
  let [isPolled, isJoining] = [false, false];
  readHistory(join(stored.directory, FILES.history), (line) => {
    analyzer.line(line);
    watch(line);
    catchUp?.line(line);
    sharedCores.line(line);
    isPolled ||= line.type === 'observe' && line.kind === 'deliver' && line.withinMs !== undefined;
    isJoining ||= isLateRestart(line, windows);
    if (line.type === 'traffic') addToSeconds(bytesBySecond, fromMs, line);
  });
  const run = withTraffic(withExpectedFailures(analyzer.end(), plan, expect), traffic.phases());
  // The cluster formed before the run began.
  const { forming_ms: _, ...metrics } = run.metrics;
  const { seed, members, groups, channels, workloads } = plan;
  const evidence = {
    ...run,
    ...traffic.steadyLoad(),
    // Each member of a deployment has its own host, so waiting for each other distorts the answer too.
    isOverloaded: lackedCpu(run) || run.injectorLimit !== undefined || undefined,
    sharedCores: sharedCores.result(),
    backlog: run.backlog && run.backlog.fromMs < untilMs ? run.backlog : undefined,
  };
  return {
    ...evidence,
    ...stored,
    seed,
    phases,
    metrics,
    isPolled,
    idle: isJoining ? undefined : run.idle,
    writtenKeys: writtenKeysOf(plan),
    catchUp: run.properties.some(isPreloaded) ? catchUp?.result() : undefined,
    plan: { members, ...(groups && { groups }), channels, workloads },
    verdict: combineVerdicts(run.properties),
    limit: loadLimitOf(evidence),
    isSteady: isLevel(bytesBySecond, isLoaded(options.workload) ? MIN_ERRORS : 0),
  };
}
