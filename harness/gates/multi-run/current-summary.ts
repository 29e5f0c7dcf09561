/** Brings the summary of another version of hearsay up to date, by judging its runs again from their histories. */
import { UserError } from '../../model/errors.ts';
import { DEFINITIONS } from '../../slo/definitions.ts';
import type { Summary } from '../../slo/summary.ts';
import { hasAllHistories, recheckStoredRuns, type StoredRunsOptions } from './stored-runs.ts';

/**
 * Returns the summary of the runs in `dir` by today's definitions, and writes nothing. Returns undefined if the stored one already follows
 * them, or if any run cannot be judged again: values of two definitions must not be mixed.
 */
export async function remeasuredSummary(
  { definitions }: Pick<Summary, 'definitions'>,
  dir: string,
  options: StoredRunsOptions,
): Promise<Summary | undefined> {
  if (definitions === DEFINITIONS || !hasAllHistories(dir)) return undefined;
  options.log?.(`${dir} is from another version of hearsay: computing its metrics again from the histories\n`);
  try {
    return (await recheckStoredRuns(dir, options)).summary();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    options.log?.(`the metrics cannot be recomputed: ${error.message}\n`);
    return undefined;
  }
}
