/**
 * What a run, or several, amount to, independent of any format. The terminal, the pages, Markdown, JSON and JUnit only
 * lay this out, so they show the same counts and values. Texts are lower case and have no full stop.
 */

import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import type { ExpectationResult } from '../../domain/model/results/expectation.ts';
import type { Harm } from '../../domain/model/results/harm.ts';
import type { Reading } from '../../domain/model/results/measurements.ts';
import type { SloStatus, Verdict, Witness } from '../../domain/model/verdict.ts';
import type { JudgedFailure } from '../../domain/slo/summary.ts';
import type { Table } from '../table.ts';

/** A value of a metric. `text` never shows a censored or bounded value as exact. */
export interface Value extends Reading {
  /** As in an SLO file: `rumor/delivery_ms.p99`. */
  readonly name: string;
  readonly text: string;
}

/** Tells a result from those of other commands and commits. */
export interface Tested {
  /** `partition; loss 10 %`. Undefined without faults. */
  readonly faults?: string | undefined;
  readonly revision?: string | undefined;
}

export interface Setup {
  /** The protocols, system or program under test. */
  readonly subject: string;
  /** `7 members`, `sim`, `20 s`, ... */
  readonly conditions: readonly string[];
  /** The version and image of a real system. */
  readonly version?: string | undefined;
  /** Its digests and git revision. */
  readonly build?: string | undefined;
}

export interface FaultRow {
  /** It waited for another fault until the end. */
  readonly isSkipped?: boolean | undefined;
  readonly id: string;
  readonly type: string;
  readonly fromMs: number;
  readonly untilMs: number;
  /** The planned strength and targets. */
  readonly parameters: string;
  /** Undefined if the run ended before effects were counted. `unit` is a plural noun, such as `messages`. */
  readonly effect?:
    | {
        readonly seen: number;
        readonly affected: number;
        /** For a TCP fault: the connections that it chose, and what happened to them. */
        readonly connections?: string | undefined;
        /** For a limit that members stayed below: how close they came. */
        readonly peak?: string | undefined;
        readonly unit: string;
      }
    | undefined;
}

/**
 * `allowed`: violated outside the fault model, which is no defect, or only as expected. A row also has it if the
 * property is valid but was only partly checked; that still counts as `valid`. `unchecked`: does not apply, or could
 * not be checked.
 */
export type PropertyStatus = Exclude<Verdict, 'not-applicable'> | 'allowed' | 'unchecked';

export interface PropertyRow {
  readonly name: string;
  /** Undefined for a property of the run as a whole. */
  readonly protocol: string | undefined;
  readonly status: PropertyStatus;
  readonly reason: string;
  /** The subject does not guarantee the property, even without faults. */
  readonly isUnclaimed?: boolean;
  readonly isPartlyChecked?: boolean;
  readonly witness?: Witness | undefined;
  /** The reader must see the reason, not just the status. */
  readonly isNotable: boolean;
}

export interface PropertyCounts extends Readonly<Record<PropertyStatus, number>> {
  /** Valid, invalid or unknown. */
  readonly applicable: number;
  /** How many of the valid ones the subject guarantees. The others are hearsay's default checks. */
  readonly guaranteed: number;
  /** How many of the unchecked ones the plan was meant to test. */
  readonly open: number;
  /** The violations, over all properties, that a claim does not cover. */
  readonly excused: number;
}

export interface LatencyRow {
  readonly title: string;
  readonly key: string;
  /** All samples, and those among them that never completed. */
  readonly count: number;
  readonly never: number;
  /** A percentile is undefined if the sample is too small for it. */
  readonly p50: Value | undefined;
  readonly p95: Value | undefined;
  readonly p99: Value | undefined;
  readonly max: Value;
  /** Over several runs: from the lowest to the highest of their medians. */
  readonly runMedians?: string | undefined;
  /** Belongs on the first screen. */
  readonly isPrimary: boolean;
}

export interface BandwidthRow {
  /** `total`, a protocol, `busiest member`, `on the wire`, `idle`, `during partition`, ... */
  readonly title: string;
  readonly sentMean: Value | undefined;
  readonly sentPeak: Value | undefined;
  readonly receivedMean: Value | undefined;
  readonly receivedPeak: Value | undefined;
  readonly messages: Value | undefined;
  /** Only on the row of the traffic to other regions: its fraction of all payload. */
  readonly crossRegionFraction?: Value | undefined;
  readonly isPrimary: boolean;
}

export interface SloRow {
  readonly status: SloStatus | 'not-due';
  readonly title: string;
  readonly name: string;
  /** The name and the threshold as written, which identify the SLO from one build to the next. */
  readonly id: string;
  /** `< 1.5 s` */
  readonly threshold: string;
  /** Of the worst run or of all runs pooled, if there are several. Undefined if nothing was measured. */
  readonly measured: string | undefined;
  /** Why the SLO is unknown or not due. */
  readonly reason: string | undefined;
  /** What qualifies the value: `3 of 4 samples never completed`. */
  readonly caveat: string | undefined;
  /** The sample is too small for the percentile, so the value is its maximum. */
  readonly isMaximum: boolean;
  /** Why a met SLO says little: `4 samples show no p99`. */
  readonly tooFew?: string | undefined;
  readonly overRuns?: SloRuns | undefined;
}

export interface SloRuns {
  /** `all`, `9 of 10` or `pooled`. */
  readonly required: string;
  /** The runs in which the SLO was due, and those that met it. Undefined if their samples are pooled. */
  readonly tally:
    | { readonly due: number; readonly met: number; readonly unknown?: number; readonly ofRecoveries?: true }
    | undefined;
  /** The result in each run. Empty if the samples are pooled, or the summary has no totals. */
  readonly each: readonly { readonly status: SloRow['status']; readonly measured: string | undefined }[];
}

/** Something that the reader should know, although it violates no property. */
export interface Note {
  readonly kind:
    | 'expected'
    | 'data-loss'
    | 'coverage'
    | 'outage'
    | 'clients'
    | 'membership'
    | 'evidence'
    | 'host'
    | 'setup'
    | 'load';
  readonly text: string;
}

export interface NextStep {
  readonly label: 'report' | 'stacks' | 'packets' | 'replay' | 'shrink' | 'next' | 'adapter' | 'claims' | 'runs';
  /** A path, or a shell command. */
  readonly text: string;
}

export interface Result {
  /** `failed`: the properties hold, but an SLO is missed or a metric regressed. */
  readonly word: 'valid' | 'invalid' | 'unknown' | 'failed';
  readonly exitCode: number;
  /** It is `valid`, but violations were excused, or a property that the plan was meant to test was not checked. */
  readonly hasWarning?: true;
  /** The reason with all details, however long: `14 properties hold, 11 SLOs met`. */
  readonly reason: string;
  /** Starts with `word`, and ends with the exit code. */
  readonly line: string;
}

export interface StepsSummary {
  /** A row for each step as it was written. */
  readonly table: Table;
  /** Sentences that say where the steps ended early, and why. */
  readonly stops: readonly string[];
  /** Sentences on the parts of the recoveries. */
  readonly recoveries: readonly string[];
}

interface CommonSummary {
  readonly setup: Setup;
  /** If the scenario has steps, they are shown in place of its faults. */
  readonly steps?: StepsSummary | undefined;
  readonly latency: readonly LatencyRow[];
  readonly bandwidth: readonly BandwidthRow[];
  /** `CPU 0.02 cores, memory 78 MB (+2 MB/s), open files 23`. Undefined if nothing was measured. */
  readonly resources?: string | undefined;
  readonly slos: readonly SloRow[];
  /** In the order of harm. */
  readonly findings: readonly Finding[];
  readonly notes: readonly Note[];
  readonly next: readonly NextStep[];
  readonly result: Result;
}

/** One value, with the words that explain it. */
export interface Highlight {
  readonly title: string;
  /** Undefined if nothing was measured. */
  readonly value: string | undefined;
  readonly detail: string;
  readonly status?: PropertyStatus;
}

/** What one run shows without --verbose, and at the top of its page. It is not stored. */
export interface FirstScreen {
  /** Undefined for built-in protocols, whose build is hearsay's. */
  readonly build: string | undefined;
  /** Those of the verdict, and the main properties that it lacks. */
  readonly properties: readonly PropertyRow[];
  readonly recovery: readonly Highlight[];
  readonly latency: readonly LatencyRow[];
  /** Only those that change what the reader should believe or do. */
  readonly notes: readonly Note[];
}

/** What the Byzantine members of a real system did. */
export interface ByzantineSummary {
  /** What was required of the correct members. */
  readonly rule: string;
  readonly table: Table;
  /** Sentences that follow the table. */
  readonly remarks: readonly string[];
}

export interface RunSummary extends CommonSummary {
  readonly byzantine?: ByzantineSummary | undefined;
  readonly first: FirstScreen;
  readonly faults: readonly FaultRow[];
  readonly properties: readonly PropertyRow[];
  readonly counts: PropertyCounts;
}

export interface RunRow {
  /** From 1. */
  readonly number: number;
  readonly seed: string;
  readonly verdict: string;
  /** The path of its report, if that is stored. */
  readonly report: string | undefined;
}

/** What the reader must look at: a violation, a loss of data, a missed SLO, a regression or a lack of evidence. */
export interface Finding {
  readonly harm: Harm;
  readonly status: 'invalid' | 'missed' | 'unknown' | 'allowed' | 'unchecked';
  /** In plain words, where the finding has any. */
  readonly text: string;
  /** For a result line: without counts, and with as many as tell the size of the harm. */
  readonly brief?: readonly [short: string, long: string] | undefined;
  /** The property that it is about. For an SLO or a regression on a count of failures, the one that judges those. */
  readonly property?: PropertyName | undefined;
  /** The metric of an SLO or a regression, with its statistic. */
  readonly metric?: string | undefined;
  /** Set for the regression of a metric: `+40 %; 95 % CI +31 % to +49 %`. It is empty for a count. */
  readonly change?: string | undefined;
  /** The title of a log message, a change of leader or an outlier. */
  readonly event?: string | undefined;
  /** Set if a gate has repeated it on both builds. */
  readonly failure?: JudgedFailure | undefined;
  /** Lines that show it. Those of a log begin with `| `. */
  readonly evidence: readonly string[];
  /** The findings that follow from it, one line each. */
  readonly effects: readonly string[];
  /** Of several runs, those that show it. */
  readonly runs: readonly (RunRow & { readonly detail: string })[];
  /** The SLO, if it is evaluated in each run. */
  readonly slo?: SloRow | undefined;
}

export interface RunsSummary extends CommonSummary {
  readonly runs: readonly RunRow[];
  readonly verdicts: Readonly<Record<'valid' | 'invalid' | 'unknown', number>>;
  /** How many runs were discarded and repeated, on both sides of a comparison. `runs` does not include them. */
  readonly discardedRuns: number;
  /** How many runs the latency and bandwidth rows rest on. */
  readonly pooledRuns: number;
  /**
   * How many properties held wherever they applied, and the names of those that no run checked. Undefined for older
   * summaries.
   */
  readonly properties: { readonly held: number; readonly unchecked: readonly string[] } | undefined;
  readonly expectations?: readonly ExpectationResult[] | undefined;
}

/** A metric or a verdict of a comparison. `accepted`: worse, but the user allows that. */
export interface Change {
  readonly name: string;
  readonly status: 'worse' | 'accepted' | 'better' | 'same' | 'unclear';
  readonly detail: string;
  /** As for a finding. */
  readonly evidence?: readonly string[];
}

/** What decides the exit code of a series or a comparison. */
export interface Outcome {
  /** Tells it from the others that a CI job collects: `all runs`, `comparison`. */
  readonly name: string;
  readonly subject: string;
  readonly backend?: string | undefined;
  readonly tested?: Tested;
  readonly result: Pick<Result, 'exitCode' | 'reason'>;
  /** Undefined if the runs need not pass by themselves. */
  readonly runs?: RunsSummary | undefined;
  readonly changes: readonly Change[];
  /** Says that a comparison was asked for and skipped, and why. */
  readonly notCompared?: string | undefined;
  readonly caveats: readonly string[];
}
