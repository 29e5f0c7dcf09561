/** All workloads, by name. */

import type { CreateChecker, NamedChecker } from '../harness/facts/checker.ts';
import type { Workload } from '../harness/model/workload.ts';
import { aggregate } from './aggregate.ts';
import { applicationStates } from './application-states.ts';
import { broadcast } from './broadcast.ts';
import { createAggregateChecker } from './checkers/aggregation/aggregate.ts';
import { watchEpochs } from './checkers/aggregation/aggregate-watch.ts';
import { createApiChecker, watchApi } from './checkers/api/api.ts';
import { createFailoverChecker } from './checkers/availability/failover.ts';
import { createFinalAvailabilityChecker } from './checkers/availability/final-availability.ts';
import { createJoinBeforeServingChecker } from './checkers/availability/join-before-serving.ts';
import { createNoResponseChecker } from './checkers/availability/no-response.ts';
import { createReadinessChecker } from './checkers/availability/readiness.ts';
import { createServiceChecker } from './checkers/availability/service.ts';
import { createBroadcastSafetyChecker } from './checkers/broadcast/broadcast-safety.ts';
import { createConsensusChecker } from './checkers/broadcast/consensus.ts';
import { createDeliveryChecker } from './checkers/broadcast/delivery.ts';
import { createConvergenceChecker } from './checkers/convergence/convergence.ts';
import { createLinearizabilityChecker } from './checkers/data/linearizability.ts';
import { createRegisterChecker } from './checkers/data/register.ts';
import { createFaultEffectChecker } from './checkers/injection/fault-effect.ts';
import { createPreloadChecker } from './checkers/injection/preload.ts';
import { createLogChecker } from './checkers/maelstrom/log.ts';
import { createNodesChecker } from './checkers/maelstrom/nodes.ts';
import { createTransactionsChecker } from './checkers/maelstrom/transactions.ts';
import { createAccuracyChecker } from './checkers/membership/accuracy.ts';
import { createClusterIsolationChecker } from './checkers/membership/cluster-isolation.ts';
import { createDetectionChecker } from './checkers/membership/detection.ts';
import { createGhostsChecker } from './checkers/membership/ghosts.ts';
import { createGracefulLeaveChecker } from './checkers/membership/graceful-leave.ts';
import { createMembershipLegalityChecker } from './checkers/membership/membership-legality.ts';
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
  /** The properties that the checker may report. Used by `hearsay list` and for protocols' claims. */
  readonly properties: readonly { readonly name: string; readonly doc: string }[];
}

/** Builds a registry entry. `properties` maps each property that the checker may report to its description. */
function checker(name: string, create: CreateChecker, properties: Readonly<Record<string, string>>): RegisteredChecker {
  return { name, create, properties: Object.entries(properties).map(([property, doc]) => ({ name: property, doc })) };
}

/** All checkers, in the order in which their properties are displayed. */
export const checkers: readonly RegisteredChecker[] = [
  checker('convergence', createConvergenceChecker, {
    convergence:
      'after the heal, the views of all correct members converge within a bound; membership views must also be accurate',
  }),
  checker('readiness', createReadinessChecker, {
    readiness: 'every member that a deployment starts is ready within the convergence bound, and at the end',
  }),
  checker('register', createRegisterChecker, {
    'lost-writes': 'at the end, every correct member has every acknowledged write, or a newer version of its key',
    'phantom-values': 'reads return only values that were written, with the right version',
    'stale-reads':
      'no read returns a value already overwritten on its member (on any member, if keys have no versions)',
    'version-order': 'no member reverts to an older version of a key; each version belongs to one write',
  }),
  checker('linearizability', createLinearizabilityChecker, {
    linearizability: 'operations on each key are linearizable',
  }),
  checker('nodes', createNodesChecker, {
    answers: 'members echo what was sent, and never return the same id twice',
  }),
  checker('log', createLogChecker, {
    log: 'log offsets are unique and increasing, and consumers skip no message',
  }),
  checker('transactions', createTransactionsChecker, {
    isolation: 'transactions read no uncommitted data, and form no dependency cycle',
    availability: 'every running member executes every transaction, even while partitioned',
  }),
  checker('answered', createNoResponseChecker, {
    answered: 'members respond to clients; unless a protocol claims it, shown only if a workload got no response',
  }),
  checker('delivery', createDeliveryChecker, {
    delivery: 'members deliver each broadcast unchanged and at most once, and none that was never sent',
    coverage: 'without faults, the fraction of missed deliveries is at most what the protocol claims',
  }),
  checker('detection', createDetectionChecker, {
    detection: 'every correct member marks a crashed member dead within a bound',
  }),
  checker('ghosts', createGhostsChecker, {
    ghosts: "after the system's retention time, no view lists a departed member or an old incarnation",
  }),
  checker('graceful-leave', createGracefulLeaveChecker, {
    'graceful-leave': 'without other faults, a member that leaves is marked left, and not dead',
  }),
  checker('failover', createFailoverChecker, {
    failover: 'if a shard owner crashes, another member takes over within a bound',
    'needless-failover': 'no failover from a running member that a majority can reach',
  }),
  checker('service', createServiceChecker, {
    service: 'within a bound after a fault, every running member accepts writes',
  }),
  checker('final-availability', createFinalAvailabilityChecker, {
    'final-availability': 'after the heal, members serve clients and every key can be read, whatever the faults were',
  }),
  checker('join-before-serving', createJoinBeforeServingChecker, {
    'join-before-serving': 'no member reports that it serves clients before it knows another member',
  }),
  checker('survival', createSurvivalChecker, {
    survival: 'a system that shuts down its own members spares those that can reach a majority',
  }),
  checker('accuracy', createAccuracyChecker, {
    accuracy: 'no false positives: no running, connected member is marked dead, with up to 10% packet loss',
  }),
  checker('refutation', createRefutationChecker, {
    refutation: 'a false suspicion of a running, connected member is refuted within a bound',
  }),
  checker('reinstatement', createReinstatementChecker, {
    reinstatement: 'a running, connected member that was marked dead is marked alive again within a bound',
  }),
  checker('membership-legality', createMembershipLegalityChecker, {
    'membership-legality':
      'status transitions follow the member lifecycle; up, exiting and removed require convergence',
  }),
  checker('cluster-isolation', createClusterIsolationChecker, {
    'cluster-isolation': 'with --foreign-member, no member of one cluster lists a member of the other',
  }),
  checker('broadcast-safety', createBroadcastSafetyChecker, {
    'broadcast-safety': 'each broadcast is delivered by all correct members, once and unchanged, or by none',
  }),
  {
    ...checker('aggregate', createAggregateChecker, {
      'mass-conservation':
        'an exchange adds to one member exactly what it subtracts from the other; nothing else changes their values',
      estimate: "in a fault-free epoch, every member's estimate is close to the true average, sum and count",
    }),
    watch: watchEpochs,
  },
  checker('consensus', createConsensusChecker, {
    'consensus-safety':
      'all members decide the same value for an instance, only once, and only a value that was proposed',
    'consensus-termination': 'every correct member decides every proposed instance within a bound after the heal',
  }),
  {
    ...checker('api', createApiChecker, {
      'api-calls': 'every call of a declared action returns, and succeeds on a healthy cluster',
      'api-data': 'what actions send or write is never altered, and reaches its members on a healthy cluster',
      assertions: "the invariants that a subject's glue or adapter asserts hold",
    }),
    watch: watchApi,
  },
  checker('no-crash', createNoCrashChecker, {
    'no-crash': 'no member crashes, apart from planned kills',
  }),
  checker('responsiveness', createResponsivenessChecker, {
    responsiveness: 'after the faults, every running process of a real system responds within a bound',
  }),
  checker('return-to-idle', createReturnToIdleChecker, {
    'return-to-idle':
      "after the heal, traffic and a Go program's resources return to their idle level, without a deadlock",
  }),
  checker('preload', createPreloadChecker, {
    preload: 'the shared state was filled before the first fault',
  }),
  checker('fault-effect', createFaultEffectChecker, {
    'fault-effect': 'every planned fault had a measured effect',
  }),
];
