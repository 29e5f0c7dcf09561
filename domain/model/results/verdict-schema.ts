/**
 * The format of verdict.json, from which its types are inferred. Import the types from verdict.ts, and this file only
 * with `await import`, because zod takes about 200 ms to load.
 */

import * as z from 'zod';
import type { Data } from '../../../impl/protocol.ts';
import type { Inferred } from '../inferred.ts';
import type { PropertyName } from '../properties/catalogue.ts';
import { EXEMPTION_CAUSES } from './exemption.ts';
import { bounds, measurements, stepTotals } from './measurements-schema.ts';

const data = z.unknown() as z.ZodType<Data>;
const count = z.int().min(0);
const flag = z.literal(true).optional();
const names = z.array(z.string());
const propertyName = z.string() as z.ZodType<PropertyName>;

/** The smallest excerpt of the history that shows a violation, as prose and as lines. */
export type Witness = Inferred<typeof witness>;
const witness = z.strictObject({
  /** One or a few sentences that name members, times and values. */
  summary: z.string(),
  /** Up to ten history lines, or parts of them, that show the violation. */
  lines: z.array(data).max(10),
  /** The stall of the host that can explain it. Such a violation is the witness only if there is no other. */
  stall: z.string().optional(),
});

/** The violations of one form (violation-forms.ts). */
export type FormResult = Inferred<typeof formResult>;
const formResult = z.strictObject({ form: z.string(), count, witness });

export type ExemptionRecord = Inferred<typeof exemption>;
const exemption = z.strictObject({
  cause: z.enum(EXEMPTION_CAUSES),
  why: z.string(),
  /** Undefined if all members are exempt. */
  members: names.optional(),
  /** Set if only one key is exempt. */
  key: z.string().optional(),
  fromMs: z.number().min(0),
  /** Undefined if it never ended. */
  untilMs: z.number().optional(),
});

export type StoredPropertyResult = Inferred<typeof propertyResult>;
const propertyResult = z.strictObject({
  name: propertyName,
  /** The protocol, if the property is checked per protocol. */
  channel: z.string().optional(),
  /**
   * `unknown`: the property applies, but evidence is missing. `not-applicable`: the plan alone shows that it does not
   * apply; this never affects the exit code.
   */
  verdict: z.enum(['valid', 'invalid', 'unknown', 'not-applicable']),
  /** One sentence that explains the verdict, with the deciding numbers. */
  reason: z.string(),
  /**
   * How many items were checked (`judged`) and how many violated the property, even if the plan is outside the fault
   * model.
   */
  judged: count,
  violations: count,
  /** Every violation is a missed time bound or a false positive, which a stall of the host may explain. */
  isLate: flag,
  /** Why the plan is outside the protocol's fault model. Violations are then reported, but are not defects. */
  beyondClaims: z.string().optional(),
  /** Where the claim did not apply. Undefined if it applied everywhere. */
  exemptions: z.array(exemption).optional(),
  /** The fraction of the run in which the property was guaranteed and checked. Defaults to 1. */
  judgedShare: z.number().min(0).max(1).optional(),
  witness: witness.optional(),
  /** If it is violated: all violations by form. One violation may have several forms. */
  forms: z.array(formResult).optional(),
  /** If it is violated: the evidence that it would lack even without the violations. */
  missing: z.string().optional(),
  /**
   * The result is inconclusive: the plan exercises the property, but it could not be checked. `reason` says what is
   * needed.
   */
  isOpen: flag,
  /**
   * The system guarantees this property itself, although its other properties are checked against hearsay's defaults.
   */
  isPromised: flag,
  /** Extra measurements for the report. */
  details: z.record(z.string(), data).optional(),
});

export type SloResult = Inferred<typeof sloResult>;
const sloResult = z.strictObject({
  metric: z.string(),
  /** As written: `< 2000`. */
  threshold: z.string(),
  /** Null if nothing was measured, in which case the SLO is unknown. */
  measured: z.number().nullable(),
  /**
   * `met`: both bounds of the value meet the threshold. `missed`: both miss it. `unknown`: the SLO was due, but cannot
   * be decided.
   */
  status: z.enum(['met', 'missed', 'unknown']),
  /** Why the SLO is unknown, and what to do about it. */
  reason: z.string().optional(),
  /** The range of the true value, if `measured` is not exact. */
  bounds: bounds.optional(),
  /** For a distribution: the number of samples, and how many of them never completed, if any. */
  count: count.optional(),
  never: count.optional(),
  /** For an SLO on a fraction of the recoveries, which are then the samples. `measured` is the slowest. */
  recoveries: z
    .strictObject({
      met: count,
      missed: count,
      clusters: count,
      furtherClusters: count,
      /** The 95% lower bound of the fraction, however much clusters differ. */
      atLeast: z.number(),
      /** The SLO's own fraction is shown with 95% confidence, if clusters are alike. */
      hasConfidence: flag,
    })
    .optional(),
  /** It is unknown only for want of more runs, and the series of this run decides it. */
  isDeferred: flag,
  /** `workload=register`, `during=partition`, ... if the SLO has a scope. */
  scope: z.string().optional(),
});

/** An SLO that was not due: the event that it limits did not occur in this run. */
export type SkippedSlo = Inferred<typeof skippedSlo>;
const skippedSlo = z.strictObject({
  metric: z.string(),
  threshold: z.string(),
  /** A short reason, such as `no crash was injected`. */
  reason: z.string(),
  /** It may be due in another run of the series. */
  isDeferred: flag,
});

/** The longest time in which requests of some type failed on one path; see facts/metrics/declarations/outages.ts. */
export type Outage = Inferred<typeof outage>;
const outage = z.strictObject({
  outageMs: z.number().min(0),
  /** The upper bound is null if no success followed. */
  boundsMs: bounds,
  /** When the last failed operation ended, in ms since the start. Undefined if none failed. */
  untilMs: z.number().optional(),
  /** The outage was still ongoing: requests failed until the observation ended. */
  lasts: flag,
});

/** Client impact for one type of operation, counting only those sent to running members. */
export type OperationImpact = Inferred<typeof operationImpact>;
const operationImpact = outage.extend({
  /** The type of operation, in the plural: `key writes`. */
  what: z.string(),
  workload: z.string(),
  /** The operation changes nothing. */
  isRead: flag,
  operations: count,
  failed: count,
});

/** Operations sent to running members, and how many of them failed or timed out. */
export type Failures = Inferred<typeof failures>;
const failures = z.strictObject({
  operations: count,
  failed: count,
  /**
   * From the sending of the first failed operation to the end of the last, in ms since the start. Undefined if none
   * failed.
   */
  fromMs: z.number().optional(),
  untilMs: z.number().optional(),
  /** When the last failed operation was sent. Undefined if none failed. */
  sentUntilMs: z.number().optional(),
  /** Most frequent first. */
  errors: z.array(z.strictObject({ text: z.string(), count })),
  /** The requests by type of operation, most failures first. */
  asked: z.array(operationImpact),
  /** Outages of key reads and key writes. Undefined if there were no such operations. */
  reads: outage.optional(),
  writes: outage.optional(),
});

/** Client impact from the start of one fault until the next. */
export type FaultImpact = Inferred<typeof faultImpact>;
const faultImpact = failures.extend({
  fault: z.string(),
  kind: z.string(),
  /** The kinds of any other faults that began at the same moment. */
  together: names.optional(),
  /** The fault's start as a clause: `n1 was killed`, or `partition-1 began and n1 was killed`. */
  event: z.string(),
  atMs: z.number(),
});

/** Client impact over the whole run. */
export type ClientSummary = Inferred<typeof clientSummary>;
const clientSummary = failures.extend({
  /** Operations sent to a member that was down or paused. */
  onDownMembers: count,
  /** No-ops, such as deleting a key that does not exist. */
  withoutEffect: count,
  /** Reads of the membership, which a member serves even while it is unavailable. */
  membershipReads: count,
  /** Operations sent to a Byzantine member. Undefined if there were none. */
  onByzantineMembers: count.optional(),
  faults: z.array(faultImpact),
  /**
   * How many of the members were probed, and whether the traffic includes that of the probes. Undefined if nothing was
   * probed.
   */
  probes: z.strictObject({ members: count, of: count, addsTraffic: z.boolean() }).optional(),
});

/** An interval in which members reported that they could not serve clients, in ms since the start. */
export type UnavailableInterval = Inferred<typeof unavailableInterval>;
const unavailableInterval = z.strictObject({ members: names, fromMs: z.number(), untilMs: z.number() });

export type UnservedShard = Inferred<typeof unservedShard>;
const unservedShard = z.strictObject({
  /** The names of one or more shards, such as `slots 0-5460`. */
  part: z.string(),
  /** The longest gap. */
  forMs: z.number(),
  /** The highest sum of one shard's gaps. Undefined if there were no other gaps. */
  totalMs: z.number().optional(),
  /** Number of shards. Defaults to 1. */
  parts: count.optional(),
});

/** Availability: whether members could serve clients, as reported by the system itself. */
export type Serving = Inferred<typeof serving>;
const serving = z.strictObject({
  system: z.string(),
  /** Number of availability reports, and of members that sent any. */
  answers: count,
  members: count,
  /** Number of reports in which a member could not serve clients. */
  refusals: count,
  /** The intervals of unavailability, in time order. */
  refused: z.array(unavailableInterval),
  /** Running members that stopped reporting for some time. */
  silent: z.array(z.strictObject({ member: z.string(), forMs: z.number() })),
  /**
   * Shards that no running member served for some time (`others`: shards with shorter gaps). Undefined if there were
   * none, or the system reports no ownership.
   */
  unserved: unservedShard.extend({ others: unservedShard.optional() }).optional(),
  /**
   * The system never served again: an outage of all members until the end of the run. Undefined if there was none, or
   * that is unknown.
   */
  notAgain: z.strictObject({ fromMs: z.number(), forMs: z.number() }).optional(),
});

/** A process of a real system that had Byzantine members: a member, or a member's copy. */
export type ProcessOutcome = Inferred<typeof processOutcome>;
const processOutcome = z.strictObject({
  name: z.string(),
  /** The writes and broadcasts that clients sent it. */
  sent: count,
  acknowledged: count,
  /** Of the acknowledged ones, those that a correct member lacks at the end. Undefined if that was not observed. */
  lost: count.optional(),
  /** For a copy: when it first responded, if it did. */
  upAtMs: z.number().optional(),
  /** For a Byzantine member or a copy that exited by itself. */
  exit: z.strictObject({ atMs: z.number(), reason: z.string() }).optional(),
});

export type ByzantineOutcome = Inferred<typeof byzantineOutcome>;
const byzantineOutcome = z.strictObject({
  /** How many Byzantine members the system tolerates. */
  tolerated: count,
  processes: z.array(processOutcome),
});

/** A false positive: an observer marked a running member dead while the two were connected. */
export type LongestFalsePositive = Inferred<typeof falsePositive>;
const falsePositive = z.strictObject({
  channel: z.string(),
  subject: z.string(),
  observer: z.string(),
  forMs: z.number(),
  /** The false positive lasted until the run ended or the observer went down. */
  lasts: flag,
});

/** A crash after which some observers that knew the member never marked it dead. */
export type UndetectedCrash = Inferred<typeof undetectedCrash>;
const undetectedCrash = z.strictObject({
  channel: z.string(),
  member: z.string(),
  /** How long the member was down while such an observer was running. */
  forMs: z.number(),
  /** Number of running members that knew the crashed one. */
  observers: count,
  /** How many observers never marked the member dead, and how many of those suspected it. */
  missed: count,
  suspecting: count,
  /** Number of other crashes that some observer missed. Undefined if there were none. */
  others: count.optional(),
});

/** A partition that was long enough to be noticed, at whose end `observer` listed the unreachable `subject` as alive. */
export type MissedPartition = Inferred<typeof missedPartition>;
const missedPartition = z.strictObject({
  channel: z.string(),
  observer: z.string(),
  subject: z.string(),
  forMs: z.number(),
  /** The pairs of an observer and a member that it could not hear, and how many of them were like that one. */
  views: count,
  unaware: count,
  /** Number of other such partitions. Undefined if there were none. */
  others: count.optional(),
});

/**
 * Membership anomalies, whether or not a guarantee covers them: the longest false positive (`wronglyDead`), the longest
 * undetected crash (`undeclared`), the longest missed partition, and counts.
 */
export type MembershipAnomalies = Inferred<typeof membershipAnomalies>;
const membershipAnomalies = z.strictObject({
  wronglyDead: falsePositive.optional(),
  undeclared: undetectedCrash.optional(),
  missedPartition: missedPartition.optional(),
  /** Mistakes, as `false_deaths_per_member_hour` counts them. Undefined without `falseDeaths`. */
  falsePositives: count.optional(),
  /** How often a correct member marked a running, correct one dead, whatever the cause. Undefined if never. */
  falseDeaths: count.optional(),
  /** How many of `falseDeaths` were part of one of the `falsePositives`. */
  connectedDeaths: count.optional(),
  /** How many of `falseDeaths` a partition, heavy packet loss or a pause caused. */
  separatedDeaths: count.optional(),
  /** How many of `falseDeaths` occurred just after the subject restarted. Undefined if none. */
  returnedDeaths: count.optional(),
  /** Crashes detected across a partition, which say nothing about the failure detector. Undefined if none. */
  apartDeaths: count.optional(),
  /** How often an observer marked a paused member dead. */
  pausedDeaths: count.optional(),
  /** The paused members that were marked dead. Undefined if none. */
  pausedMembers: names.optional(),
  /** How many members the system shut down on purpose (`stopped`), and out of how many (`of`). */
  stopped: count.optional(),
  of: count.optional(),
});

/** The load exceeded a limit; see facts/saturation.ts. */
export type Backlog = Inferred<typeof backlog>;
const backlog = z.strictObject({
  /** Whose limit it is. */
  limit: z.enum(['service', 'host', 'hearsay']),
  /** Set if hearsay's limit is that of its packet queue, and not that of its clients. */
  isInjector: flag,
  /** The members whose uplinks were full meanwhile. Undefined if there were none. */
  fullUplinks: names.optional(),
  /** What operations wait for: to be sent, for their response, or to reach the other members. */
  stage: z.enum(['send', 'response', 'propagation']),
  workload: z.string(),
  /** Set if it shows only in the operations that were sent to these members. */
  members: names.optional(),
  /** The types of the faults that were active meanwhile. Undefined if there were none. */
  faults: names.optional(),
  /** The part of the load in which it grew, in ms since the start. */
  fromMs: z.number(),
  untilMs: z.number(),
  /** The median wait at the beginning and at the end. */
  firstMs: z.number(),
  lastMs: z.number(),
  /** The wait stopped growing at `lastMs`, because operations failed or were dropped from then on. */
  isCapped: flag,
  /** The metrics of these names, for the workload. */
  offeredPerSecond: z.number(),
  carriedPerSecond: z.number(),
});

/** How the keys of `--config` compare with the effective configuration that members report. */
export type ConfigReadBack = Inferred<typeof configReadBack>;
const configReadBack = z.object({
  /** How many members reported theirs. */
  members: count,
  /** How many keys a member confirmed. */
  equal: count,
  unreported: names,
  /** One text for each key and value that differs at any member. */
  differences: names,
});

export type CpuWait = Inferred<typeof cpuWait>;
const cpuWait = z.object({
  /** The fraction of the time: the largest of the members', the system's programs' and the controller's. */
  fraction: z.number().min(0),
  /** The longest wait of one process in one interval of about a second. */
  maxMs: z.number().min(0),
});

/** The members kept each other, or their own threads, waiting for a CPU. */
export type Contention = Inferred<typeof contention>;
const contention = z.object({
  cores: z.number(),
  /** The mean CPU use of all members together. */
  usedCores: z.number(),
  /** As `CpuWait.fraction`, but whoever caused it. */
  wait: z.number(),
});

/** The totals of the intervals in which the members sent more than the injector could carry; see `InjectorCounts`. */
export type InjectorLimit = Inferred<typeof injectorLimit>;
const injectorLimit = z.object({
  packets: count,
  late: count,
  dropped: count,
  maxLateMs: z.number(),
  behindMs: z.number(),
  /** What all namespaces together released in those intervals. */
  packetsPerSecond: z.number(),
});

export type StoredVerdict = Inferred<typeof verdictSchema>;
export const verdictSchema = z.strictObject({
  format: z.literal('hearsay-verdict'),
  version: z.literal(1),
  /** The version that checked the run. */
  hearsay: z.string(),
  verdict: z.enum(['valid', 'invalid', 'unknown']),
  exitCode: z.int().min(0).max(255),
  seed: z.string(),
  cluster: z.string(),
  runDir: z.string().nullable(),
  historyHash: z.string(),
  /** Names, without a full stop, a stall that made a violated property `unknown`. Undefined if none did. */
  overrun: z.string().optional(),
  /** The run ended before its plan did, so it can show a violation, but not the absence of one. */
  isInterrupted: flag,
  /** Something other than the members overloaded the host, or a stall changed a result. */
  isOverloaded: flag,
  /** Set if the members themselves overloaded the host. */
  contention: contention.optional(),
  /** Set if the members sent more packets than hearsay could delay or filter in time. */
  injectorLimit: injectorLimit.optional(),
  /** Says which faults started or ended late, and how late, and which were skipped. */
  lateFaults: z.string().optional(),
  /** Without what the members caused. Undefined in the simulator. */
  cpuWait: cpuWait.optional(),
  /** Names the run's longest stall, without a full stop. Undefined if there was none. */
  stall: z.string().optional(),
  /** Total time of the long stalls, which may have delayed clients. Undefined if there were none. */
  stalledMs: z.number().min(0).optional(),
  /** Undefined if none was found. Of several, the one of the workload with the lowest carried share. */
  backlog: backlog.optional(),
  properties: z.array(propertyResult),
  slos: z.array(sloResult),
  /** The SLOs that were skipped. Undefined if none was. */
  slosLeftOut: z.array(skippedSlo).optional(),
  ...measurements.shape,
  /** Undefined if there were no client operations. */
  clients: clientSummary.optional(),
  /** Undefined if the system does not report availability. */
  serving: serving.optional(),
  members: membershipAnomalies.optional(),
  /** Undefined unless the plan has steps. */
  steps: stepTotals.optional(),
  /** Undefined unless a real system had Byzantine members. */
  byzantine: byzantineOutcome.optional(),
  /**
   * Protocols or systems that guarantee nothing, and that were checked against hearsay's defaults. Undefined if none.
   */
  unpromised: names.optional(),
  /** The exemptions that belong to no result, such as that of a claim with the strength `none`. */
  exemptions: z.array(exemption.extend({ property: propertyName, channel: z.string().optional() })).optional(),
  /**
   * What limits the meaning of all results of the subjects, such as keys of `--config` that were not applied. Undefined
   * if nothing does.
   */
  caveats: names.optional(),
  configReadBack: configReadBack.optional(),
  /**
   * The version that the system under test reports, as in the history. Undefined for protocols, or if it reports none.
   */
  product: z.string().optional(),
  /** The members' TCP congestion control. Undefined unless hearsay created their namespaces. */
  congestionControl: z.string().optional(),
  /** Names the dropped multicast, if it explains that nothing of some kind reached another member. */
  multicastCause: z.string().optional(),
});

/** Returns the JSON schema of the `--json` object. */
export function verdictJsonSchema(): object {
  const title = { title: 'hearsay verdict', description: 'What `hearsay nemesis --json` prints.' };
  return { ...z.toJSONSchema(verdictSchema), ...title };
}
