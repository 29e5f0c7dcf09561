/** Opens the simulator for a system whose adapter has `go`: the unchanged program, read over HTTP by the same adapter as real processes. */
import type { SimCluster, SimOptions } from '../../../clusters/sim/sim.ts';
import type { Cluster, ClusterOptions } from '../../../model/cluster.ts';
import { UserError } from '../../../model/errors.ts';
import type { AnySystem, GoSource } from '../../../model/system.ts';

/** What a system's members run in the simulator. It is plain data with absolute paths, so it can be sent to a worker thread. */
export interface SystemBuilds {
  /** The value of `--system`, from which `loadSystem` gets the adapter. */
  readonly spec: string;
  readonly go: GoSource;
  /** The build that an upgrade moves to. */
  readonly newGo?: GoSource | undefined;
}

/**
 * Builds the programs, once for each thread. The result forms a cluster in virtual time and returns it at time zero; call it inside
 * `rerunIfStalled`. Both throw a UserError for what cannot run.
 */
export function createOpenSimSystem(
  system: AnySystem,
  builds: SystemBuilds,
  _options: Pick<SimOptions, 'traffic' | 'createLogger'> = {},
): (options: ClusterOptions) => Cluster & Pick<SimCluster, 'runSome'> {
  throw new UserError(`${system.name} cannot run in the simulator yet`, builds.spec, 'use --cluster netns');
}
