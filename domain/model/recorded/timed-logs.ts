/** The members' stored logs on the run's time axis. Offsets are in bytes, and times in ms since time zero. */

export interface TimedLine {
  readonly ms: number;
  readonly text: string;
  /** The offsets of its first byte and of the next line. */
  readonly start: number;
  readonly end: number;
}

export interface TimedLog {
  readonly member: string;
  /** Relative to the run's directory. */
  readonly path: string;
  readonly bytes: number;
  /** False for the logs of earlier releases, and of a cluster that never started. They have no lines here. */
  readonly isTimed: boolean;
  /** Returns the size of the log at this time. */
  offsetAt(ms: number): number;
  /** Returns the lines that begin in this range. */
  lines(from: number, until: number): TimedLine[];
}

export interface TimedLogs {
  readonly logs: readonly TimedLog[];
  /** The wall time of time zero, in ISO 8601. Undefined in the simulator. */
  readonly startedAt?: string | undefined;
}
