import { type Obstacle, omittedFor, Refusal } from '../../../nemesis/contract/refusal.ts';
import { hasVariants, VARIANT_COUNT } from '../../plan/variants.ts';
import { type PlannedRuns, type PlanSourceOptions, planRuns } from '../options/plan-from-options.ts';
import { subjectOf } from '../subjects/choose-subject.ts';
import type { Subject } from '../subjects/subject.ts';
import { checkAdapterGaps } from './adapter-gaps.ts';
import { checkSupport, type SupportRequest } from './check-support.ts';
import { withoutFlags } from './dependent-flags.ts';

/** Like `planRuns`, but rejects with one Refusal for everything that the subject or the backend does not support. */
export async function planSupportedRuns(
  given: Subject,
  request: Pick<SupportRequest, 'backend' | 'isPlanOnly'> & { readonly planning: PlanSourceOptions },
  runs?: number,
): Promise<PlannedRuns> {
  const unplanned: Obstacle[] = [];
  let options = request.planning;
  let planned: PlannedRuns | undefined;
  while (planned === undefined) {
    try {
      planned = await planRuns(given, options, runs);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      // Plan the other faults, to find their obstacles too.
      const rest = withoutFlags(options, omittedFor(error.obstacles));
      if (rest.faults?.length === options.faults?.length) throw error;
      unplanned.push(...error.obstacles);
      options = rest;
    }
  }
  // A later variant may have another kind of fault.
  const variants = hasVariants(options) ? Math.min(runs ?? 1, VARIANT_COUNT) : 1;
  for (let run = 1; run <= variants; run++)
    checkSupport(planned.at(run), subjectOf(planned.first, given), { ...request, unplanned });
  const gaps = checkAdapterGaps(given.only, planned.first);
  const { warnings } = planned;
  return { ...planned, warnings: (cluster) => [...gaps, ...warnings(cluster)] };
}
