/** What a checkpoint records at its end. */
import type { Form } from '../properties/catalogue.ts';

export interface CheckpointFailure {
  readonly form: Form;
  /** Names members and counts, and never quotes a member. */
  readonly text: string;
  /** The fraction of the expected values that members lacked, or 1 if the failure is not about values. */
  readonly fraction: number;
}

export interface CheckpointResult {
  /** How many values were looked for, once for each member that should have them, and how many of these were found. */
  readonly expected: number;
  readonly found: number;
  readonly failures: readonly CheckpointFailure[];
}

/** Operations that a real system's driver answers with whether the member's process has a broadcast, or a number. */
export const HAS_BROADCAST = 'has-broadcast';
export const HAS_NUMBER = 'has-number';
