/** The checkers that apply to the playground's protocols. The whole registry would make its page much larger. */

import type { NamedChecker } from '../../domain/facts/checker.ts';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import { createFinalAvailabilityChecker } from '../../workloads/checkers/availability/final-availability.ts';
import { createJoinBeforeServingChecker } from '../../workloads/checkers/availability/join-before-serving.ts';
import { createNoResponseChecker } from '../../workloads/checkers/availability/no-response.ts';
import { createReadinessChecker } from '../../workloads/checkers/availability/readiness.ts';
import { createDeliveryChecker } from '../../workloads/checkers/broadcast/delivery.ts';
import { createConvergenceChecker } from '../../workloads/checkers/convergence/convergence.ts';
import { createFaultEffectChecker } from '../../workloads/checkers/injection/fault-effect.ts';
import { createAccuracyChecker } from '../../workloads/checkers/membership/accuracy.ts';
import { createDetectionChecker } from '../../workloads/checkers/membership/detection.ts';
import { createGhostsChecker } from '../../workloads/checkers/membership/ghosts.ts';
import { createGracefulLeaveChecker } from '../../workloads/checkers/membership/graceful-leave.ts';
import { createRefutationChecker } from '../../workloads/checkers/membership/refutation.ts';
import { createReinstatementChecker } from '../../workloads/checkers/membership/reinstatement.ts';
import { createSurvivalChecker } from '../../workloads/checkers/membership/survival.ts';
import { createNoCrashChecker } from '../../workloads/checkers/processes/no-crash.ts';

export const PLAYGROUND_CHECKERS: readonly (NamedChecker & { readonly name: PropertyName })[] = [
  { name: 'convergence', create: createConvergenceChecker },
  { name: 'readiness', create: createReadinessChecker },
  { name: 'answered', create: createNoResponseChecker },
  { name: 'delivery', create: createDeliveryChecker },
  { name: 'detection', create: createDetectionChecker },
  { name: 'ghosts', create: createGhostsChecker },
  { name: 'graceful-leave', create: createGracefulLeaveChecker },
  { name: 'final-availability', create: createFinalAvailabilityChecker },
  { name: 'join-before-serving', create: createJoinBeforeServingChecker },
  { name: 'survival', create: createSurvivalChecker },
  { name: 'accuracy', create: createAccuracyChecker },
  { name: 'refutation', create: createRefutationChecker },
  { name: 'reinstatement', create: createReinstatementChecker },
  { name: 'no-crash', create: createNoCrashChecker },
  { name: 'fault-effect', create: createFaultEffectChecker },
];
