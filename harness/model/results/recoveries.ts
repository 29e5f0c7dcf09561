/** The recoveries of a run, as they are stored. facts/recoveries.ts says what one is. */

/** The metrics that have one value for each recovery. */
export const RECOVERY_METRICS = ['convergence_ms', 'recovery_ms', 'detection_ms', 'partition_detection_ms'] as const;
export type RecoveryMetric = (typeof RECOVERY_METRICS)[number];

export const isRecoveryMetric = (name: string): name is RecoveryMetric =>
  RECOVERY_METRICS.some((metric) => metric === name);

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
}

/** Recoveries with the same label had the same kind of fault. It is empty if a plan has only one kind. */
export const shapeLabel = ({ shape = '', variant }: Pick<Recovery, 'shape' | 'variant'>): string =>
  variant === undefined ? shape : `variant ${variant}`;

export const isBounds = (pair: unknown): boolean =>
  Array.isArray(pair) && Number.isFinite(pair[0]) && (pair[1] === null || Number.isFinite(pair[1]));

const areLeaderChanges = (all: readonly LeaderChange[] = []): boolean =>
  Array.isArray(all) && all.every((each) => each?.elections >= 0 && typeof each.hasChanged === 'boolean');

/** Validates what was read from a file. */
export const areIntactRecoveries = (all: readonly (Partial<Recovery> | null)[] = []): boolean =>
  Array.isArray(all) &&
  all.every(
    (each) =>
      Array.isArray(each?.victims) &&
      areLeaderChanges(each.leaders) &&
      typeof (each.shape ?? '') === 'string' &&
      Object.values(each.times ?? [null]).every(isBounds),
  );
