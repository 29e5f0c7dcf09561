/** Runs a plan in the simulator and traces each step. A step is one member handling one event. */

import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { isProgramProtocol, type ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import { createOpenSim, type SimCluster, type SimOptions } from '../../../harness/clusters/sim/sim.ts';
import type { TrialDependencies } from '../../../harness/run/analyzer.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import type { AnyProtocol, Context, ProtocolEvent } from '../../../impl/protocol.ts';

export interface TracedStep {
  /** Zero-based position in the run. */
  readonly index: number;
  /** Virtual time in ns. */
  readonly time: number;
  readonly member: string;
  readonly protocol: AnyProtocol;
  readonly event: ProtocolEvent<unknown>;
  /** The member's state before the step. */
  readonly state: unknown;
}

export interface TracedRun {
  /** Indexed by step number. `operation` is the ID of the client request that the step handles, if any. */
  readonly steps: readonly { readonly member: string; readonly time: number; readonly operation: number | undefined }[];
  readonly lines: readonly HistoryLine[];
  /** For each line, the index of the step that wrote it. Undefined for lines written outside a step, such as faults. */
  readonly stepOfLine: readonly (number | undefined)[];
  readonly properties: readonly PropertyResult[];
}

export interface StepTraceOptions extends Pick<SimOptions, 'createLogger' | 'tap'> {
  /** Called before each step. Returns true to trigger a `debugger` statement there. */
  readonly onStep?: (step: TracedStep, cluster: SimCluster) => boolean;
}

export function traceRun(
  plan: Plan,
  deps: TrialDependencies,
  { onStep, ...options }: StepTraceOptions = {},
): TracedRun {
  const lines: HistoryLine[] = [];
  const stepOfLine: (number | undefined)[] = [];
  let cluster: SimCluster | undefined;
  const steps: TracedRun['steps'][number][] = [];
  let running: { readonly index: number; readonly time: number } | undefined;
  const instrument = (protocol: AnyProtocol): AnyProtocol => ({
    ...protocol,
    handle(state: unknown, event: ProtocolEvent<unknown>, ctx: Context<unknown>) {
      const step = { index: steps.length, time: cluster?.now() ?? 0, member: ctx.self };
      const { time, member } = step;
      steps.push({ time, member, operation: event.type === 'operation' ? event.id : undefined });
      running = step;
      const shouldBreak = cluster !== undefined && onStep?.({ ...step, protocol, event, state }, cluster);
      // biome-ignore lint/suspicious/noDebugger: users are led here, one step before their own protocol.
      if (shouldBreak) debugger;
      protocol.handle(state, event, ctx);
      // Not reached if the handler throws, so that the member's crash is attributed to this step.
      running = undefined;
    },
  });
  const instrumented = new Map(
    [...deps.protocols].map(([name, protocol]) => {
      const inRun = (env: ProgramRunContext): AnyProtocol =>
        instrument(isProgramProtocol(protocol) ? protocol.inRun(env) : protocol);
      return [name, isProgramProtocol(protocol) ? { ...protocol, inRun } : instrument(protocol)];
    }),
  );
  const open = createOpenSim(instrumented, options);
  const { properties } = runPlanSync({
    plan,
    cluster: 'sim',
    deps: { ...deps, measures: false },
    open(given) {
      cluster = open(given);
      return cluster;
    },
    record(line) {
      lines.push(line);
      stepOfLine.push('time' in line && line.time === running?.time ? running.index : undefined);
    },
  });
  return { steps, lines, stepOfLine, properties };
}
