/** Everything that one call of `capacity` measured. */

import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { CatchUp } from './catch-up.ts';
import type { Estimates } from './estimates.ts';
import type { MeasuredRun } from './measured-run.ts';
import type { RateAnswer } from './rate-search.ts';
import type { CapacityRequest } from './request.ts';
import type { CapacityRun } from './rows.ts';
import type { FailedRun } from './system-runs.ts';

export interface Study {
  readonly request: CapacityRequest;
  readonly protocols: ProtocolSet;
  /** For each load that was asked for, the heaviest last. */
  readonly byLoad: readonly Estimates[];
  /** The runs whose verdicts count. Those of `--find rate` do not, since they are meant to fail. */
  readonly runs: readonly CapacityRun[];
  readonly failed?: readonly FailedRun[] | undefined;
  readonly rate?: RateAnswer | undefined;
  /** The runs of `--find rate` on a real system. */
  readonly rateRuns?: readonly MeasuredRun[] | undefined;
  /** For each size of a store's state, in the largest cluster that ran. */
  readonly catchUp?: readonly CatchUp[] | undefined;
  /** Where the runs are stored, if a later call can add to them. */
  readonly out?: string | undefined;
  /** Forecasts how long one run of this size takes. */
  runMsAt(members: number): number;
}

export const heaviest = ({ byLoad }: Study): Estimates => byLoad.at(-1) as Estimates;
