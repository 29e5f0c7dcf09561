/** The recoveries of a run, as they are stored. facts/recovery/episodes.ts says what one is. */

export const RECOVERY_PARTS = ['views', 'data', 'broadcasts', 'service'] as const;
export type RecoveryPart = (typeof RECOVERY_PARTS)[number];

export const partMetric = <Part extends RecoveryPart>(part: Part) => `${part}_convergence_ms` as const;

/** The metrics that have one value for each recovery, and by which builds are compared. */
export const RECOVERY_METRICS = ['convergence_ms', 'recovery_ms', 'detection_ms', 'partition_detection_ms'] as const;
/** An SLO on recoveries can also name a part of convergence. */
export const RECOVERY_TIMES = [...RECOVERY_METRICS, ...RECOVERY_PARTS.map(partMetric)] as const;
export type RecoveryMetric = (typeof RECOVERY_TIMES)[number];

export const isRecoveryMetric = (name: string): name is RecoveryMetric =>
  RECOVERY_TIMES.some((metric) => metric === name);

export interface LeaderChange {
  readonly role: string;
  /** How often a member took the role. */
  readonly elections: number;
  /** At the end, a member has it that did not at the start. */
  readonly hasChanged: boolean;
}

export interface Recovery {
  /** When its first fault began. */
  readonly atMs: number;
  /** When the `check` after it ended, if the run has checks. */
  readonly checkedAtMs?: number | undefined;
  /** The steps that injected its faults, as they were written. */
  readonly shape?: string | undefined;
  /** The variant of a plan without steps. */
  readonly variant?: number | undefined;
  readonly victims: readonly string[];
  /** Only in a run with checks, whose members report roles. */
  readonly leaders?: readonly LeaderChange[] | undefined;
  /** Of the slowest member. The lower bound leaves out what stalls of the host can explain. */
  readonly times: { readonly [Metric in RecoveryMetric]?: readonly [low: number, high: number | null] | undefined };
  /** The parts that nothing showed, and that `convergence_ms` therefore leaves out. */
  readonly unobserved?: readonly RecoveryPart[] | undefined;
  /** The best-effort broadcasts since the last recovery that some member still lacked at its end. They are not timed. */
  readonly missingBroadcasts?: number | undefined;
  /** Members agreed on some keys only once they were read, so the time of the data has no upper bound. */
  readonly isRepairedByReads?: true | undefined;
}

/** Recoveries with the same label had the same kind of fault. It is empty if a plan has only one kind. */
export const shapeLabel = ({ shape = '', variant }: Pick<Recovery, 'shape' | 'variant'>): string =>
  variant === undefined ? shape : `variant ${variant}`;

export const READ_REPAIR =
  "members agreed on keys only once they were read, so hearsay's own reads repaired the data, and its convergence has no upper bound";

/** Whether the metric is a time of convergence or of a part of it. */
export const isConvergenceTime = (name: string): boolean => name.endsWith('convergence_ms');

/** Returns why a metric has no upper bound in these recoveries, if reads are the cause. */
export function readRepairReason(name: string, recoveries: readonly Recovery[] = []): string | undefined {
  const hasData = ['convergence_ms', 'recovery_ms', partMetric('data')].includes(name);
  return hasData && recoveries.some(({ isRepairedByReads }) => isRepairedByReads) ? READ_REPAIR : undefined;
}
