/** Aggregated results of many trials. Tallies of batches, threads and machines can be added in any order. */

import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { definitionOf, type PropertyName } from '../../domain/model/properties/catalogue.ts';
import { type ExpectationResult, sumExpectationResults } from '../../domain/model/results/expectation.ts';
import { excusedViolations } from '../../domain/model/results/verdict-display.ts';
import { addCodeCoverage, type CodeCoverage } from '../../domain/model/systems/code-coverage.ts';
import { combineVerdicts, type PropertyResult } from '../../domain/model/verdict.ts';
import { type TrialMetrics, trialMetricsOf } from '../../domain/slo/paired.ts';
import { addCoverage, type Coverage, emptyCoverage } from './coverage.ts';
import { failureSignature } from './failure-signature.ts';
import { addClaimCounts, type ClaimCounts } from './tested-claims.ts';
import { type TrialResult, violatedProperties } from './trial.ts';

/** A property violation in one trial. */
export interface Failure {
  readonly trial: number;
  readonly seed: string;
  readonly property: PropertyName;
  readonly channel: string | null;
  /** The failure's signature: equal for failures that differ only in names and numbers. */
  readonly shape: string;
  /** Human-readable description of the violation. */
  readonly summary: string;
  /** Its forms that are not expected. Undefined if the search has no expected failures. */
  readonly forms?: readonly string[] | undefined;
}

/** Failures with the same property and signature, represented by the earliest trial and its plan. */
export interface FailureGroup extends Failure {
  readonly count: number;
  /** The numbers of its trials that were recorded, ascending. */
  readonly trials: readonly number[];
  readonly plan: Plan;
}

type Counts = Readonly<Record<string, number>>;

export interface SearchTally {
  /** Trials that were checked. */
  tried: number;
  /** Those of them in which a fault had an effect, and a property of the subject got a verdict. Null if unmeasured. */
  counted: number | null;
  /** How many of the checked trials tested each claim. */
  claims: ClaimCounts;
  /** Seeds whose sampled options yielded no plan. */
  impossible: number;
  /** Otherwise passing trials in which no fault had an effect. Not counted in `tried`. */
  idle: number;
  /**
   * Trials without a verdict whose plans left fewer than two members. Not counted in `tried`. Undefined if there are
   * none.
   */
  undecidable?: number | undefined;
  valid: number;
  invalid: number;
  unknown: number;
  /** Trials that violated a property outside its fault model. */
  brokenBeyond: number;
  /** The trials in which violations of a property were excused, by `PROTOCOL/PROPERTY`. */
  excused: Counts;
  /** How often each expected failure occurred. Undefined if the search has none. */
  expectations?: readonly ExpectationResult[] | undefined;
  /** Reasons for the first few trials that count as `unknown`. A trial may have several. */
  readonly unclear: { readonly trial: number; readonly text: string }[];
  readonly coverage: Coverage;
  /** The statements that the trials of a Go program executed. */
  code?: CodeCoverage | undefined;
  readonly groups: FailureGroup[];
  /** Metrics of each trial without a violation, if the search records them. */
  readonly figures: TrialMetrics[];
}

const MAX_UNKNOWN_REASONS = 20;

const isUnknownEffect = ({ name, verdict }: PropertyResult): boolean =>
  verdict === 'unknown' && definitionOf(name).needsFaultEffect === true;

/** Returns the results that make a trial unknown. */
export const undecidedProperties = (properties: readonly PropertyResult[]): PropertyResult[] =>
  properties.filter((property) => property.verdict === 'unknown' && !isUnknownEffect(property));

export function emptyTally(): SearchTally {
  return {
    tried: 0,
    counted: 0,
    claims: {},
    impossible: 0,
    idle: 0,
    valid: 0,
    invalid: 0,
    unknown: 0,
    brokenBeyond: 0,
    excused: {},
    unclear: [],
    coverage: emptyCoverage(),
    groups: [],
    figures: [],
  };
}

/** Returns the number of trials, including the discarded ones. */
export const trialCount = ({ tried, idle, impossible, undecidable = 0 }: SearchTally): number =>
  tried + idle + impossible + undecidable;

/** Whether a plan leaves two views to compare. */
const leavesTwoMembers = (plan: Plan): boolean =>
  plan.members.length - (conditionsOf(plan, 'sim').stayDown?.length ?? 0) >= 2;

/**
 * Adds the result of one trial to the tally. `brokenBeyond` counts violations outside the fault model, `figures` holds
 * metrics, and `unclear` the reasons for unknown verdicts.
 */
export function addTrial(
  tally: SearchTally,
  number: number,
  plan: Plan,
  trial: TrialResult,
  claims: ClaimCounts = {},
): void {
  const { properties, coverage, metrics } = trial;
  const failed = violatedProperties(properties);
  const unknowns = undecidedProperties(properties);
  const hasEffect = Object.keys(coverage.kinds).length > 0;
  if (failed.length + unknowns.length === 0 && plan.faults.length > 0 && !hasEffect) {
    tally.idle++;
    return;
  }
  if (failed.length === 0 && unknowns.some(({ name }) => name === 'convergence') && !leavesTwoMembers(plan)) {
    tally.undecidable = (tally.undecidable ?? 0) + 1;
    return;
  }
  tally.tried++;
  addExpectations(tally, trial);
  const hasVerdict = combineVerdicts(properties.filter((one) => !isUnknownEffect(one))) !== 'unknown';
  if (hasEffect && hasVerdict && tally.counted !== null) tally.counted++;
  addCoverage(tally.coverage, coverage);
  tally.claims = addClaimCounts(tally.claims, claims);
  if (properties.some(({ beyondClaims, violations }) => beyondClaims !== undefined && violations > 0)) {
    tally.brokenBeyond++;
  }
  const excused = properties
    .filter((property) => excusedViolations([property]) > 0)
    .map(({ channel, name }) => [channel === undefined ? name : `${channel}/${name}`, 1]);
  tally.excused = addCounts(tally.excused, Object.fromEntries(excused));
  if (failed.length > 0) tally.invalid++;
  else if (unknowns.length > 0) tally.unknown++;
  else tally.valid++;
  if (failed.length === 0 && Object.keys(metrics).length > 0) tally.figures.push(trialMetricsOf(number, trial));
  if (failed.length === 0)
    for (const { name, reason } of unknowns) tally.unclear.push({ trial: number, text: `${name}: ${reason}` });
  for (const property of failed) {
    addGroup(tally, {
      trial: number,
      seed: plan.seed,
      property: property.name,
      channel: property.channel ?? null,
      shape: failureSignature(property),
      summary: property.witness?.summary ?? property.reason,
      ...(trial.expectations && { forms: property.forms?.map(({ form }) => form) }),
      count: 1,
      trials: [number],
      plan,
    });
  }
  sortTally(tally);
}

export function addTally(into: SearchTally, more: SearchTally): void {
  for (const key of ['tried', 'impossible', 'idle', 'valid', 'invalid', 'unknown', 'brokenBeyond'] as const) {
    into[key] += more[key];
  }
  if (more.undecidable !== undefined) into.undecidable = (into.undecidable ?? 0) + more.undecidable;
  into.counted = into.counted === null || more.counted === null ? null : into.counted + more.counted;
  into.claims = addClaimCounts(into.claims, more.claims);
  into.excused = addCounts(into.excused, more.excused);
  addExpectations(into, more);
  addCoverage(into.coverage, more.coverage);
  if (more.code !== undefined) into.code = addCodeCoverage(into.code, more.code);
  into.unclear.push(...more.unclear);
  // No spread here: a large search has more per-trial metrics (`figures`) than a call can take arguments.
  for (const metrics of more.figures) into.figures.push(metrics);
  for (const group of more.groups) addGroup(into, group);
  sortTally(into);
}

/** Leaves out the witnesses, which would depend on the order of addition. */
export function addExpectations(
  into: Pick<SearchTally, 'expectations'>,
  { expectations }: Pick<SearchTally, 'expectations'>,
): void {
  if (expectations === undefined) return;
  const counts = expectations.map(({ witness: _, ...result }) => result);
  into.expectations = sumExpectationResults([...(into.expectations ?? []), ...counts]);
}

function addCounts(a: Counts, b: Counts): Counts {
  const keys = Object.keys({ ...a, ...b }).sort();
  return Object.fromEntries(keys.map((key) => [key, (a[key] ?? 0) + (b[key] ?? 0)]));
}

function addGroup(tally: SearchTally, group: FailureGroup): void {
  const at = tally.groups.findIndex(
    ({ property, channel, shape }) => property === group.property && channel === group.channel && shape === group.shape,
  );
  const existing = tally.groups[at];
  if (existing === undefined) tally.groups.push(group);
  else {
    const earlier = group.trial < existing.trial ? group : existing;
    const trials = [...existing.trials, ...group.trials].sort((a, b) => a - b);
    tally.groups[at] = { ...earlier, count: existing.count + group.count, trials };
  }
}

/**
 * Sorts failure groups, metrics (`figures`) and reasons for unknown verdicts (`unclear`) by trial number, so that the
 * order in which threads finished does not matter.
 */
function sortTally(tally: SearchTally): void {
  tally.groups.sort((a, b) => a.trial - b.trial || (a.property < b.property ? -1 : a.property > b.property ? 1 : 0));
  tally.figures.sort(([a], [b]) => a - b);
  tally.unclear.sort((a, b) => a.trial - b.trial);
  tally.unclear.length = Math.min(tally.unclear.length, MAX_UNKNOWN_REASONS);
}

/** Keeps only the earliest failure, for a search that stops there. Other threads may already have found later ones. */
export function firstFailureOnly(tally: SearchTally): void {
  const [first] = tally.groups;
  if (first === undefined) return;
  const kept = tally.groups
    .filter(({ trial }) => trial === first.trial)
    .map((group) => ({ ...group, count: 1, trials: [group.trial] }));
  tally.groups.splice(0, tally.groups.length, ...kept);
}
