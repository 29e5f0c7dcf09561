/** Test support: whole gates in virtual time. Only the clusters and the host are made up. */
import { logsOf } from '../../../domain/facts/logs/logs.testkit.ts';
import type { LogMessage } from '../../../domain/model/recorded/run-logs.ts';
import { exitCodeOfSuite, worstExit } from '../../../domain/model/results/exit-code.ts';
import type { Recovery } from '../../../domain/model/results/recoveries.ts';
import { formsOf } from '../../../domain/model/results/violation-forms.ts';
import type { PropertyResult, RunVerdict } from '../../../domain/model/verdict.ts';
import { SIDES, type Side } from '../../../domain/slo/decision/signal.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { exitCodeOfRuns } from '../../../domain/slo/outcome.ts';
import { compareRuns, exitCodeOf } from '../multi-run/comparison.ts';
import { RunSeries } from '../multi-run/run-series.ts';
import { parseSuite } from '../suite/file/read-suite.ts';
import { type PlannedScenario, planScenario } from '../suite/plan-scenario.ts';
import { spend } from './budget.ts';
import { RunDurations } from './run-durations.ts';
import { pairingOf } from './run-gate.ts';
import { ScenarioTrack } from './scenario-track.ts';
import { SharedEvidence } from './shared-evidence.ts';
import type { Job, TrackRuns } from './track.ts';

export interface MadeUpRun {
  readonly ms: number;
  readonly metrics?: Readonly<Record<string, number>>;
  readonly recoveries?: readonly Recovery[];
  readonly amounts?: RunVerdict['amounts'];
  readonly messages?: readonly LogMessage[];
  /** The properties that it violates, each in its first form. */
  readonly violated?: readonly string[];
  readonly isUnknown?: boolean;
  readonly members?: RunVerdict['members'];
  /** Of the property `convergence`. */
  readonly details?: PropertyResult['details'];
}

/** `plan` is the number of the run whose plan it has. */
export type Service = (scenario: string, side: Side, plan: number) => MadeUpRun;

export interface PlannedFile {
  readonly scenarios: readonly PlannedScenario[];
  readonly timeLimitMs: number | undefined;
}

/** `text` is a hearsay.yaml without a subject. Its steps only give the plans their faults and checks. */
export async function planFile(text: string, against = true): Promise<PlannedFile> {
  const { scenarios, timeLimitMs } = parseSuite(`protocol: swim\ncluster: sim\nmembers: 4\n${text}`, 'hearsay.yaml');
  const flags = {
    seed: '1',
    timeLimit: timeLimitMs,
    log: () => undefined,
    against: against ? ['swim.probeIntervalMs=500'] : undefined,
  };
  const planned: PlannedScenario[] = [];
  for (const scenario of scenarios) planned.push(await planScenario(scenario, flags));
  return { scenarios: planned, timeLimitMs };
}

const QUIET = logsOf({ n1: 'INFO up' });

function verdictOf(
  { metrics = {}, amounts = {}, recoveries, violated = [], isUnknown, members, details }: MadeUpRun,
  seed: number,
  evaluate: ReturnType<typeof prepareSlos>,
) {
  const witness = { summary: 'n1 and n2 differ', lines: [] };
  const properties = [...new Set(['convergence', ...violated])].map((name) => {
    const forms = [{ form: formsOf(name)[0], count: 1, witness }];
    const found = violated.includes(name)
      ? { verdict: 'invalid', violations: 1, forms, witness }
      : { verdict: isUnknown ? 'unknown' : 'valid', violations: 0 };
    return { name, channel: 'swim', reason: '', judged: 1, details, ...found } as PropertyResult;
  });
  const run = { seed: String(seed), metrics, recoveries, properties, amounts, members };
  return {
    ...run,
    ...evaluate(run),
    verdict: violated.length > 0 ? 'invalid' : isUnknown ? 'unknown' : 'valid',
    exitCode: Math.sign(violated.length),
  } as Partial<RunVerdict> as RunVerdict;
}

/** What the limit keeps for stopping the clusters and writing the results. */
const RESERVE = 0.07;

/** `slots` is the number of clusters that the host carries. */
export async function simulateGate(
  { scenarios, timeLimitMs }: PlannedFile,
  service: Service,
  { slots = 14, failsOnFlaky = false } = {},
) {
  let nowMs = 0;
  let running: { readonly endMs: number; readonly name: string; end(): void; cutOff(): void }[] = [];
  const evidence = new SharedEvidence();
  const tracks = scenarios.map((planned) => {
    const { name, expect, acceptsOldFailures, scenariosInFile } = planned.scenario;
    const [plan, slos] = [planned.after.planOf(1), planned.after.target.slo?.slos];
    const pairing = pairingOf({ ...planned, comparisons: scenariosInFile }, timeLimitMs !== undefined);
    const setup = { plan, cluster: 'sim' as const, version: '1', pairing, expect };
    const after = new RunSeries({ ...setup, slos, gate: { skipsConfidence: planned.skipsConfidence, failsOnFlaky } });
    const sides = { before: planned.before && new RunSeries({ ...setup, slos: undefined }), after };
    const [started, durations, plans] = [{ before: 0, after: 0 }, new RunDurations(), new Map<number, number>()];
    const ended = { before: new Map<number, MadeUpRun>(), after: new Map<number, MadeUpRun>() };
    const evaluators = { before: prepareSlos([], plan, true), after: prepareSlos(slos ?? [], plan, true) };
    const report = (side: Side, run: number): void => {
      const made = ended[side].get(run) as MadeUpRun;
      ended[side].delete(run);
      sides[side]?.add(verdictOf(made, plans.get(run) ?? run, evaluators[side]), {
        ...QUIET,
        messages: made.messages ?? [],
      });
    };
    const startOne = (side: Side, { model }: Job): void => {
      const run = ++started[side];
      if (model?.isExact) plans.set(run, plans.get(model.run) ?? model.run);
      const made = service(name, side, plans.get(run) ?? run);
      const end = (): void => {
        durations.addFinished(made.ms);
        ended[side].set(run, made);
        for (let next = (sides[side]?.runs.length ?? 0) + 1; ended[side].has(next); next++) report(side, next);
      };
      const startMs = nowMs;
      const cutOff = (): void => durations.addCutOff(side === 'after' ? nowMs - startMs : 0);
      running.push({ name, endMs: startMs + made.ms, end, cutOff });
    };
    const runs: TrackRuns = {
      started,
      get finished() {
        return { before: sides.before?.runs.length ?? 0, after: after.runs.length };
      },
      isClosed: false,
      get isBusy() {
        return running.some((each) => each.name === name);
      },
      expectedMs: () => durations.expectedMs(nowMs),
      hasRoom: (job) => running.length === 0 || running.length + job.sides.length <= slots,
      start: (job) => job.sides.forEach((side) => void startOne(side, job)),
    };
    const rules = { ...planned, expect, acceptsOldFailures, failsOnFlaky, hasTimeForSlos: () => true };
    const track = new ScenarioTrack(sides, rules, runs, evidence);
    const flush = (): void => {
      for (const side of SIDES) for (const run of [...ended[side].keys()].sort((a, b) => a - b)) report(side, run);
    };
    return { name, track, sides, flush, durations };
  });
  const deadlineMs = (1 - RESERVE) * (timeLimitMs ?? Infinity);
  const nextEvent = async (): Promise<void> => {
    nowMs = Math.max(nowMs, Math.min(deadlineMs, ...running.map(({ endMs }) => endMs)));
    const ended = running.filter(({ endMs }) => endMs <= nowMs);
    running = running.filter((each) => !ended.includes(each));
    for (const { end } of ended) end();
  };
  const { endedBy, neededMs } = await spend(
    tracks.map(({ track }) => track),
    {
      clock: { now: () => nowMs, nextEvent },
      deadline: timeLimitMs ? () => deadlineMs : undefined,
      cutOff: () => running.splice(0).forEach(({ cutOff }) => void cutOff()),
    },
  );
  for (const { flush } of tracks) flush();
  const results = tracks.map(({ name, track, durations, sides: { before, after } }) => {
    track.conclude(endedBy === 'nothing' ? undefined : endedBy, durations.isOverdue);
    const summary = after.interimSummary();
    const baseline = before?.interimSummary();
    const comparison = baseline && compareRuns(baseline, summary);
    const exitCode = worstExit([exitCodeOfRuns(summary), comparison && exitCodeOf(comparison)]);
    return { name, exitCode, summary, baseline, comparison, oldRuns: before?.runs.length ?? 0 };
  });
  const isFlaky = results.some(({ summary }) => summary.gate?.failures?.some(({ status }) => status === 'flaky'));
  return {
    exitCode: exitCodeOfSuite(results.map(({ exitCode }) => exitCode)),
    isFlaky,
    ms: nowMs,
    endedBy,
    neededMs,
    results,
  };
}
