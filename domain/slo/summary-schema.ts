/**
 * The format of summary.json, from which its types are inferred. Import the types from summary.ts. Only commands that
 * read stored runs should load this file, because zod is slow to load.
 */

import * as z from 'zod';
import type { Inferred } from '../model/inferred.ts';
import type { PropertyName } from '../model/properties/catalogue.ts';
import { buildSchema } from '../model/recorded/build-schema.ts';
import { LOGS_VERSION, type RunLogs } from '../model/recorded/run-logs.ts';
import { runLogsSchema } from '../model/recorded/run-logs-schema.ts';
import { areExpectationResults, type ExpectationResult } from '../model/results/expectation.ts';
import type { Lag } from '../model/results/lag.ts';
import { bounds, measurements, stepTotals } from '../model/results/measurements-schema.ts';
import type { Backlog, Contention, CpuWait, InjectorLimit, MissedPartition } from '../model/verdict.ts';
import type { SloOverRuns } from './over-runs.ts';
import type { RunTotals } from './run-totals.ts';

const count = z.int().min(0);
const positive = z.int().min(1);
const flag = z.literal(true).optional();
const texts = z.array(z.string());
const byName = <Value extends z.ZodType>(value: Value) => z.record(z.string(), value);

/** A part whose type belongs to the code that computes it. Its fields are not validated. */
const part = <Type>() => z.custom<Type>((value) => typeof value === 'object' && value !== null);

const values = z.object({
  /**
   * Metrics by name, with the statistic for a distribution: `detection_ms.p50`. `broken` counts the violated
   * properties. A value may be only a lower bound, so read it with `readValue`.
   */
  figures: byName(z.number()),
  /** The values that are not exact, by the same names. Undefined if there are none. */
  bounds: byName(bounds).optional(),
  /** The percentiles of only the samples that completed, for distributions in which some did and some did not. */
  completed: byName(z.number()).optional(),
  ...measurements.pick({ notDue: true, recoveries: true, countsSharedOnce: true }).shape,
});

export type RunValues = Inferred<typeof runValues>;
const runValues = values.extend({
  /** The latencies as counted from the planned sending, if requests were late. */
  fromPlan: values.extend({ lag: part<Lag>() }).optional(),
});

export type NamedReason = Inferred<typeof namedReason>;
const namedReason = z.object({
  name: z.string() as z.ZodType<PropertyName>,
  reason: z.string(),
  /** The witness as text. */
  evidence: texts.optional(),
  /** The violated property from which this follows. */
  cause: z.string().optional(),
  /** What did not converge was data. */
  isData: flag,
});

/** Nothing looks into the logs of another version. */
const otherLogs = z.custom<RunLogs>(
  (logs) => Number.isInteger(Object(logs).version) && Object(logs).version !== LOGS_VERSION,
);

export type SummarizedRun = Inferred<typeof summarizedRun>;
const summarizedRun = runValues.extend({
  seed: z.string(),
  verdict: z.string(),
  /** Also shows whether SLOs were missed. Undefined if the run was not held to any, as in `tune`. */
  exitCode: count.optional(),
  /** It ended before its plan did, and counts only by its failures (interrupted-runs.ts). */
  isInterrupted: flag,
  /** The host was overloaded, or a stall changed a result, so the run's times are not compared. */
  isOverloaded: flag,
  /** With `isOverloaded`: names a stall, if the run had one. */
  stall: z.string().optional(),
  /** Undefined in the simulator. */
  cpuWait: part<CpuWait>().optional(),
  contention: part<Contention>().optional(),
  injectorLimit: part<InjectorLimit>().optional(),
  /** The host stalled, whether or not that changed a result. */
  hasStall: flag,
  backlog: part<Backlog>().optional(),
  steps: stepTotals.optional(),
  congestionControl: z.string().optional(),
  /** If the run is not valid: the first property that has the run's verdict. */
  why: namedReason.optional(),
  /** If the run is invalid: each violated property, once. */
  broken: z.array(namedReason).optional(),
  /** Data that was lost or wrong although the run is not invalid for it. */
  loss: namedReason.optional(),
  /** The number of violations of each expected failure that occurred, by its label. They do not count for the verdict. */
  expected: byName(count).optional(),
  /** A property that the plan exercises but that could not be checked, if any. */
  open: namedReason.optional(),
  /** The properties of the subject that applied, as `PROTOCOL/PROPERTY`. */
  checked: texts,
  /** The number of properties that were not checked, and of violations that were excused, if any. */
  unchecked: count.optional(),
  excused: count.optional(),
  /** The excused violations by property, if any. */
  excusedBy: byName(count).optional(),
  /** The metrics that count failures, each with its denominator. Undefined if they were not measured. */
  amounts: byName(z.tuple([count, positive])).optional(),
  /** Anomalies that were observed but violate none of the system's guarantees (verdict-display.ts), if any. */
  harm: texts.optional(),
  /** The longest partition that some members did not notice. */
  missedPartition: part<MissedPartition>().optional(),
  /** The recoveries whose views were still wrong, within their bound, when the next fault came. */
  unjudgedRecoveries: texts.optional(),
  /** No guarantee was confirmed, because none was claimed or checked. */
  isUnpromised: flag,
  /** The caveats that the subjects declare, if any. */
  caveats: texts.optional(),
  /** Undefined for a single run, and if the logs were gone. */
  logs: z.union([otherLogs, runLogsSchema]).optional(),
});

/** Marks the two sides of one gate, whose runs are paired by seed. */
export type Pairing = Inferred<typeof pairing>;
const pairing = z.object({
  id: z.string(),
  /** The runs per side that are planned, and the most that a gate goes on to. */
  runs: positive,
  maxRuns: positive,
  /** The runs per side that a pass needs. */
  minRuns: positive,
  /** The number of gates that share the significance level: the scenarios in hearsay.yaml. Defaults to 1. */
  comparisons: positive.optional(),
  /** The primary metrics, and those of them whose doubling a pass must exclude here. */
  primary: texts,
  about: texts,
});

const frequency = z.object({ count, runs: count });

/** A failure of the new build that was repeated on both builds. */
export type JudgedFailure = Inferred<typeof judgedFailure>;
const judgedFailure = z.object({
  /** As decision/recurrence.ts explains it. */
  status: z.enum(['regression', 'known', 'flaky', 'undecided']),
  /** Both are undefined for runs that are unknown. `event` names what the comparison counted. */
  violation: z.object({ property: z.string(), form: z.string() }).optional(),
  event: z.string().optional(),
  text: z.string(),
  before: frequency,
  after: frequency,
  /** The number of the first run that has it. */
  run: count,
});

/** What a gate has decided about its runs, apart from SLOs and the comparison. */
const gateRecord = z.object({
  /** The observed fraction decides an SLO on recoveries. */
  skipsConfidence: z.boolean().optional(),
  failsOnFlaky: z.boolean().optional(),
  failures: z.array(judgedFailure).optional(),
  /** Runs that are unknown are left out. */
  toleratesUnknown: z.boolean().optional(),
  /** Why the runs that there was time for do not pass. */
  shortfall: z.string().optional(),
  /** The numbers of the runs whose plan was chosen because an earlier one looked bad. */
  selected: z.array(count).optional(),
  /** The keys of the kinds of message that one build logged here, and the other only in other scenarios. */
  loggedByBoth: texts.optional(),
  /** How many runs the time limit ended. */
  cutOff: count.optional(),
});

export type DiscardedRun = Inferred<typeof discardedRunSchema>;
export const discardedRunSchema = z.object({
  /** The number of the run that replaced it. */
  run: count,
  /** Where it is kept, relative to the series. */
  directory: z.string(),
  /** `stop`: only members were stopped, by a signal. `start`: a member did not start. */
  cause: z.enum(['host', 'stop', 'start']),
  reason: z.string(),
  /** Its `busiest_cpu_cores`. */
  cpuCores: z.number().optional(),
  /** Its `bytes_per_member_second`, if it reached the injector's limit. */
  bytesAtLimit: z.number().optional(),
});

export type Summary = Inferred<typeof summarySchema>;
export const summarySchema = z.object({
  format: z.literal('hearsay-summary'),
  version: z.literal(1),
  hearsay: z.string(),
  /** Protocols, settings and system version, which may differ between the two sides of a comparison. */
  subject: byName(z.string()),
  /** What was tested. Undefined if that is unknown. */
  build: buildSchema.optional(),
  /** The test conditions (cluster, members, duration, faults), which must be equal for runs to be comparable. */
  ran: z.string(),
  /** The window over which the runs' faults were shifted. Undefined if they had their nominal times. */
  faultShiftMs: z.number().optional(),
  /** The load and the faults in detail, by name (conditions.ts). */
  conditions: byName(z.string()),
  /** The revision of the metrics' definitions that the values follow. */
  definitions: count,
  /** The plans have churn, which differs between runs; `ran` describes that of the first. */
  hasChurn: flag,
  /** How a real system's data was sampled. What rests on a sample is comparable only if both sides took the same. */
  sampling: z.object({ hasWriteOnceKeys: z.boolean(), hasSparseProbes: z.boolean() }).optional(),
  pairing: pairing.optional(),
  gate: gateRecord.optional(),
  /** Where and on which day the runs began. Undefined in the simulator. */
  recorded: z.object({ machine: z.string(), date: z.string() }).optional(),
  runs: z.array(summarizedRun),
  /** The attempts that some of `runs` replaced. Undefined if there were none. */
  discarded: z.array(discardedRunSchema).optional(),
  /** Undefined without an SLO file. */
  slos: z.array(part<SloOverRuns>()).optional(),
  /** Undefined unless the runs are a scenario of a suite. */
  expectations: z.custom<readonly ExpectationResult[]>(areExpectationResults).optional(),
  /** The reasons why messages are no regression, by a text that they contain. */
  acceptedLogs: byName(z.string()).optional(),
  /** Undefined for a single run, and while runs are under way. */
  totals: part<RunTotals>().optional(),
});
