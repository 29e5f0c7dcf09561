import type { RequestedNemesis } from '../../nemesis/contract/nemesis.ts';
import type { TargetSpec } from '../../nemesis/targets.ts';

/** A fault as a flag or a step gives it. */
export interface RequestedFault {
  readonly nemesis: RequestedNemesis;
  /** The result of the nemesis' `parse` or `sample`. */
  readonly argument: unknown;
  /** Targets these members, or their links to the others. By default the nemesis chooses. */
  readonly at?: TargetSpec | undefined;
}
