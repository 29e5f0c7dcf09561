/**
 * Triages a failure: reproduces it on fresh clusters, removes unnecessary faults, and measures its rate against a
 * control plan.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { donorsOf, freesAddresses } from '../../../domain/model/plans/foreign-members.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { AdaptiveLimiter } from '../../../harness/run/adaptive-limiter.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { addedBy, type PlannedFault } from '../../../nemesis/registry.ts';
import { searchLoop } from '../search-loop.ts';
import { withFaults, withMembers } from '../shrink/smaller-plan.ts';
import { recoveryRemovals, stepsWithout } from './fewer-steps.ts';
import { deploymentOf, isOverload, occurrenceIn, outcomeOf, type SystemRun } from './outcome.ts';
import { addRates, binomialTestFor, failureRateOf, type Rate, runsToExclude } from './rates.ts';
import type { SystemSearchEnv } from './search-environment.ts';
import type { SearchFinding, SearchRecord } from './search-record.ts';

export interface TriageContext {
  readonly env: Omit<SystemSearchEnv, 'generate' | 'atDefaults'>;
  readonly record: SearchRecord;
  readonly limiter: AdaptiveLimiter;
}

/** A failure that does not reproduce within this many runs is not triaged further. */
const MAX_REPRODUCE_RUNS = 12;
/** Enough reproductions for a rough estimate of the failure rate. */
const MIN_REPRODUCTIONS = 2;

/**
 * Returns the finding with a smaller plan, its failure rate (`broken` of `runs`) and a control. Its state becomes
 * `sure` if confirmed and `once` if it does not reproduce; if time runs out, it stays `new`.
 */
export async function triage(finding: SearchFinding, context: TriageContext): Promise<SearchFinding> {
  const { property } = finding;
  const { env } = context;
  let best = finding;
  /** Accumulated results of each plan, keyed by its fault ids. */
  const rates = new Map<string, Rate>();
  const rateOf = (plan: Plan): Rate => rates.get(idsOf(plan)) ?? { broken: 0, runs: 0 };
  const rerun = async (plan: Plan, runs: number, needed: number, step: string): Promise<RerunResult> => {
    const counted = await countRuns(context, { plan, property, runs, needed, step: `${property}: ${step}` });
    rates.set(idsOf(plan), addRates(rateOf(plan), counted.rate));
    return counted;
  };
  const keep = (plan: Plan, { rate, witness }: RerunResult): void => {
    if (witness !== undefined) env.drop(best.seen);
    best = { ...best, plan, rate, seen: witness === undefined ? best.seen : occurrenceIn(witness, property) };
  };

  const repro = await rerun(finding.plan, MAX_REPRODUCE_RUNS, MIN_REPRODUCTIONS, 'reproducing:');
  if (repro.rate.broken === 0) {
    // Runs on an overloaded host are discarded, so too few may remain for a conclusion.
    const isConclusive = !env.isOver() && repro.rate.runs >= MAX_REPRODUCE_RUNS / 2;
    return { ...finding, rate: repro.rate, state: isConclusive ? 'once' : 'new' };
  }
  best = { ...best, hasRepeated: true };
  keep(finding.plan, repro);

  for (const [name, ids] of removalsOf(finding.plan)) {
    const { runs, needed } = binomialTestFor(failureRateOf(best.rate));
    const without = withoutFaults(best.plan, ids);
    if (without.faults.length === best.plan.faults.length || rateOf(without).runs > 0) continue;
    const counted = await rerun(without, runs, needed, `is ${name} needed?`);
    if (counted.rate.broken >= needed) keep(without, counted);
    else if (counted.witness !== undefined) env.drop(counted.witness);
    if (env.isOver()) return best;
  }

  const { plan: small } = best;
  const omitted = faultToOmit(small);
  const control = withoutFaults(small, omitted === undefined ? [] : [omitted.id]);
  const missing = (plan: Plan): number => Math.max(0, runsToExclude(failureRateOf(rateOf(small))) - rateOf(plan).runs);
  for (let hasProgress = true; hasProgress && !env.isOver();) {
    // Run both concurrently, so that host load affects them equally.
    const [measured, controls] = await Promise.all([
      rerun(small, missing(small), Number.POSITIVE_INFINITY, 'measuring the failure rate:'),
      rerun(control, missing(control), Number.POSITIVE_INFINITY, `control without ${omitted?.id ?? 'faults'}`),
    ]);
    if (controls.witness !== undefined) env.drop(controls.witness);
    keep(small, { ...measured, rate: rateOf(small) });
    // Stop if no run of this round counted; more would be discarded too.
    hasProgress = measured.rate.runs + controls.rate.runs > 0;
  }
  const isIncomplete = env.isOver() && missing(small) + missing(control) > 0;
  if (isIncomplete || rateOf(control).runs === 0) return best;
  return { ...best, state: 'sure', control: { plan: control, without: omitted?.id, rate: rateOf(control) } };
}

/** A failure that does not occur in this many runs at the system's default settings may depend on short timeouts. */
const MAX_RUNS_AT_DEFAULTS = 6;

/**
 * Reruns the finding's plan at the system's default settings until it fails twice. These runs are long, so there are
 * few. Returns the finding unchanged if the plan already has these settings or no time is left.
 */
export async function retryAtDefaults(
  finding: SearchFinding,
  context: TriageContext & { readonly env: SystemSearchEnv },
): Promise<SearchFinding> {
  const { property } = finding;
  const { env } = context;
  const plan = env.atDefaults(finding.plan);
  if (plan === undefined || env.isOver(plan)) return finding;
  const step = `${property}: with production timeouts:`;
  const request = { plan, property, runs: MAX_RUNS_AT_DEFAULTS, needed: MIN_REPRODUCTIONS, step };
  const { rate, witness } = await countRuns(context, request);
  if (witness !== undefined) env.drop(witness);
  return rate.runs === 0 ? finding : { ...finding, atDefaults: { plan, rate } };
}

const idsOf = ({ faults }: Plan): string => faults.map(({ id }) => id).join();

/**
 * Returns the sets of faults to try without, each with a name: every deployment as a whole, which saves many long runs,
 * or several recoveries of its steps, then each fault.
 */
function removalsOf({ faults, steps = [] }: Plan): [name: string, ids: string[]][] {
  const deployments = [...new Set(faults.flatMap((fault) => deploymentOf(fault) ?? []))].map(
    (name): [string, string[]] => [name, faults.filter((fault) => deploymentOf(fault) === name).map(({ id }) => id)],
  );
  const singles = faults.map(({ id }): [string, string[]] => [id, [id]]);
  return [...recoveryRemovals(steps), ...deployments.filter(([, ids]) => ids.length > 1), ...singles];
}

/** Also removes the members that these faults add. If they started with the run instead, they would get other roles. */
export function withoutFaults(plan: Plan, ids: readonly string[]): Plan {
  const added = addedBy(plan.faults.filter(({ id }) => ids.includes(id)));
  const kept = plan.faults.filter(({ id }) => !ids.includes(id));
  const steps = plan.steps && { steps: stepsWithout(plan.steps, ids) };
  const smaller = withFaults({ ...plan, ...steps }, kept.map(withoutUnfreedAddresses));
  if (added.size === 0) return smaller;
  return withMembers(smaller, new Set(plan.members.map(({ name }) => name).filter((name) => !added.has(name))));
}

/** Gives the targets unused addresses if no fault frees those that they were to reuse. */
function withoutUnfreedAddresses(fault: PlannedFault, _: number, all: readonly PlannedFault[]): PlannedFault {
  const freed = all.filter((other) => other.atMs < fault.untilMs && freesAddresses(other)).flatMap(targetsOf);
  if (!('addressOf' in fault) || [...donorsOf(fault).values()].every((donor) => freed.includes(donor))) return fault;
  const { addressOf: __, ...rest } = fault;
  return rest;
}

/**
 * Picks the fault that the control omits. All are needed, so it avoids the last: the ordinary crash that a healthy
 * cluster survives.
 */
function faultToOmit({ faults }: Plan): PlannedFault | undefined {
  const [last] = faults.toSorted((a, b) => b.atMs - a.atMs);
  return faults.find((fault) => fault !== last) ?? last;
}

interface RerunResult {
  readonly rate: Rate;
  /** The last run that violated the property. */
  readonly witness: SystemRun | undefined;
}

interface RerunRequest {
  readonly plan: Plan;
  readonly property: PropertyName;
  readonly runs: number;
  /** Stop after this many violations. */
  readonly needed: number;
  readonly step: string;
}

/**
 * Reruns a plan until it is decided whether `needed` runs fail (`broken`). Discarded (`void`) runs, as on an overloaded
 * host, are retried, up to twice `runs` in all.
 */
async function countRuns({ env, record, limiter }: TriageContext, request: RerunRequest): Promise<RerunResult> {
  const { plan, property, runs, needed, step } = request;
  let violations = 0;
  let counted = 0;
  let started = 0;
  let wanted = runs;
  let witness: SystemRun | undefined;
  const isConclusive = (): boolean =>
    violations >= needed || (needed !== Number.POSITIVE_INFINITY && violations + (runs - counted) < needed);
  const rerun = async (): Promise<void> => {
    started++;
    const run = await limiter.run(() => env.run(plan, 'fresh'), isOverload);
    if (run === undefined) return;
    record.runs++;
    const outcome = outcomeOf(run, property);
    if (outcome === 'void') wanted = Math.min(wanted + 1, 2 * runs);
    else counted++;
    if (outcome === 'broken' && run !== 'not started') {
      violations++;
      if (witness !== undefined) env.drop(witness);
      witness = run;
    } else if (run !== 'not started') env.drop(run);
    env.onChange(record, `${step} ${violations} of ${counted} runs`);
  };
  const isOver = (): boolean => started >= wanted || isConclusive() || env.isOver(plan);
  await searchLoop(env.maxClusters, () => (isOver() ? undefined : rerun()));
  return { rate: { broken: violations, runs: counted }, witness };
}
