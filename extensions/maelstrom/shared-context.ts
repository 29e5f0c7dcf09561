/** State shared by all nodes of a run. */

import { UserError } from '../../harness/model/errors.ts';
import type { Plan } from '../../harness/model/plan.ts';
import { type Data, settingsOf } from '../../impl/protocol.ts';
import { type Topology, topologyOf } from '../../workloads/node-topology.ts';
import { type NodeSettings, nodes } from './declaration.ts';
import { Directory } from './directory.ts';
import type { NodeWorkload } from './node-workload.ts';
import { NODE_WORKLOADS } from './workloads.ts';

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
