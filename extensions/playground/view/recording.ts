/**
 * A run in columnar form, which can be played forwards and backwards. Times are in ms; members are indexes into
 * `members`.
 */

import type { RunVerdict } from '../../../domain/model/verdict.ts';
import type { PartitionLine } from '../../../reports/circle/circle.ts';
import type { ScenarioSpec } from './scenario-spec.ts';

/** The number of bins in the timeline. */
export const BINS = 480;

export interface KeyMoment {
  readonly ms: number;
  readonly text: string;
  /** Marks a suspicion. There can be many, so most are filtered out. */
  readonly isSuspicion?: true;
  /** How many members the rumor has just reached. */
  readonly coverage?: 'half' | 'all';
}

export interface StateTransition {
  readonly ms: number;
  readonly member: number;
  readonly next: number;
  readonly previous: number;
}

/** The messages, in send order. */
export interface MessageColumns {
  readonly kinds: readonly string[];
  /** When the message's animation starts: the send time, except for stream messages that had to wait. */
  readonly sent: Float64Array;
  /** NaN if the message never arrived. */
  readonly arrived: Float64Array;
  readonly from: Uint16Array;
  readonly to: Uint16Array;
  readonly kind: Uint8Array;
  /** The status that the message caused in its receiver's view, or 0 if it changed nothing. */
  readonly causedStatus: Uint8Array;
  /** Message indexes, sorted by `sent`. */
  readonly sendOrder: Uint32Array;
}

/** The changes to members' views, in time order. */
export interface ChangeColumns {
  readonly changedAt: Float64Array;
  readonly observer: Uint16Array;
  readonly subject: Uint16Array;
  readonly state: Uint8Array;
  readonly previous: Uint8Array;
  /** Index of the message that caused the change, or -1 if the change was local or its cause is unknown. */
  readonly cause: Int32Array;
}

export interface RecordingColumns extends MessageColumns, ChangeColumns {
  readonly truth: readonly StateTransition[];
  /**
   * Fractions of all pairs over time: false positives, suspicions, detected crashes. For a rumor: the informed members.
   */
  readonly curves: readonly Float32Array[];
  readonly moments: readonly KeyMoment[];
  /** The kind of item whose dissemination is tracked, if any. */
  readonly itemKind: 'rumor' | 'write' | undefined;
  /** The denominator of `curves`: the number of (observer, subject) pairs, or of members for a rumor. */
  readonly maxCount: number;
  readonly endMs: number;
}

/** A fault and the interval in which it was active. */
export interface PlaybackFault {
  /** The fault's type in the plan. */
  readonly kind: string;
  readonly atMs: number;
  readonly untilMs: number;
  readonly members: readonly number[];
  readonly partition?: PartitionLine | undefined;
  /** A label such as `10 %`. Empty if the kind of fault has no strength. */
  readonly strength: string;
}

/** A recording's verdict. `historyHash` is empty if the history is too long to hash. */
export type RecordedVerdict = Omit<RunVerdict, 'format' | 'version' | 'hearsay' | 'runDir'>;

export interface Recording extends RecordingColumns {
  readonly members: readonly string[];
  /** Whether the recording tracks the dissemination of one rumor or write, instead of membership views. */
  readonly tracksRumor: boolean;
  /** The end of the load. All faults end by then, except Byzantine behaviour. */
  readonly loadMs: number;
  /** The planned message latency. */
  readonly latencyMs: number;
  readonly faults: readonly PlaybackFault[];
  /** For a stored run, by member: since when it ran without responding again, or Infinity. */
  readonly hungSinceMs?: readonly number[] | undefined;
  /** For a stored run: a description of what ran, and where. */
  readonly description?: string | undefined;
  /**
   * The editable scenario, or undefined for a stored run. Its actions are the first entries of `faults`, in the same
   * order.
   */
  readonly scenario?: ScenarioSpec | undefined;
  /** The protocol's effective settings, for a simulated run. */
  readonly settings?: Readonly<Record<string, unknown>> | undefined;
  /** How far the simulator has got while it is still running. Undefined once the recording is complete. */
  readonly readyMs?: number | undefined;
  /** A comparison run to show next to this one, and the titles of the two. */
  readonly comparison?:
    | { readonly run: Recording; readonly titles: readonly [main: string, other: string] }
    | undefined;
  /** Undefined if the history has not been checked. */
  readonly analysis?: RecordedVerdict | undefined;
}
