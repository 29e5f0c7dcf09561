/** Runs the negative controls of an adapter. A run ends as soon as all its controls have passed. */

import { join } from 'node:path';
import type { HistorySink } from '../../../domain/model/history.ts';
import { MULTICAST_HINT } from '../../../domain/model/recorded/multicast.ts';
import { InterruptedError, UnavailableError } from '../../../util/errors.ts';
import { formatDuration } from '../../../util/format.ts';
import { executePlan } from '../../app/execution/execute.ts';
import { createRunDirectory } from '../../app/execution/run-directory.ts';
import type { BatchRunOptions } from '../../app/execution/run-once.ts';
import type { SystemSubject } from '../../app/subjects/subject.ts';
import { FILES } from '../../run/store/store.ts';
import { runExperiment } from '../runner/experiment.ts';
import { type ControlRun, controlRuns } from './control-plans.ts';
import type { Decision } from './controls.ts';
import { ControlEvidence } from './evidence.ts';

export interface AdapterCheck extends Decision {
  readonly check: string;
  /** The page of its run, which is kept if the check failed. */
  readonly report?: string | undefined;
}

async function execute(
  { subject, cluster, plan, signal: interrupt, onLine }: BatchRunOptions,
  controls: ControlRun['controls'],
  log: (line: string) => void,
) {
  const evidence = new ControlEvidence();
  const decisions = new Map<string, Decision>();
  const decided = new AbortController();
  let hasTimedOut = false;
  const hasFailed = (): boolean => [...decisions.values()].some(({ verdict }) => verdict === 'invalid');
  let report: string | undefined;
  const decide = (isOver: boolean): void => {
    hasTimedOut ||= isOver && decisions.size < controls.size;
    for (const [check, control] of controls) {
      const decision = decisions.has(check) ? undefined : control(evidence, isOver);
      if (decision === undefined) continue;
      decisions.set(check, decision);
      if (decision.verdict !== 'not-applicable') log(`negative control: decided whether ${check}`);
    }
    // Deferred, because ending a run records lines.
    if (decisions.size === controls.size && !hasFailed()) queueMicrotask(() => decided.abort());
  };
  const record: HistorySink = (line) => {
    onLine?.(line);
    evidence.add(line);
    decide(line.type === 'fault' && line.event === 'end');
  };
  let undecided: Decision = { verdict: 'unknown', reason: 'the run ended before its fault did' };
  let isOverloaded: true | undefined;
  let multicastCause: string | undefined;
  let startError: UnavailableError | undefined;
  decide(false);
  if (decisions.size < controls.size) {
    const signal = AbortSignal.any([interrupt, decided.signal]);
    log(`negative control: a ${plan.faults[0]?.type}, for at most ${formatDuration(plan.closing.healAtMs)}`);
    const directory = createRunDirectory(undefined, `control ${plan.faults[0]?.type}`, new Date());
    try {
      const request = { plan, cluster, subject, directory, signal, onLine: record, needsReport: hasFailed };
      ({ isOverloaded, multicastCause } = await executePlan(request));
      if (hasFailed() && !interrupt.aborted) report = join(directory.path, FILES.report);
    } catch (error) {
      if (error instanceof InterruptedError) return undefined;
      if (!(error instanceof UnavailableError)) throw error;
      // Thrown from here, it would be taken for overload, and the run repeated.
      if (evidence.nowMs === 0) startError = error;
      undecided = { verdict: 'unknown', reason: error.message };
    } finally {
      if (report === undefined) directory.discard();
    }
  }
  const checks = [...controls.keys()].map((check): AdapterCheck => {
    const { isUnreached, ...decision } = decisions.get(check) ?? undecided;
    if (!isUnreached || multicastCause === undefined)
      return { check, ...decision, ...(decision.verdict === 'invalid' && { report }) };
    return { check, verdict: 'unknown', reason: `${multicastCause}; ${MULTICAST_HINT}` };
  });
  return interrupt.aborted ? undefined : { result: { checks, hasTimedOut, startError }, isOverloaded };
}

/**
 * Resolves to undefined if interrupted, and rejects if a cluster does not start. A run that times out on an overloaded
 * host is repeated.
 */
export async function runControls(
  subject: SystemSubject,
  log: (line: string) => void,
): Promise<AdapterCheck[] | undefined> {
  let checks: AdapterCheck[] | undefined;
  const target = { cluster: subject.defaults.cluster, subject };
  await runExperiment({
    arms: controlRuns(subject).map(({ plan, controls }) => ({ target, planOf: () => plan, controls })),
    runs: 1,
    parallel: 2,
    log,
    executor: { execute: (options, { arm }) => execute(options, arm.controls, log) },
    isConclusive: ({ hasTimedOut }) => !hasTimedOut,
    onRound(results) {
      for (const { result } of results) if (result.startError !== undefined) throw result.startError;
      checks = results.flatMap(({ result }) => result.checks);
    },
  });
  return checks;
}
