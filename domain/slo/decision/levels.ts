/** The error levels and sample sizes of a gate. The manual's page on the gate's rules has the same table. */

/** One-sided. */
export const LEVELS = {
  /** The signals of one family in all scenarios share its level. Logs and leaders are families of counts. */
  regression: { primary: 0.005, metrics: 0.003, counts: 0.01 },
  /** Likewise, for a change that is probably much worse. It keeps a gate from passing. */
  doubt: { primary: 0.05, metrics: 0.005, counts: 0.015 },
  /** For a count that has risen fivefold. Few counts of a gate can reach these at all, so they are not shared. */
  fivefoldCount: { regression: 0.001, doubt: 0.002 },
  /** A signal that is worse at this level gets more runs. */
  suspicion: { primary: 0.05, other: 0.005, large: 0.05 },
  /** The chance that the bound on a change is too low. A gate looks at it after each run. */
  bound: 0.02,
  /** A failure that the old build has too has become more frequent. */
  knownFailure: 0.002,
  /** The chance that the bound on an SLO's fraction is too high. */
  sloBound: 0.05,
} as const;

/** Runs of each build, unless stated otherwise. */
export const RUNS = {
  /** With fewer, a large change stays open whatever its p-value. */
  toDismiss: 3,
  toPass: 4,
  /** Many metrics take one of two values, and fewer runs would too often split by build. */
  toFail: 5,
  /** Of a repeated fault. So many show, five times in six, that one start in five has become slow. */
  clusters: 8,
  /** Of the new build in every scenario. */
  coverage: 4,
  /** A failure that the old build never had must occur in so many runs of the new one. */
  recurrences: 4,
} as const;

/** What a gate spends its time on, most valuable first. */
export const PRIORITIES = ['first', 'minimum', 'reproduction', 'measurement', 'finding', 'coverage', 'spare'] as const;
export type Priority = (typeof PRIORITIES)[number];

/** A recovery or a cluster is slow from this multiple of what is usual for its shape. */
export const SLOW_FACTOR = 4;
/** One retransmission, or a short wait for a CPU, multiplies a time below this. */
export const MIN_USUAL_MS = 250;
