/** A service without any fault, whose calls must all succeed, and whose idle traffic two builds can compare. */
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { isService } from '../finish-plan.ts';
import { type Strategy, withSampledProfile } from '../target.ts';
import { quietRequest, sampleSize } from './sequence.ts';

const TIME_MS = 20_000;

export const noFaults: Strategy = {
  name: 'no-faults',
  weight: (target) => (isService(target) ? 0.04 : 0),
  plan(target, draw) {
    const request = quietRequest(
      withSampledProfile(target, draw.seed),
      draw.seed,
      sampleSize(target, draw, 1),
      TIME_MS,
    );
    return makePlan(request, target.catalog);
  },
};
