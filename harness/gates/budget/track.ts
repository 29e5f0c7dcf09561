/** What a budget needs to know about one scenario, or one path of an upgrade. */
import type { Priority } from '../../../domain/slo/decision/levels.ts';
import type { Side } from '../../../domain/slo/decision/signal.ts';

export type Counts = Readonly<Record<Side, number>>;

/** An earlier run whose plan further runs repeat: exactly, or with a new seed for its variant and victims. */
export interface Model {
  readonly run: number;
  readonly isExact: boolean;
}

/** The numbers of runs that a track wants to get to. */
export interface Want extends Counts {
  readonly priority: Priority;
  /** Of findings, the one with the lowest p-value comes first. */
  readonly p?: number | undefined;
  readonly model?: Model | undefined;
  /** What these runs are to decide, in the user's words. */
  readonly question?: string | undefined;
}

/** The next run of one build, or of both side by side. */
export interface Job {
  readonly sides: readonly Side[];
  readonly model?: Model | undefined;
}

/** Executes the runs of a track. */
export interface TrackRuns {
  readonly started: Counts;
  readonly finished: Counts;
  readonly isBusy: boolean;
  /** An error has ended it. */
  readonly isClosed: boolean;
  /** How long a further run may take. */
  expectedMs(): number;
  hasRoom(job: Job): boolean;
  start(job: Job): void;
}

export interface Track {
  readonly runs: TrackRuns;
  /** From the runs that have finished. Wants that are fulfilled may be among them. */
  wants(): readonly Want[];
  /** Its result fails the gate, whatever further runs show. */
  hasFailed(): boolean;
  /** Why it has failed, unless that is a violation. */
  whyFailed(): string | undefined;
  /** An estimate of the further runs that a result other than `unknown` takes. */
  missingRuns(): number;
}
