/**
 * Opens the simulator for a system whose adapter has `go`: the unchanged program, read over HTTP by the same adapter as
 * real processes.
 */

import type { ClusterOptions } from '../../../../domain/model/cluster.ts';
import type { AnySystem } from '../../../../domain/model/system.ts';
import type { SystemBuilds } from '../../../../domain/model/systems/go-source.ts';
import { checkSystemPlan } from '../../../../harness/adapters/driver/check-system-plan.ts';
import type { SimOptions } from '../../../../harness/clusters/sim/sim.ts';
import { loadService } from '../build/build-service.ts';
import { compileAdapter } from './adapter-scripts.ts';
import { SystemCluster } from './system-cluster.ts';

/**
 * Builds and loads the programs, so keep the result for further runs. It forms a cluster in virtual time and returns it
 * at time zero; call it inside `rerunIfStalled`. Both throw a UserError for what cannot run.
 */
export function createOpenSimSystem(
  system: AnySystem,
  { spec, go, newGo }: SystemBuilds,
  simOptions: Pick<SimOptions, 'traffic' | 'createLogger'> = {},
): (options: ClusterOptions, ofRun?: typeof simOptions) => SystemCluster {
  const scripts = compileAdapter(spec);
  const old = loadService(go);
  const programs = { old, new: newGo === undefined ? old : loadService(newGo) };
  return (options, ofRun) => {
    checkSystemPlan(options.plan, system);
    return new SystemCluster({ system, scripts, programs }, options, { ...simOptions, ...ofRun });
  };
}
