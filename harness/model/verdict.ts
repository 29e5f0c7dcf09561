/** The results of checkers and SLOs, and the verdict of a run. */

import type { Data } from '../../impl/protocol.ts';
import type { PropertyName } from './properties/catalogue.ts';
import type { InjectorLimit } from './recorded/injector.ts';
import type { Contention, CpuWait } from './recorded/overload.ts';
import type { ExemptionRecord } from './results/exemption.ts';
import type { Expectation } from './results/expectation.ts';
import type { Bounds, Measurements } from './results/measurements.ts';
import type { StepTotals } from './results/step-totals.ts';

export const VERDICT_FORMAT = 'hearsay-verdict';
export const VERDICT_VERSION = 1;

/**
 * `unknown`: the property applies, but evidence is missing. `not-applicable`: the plan alone shows that it does not
 * apply; this never affects the exit code.
 */
export type Verdict = 'valid' | 'invalid' | 'unknown' | 'not-applicable';

/** The smallest excerpt of the history that shows a violation, as prose and as lines. */
export interface Witness {
  /** One or a few sentences that name members, times and values. */
  readonly summary: string;
  /** Up to ten history lines, or parts of them, that show the violation. */
  readonly lines: readonly Data[];
  /** The stall of the host that can explain it. Such a violation is the witness only if there is no other. */
  readonly stall?: string | undefined;
}

/** The violations of one form (violation-forms.ts). */
export interface FormResult {
  readonly form: string;
  readonly count: number;
  readonly witness: Witness;
}

export interface PropertyResult {
  readonly name: PropertyName;
  /** The protocol, if the property is checked per protocol. */
  readonly channel?: string | undefined;
  readonly verdict: Verdict;
  /** One sentence that explains the verdict, with the deciding numbers. */
  readonly reason: string;
  /**
   * How many items were checked (`judged`) and how many violated the property, even if the plan is outside the fault
   * model.
   */
  readonly judged: number;
  readonly violations: number;
  /** Every violation is a missed time bound or a false positive, which a stall of the host may explain. */
  readonly isLate?: true | undefined;
  /** Why the plan is outside the protocol's fault model. Violations are then reported, but are not defects. */
  readonly beyondClaims?: string | undefined;
  /** Where the claim did not apply. Undefined if it applied everywhere, and in older verdicts. */
  readonly exemptions?: readonly ExemptionRecord[] | undefined;
  /** The fraction of the run in which the property was guaranteed and checked. Defaults to 1. */
  readonly judgedShare?: number | undefined;
  readonly witness?: Witness | undefined;
  /** If it is violated: all violations by form. One violation may have several forms. Undefined in older verdicts. */
  readonly forms?: readonly FormResult[] | undefined;
  /** If it is violated: the evidence that it would lack even without the violations. */
  readonly missing?: string | undefined;
  /** The violations that `applyExpectations` took out of this result. Never in a stored verdict. */
  readonly expected?: readonly (Expectation & FormResult)[] | undefined;
  /**
   * The result is inconclusive: the plan exercises the property, but it could not be checked. `reason` says what is
   * needed.
   */
  readonly isOpen?: true | undefined;
  /**
   * The system guarantees this property itself, although its other properties are checked against hearsay's defaults.
   */
  readonly isPromised?: true | undefined;
  /** Extra measurements for the report. */
  readonly details?: { readonly [key: string]: Data } | undefined;
}

/**
 * `met`: both bounds of the value meet the threshold. `missed`: both miss it. `unknown`: the SLO was due, but cannot be
 * decided.
 */
export type SloStatus = 'met' | 'missed' | 'unknown';

export interface SloResult {
  readonly metric: string;
  /** As written: `< 2000`. */
  readonly threshold: string;
  /** Null if nothing was measured, in which case the SLO is unknown. */
  readonly measured: number | null;
  readonly met: boolean;
  /** Undefined in older files; read it with `sloStatus`. */
  readonly status?: SloStatus | undefined;
  /** Why the SLO is unknown, and what to do about it. */
  readonly reason?: string | undefined;
  /** The range of the true value, if `measured` is not exact. */
  readonly bounds?: Bounds | undefined;
  /** For a distribution: the number of samples, and how many of them never completed, if any. */
  readonly count?: number | undefined;
  readonly never?: number | undefined;
  /** For an SLO on a fraction of the recoveries, which are then the samples. `measured` is the slowest. */
  readonly recoveries?:
    | {
        readonly met: number;
        readonly missed: number;
        readonly clusters: number;
        readonly furtherClusters: number;
        /** The 95% lower bound of the fraction, however much clusters differ. Undefined in older files. */
        readonly atLeast?: number | undefined;
        /** The SLO's own fraction is shown with 95% confidence, if clusters are alike. */
        readonly hasConfidence?: true | undefined;
      }
    | undefined;
  /** It is unknown only for want of more runs, and the series of this run decides it. */
  readonly isDeferred?: true | undefined;
  /** `workload=register`, `during=partition`, ... if the SLO has a scope. */
  readonly scope?: string | undefined;
}

export function sloStatus({ status, met }: Pick<SloResult, 'status' | 'met'>): SloStatus {
  return status ?? (met ? 'met' : 'missed');
}

/** An SLO that was not due: the event that it limits did not occur in this run. */
export interface SkippedSlo {
  readonly metric: string;
  readonly threshold: string;
  /** A short reason, such as `no crash was injected`. */
  readonly reason: string;
  /** It may be due in another run of the series. */
  readonly isDeferred?: true | undefined;
}

/** What SLOs are evaluated against. */
export type SloInput = Measurements & Pick<RunVerdict, 'stall' | 'backlog' | 'injectorLimit' | 'multicastCause'>;

/** The result of evaluating an SLO file against a run. */
export interface SloEvaluation {
  readonly slos: readonly SloResult[];
  readonly slosLeftOut: readonly SkippedSlo[];
  /** A stall of the host left an SLO unknown. */
  readonly isStalled?: true;
}

/** The longest time in which requests of some type failed on one path; see facts/metrics/declarations/outages.ts. */
export interface Outage {
  readonly outageMs: number;
  /** The upper bound is null if no success followed. Undefined in older files. */
  readonly boundsMs?: readonly [low: number, high: number | null] | undefined;
  /** When the last failed operation ended, in ms since the start. Undefined if none failed. */
  readonly untilMs?: number | undefined;
  /** The outage was still ongoing: requests failed until the observation ended. */
  readonly lasts?: true | undefined;
}

/** Client impact for one type of operation, counting only those sent to running members. */
export interface OperationImpact extends Outage {
  /** The type of operation, in the plural: `key writes`. */
  readonly what: string;
  readonly workload: string;
  /** The operation changes nothing. */
  readonly isRead?: true | undefined;
  readonly operations: number;
  readonly failed: number;
}

/** Operations sent to running members, and how many of them failed or timed out. */
export interface Failures {
  readonly operations: number;
  readonly failed: number;
  /**
   * From the sending of the first failed operation to the end of the last, in ms since the start. Undefined if
   * none failed.
   */
  readonly fromMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** When the last failed operation was sent. Undefined if none failed, and in older files. */
  readonly sentUntilMs?: number | undefined;
  /** Most frequent first. */
  readonly errors: readonly { readonly text: string; readonly count: number }[];
  /** The requests by type of operation, most failures first. Undefined in older files. */
  readonly asked?: readonly OperationImpact[] | undefined;
  /** Outages of key reads and key writes. Undefined if there were no such operations. */
  readonly reads?: Outage | undefined;
  readonly writes?: Outage | undefined;
}

/** Client impact from the start of one fault until the next. */
export interface FaultImpact extends Failures {
  readonly fault: string;
  readonly kind: string;
  /** The kinds of any other faults that began at the same moment. */
  readonly together?: readonly string[] | undefined;
  /** The fault's start as a clause: `n1 was killed`, or `partition-1 began and n1 was killed`. */
  readonly event: string;
  readonly atMs: number;
}

/** Client impact over the whole run. */
export interface ClientSummary extends Failures {
  /** Operations sent to a member that was down or paused. */
  readonly onDownMembers: number;
  /** No-ops, such as deleting a key that does not exist. */
  readonly withoutEffect: number;
  /** Reads of the membership, which a member serves even while it is unavailable. Undefined in older verdicts. */
  readonly membershipReads?: number | undefined;
  /** Operations sent to a Byzantine member. Undefined if there were none. */
  readonly onByzantineMembers?: number | undefined;
  readonly faults: readonly FaultImpact[];
  /**
   * How many of the members were probed, and whether the traffic includes that of the probes. Undefined if nothing was
   * probed.
   */
  readonly probes?: { readonly members: number; readonly of: number; readonly addsTraffic: boolean } | undefined;
}

/** An interval in which members reported that they could not serve clients, in ms since the start. */
export interface UnavailableInterval {
  readonly members: readonly string[];
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface UnservedShard {
  /** The names of one or more shards, such as `slots 0-5460`. */
  readonly part: string;
  /** The longest gap. */
  readonly forMs: number;
  /** The highest sum of one shard's gaps. Undefined if there were no other gaps. */
  readonly totalMs?: number | undefined;
  /** Number of shards. Defaults to 1. */
  readonly parts?: number | undefined;
}

/** A process of a real system that had Byzantine members: a member, or a member's copy. */
export interface ProcessOutcome {
  readonly name: string;
  /** The writes and broadcasts that clients sent it. */
  readonly sent: number;
  readonly acknowledged: number;
  /** Of the acknowledged ones, those that a correct member lacks at the end. Undefined if that was not observed. */
  readonly lost?: number | undefined;
  /** For a copy: when it first responded, if it did. */
  readonly upAtMs?: number | undefined;
  /** For a Byzantine member or a copy that exited by itself. */
  readonly exit?: { readonly atMs: number; readonly reason: string } | undefined;
}

export interface ByzantineOutcome {
  /** How many Byzantine members the system tolerates. */
  readonly tolerated: number;
  readonly processes: readonly ProcessOutcome[];
}

/** Availability: whether members could serve clients, as reported by the system itself. */
export interface Serving {
  readonly system: string;
  /** Number of availability reports, and of members that sent any. */
  readonly answers: number;
  readonly members: number;
  /** Number of reports in which a member could not serve clients. */
  readonly refusals: number;
  /** The intervals of unavailability, in time order. */
  readonly refused: readonly UnavailableInterval[];
  /** Running members that stopped reporting for some time. */
  readonly silent: readonly { readonly member: string; readonly forMs: number }[];
  /**
   * Shards that no running member served for some time (`others`: shards with shorter gaps). Undefined if there were
   * none, or the system reports no ownership.
   */
  readonly unserved?: (UnservedShard & { readonly others?: UnservedShard }) | undefined;
  /**
   * The system never served again: an outage of all members until the end of the run. Undefined if there was none, or
   * that is unknown.
   */
  readonly notAgain?: { readonly fromMs: number; readonly forMs: number } | undefined;
}

/** A false positive: an observer marked a running member dead while the two were connected. */
export interface LongestFalsePositive {
  readonly channel: string;
  readonly subject: string;
  readonly observer: string;
  readonly forMs: number;
  /** The false positive lasted until the run ended or the observer went down. */
  readonly lasts?: true | undefined;
}

/** A crash after which some observers that knew the member never marked it dead. */
export interface UndetectedCrash {
  readonly channel: string;
  readonly member: string;
  /** How long the member was down while such an observer was running. */
  readonly forMs: number;
  /** The member's total downtime, if it differs from `forMs`. Only in older verdicts. */
  readonly downMs?: number | undefined;
  /** Number of running members that knew the crashed one. */
  readonly observers: number;
  /** How many observers never marked the member dead, and how many of those suspected it. */
  readonly missed: number;
  readonly suspecting: number;
  /** Number of other crashes that some observer missed. Undefined if there were none. */
  readonly others?: number | undefined;
}

/**
 * Membership anomalies, whether or not a guarantee covers them: the longest false positive (`wronglyDead`), the longest
 * undetected crash (`undeclared`), and counts.
 */
export interface MembershipAnomalies {
  readonly wronglyDead?: LongestFalsePositive | undefined;
  readonly undeclared?: UndetectedCrash | undefined;
  /**
   * Mistakes, as `false_deaths_per_member_hour` counts them. Undefined without `falseDeaths`, and in older verdicts.
   */
  readonly falsePositives?: number | undefined;
  /**
   * How often an observer marked a running member dead, whatever the cause. Undefined if never, and in older verdicts.
   */
  readonly falseDeaths?: number | undefined;
  /** How many of `falseDeaths` were part of one of the `falsePositives`. */
  readonly connectedDeaths?: number | undefined;
  /** How many of `falseDeaths` a partition, heavy packet loss or a pause caused. Undefined in older verdicts. */
  readonly separatedDeaths?: number | undefined;
  /** How many of `falseDeaths` occurred just after the subject restarted. Undefined if none. */
  readonly returnedDeaths?: number | undefined;
  /** Crashes detected across a partition, which say nothing about the failure detector. Undefined if none. */
  readonly apartDeaths?: number | undefined;
  /** How often an observer marked a paused member dead. */
  readonly pausedDeaths?: number | undefined;
  /** The paused members that were marked dead. Undefined if none, and in older verdicts. */
  readonly pausedMembers?: readonly string[] | undefined;
  /** How many members the system shut down on purpose (`stopped`), and out of how many (`of`). */
  readonly stopped?: number | undefined;
  readonly of?: number | undefined;
}

/** The load exceeded a limit; see facts/saturation.ts. */
export interface Backlog {
  /** Whose limit it is. */
  readonly limit: 'service' | 'host' | 'hearsay';
  /** Set if hearsay's limit is that of its packet queue, and not that of its clients. */
  readonly isInjector?: true | undefined;
  /** The members whose uplinks were full meanwhile. Undefined if there were none. */
  readonly fullUplinks?: readonly string[] | undefined;
  /** What operations wait for: to be sent, for their response, or to reach the other members. */
  readonly stage: 'send' | 'response' | 'propagation';
  readonly workload: string;
  /** Set if it shows only in the operations that were sent to these members. */
  readonly members?: readonly string[] | undefined;
  /** The types of the faults that were active meanwhile. Undefined if there were none. */
  readonly faults?: readonly string[] | undefined;
  /** The part of the load in which it grew, in ms since the start. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The median wait at the beginning and at the end. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The wait stopped growing at `lastMs`, because operations failed or were dropped from then on. */
  readonly isCapped?: true | undefined;
  /** The metrics of these names, for the workload. */
  readonly offeredPerSecond: number;
  readonly carriedPerSecond: number;
}

export interface RunVerdict extends Measurements {
  readonly format: typeof VERDICT_FORMAT;
  readonly version: typeof VERDICT_VERSION;
  /** The version that checked the run. Undefined before 0.5.0. */
  readonly hearsay?: string | undefined;
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  readonly exitCode: number;
  readonly seed: string;
  readonly cluster: string;
  readonly runDir: string | null;
  readonly historyHash: string;
  /** Names, without a full stop, a stall that made a violated property `unknown`. Undefined if none did. */
  readonly overrun?: string | undefined;
  /** The run ended before its plan did, so it can show a violation, but not the absence of one. */
  readonly isInterrupted?: true | undefined;
  /** Something other than the members overloaded the host, or a stall changed a result. */
  readonly isOverloaded?: true | undefined;
  /** Set if the members themselves overloaded the host. */
  readonly contention?: Contention | undefined;
  /** Set if the members sent more packets than hearsay could delay or filter in time. */
  readonly injectorLimit?: InjectorLimit | undefined;
  /** Says which faults started or ended late, and how late, and which were skipped. */
  readonly lateFaults?: string | undefined;
  /** Without what the members caused. Undefined in the simulator, and in older verdicts. */
  readonly cpuWait?: CpuWait | undefined;
  /** Names the run's longest stall, without a full stop. Undefined if there was none. */
  readonly stall?: string | undefined;
  /** Total time of the long stalls, which may have delayed clients. Undefined if there were none. */
  readonly stalledMs?: number | undefined;
  /** Undefined if none was found. Of several, the one of the workload with the lowest carried share. */
  readonly backlog?: Backlog | undefined;
  readonly properties: readonly PropertyResult[];
  readonly slos: readonly SloResult[];
  /** The SLOs that were skipped. Undefined if none was. */
  readonly slosLeftOut?: readonly SkippedSlo[] | undefined;
  /** Undefined if there were no client operations. */
  readonly clients?: ClientSummary | undefined;
  /** Undefined if the system does not report availability. */
  readonly serving?: Serving | undefined;
  readonly members?: MembershipAnomalies | undefined;
  /** Undefined unless the plan has steps. */
  readonly steps?: StepTotals | undefined;
  /** Undefined unless a real system had Byzantine members. */
  readonly byzantine?: ByzantineOutcome | undefined;
  /**
   * Protocols or systems that guarantee nothing, and that were checked against hearsay's defaults. Undefined if none.
   */
  readonly unpromised?: readonly string[] | undefined;
  /** The exemptions that belong to no result, such as that of a claim with the strength `none`. */
  readonly exemptions?:
    | readonly (ExemptionRecord & { property: PropertyName; channel?: string | undefined })[]
    | undefined;
  /**
   * What limits the meaning of all results of the subjects, such as keys of `--config` that were not applied. Undefined
   * if nothing does.
   */
  readonly caveats?: readonly string[] | undefined;
  readonly configReadBack?: ConfigReadBack | undefined;
  /**
   * The version that the system under test reports, as in the history. Undefined for protocols, or if it reports none.
   */
  readonly product?: string | undefined;
  /** The members' TCP congestion control. Undefined unless hearsay created their namespaces, and in older files. */
  readonly congestionControl?: string | undefined;
  /** Names the dropped multicast, if it explains that nothing of some kind reached another member. */
  readonly multicastCause?: string | undefined;
}

/** Only exit-code.ts chooses among the first four. */
export const EXIT = {
  ok: 0,
  invalid: 1,
  unknown: 2,
  slo: 3,
  usage: 64,
  unavailable: 69,
  internal: 70,
  diskFull: 74,
  interrupted: 130,
} as const;

/** Whether any property is violated or, if `name` is given, that property. */
export function hasViolation(properties: readonly PropertyResult[], name?: PropertyName): boolean {
  return properties.some((each) => each.verdict === 'invalid' && (name === undefined || each.name === name));
}

/**
 * Returns a run's verdict: the worst of its properties. It is `unknown` if no property of a protocol was checked, since
 * run-wide checks (no member crashed, faults took effect) say nothing about a protocol.
 */
export function combineVerdicts(properties: readonly PropertyResult[]): 'valid' | 'invalid' | 'unknown' {
  if (hasViolation(properties)) return 'invalid';
  if (properties.some((property) => property.verdict === 'unknown')) return 'unknown';
  const isChecked = properties.some(({ verdict, channel }) => verdict === 'valid' && channel !== undefined);
  return isChecked ? 'valid' : 'unknown';
}

/** How the keys of `--config` compare with the effective configuration that members report. */
export interface ConfigReadBack {
  /** How many members reported theirs. */
  readonly members: number;
  /** How many keys a member confirmed. */
  readonly equal: number;
  readonly unreported: readonly string[];
  /** One text for each key and value that differs at any member. */
  readonly differences: readonly string[];
}
