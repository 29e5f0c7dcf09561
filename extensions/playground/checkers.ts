/** The checkers that apply to the playground's protocols. The whole registry would make its page much larger. */

import type { NamedChecker } from '../../harness/facts/checker.ts';
import { createAccuracyChecker } from '../../workloads/checkers/accuracy.ts';
import { createConvergenceChecker } from '../../workloads/checkers/convergence.ts';
import { createDeliveryChecker } from '../../workloads/checkers/delivery.ts';
import { createDetectionChecker } from '../../workloads/checkers/detection.ts';
import { createFaultEffectChecker } from '../../workloads/checkers/fault-effect.ts';
import { createFinalAvailabilityChecker } from '../../workloads/checkers/final-availability.ts';
import { createGhostsChecker } from '../../workloads/checkers/ghosts.ts';
import { createGracefulLeaveChecker } from '../../workloads/checkers/graceful-leave.ts';
import { createJoinBeforeServingChecker } from '../../workloads/checkers/join-before-serving.ts';
import { createNoCrashChecker } from '../../workloads/checkers/no-crash.ts';
import { createNoResponseChecker } from '../../workloads/checkers/no-response.ts';
import { createReadinessChecker } from '../../workloads/checkers/readiness.ts';
import { createRefutationChecker } from '../../workloads/checkers/refutation.ts';
import { createReinstatementChecker } from '../../workloads/checkers/reinstatement.ts';
import { createSurvivalChecker } from '../../workloads/checkers/survival.ts';

export const PLAYGROUND_CHECKERS: readonly NamedChecker[] = [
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
