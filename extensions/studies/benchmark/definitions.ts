/** Types of a benchmark's scenario and system files. */
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { MeasureName } from './measures.ts';

export interface NamedDefinition {
  /** The file name without its ordering prefix and extension. */
  readonly name: string;
  readonly file: string;
}

/**
 * The roles that a scenario's faults can target in every system: a member that accepts writes for others, and one with
 * no such duty.
 */
export const LEADER = 'leader';
export const ORDINARY = 'ordinary';

/** An operator's question, and the faults injected to answer it. */
export interface BenchmarkScenario extends NamedDefinition {
  readonly question: string;
  /** The source of the scenario. */
  readonly from?: string | undefined;
  /** What a reader must know to judge the results. */
  readonly note?: string | undefined;
  /** Cluster size. Members are named n1, n2, ... */
  readonly members: number;
  readonly seconds: number;
  /** For this long, clients neither write nor read data. */
  readonly idleSeconds?: number | undefined;
  /** Idle bandwidth is measured from this time on, when periodic exchanges have begun. */
  readonly warmupSeconds?: number | undefined;
  /** Each run lengthens its faults and its load by a different part of this time. */
  readonly stretchSeconds?: number | undefined;
  /** If false, clients only read the list of members. */
  readonly clients?: boolean | undefined;
  /** Runs each system with the settings of its `curve`, instead of the tuned ones. */
  readonly curve?: boolean | undefined;
  /** A built-in scenario that runs only if it is named. */
  readonly optional?: boolean | undefined;
  /** The metrics to report, most important first. */
  readonly shows: readonly MeasureName[];
  /** In the same format as in a plan. */
  readonly faults: readonly PlannedFault[];
}

export type ContenderSettings = Readonly<Record<string, string | number | boolean>>;

/** A system under comparison. It is defined in a file that the system's maintainers can correct. */
export interface Contender extends NamedDefinition {
  readonly title: string;
  /** A real system. Undefined if `protocol` is set. */
  readonly system?: string | undefined;
  /** A protocol that runs in the simulator, in virtual time. */
  readonly protocol?: string | undefined;
  /** A binary to run instead of the system's default one. */
  readonly program?: string | undefined;
  /** Overrides the system's defaults, in both the default and the tuned runs. */
  readonly settings?: ContenderSettings | undefined;
  /** Settings that detect a crash within 5 s. Undefined if the system has none. */
  readonly tuned?: ContenderSettings | undefined;
  /** Why the system has no tuned settings. */
  readonly untuned?: string | undefined;
  /** Other timeouts than the default, for the curve of detection time against false positives. */
  readonly curve?: readonly ContenderSettings[] | undefined;
  /** The system's names for the scenarios' roles. Undefined if all members are alike. */
  readonly roles?: { readonly [LEADER]?: string | undefined; readonly [ORDINARY]?: string | undefined } | undefined;
  /** The metrics that would not describe the system itself, each with the reason. */
  readonly omits?: Readonly<Partial<Record<MeasureName, string>>> | undefined;
  /** What a reader must know to judge the system's results. */
  readonly notes?: readonly string[] | undefined;
}
