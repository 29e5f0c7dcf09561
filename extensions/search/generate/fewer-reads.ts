/** Makes the trials of a simulated system cheaper. */

import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';

/**
 * How often views are read within the detection bound, and the range of that interval. At the default interval,
 * responding to the reads is most of a service's work.
 */
const SIMULATED_READS = { perBound: 30, minMs: 400, maxMs: 1000 };
/** Reads per poll. A poll also reads all data, which no checker needs before the heal. */
const READS_PER_POLL = { load: 5, closing: 1.25 };

export function withFewerReads(plan: Plan, system: AnyDeclaration): Plan {
  const faultFree = { ...plan, members: plan.members.filter(({ startAtMs }) => startAtMs === 0), faults: [] };
  const { detectionMs = 0 } = system.bounds(plan.channels[0]?.settings, conditionsOf(faultFree, 'local'));
  const { perBound, minMs, maxMs } = SIMULATED_READS;
  const viewEveryMs = Math.min(maxMs, Math.max(minMs, Math.round(detectionMs / perBound)));
  const closing = { ...plan.closing, pollEveryMs: Math.round(READS_PER_POLL.closing * viewEveryMs) };
  return { ...plan, viewEveryMs, loadPollEveryMs: READS_PER_POLL.load * viewEveryMs, closing };
}
