/** One run of a path, in a form that can be compared with another. */
import type { Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import type { RunLogs } from '../../../../domain/model/recorded/run-logs.ts';

export interface Failure {
  /** A checkpoint, `no-crash`, another property, the step that ended the run, or a metric while mixed. */
  readonly source: 'checkpoint' | 'crash' | 'property' | 'step' | 'slo' | 'bandwidth';
  readonly form: string;
  /** Undefined before the first upgrade. */
  readonly phase: Phase | undefined;
  /** How many steps came before its own. */
  readonly position: number;
  readonly step: string;
  readonly text: string;
  /** As in a checkpoint's failure. */
  readonly fraction: number;
  readonly evidence: readonly string[];
  /** One occurrence is no defect, so it fails only as a regression. */
  readonly mustRecur?: boolean | undefined;
}

export interface PathRun {
  /** In the order of their steps. */
  readonly failures: readonly Failure[];
  /** The position of the step that ended the run early, or Infinity. */
  readonly stoppedAt: number;
  /** It counts only by its failures. */
  readonly isInterrupted?: boolean | undefined;
  /** That step was a checkpoint, and got as far as reading the earlier values. */
  readonly hasReadAtStop: boolean;
  /** The number of its planned steps, which is also the position of its final checks. */
  readonly length: number;
  /** The phases that it began. */
  readonly phases: ReadonlyMap<Phase, PhaseCounts>;
  /** The properties that lack evidence. */
  readonly unknown: readonly string[];
  readonly logs?: RunLogs | undefined;
  readonly mixed?: WhileMixed | undefined;
}

export type PathRuns = Readonly<Record<'upgrade' | 'control', readonly PathRun[]>>;

export interface PhaseCounts {
  isComplete: boolean;
  checkpoints: number;
  expected: number;
  found: number;
}

export interface WhileMixed {
  /** Where the versions first met. */
  readonly place: Pick<Failure, 'phase' | 'position' | 'step'>;
  readonly bandwidth: number | undefined;
  /** `text` has the value and the threshold, or says why the SLO is unknown. */
  readonly slos: readonly (Pick<Failure, 'form' | 'text' | 'mustRecur'> & { readonly status: string | undefined })[];
}

/** Whether it ends its run. */
export const isFatal = ({ source, form }: Failure): boolean => source === 'step' || form === 'crash';

export const isAboutMetric = ({ source }: Failure): boolean => source === 'slo' || source === 'bandwidth';
