/** `--against`: resolves the old side of a comparison. */

import { UserError } from '../../../util/errors.ts';
import type { RunRequest } from '../options/run-request.ts';
import type { ProtocolSet } from '../protocol-registry.ts';
import { currentSide, otherSide } from './other-side.ts';
import { subjectOfRequest } from './request-subject.ts';
import type { Baseline } from './side.ts';

export type { Baseline };

/** `request` and `protocols` are those of the new side. Rejects with a UserError. */
export async function resolveBaseline(
  against: readonly string[],
  request: RunRequest,
  protocols: ProtocolSet,
): Promise<Baseline> {
  const { subject: flags } = request;
  if (flags.attach !== undefined) {
    const hint = 'store the runs of each release with --runs and --out, and use hearsay compare';
    throw new UserError('--against cannot be combined with --attach', flags.attach, hint);
  }
  return otherSide(against, await currentSide(request, protocols, '--against'), subjectOfRequest);
}
