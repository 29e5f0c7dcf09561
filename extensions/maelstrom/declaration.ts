/**
 * The claims of any program that speaks Maelstrom's protocol: the requirements of each Maelstrom workload. Source:
 * https://github.com/jepsen-io/maelstrom (doc/protocol.md, doc/workloads.md).
 */

import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { PropertyName } from '../../domain/model/properties/catalogue.ts';
import { guaranteed } from '../../impl/primitives/common-claims.ts';
import type { Claim, Conditions, Declaration, IgnoredSettings, SettingsSpec } from '../../impl/protocol.ts';
import { NODE_BYZANTINE_BEHAVIOURS } from './byzantine.ts';

export type NodeSettings = {
  readonly topology: 'grid' | 'line' | 'tree' | 'tree2' | 'tree3' | 'tree4' | 'total';
  readonly clients: number;
  readonly patienceMs: number;
  readonly byzantineMembers: number;
  readonly durable: boolean;
  readonly isolation: 'read-committed' | 'read-uncommitted' | 'serializable' | 'strict-serializable';
};

const settings: SettingsSpec<NodeSettings> = {
  topology: {
    default: 'grid',
    unit: 'name',
    doc:
      'The neighbours that each node is given in the broadcast workload; it may still send to other nodes. tree ' +
      "has up to four children per node, like tree4; Maelstrom's tree is tree2 here",
    source: 'Maelstrom --topology',
    values: ['grid', 'line', 'tree', 'tree2', 'tree3', 'tree4', 'total'],
  },
  clients: {
    default: 0,
    unit: 'clients',
    doc:
      'Clients per node. Each waits for a response before its next request, as in Maelstrom, which uses 1. 0: ' +
      'open loop, requests are sent on schedule',
    source: 'Maelstrom --concurrency',
    min: 0,
    max: 1000,
    integer: true,
  },
  patienceMs: {
    default: 10_000,
    unit: 'ms',
    doc: 'After the heal, all nodes must have every acknowledged value within this time.',
    source: 'hearsay; programs that retry once a second need a few seconds',
    min: 100,
    max: 3_600_000,
  },
  byzantineMembers: {
    default: 0,
    unit: 'members',
    doc: 'Number of Byzantine nodes that the program must tolerate. With more, no property is checked.',
    source: 'hearsay',
    min: 0,
    max: 1000,
    integer: true,
  },
  durable: {
    default: false,
    unit: '',
    doc:
      'The program persists acknowledged data across restarts, in files or a service, so a kill may lose ' +
      'nothing. Otherwise data that no other node had yet is exempt',
    source: 'hearsay; most Maelstrom programs persist nothing',
  },
  isolation: {
    default: 'read-committed',
    unit: 'name',
    doc: 'Transaction isolation level. With read-uncommitted, only dirty writes are anomalies',
    source: 'Maelstrom --consistency-models',
    values: ['read-committed', 'read-uncommitted', 'serializable', 'strict-serializable'],
  },
};

/** Whether the plan restarts members of a non-durable program, which may then have lost all their state. */
const mayLoseState = ({ durable }: NodeSettings, { absences = [] }: Conditions): boolean =>
  !durable && absences.some(({ restarts, isForGood: isPermanent }) => restarts && isPermanent !== true);

const isSerializable = ({ isolation }: NodeSettings): boolean =>
  isolation === 'serializable' || isolation === 'strict-serializable';

function ignoredSettings(chosen: NodeSettings, workloads: readonly string[]): IgnoredSettings {
  const onlyFor = (name: string) => (workloads.includes(name) ? undefined : `it is only for the workload ${name}`);
  const checksDurability = (name: string): boolean =>
    name === 'txn-rw-register' ? isSerializable(chosen) : name !== 'echo' && name !== 'unique-ids';
  return {
    topology: onlyFor('broadcast'),
    isolation: onlyFor('txn-rw-register'),
    durable: workloads.some(checksDurability) ? undefined : `no check of ${workloads.join(', ')} depends on it`,
  };
}

const WORKLOADS = "Maelstrom's documentation: workloads";

/** Returns an unconditional requirement of a workload. */
const required = (property: PropertyName, statement: string) => guaranteed(property, { statement, source: WORKLOADS });

const claims: readonly Claim<NodeSettings>[] = [
  required('convergence', 'After the heal, reads return the same result on all nodes.'),
  required('lost-writes', "Every node's final read contains all acknowledged values."),
  required('phantom-values', 'Reads return only values that clients sent, without duplicates.'),
  required('answers', 'An echo returns what was sent, and generated ids are unique.'),
  guaranteed('linearizability', {
    statement: 'Every key of lin-kv is linearizable.',
    source: WORKLOADS,
    beyond: (settings, conditions) =>
      mayLoseState(settings, conditions)
        ? 'a node restarts, and without the setting durable it may lose acknowledged state'
        : undefined,
    staysBeyond: true,
  }),
  guaranteed('log', {
    statement:
      'Offsets of a key are unique and increasing, polls skip no message, and committed offsets never decrease.',
    source: WORKLOADS,
    beyond: (settings, conditions) =>
      mayLoseState(settings, conditions)
        ? 'a node restarts, and without the setting durable it may lose its logs'
        : undefined,
    staysBeyond: true,
  }),
  guaranteed('isolation', {
    statement: 'Transactions read only committed data, and there are no dirty writes.',
    source: WORKLOADS,
    beyond: (settings, conditions) =>
      isSerializable(settings) && mayLoseState(settings, conditions)
        ? 'a node restarts, and without the setting durable it may lose acknowledged state'
        : undefined,
    staysBeyond: true,
  }),
  guaranteed('availability', {
    statement: 'Every running node executes transactions, even while partitioned.',
    source: WORKLOADS,
    beyond: (settings) =>
      isSerializable(settings) ? 'serializable transactions may have to wait or abort' : undefined,
    staysBeyond: true,
  }),
  guaranteed('answered', {
    statement: 'Every node responds to its clients, at the latest after all faults are healed.',
    source: 'hearsay',
    beyond: (_, { n, load, stayDown = [] }) =>
      load.has('write') && 2 * stayDown.length >= n ? 'too few nodes remain for a majority' : undefined,
    staysBeyond: true,
  }),
];

export const nodes: Declaration<NodeSettings> = {
  name: MAELSTROM_PROTOCOL,
  summary: 'programs in any language that speak the Maelstrom protocol (--program COMMAND)',
  source: 'Maelstrom, protocol and workloads',
  role: 'dissemination',
  workloads: [
    'broadcast',
    'g-set',
    'g-counter',
    'pn-counter',
    'echo',
    'unique-ids',
    'lin-kv',
    'kafka',
    'txn-rw-register',
  ],
  settings,
  ignoredSettings,
  converges: true,
  endsWithAll: true,
  cannotLeave: true,
  claims,
  bounds: ({ patienceMs }) => ({ convergenceMs: patienceMs }),
  byzantineBehaviours: NODE_BYZANTINE_BEHAVIOURS,
  tolerates: [
    {
      behaviours: 'all',
      byzantineMembers: (chosen) => chosen.byzantineMembers,
      properties: claims.map(({ property }) => property),
      statement: 'up to byzantineMembers Byzantine nodes',
    },
  ],
};
