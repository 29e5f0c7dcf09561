/**
 * The summary of several runs of one plan: a small file that later releases of hearsay can still read. It is versioned
 * separately and stores metrics by name. Unknown metrics are ignored.
 */

import { isCrash, isPartitionFault, strengthOf } from '../../nemesis/registry.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { plural } from '../../util/format.ts';
import { mask, maskSetting } from '../../util/mask.ts';
import { nominalTimes, type Plan } from '../model/plan.ts';
import { initialSize } from '../model/plans/added-members.ts';
import { describeMessageSize } from '../model/plans/message-size.ts';
import { describeRoleTargets } from '../model/plans/role-targets.ts';
import { uncheckedName } from '../model/properties/catalogue.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { expectationLabel } from '../model/results/expectation.ts';
import { evidenceOf, explainingViolation, harmOf } from '../model/results/harm.ts';
import type { Measurements } from '../model/results/measurements.ts';
import {
  excusedViolations,
  isUnchecked,
  propertiesHeld,
  unclaimedAnomalies,
  unjudgedRecoveries,
} from '../model/results/verdict-display.ts';
import type { PropertyResult, RunVerdict } from '../model/verdict.ts';
import { completedRuns } from './interrupted-runs.ts';
import { runValuesOf } from './run-values.ts';
import type { NamedReason, SummarizedRun, Summary } from './summary-schema.ts';

export type { JudgedFailure, NamedReason, Pairing, SummarizedRun, Summary } from './summary-schema.ts';

export const SUMMARY_FORMAT = 'hearsay-summary';
export const SUMMARY_VERSION = 1;
/** The summary's file name in a directory of runs. */
export const SUMMARY_FILE = 'summary.json';

type CaveatSource = Pick<RunVerdict, 'properties' | 'isOverloaded' | 'clients' | 'serving' | 'unpromised' | 'caveats'>;
type SummarySource = CaveatSource &
  Measurements &
  Pick<
    RunVerdict,
    | 'seed'
    | 'verdict'
    | 'isInterrupted'
    | 'cpuWait'
    | 'contention'
    | 'injectorLimit'
    | 'overrun'
    | 'stall'
    | 'backlog'
    | 'steps'
    | 'members'
    | 'congestionControl'
  >;

export function summarize(run: SummarySource & Partial<Pick<RunVerdict, 'exitCode' | 'slos'>>): SummarizedRun {
  const { seed, verdict, exitCode, properties, isOverloaded } = run;
  const stall = isOverloaded && (run.overrun ?? run.stall);
  const { figures, ...uncertainty } = runValuesOf(run);
  const violations = properties.filter((property) => property.verdict === 'invalid').length;
  const nameAndReason = (property: PropertyResult | undefined): NamedReason | undefined =>
    property && { name: property.name, reason: property.reason };
  const undecided = run.slos?.find(({ status }) => status === 'unknown');
  const sloReason = undecided === undefined ? 'no SLO could be evaluated' : `${undecided.metric}: ${undecided.reason}`;
  const noSlo = exitCode === EXIT.unknown ? { name: uncheckedName('SLOs'), reason: sloReason } : undefined;
  const why =
    verdict === 'valid'
      ? noSlo
      : nameAndReason(properties.find((property) => property.verdict === verdict) ?? firstUnchecked(properties));
  const [unchecked, excused] = [properties.filter(isUnchecked).length, excusedViolations(properties)];
  const open = nameAndReason(
    properties.find((property) => property.isOpen === true && property.verdict === 'not-applicable'),
  );
  const expected = properties.flatMap((property) => property.expected ?? []);
  const [missedPartition, unjudged] = [run.members?.missedPartition, unjudgedRecoveries(properties)];
  const loss = properties.find((property) => property.verdict !== 'invalid' && harmOf(property) === 'data');
  return {
    seed,
    verdict,
    ...(exitCode !== undefined && { exitCode }),
    figures: { broken: violations, ...figures },
    ...uncertainty,
    ...(run.isInterrupted && { isInterrupted: true as const }),
    ...(isOverloaded && { isOverloaded }),
    ...(stall && { stall }),
    ...(run.cpuWait && { cpuWait: run.cpuWait }),
    ...(run.injectorLimit && { injectorLimit: run.injectorLimit }),
    ...(run.contention && { contention: run.contention }),
    ...(run.stall !== undefined && { hasStall: true as const }),
    ...(run.congestionControl && { congestionControl: run.congestionControl }),
    ...(run.backlog && { backlog: run.backlog }),
    ...(run.steps && { steps: run.steps }),
    ...(why && { why }),
    ...(verdict === 'invalid' && { broken: violatedIn(properties) }),
    ...(expected.length > 0 && {
      expected: Object.fromEntries(expected.map((each) => [expectationLabel(each), each.count])),
    }),
    ...(loss && { loss: withEvidence(loss, properties) }),
    ...(open && { open }),
    ...(missedPartition && { missedPartition }),
    ...(unjudged.length > 0 && { unjudgedRecoveries: unjudged }),
    checked: checkedIn(properties),
    ...(unchecked > 0 && { unchecked }),
    ...(excused > 0 && { excused, excusedBy: excusedByProperty(properties) }),
    ...(run.amounts && { amounts: run.amounts }),
    ...(!run.isInterrupted && caveatsOf(run)),
  };
}

function excusedByProperty(properties: readonly PropertyResult[]): Record<string, number> {
  const counts = [...new Set(properties.map(({ name }) => name))].map(
    (property) => [property, excusedViolations(properties.filter(({ name }) => name === property))] as const,
  );
  return Object.fromEntries(counts.filter(([, count]) => count > 0));
}

/** Undefined if the plan takes neither sample. */
export function samplingOf({ systemData, probes }: Plan): Summary['sampling'] {
  const hasWriteOnceKeys = systemData?.writeOnceKeys !== undefined;
  const hasSparseProbes = probes?.channels.some(({ isSparse }) => isSparse) === true;
  return hasWriteOnceKeys || hasSparseProbes ? { hasWriteOnceKeys, hasSparseProbes } : undefined;
}

function checkedIn(properties: readonly PropertyResult[]): string[] {
  const applied = properties.filter(({ channel, verdict }) => channel !== undefined && verdict !== 'not-applicable');
  return [...new Set(applied.map(({ channel, name }) => `${channel}/${name}`))];
}

/** Returns the property that best explains why none of the subject's was checked. */
function firstUnchecked(properties: readonly PropertyResult[]): PropertyResult | undefined {
  const ofSubject = properties.filter(({ channel }) => channel !== undefined);
  return ofSubject.find(({ beyondClaims }) => beyondClaims !== undefined) ?? ofSubject[0];
}

/** Returns the violated properties, each once even if several channels violated it. */
function violatedIn(properties: readonly PropertyResult[]): NamedReason[] {
  const violated = new Map<string, NamedReason>();
  for (const property of properties) {
    if (property.verdict === 'invalid' && !violated.has(property.name))
      violated.set(property.name, withEvidence(property, properties));
  }
  return [...violated.values()];
}

function withEvidence(property: PropertyResult, all: readonly PropertyResult[]): NamedReason {
  const { name, reason, witness, expected, details } = property;
  const evidence = evidenceOf(witness ?? expected?.[0]?.witness);
  const cause = explainingViolation(property, all)?.name;
  return {
    name,
    reason,
    ...(evidence.length > 0 && { evidence }),
    ...(cause && { cause }),
    ...(details?.isData === true && { isData: true }),
  };
}

/**
 * Returns the caveats of a run's verdict: its anomalies (`harm`), whether no guarantee was confirmed (`isUnpromised`),
 * and the declared ones.
 */
export function caveatsOf(run: CaveatSource): Pick<SummarizedRun, 'harm' | 'isUnpromised' | 'caveats'> {
  const anomalies = unclaimedAnomalies(run);
  return {
    ...(anomalies.length > 0 && { harm: anomalies }),
    ...(propertiesHeld(run).length === 0 && { isUnpromised: true as const }),
    ...(run.caveats && { caveats: run.caveats }),
  };
}

/** Returns the runs whose metrics count: all completed ones, except those on an overloaded host. */
export function countedRuns(runs: readonly SummarizedRun[]): SummarizedRun[] {
  return completedRuns(runs).filter(({ isOverloaded }) => isOverloaded !== true);
}

/** Returns the line `2 runs excluded: the machine was overloaded`, or no line if all runs count. */
export function uncountedLines(runs: readonly SummarizedRun[], from = ''): string[] {
  const excludedCount = completedRuns(runs).length - countedRuns(runs).length;
  const stalled = runs.find(({ stall }) => stall !== undefined);
  const why = stalled === undefined ? OVERLOADED : `${stalled.stall} (seed ${stalled.seed})`;
  return excludedCount === 0 ? [] : [`${plural(excludedCount, 'run')} excluded${from}: ${why}`];
}

/**
 * Returns a line for each anomaly (`harm`) that violates no guarantee, such as
 * `acknowledged writes were lost in 2 of 10 runs`.
 */
export function anomalyLines(runs: readonly SummarizedRun[]): string[] {
  const all = [...new Set(runs.flatMap((run) => run.harm ?? []))];
  const runsWith = (anomaly: string): number => runs.filter((run) => run.harm?.includes(anomaly)).length;
  return all.map((anomaly) => `${anomaly} in ${runsWith(anomaly)} of ${plural(runs.length, 'run')}`);
}

/** Describes the conditions: `7 members, 30 s, local; partition; loss 10 %`. */
export function describeConditions(plan: Plan, cluster: string): string {
  // Omit a partition's details, since the members that it separates differ from run to run.
  const faults = plan.faults.map((fault) => {
    const strength = isPartitionFault(fault) ? strengthOf(fault, '') : strengthOf(fault);
    const type = isCrash(fault) && fault.restart !== 'never' ? `${fault.type},` : fault.type;
    return [type, strength, describeRoleTargets(fault) ?? ''].filter((part) => part !== '').join(' ');
  });
  const extent =
    plan.outline === undefined
      ? `${plan.members.length} members, ${nominalTimes(plan).healAtMs / 1000} s`
      : `${initialSize(plan)} members`;
  const setup = `${extent}, ${cluster}`;
  const size = describeMessageSize(plan);
  return [
    size === undefined ? setup : `${setup}, ${size} messages`,
    ...new Set(plan.outline === undefined ? faults : [plan.outline]),
  ].join('; ');
}

/** Whether the plan has churn, whose members and faults vary with the seed. */
export const hasChurn = ({ faults }: Plan): boolean => faults.some(({ origin }) => origin === 'churn');

/**
 * Describes what is under test. `version` is that of a real system, and undefined for built-in and custom protocols.
 */
export function describeSubject({ channels }: Plan, version: string | undefined): Record<string, string> {
  const settings = channels.flatMap(({ protocol, settings }) =>
    Object.entries(settings).map(([key, value]) => [`${protocol}.${key}`, maskSetting(key, value)] as const),
  );
  const config: Record<string, string> = {};
  for (const line of channels.flatMap((channel) => channel.config?.lines ?? [])) {
    const [, name = '', value = ''] = /^\W*([\w.-]+)"?\W?\s*(.*)$/.exec(mask(line)) ?? [];
    // A name may occur on several lines.
    const key = `config ${name}`;
    config[key] = key in config ? `${config[key]}, ${value}` : value;
  }
  return {
    protocols: channels.map(({ protocol }) => protocol).join(', '),
    ...(version === undefined ? {} : { version }),
    ...Object.fromEntries(settings),
    ...config,
  };
}
