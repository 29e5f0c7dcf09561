import { isFields } from './fields.ts';

/** Converts an SLO's result in a verdict or a summary. Leaves what is damaged as it is. */
export const migrateSloResult = <Stored>(stored: Stored): Stored => withBound(withStatus(stored));

/** 0.9.0 computed no lower bound of the fraction of recoveries, so its result shows only the trivial one. */
const withBound = <Stored>(stored: Stored): Stored =>
  isFields(stored) && isFields(stored.recoveries)
    ? { ...stored, recoveries: { atLeast: 0, ...stored.recoveries } }
    : stored;

/** A result had `met`, at first without `status`. */
function withStatus<Stored>(stored: Stored): Stored {
  if (typeof stored !== 'object' || stored === null || !('met' in stored)) return stored;
  const { met, ...rest } = stored;
  // In a summary, an SLO that was due in no run has no status.
  const isComplete = 'status' in stored || ('runs' in stored && stored.runs === 0);
  return (isComplete ? rest : { ...rest, status: met === true ? 'met' : 'missed' }) as Stored;
}

/** Returns the result as 0.10.0 stored it. The decision of one of its gates has a digest of that. */
export const withMet = <Result extends { readonly status?: string | undefined }>(result: Result) => ({
  ...result,
  met: result.status === 'met',
});
