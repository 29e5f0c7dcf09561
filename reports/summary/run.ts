/** Builds the summary of one run. */

import type { PlanWithoutOps } from '../../domain/model/plan.ts';
import type { Build } from '../../domain/model/recorded/build.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { bandwidthRows } from './bandwidth.ts';
import { describeBuild } from './build.ts';
import { byzantineSummary } from './byzantine.ts';
import { findingsOfRun } from './findings.ts';
import { latencyRows } from './latency.ts';
import { withMainProperties } from './main-properties.ts';
import type { NextStep, Result, RunSummary } from './model.ts';
import { notes, notesOf, outagesOf } from './notes.ts';
import { propertyCounts, propertyRows } from './properties.ts';
import { firstTimes } from './recovery.ts';
import { resourcesText } from './resources.ts';
import { runResult } from './result.ts';
import { faultRows, setupOf } from './setup.ts';
import { sloRows } from './slos.ts';
import { stepsSummary } from './steps.ts';

export interface RunContext {
  /** What limits the meaning of the metrics. */
  readonly caveat?: string | undefined;
  /** The version and image of a real system. */
  readonly version?: string | undefined;
  readonly build?: Build | undefined;
  readonly next?: readonly NextStep[];
}

export function summarizeRun(plan: PlanWithoutOps, verdict: RunVerdict, context: RunContext = {}): RunSummary {
  const protocols = plan.channels.map(({ name }) => name);
  const [properties, slos] = [propertyRows(verdict), sloRows(verdict)];
  const latency = latencyRows(verdict, protocols);
  const build = context.build && describeBuild(context.build);
  const caveat = notes('setup', context.caveat);
  return {
    first: {
      properties: withMainProperties(properties, plan),
      ...firstTimes(plan, verdict, latency, outagesOf(verdict)),
      build: context.build?.parts.every(({ kind }) => kind === 'hearsay') ? undefined : build,
      notes: [...notesOf(verdict, plan, true), ...caveat],
    },
    setup: { ...setupOf(plan, verdict, context.version), build },
    ...(verdict.steps && { steps: stepsSummary([verdict]) }),
    faults: faultRows(plan, verdict),
    ...(verdict.byzantine && { byzantine: byzantineSummary(plan, verdict.byzantine) }),
    properties,
    counts: propertyCounts(verdict),
    latency,
    bandwidth: bandwidthRows(verdict, protocols),
    resources: resourcesText(verdict),
    slos,
    findings: findingsOfRun(verdict, properties, slos),
    notes: [...notesOf(verdict, plan), ...caveat],
    next: context.next ?? [],
    result: resultOfRun(verdict),
  };
}

/** The result alone, which needs no plan. */
export function resultOfRun(verdict: RunVerdict, columns?: number): Result {
  return runResult(verdict, propertyCounts(verdict), sloRows(verdict), columns);
}
