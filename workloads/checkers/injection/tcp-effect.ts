/** Says why the TCP faults of a run affected nothing, and what to try instead. */

import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';

const NO_TCP = 'members used no TCP connection while it lasted; if they open one only at times, try a longer';
const IDLE = 'the chosen connections carried nothing; try more of them, as in silence,6, or a longer';

export function withIdleTcpFaults(
  result: PropertyResult,
  faults: readonly PlannedFault[],
  counts: EffectCounts | undefined,
  hasSteps = false,
): PropertyResult {
  const own = faults.filter(isTcpFault);
  if (counts === undefined || own.length === 0 || own.some(({ id }) => counts[id]?.[1])) return result;
  const sawNone = own.every(({ id }) => !counts[id]?.[0]);
  const hasNoTcp = sawNone && own.some(({ links }) => links === 'all');
  const details = hasNoTcp ? { details: { ...result.details, hasNoTcp } } : {};
  const lackedRole = own.every(({ found }) => found?.members.length === 0);
  if (result.verdict !== 'unknown' || lackedRole) return { ...result, ...details };
  const why = `--tcp-fault had no effect: ${sawNone ? NO_TCP : IDLE} ${hasSteps ? 'fault' : '--time'}`;
  return { ...result, ...details, reason: own.length === faults.length ? why : `${result.reason}; ${why}` };
}
