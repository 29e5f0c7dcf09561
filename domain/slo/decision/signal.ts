/** A signal is one thing by which two builds are compared, as data. Times, costs, counts and messages all become one. */
import type { ComparedMetric } from '../compare.ts';
import type { SelectedRuns } from '../compared-runs.ts';
import type { RunSample } from '../run-values.ts';
import type { SummarizedRun } from '../summary.ts';

/** One value of a run, or of one of its recoveries. Higher is worse. */
export interface Sample {
  /** Infinite if the event never completed. */
  readonly value: number;
  /** For a count: the number of items that could have failed. */
  readonly of?: number | undefined;
  /** The kind of fault before it. */
  readonly shape?: string | undefined;
}

export type Side = 'before' | 'after';
export const SIDES: readonly Side[] = ['before', 'after'];

/** The samples of each selected run. Those of one cluster are not independent, so tests take one value from each. */
export type Samples = Readonly<Record<Side, readonly (readonly Sample[])[]>>;

export interface Signal extends Samples {
  readonly figure: ComparedMetric;
  /** `typical` is the geometric mean. */
  readonly test: 'typical' | 'mean' | 'count';
  /** The smallest relative change that counts. */
  readonly margin: number;
  /** By how much the host alone may have made it worse, and better. */
  readonly floors?: readonly [worse: number, better: number] | undefined;
  /** What the table shows of a metric that runs store. */
  readonly shown?: Readonly<Record<Side, RunSample>> | undefined;
  /** It is shown only if it looks worse. */
  readonly isQuiet?: boolean | undefined;
  /** Another view of the same values, whose regression says enough. */
  readonly parent?: Signal | undefined;
  readonly shape?: string | undefined;
  /** Most of the faults end before the event, and are left out. */
  readonly isPartial?: boolean | undefined;
  /** If no old run has it, the rule for recurrence applies to it as to a violation. */
  readonly isFailure?: boolean | undefined;
  /** One occurrence that the old build never had keeps a gate from passing. */
  readonly isSevere?: boolean | undefined;
  /** Its part of the error level, relative to that of other signals. Defaults to 1. */
  readonly weight?: number | undefined;
}

export function samplesOf(
  selected: Pick<SelectedRuns, Side>,
  read: (run: SummarizedRun, index: number, side: Side) => readonly Sample[],
): Samples {
  const of = (side: Side) => selected[side].map((run, index) => read(run, index, side));
  return { before: of('before'), after: of('after') };
}

export function mapSamples(samples: Samples, change: (run: readonly Sample[]) => readonly Sample[]): Samples {
  return { before: samples.before.map(change), after: samples.after.map(change) };
}

/** Adds a signal for each shape, since one shape of five hardly moves the overall value. */
export function withShapes(parent: Signal): Signal[] {
  const shapes = [...new Set(parent.after.flat().map(({ shape }) => shape))];
  const ofShape = (shape: string | undefined): Signal => ({
    ...parent,
    ...mapSamples(parent, (run) => run.filter((sample) => sample.shape === shape)),
    figure: { ...parent.figure, doc: `${parent.figure.doc} after ${shape}`, isOfRecoveries: true },
    shown: undefined,
    isQuiet: true,
    isFailure: false,
    weight: 1 / shapes.length,
    parent,
    shape,
  });
  return [parent, ...(shapes.length > 1 ? shapes.filter(Boolean).map(ofShape) : [])];
}
