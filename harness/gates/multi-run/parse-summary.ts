import { SUMMARY_FORMAT, SUMMARY_VERSION, type Summary } from '../../../domain/slo/summary.ts';
import { summarySchema } from '../../../domain/slo/summary-schema.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { migrateSummary } from '../../migrations/summary.ts';

/** Throws a UserError if the summary is invalid or of an unsupported version. */
export function parseSummary(text: string, path: string): Summary {
  const stored = attempt((): Partial<Summary> | null => JSON.parse(text));
  if (stored === undefined)
    throw new UserError('the summary is not JSON', path, 'regenerate it with hearsay nemesis --runs 10');
  if (stored?.format !== SUMMARY_FORMAT)
    throw new UserError('this is not a summary of runs', path, 'create one with hearsay nemesis --runs 10');
  if (stored.version !== SUMMARY_VERSION) {
    const hint = `this hearsay reads version ${SUMMARY_VERSION}`;
    throw new UserError('the summary has an unsupported version', `${stored.version}`, hint);
  }
  const summary = migrateSummary(stored);
  // The fields of a later release are kept, since the file may be written again, and a decision has its digest.
  if (summarySchema.safeParse(summary).error?.issues.some(({ code }) => code !== 'unrecognized_keys'))
    throw new UserError('the summary is corrupt', path, 'regenerate it with hearsay nemesis --runs 10');
  return summary as Summary;
}
