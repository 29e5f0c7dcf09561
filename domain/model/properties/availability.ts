/** Properties of whether clients are served. */
import type { PropertyDefinitions } from './definition.ts';

const FAILED_REQUESTS = {
  'during-fault': 'a request failed during a fault, or within 1 s of one',
  'fault-free': 'a request failed at another time',
};

export const AVAILABILITY = {
  readiness: {
    doc: 'every member that a deployment starts is ready within the convergence bound, and at the end',
    violated: 'members did not become or stay ready',
    forms: {
      never: 'a member never became ready',
      lost: 'a member became ready, but did not stay so',
    },
    adapterNeeds: ['membership'],
    testedBy: ['deployment'],
    needsFault: ['rollout', 'scale'],
    bounds: ['convergenceMs'],
    followsFrom: ['named-failed-member', 'split'],
  },
  availability: {
    doc: 'every running member executes every transaction, even while partitioned',
    violated: 'transactions failed on running members',
    forms: FAILED_REQUESTS,
    workloads: ['txn-rw-register'],
    adapterNeeds: ['txn-rw-register'],
  },
  answered: {
    doc: 'members respond to clients; unless a protocol claims it, shown only if a workload got no response',
    violated: 'members stopped responding to clients',
    forms: {
      unresponsive: 'a member stopped responding',
      refused: 'no request of some type succeeded',
    },
    adapterNeeds: [],
    followsFrom: ['any-failed-member'],
  },
  failover: {
    doc: 'if a shard owner crashes, another member takes over within a bound',
    violated: 'failover did not complete in time',
    forms: {
      'no-takeover': 'no member had taken over from a crashed owner within the bound',
      'stale-owner': 'a member had taken over, but a view still listed the crashed owner',
    },
    adapterNeeds: ['membership'],
    testedBy: ['crash'],
    needsFault: ['kill'],
    bounds: ['failoverMs'],
    recovers: 'always',
    followsFrom: ['named-failed-member'],
  },
  'needless-failover': {
    doc: 'no failover from a running member that a majority can reach',
    violated: 'healthy members were failed over',
    forms: {
      bystander: 'an owner that had run throughout was replaced',
      'fault-target': 'an owner that had been restarted, paused or added was replaced',
    },
    adapterNeeds: ['membership'],
    bounds: ['failoverMs'],
    isFalsePositive: true,
    followsFrom: ['named-failed-member'],
  },
  service: {
    doc: 'within a bound after a fault, every running member accepts writes',
    violated: 'writes did not recover in time',
    forms: {
      'member-down': 'a write failed after the bound, while another member was down',
      'during-fault': 'a write failed with all members up, during a fault or within 1 s of one',
      'fault-free': 'a write failed after the bound, with all members up and no fault active',
    },
    adapterNeeds: 'clients',
    testedBy: ['crash', 'deployment'],
    bounds: ['serviceMs', 'backInServiceMs'],
    recovers: 'always',
    followsFrom: ['any-failed-member', 'split'],
  },
  'final-availability': {
    doc: 'after the heal, members serve clients and every key can be read, unless the faults rule out a recovery',
    violated: 'the cluster did not serve clients after the heal',
    forms: {
      'full-outage': 'every member refused or failed requests',
      'partial-outage': 'some members did not serve clients, while others did',
      unreadable: 'keys could not be read',
    },
    adapterNeeds: ['membership'],
    testedBy: ['any'],
    bounds: ['serviceMs', 'backInServiceMs', 'convergenceMs'],
    followsFrom: ['any-failed-member', 'split'],
  },
  'join-before-serving': {
    doc: 'no member reports that it serves clients before it knows another member',
    violated: 'members served clients before they had joined',
    forms: {
      restart: 'a member served clients too early after a restart',
      'first-start': 'a member served clients too early after its first start',
    },
    adapterNeeds: ['membership'],
  },
} satisfies PropertyDefinitions;
