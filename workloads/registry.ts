/** All workloads and checkers. */

import type { CreateChecker, NamedChecker } from '../domain/facts/checker.ts';
import type { PropertyName } from '../domain/model/properties/catalogue.ts';
import type { Workload } from '../domain/model/workload.ts';
import { aggregate } from './aggregate.ts';
import { applicationStates } from './application-states.ts';
import { broadcast } from './broadcast.ts';
import { createAggregateChecker } from './checkers/aggregation/aggregate.ts';
import { watchEpochs } from './checkers/aggregation/aggregate-watch.ts';
import { createApiChecker, watchApi } from './checkers/api/api.ts';
import { createFailoverChecker } from './checkers/availability/failover.ts';
import { createFinalAvailabilityChecker } from './checkers/availability/final-availability.ts';
import { needsFinalProbes } from './checkers/availability/final-probes.ts';
import { createJoinBeforeServingChecker } from './checkers/availability/join-before-serving.ts';
import { createNoResponseChecker } from './checkers/availability/no-response.ts';
import { createReadinessChecker } from './checkers/availability/readiness.ts';
import { createServiceChecker } from './checkers/availability/service.ts';
import { createBroadcastSafetyChecker } from './checkers/broadcast/broadcast-safety.ts';
import { createConsensusChecker } from './checkers/broadcast/consensus.ts';
import { createDeliveryChecker } from './checkers/broadcast/delivery.ts';
import { createTotalOrderChecker } from './checkers/broadcast/total-order.ts';
import { createConvergenceChecker } from './checkers/convergence/convergence.ts';
import { createLinearizabilityChecker } from './checkers/data/linearizability.ts';
import { createRegisterChecker } from './checkers/data/register.ts';
import { createCheckpointsChecker } from './checkers/injection/checkpoints.ts';
import { createFaultEffectChecker } from './checkers/injection/fault-effect.ts';
import { createPreloadChecker } from './checkers/injection/preload.ts';
import { createStepsChecker, recoveryBounds } from './checkers/injection/steps.ts';
import { createLogChecker } from './checkers/maelstrom/log.ts';
import { createNodesChecker } from './checkers/maelstrom/nodes.ts';
import { createTransactionsChecker } from './checkers/maelstrom/transactions.ts';
import { createAccuracyChecker } from './checkers/membership/accuracy.ts';
import { createClusterIsolationChecker } from './checkers/membership/cluster-isolation.ts';
import { createDetectionChecker } from './checkers/membership/detection.ts';
import { createGhostsChecker } from './checkers/membership/ghosts.ts';
import { createGracefulLeaveChecker } from './checkers/membership/graceful-leave.ts';
import { createMembershipLegalityChecker } from './checkers/membership/membership-legality.ts';
import { watchSuspicions } from './checkers/membership/polled-refutation.ts';
import { createRefutationChecker } from './checkers/membership/refutation.ts';
import { createReinstatementChecker } from './checkers/membership/reinstatement.ts';
import { createSurvivalChecker } from './checkers/membership/survival.ts';
import { createNoCrashChecker } from './checkers/processes/no-crash.ts';
import { createResponsivenessChecker } from './checkers/processes/responsiveness.ts';
import { createReturnToIdleChecker } from './checkers/processes/return-to-idle.ts';
import { consensus } from './consensus.ts';
import { kafka } from './kafka.ts';
import { membership } from './membership.ts';
import { nodeWorkloads } from './node-workloads.ts';
import { register } from './register.ts';
import { reliableBroadcast } from './reliable-broadcast.ts';
import { txnRwRegister } from './txn-rw-register.ts';

export const workloads: ReadonlyMap<string, Workload> = new Map(
  [
    register,
    broadcast,
    membership,
    applicationStates,
    reliableBroadcast,
    aggregate,
    consensus,
    ...nodeWorkloads,
    kafka,
    txnRwRegister,
  ].map((workload) => [workload.name, workload]),
);

export interface RegisteredChecker extends NamedChecker {
  /** The properties that the checker may report. */
  readonly properties: readonly PropertyName[];
}

/** A checker has the name of its first property, unless `more` gives it another. */
function checker(
  create: CreateChecker,
  properties: [PropertyName, ...PropertyName[]],
  more?: Partial<NamedChecker>,
): RegisteredChecker {
  return { name: properties[0], create, properties, ...more };
}

/** All checkers, in the order in which their properties are displayed. */
export const checkers: readonly RegisteredChecker[] = [
  checker(createConvergenceChecker, ['convergence']),
  checker(createReadinessChecker, ['readiness']),
  checker(createRegisterChecker, ['lost-writes', 'phantom-values', 'stale-reads', 'version-order'], {
    name: 'register',
  }),
  checker(createLinearizabilityChecker, ['linearizability']),
  checker(createNodesChecker, ['answers'], { name: 'nodes' }),
  checker(createLogChecker, ['log']),
  checker(createTransactionsChecker, ['isolation', 'availability'], { name: 'transactions' }),
  checker(createNoResponseChecker, ['answered']),
  // A fork also makes deliveries go missing, and a report draws the first violation.
  checker(createTotalOrderChecker, ['total-order']),
  checker(createDeliveryChecker, ['delivery', 'coverage']),
  checker(createDetectionChecker, ['detection']),
  checker(createGhostsChecker, ['ghosts']),
  checker(createGracefulLeaveChecker, ['graceful-leave']),
  checker(createFailoverChecker, ['failover', 'needless-failover']),
  checker(createServiceChecker, ['service']),
  checker(createFinalAvailabilityChecker, ['final-availability'], { needsProbes: needsFinalProbes }),
  checker(createJoinBeforeServingChecker, ['join-before-serving']),
  checker(createSurvivalChecker, ['survival']),
  checker(createAccuracyChecker, ['accuracy']),
  checker(createRefutationChecker, ['refutation'], { watch: watchSuspicions }),
  checker(createReinstatementChecker, ['reinstatement']),
  checker(createMembershipLegalityChecker, ['membership-legality']),
  checker(createClusterIsolationChecker, ['cluster-isolation']),
  checker(createBroadcastSafetyChecker, ['broadcast-safety']),
  checker(createAggregateChecker, ['mass-conservation', 'estimate'], { name: 'aggregate', watch: watchEpochs }),
  checker(createConsensusChecker, ['consensus-safety', 'consensus-termination'], { name: 'consensus' }),
  checker(createApiChecker, ['api-calls', 'api-data', 'assertions'], { name: 'api', watch: watchApi }),
  checker(createNoCrashChecker, ['no-crash']),
  checker(createResponsivenessChecker, ['responsiveness']),
  checker(createReturnToIdleChecker, ['return-to-idle']),
  checker(createPreloadChecker, ['preload']),
  checker(createStepsChecker, ['steps'], { recoveryBounds }),
  checker(createCheckpointsChecker, ['checkpoints']),
  checker(createFaultEffectChecker, ['fault-effect']),
];

/** All properties, in the order of display. */
export const checkedProperties = checkers.flatMap(({ properties }) => properties);
