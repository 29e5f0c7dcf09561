/** Validates that several engines form one Swarm, whose overlay network then connects the members on all of them. */
import type Docker from 'dockerode';
import { UnavailableError, UserError } from '../../../../util/errors.ts';
import { reasonOf } from '../engine/engine.ts';

export interface SwarmEngine {
  readonly host: string;
  readonly engine: Docker;
}

export interface Swarm {
  /** The manager node, on which Swarm-wide objects are created. */
  readonly manager: Docker;
  /** The addresses of the Swarm's nodes, which a run's subnet must not contain. */
  readonly addresses: readonly string[];
}

interface SwarmInfo {
  readonly Swarm?: {
    readonly NodeID: string;
    readonly NodeAddr: string;
    readonly LocalNodeState: string;
    readonly ControlAvailable: boolean;
  };
}

interface SwarmNode {
  readonly ID: string;
  readonly Status: { readonly State: string; readonly Addr?: string };
}

/** Throws UnavailableError unless the engines are ready nodes of one Swarm, or UserError if one is named twice. */
export async function findSwarm(engines: readonly SwarmEngine[]): Promise<Swarm> {
  const infos = await Promise.all(
    engines.map(async ({ host, engine }) => ({ host, engine, info: (await engine.info()) as SwarmInfo })),
  );
  for (const { host, info } of infos) {
    const state = info.Swarm?.LocalNodeState ?? 'inactive';
    if (state === 'active') continue;
    const message = state === 'inactive' ? 'this engine is not in a Swarm' : `this engine's Swarm state is ${state}`;
    const hint =
      'run docker swarm init on one engine, and on the others the command that docker swarm join-token worker prints';
    throw new UnavailableError(message, host, hint);
  }
  // Compare node ids, not engine ids: cloned machines have the same engine id.
  const seen = new Map<string, string>();
  for (const { host, info } of infos) {
    const id = info.Swarm?.NodeID ?? '';
    const other = seen.get(id);
    if (other !== undefined)
      throw new UserError('two --docker-host values refer to the same engine', `${other} ${host}`, 'remove one');
    seen.set(id, host);
  }
  const manager = infos.find(({ info }) => info.Swarm?.ControlAvailable === true);
  if (manager === undefined) {
    const hosts = infos.map(({ host }) => host).join(' ');
    throw new UnavailableError('none of these engines is a Swarm manager', hosts, 'add a manager with --docker-host');
  }
  const nodes = await listNodes(manager.engine, manager.host);
  for (const { host, info } of infos) {
    const node = nodes.find(({ ID: id }) => id === info.Swarm?.NodeID);
    if (node === undefined) {
      const hint = `run docker swarm leave there, then join the Swarm of ${manager.host}`;
      throw new UnavailableError(`this engine and ${manager.host} are in different Swarms`, host, hint);
    }
    if (node.Status.State !== 'ready') {
      const message = `the Swarm manager reports this engine as ${node.Status.State}, not ready`;
      const hint = 'check docker node ls, and that ports 2377 and 7946 are open between the hosts';
      throw new UnavailableError(message, host, hint);
    }
  }
  const addresses = [
    ...infos.map(({ info }) => info.Swarm?.NodeAddr ?? ''),
    ...nodes.map(({ Status: status }) => status.Addr ?? ''),
  ].filter((address) => address !== '');
  return { manager: manager.engine, addresses };
}

async function listNodes(manager: Docker, host: string): Promise<readonly SwarmNode[]> {
  try {
    return (await manager.listNodes()) as readonly SwarmNode[];
  } catch (error) {
    const hint = 'check docker node ls on the manager; a majority of managers must be up';
    throw new UnavailableError(`the Swarm manager cannot inspect this engine: ${reasonOf(error)}`, host, hint);
  }
}
