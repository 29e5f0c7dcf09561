/** State shared by all nodes of a run. */

import type { Plan } from '../../domain/model/plan.ts';
import { type Data, settingsOf } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';
import { type Topology, topologyOf } from '../../workloads/node-topology.ts';
import { type NodeSettings, nodes } from './declaration.ts';
import { Directory } from './directory.ts';
import { kafka } from './kafka.ts';
import type { MaelstromBody } from './messages.ts';
import type { NodeRead, NodeWorkload } from './node-workload.ts';

export interface SharedNodeContext {
  readonly plan: Plan;
  readonly settings: NodeSettings;
  readonly workloadName: string;
  readonly workload: NodeWorkload;
  readonly roster: readonly string[];
  readonly topology: Topology;
  readonly directory: Directory;
  /** Values that clients sent to the cluster, keyed by the number that stands for each in Maelstrom messages. */
  readonly sent: Map<number, { readonly origin: string; readonly originLife: number; readonly value: Data }>;
  /** By log, the highest offset that a node has acknowledged. */
  readonly lastOffsets: Map<string, bigint>;
}

/** Creates the shared context. Throws a UserError unless the plan has exactly one workload, and nodes support it. */
export function createSharedContext(plan: Plan): SharedNodeContext {
  if (plan.workloads.length !== 1) {
    const given = plan.workloads.map(({ name }) => name).join(', ');
    throw new UserError(
      'a Maelstrom program runs one workload at a time',
      given,
      'choose one, such as --workload broadcast',
    );
  }
  const { name: workloadName = '' } = plan.workloads[0] ?? {};
  const workload = NODE_WORKLOADS[workloadName];
  if (workload === undefined)
    throw new UserError(
      'Maelstrom programs do not support this workload',
      workloadName,
      `use ${nodes.workloads.join(', ')}`,
    );
  const settings = { ...settingsOf(nodes.settings, 'default'), ...plan.channels[0]?.settings } as NodeSettings;
  const roster = plan.members.map(({ name }) => name);
  const topology = topologyOf(settings.topology, roster);
  const directory = new Directory(roster);
  return {
    plan,
    settings,
    workloadName,
    workload,
    roster,
    topology,
    directory,
    sent: new Map(),
    lastOffsets: new Map(),
  };
}

/**
 * Translates each workload to Maelstrom messages. Returns a parser for responses that list a set of numbers in the
 * field `name`.
 */
function readSet(name: string): (response: MaelstromBody) => NodeRead | undefined {
  return (response) => {
    // Go encodes a nil slice as null.
    const list = response[name] === null ? [] : response[name];
    if (!Array.isArray(list) || !list.every((item) => typeof item === 'number')) return undefined;
    const sorted = [...(list as number[])].sort((a, b) => a - b);
    const twice = sorted.filter((item, index) => item === sorted[index - 1]);
    const values = sorted.filter((item, index) => item !== sorted[index - 1]);
    return twice.length === 0 ? { values } : { values, twice: [...new Set(twice)] };
  };
}

const counter: NodeWorkload = {
  request: (_, value) => ({ type: 'add', delta: value }),
  readOf: ({ value }) => (typeof value === 'number' ? { value } : undefined),
};

export const NODE_WORKLOADS: Readonly<Record<string, NodeWorkload>> = {
  broadcast: {
    hasTopology: true,
    request: (element) => ({ type: 'broadcast', message: element }),
    readOf: readSet('messages'),
  },
  'g-set': { request: (element) => ({ type: 'add', element }), readOf: readSet('value') },
  'g-counter': counter,
  'pn-counter': counter,
  echo: { request: (_, value) => ({ type: 'echo', echo: value }) },
  'unique-ids': { request: () => ({ type: 'generate' }) },
  'lin-kv': {
    request: (_, operation) => {
      const { key: name, ...rest } = operation as { readonly key: string; readonly [field: string]: Data };
      const type = 'value' in rest ? 'write' : 'to' in rest ? 'cas' : 'read';
      // Maelstrom's keys are numbers, so k3 becomes 3.
      return { type, key: Number(name.slice(1)), ...rest };
    },
  },
  kafka,
  'txn-rw-register': { request: (_, value) => ({ type: 'txn', txn: value }) },
};
