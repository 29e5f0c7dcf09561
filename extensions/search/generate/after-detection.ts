/**
 * Shortens most trials of a service. With production timeouts the detection bound is minutes, and waiting it out after all members have
 * detected a crash would be most of a search. The plan records this, so that `nemesis` and `shrink` end the run at the same time.
 */
import type { Plan } from '../../../harness/model/plan.ts';
import { split } from '../../../harness/util/rng.ts';

/** A service may crash some time after its view has changed. This covers the common timeout of 10 s. */
const AFTER_DETECTION_MS = 12_000;
/** The fraction of plans that wait out the bound, for failures that come later still. */
const FULL_WAIT_FRACTION = 0.1;

export function withEndAfterDetection(plan: Plan): Plan {
  if (split(plan.seed, 'full wait').next() < FULL_WAIT_FRACTION) return plan;
  return { ...plan, closing: { ...plan.closing, afterDetectionMs: AFTER_DETECTION_MS } };
}
