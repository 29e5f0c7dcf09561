/** Compares what a plan needs with what is supported. */

import type { Capability, Support } from '../../../nemesis/contract/capabilities.ts';
import type { Obstacle } from '../../../nemesis/contract/refusal.ts';
import { flagOf, needsOf, nemesisOf, type PlannedFault } from '../../../nemesis/registry.ts';
import type { Plan } from '../plan.ts';
import { regionsOf } from '../plans/network.ts';
import { waitsForLogs } from '../plans/steps.ts';

/** Returns an obstacle for each fault and each other part of the plan that is not supported. */
export function obstaclesOf({ faults, channels, network, preload, steps }: Plan, support: Support): Obstacle[] {
  const check = (isNeeded: boolean, need: Capability, given: string, fix?: string): Obstacle[] => {
    const missing = isNeeded ? support(need) : undefined;
    return missing === undefined ? [] : [{ reason: missing.reason, given, fix }];
  };
  const hasNewBuild = channels.some(({ upgrade }) => upgrade?.needsBuild === true);
  const hasRegions = regionsOf({ network }).length > 0;
  const moving = channels.find(({ settings }) => settings.newAddressAtReturn === true);
  return [
    ...faults.flatMap((fault) => obstacleOf(fault, support) ?? []),
    ...check(hasNewBuild, 'new-build', '--upgrade-to'),
    ...check(
      moving !== undefined,
      'new-address',
      'newAddressAtReturn=true',
      `write --set ${moving?.name}.newAddressAtReturn=false`,
    ),
    ...check(hasRegions, 'network', '--regions'),
    ...check(network.links !== undefined && !hasRegions, 'network', '--rtt'),
    ...check(network.uplinks !== undefined, 'network', '--uplink'),
    ...check(network.links?.some(({ jitterMs }) => jitterMs > 0) === true, 'link-jitter', 'network.links'),
    ...check(network.congestionControl !== undefined, 'congestion-control', '--congestion-control'),
    ...check(preload !== undefined, 'preload', '--preload'),
    ...check(steps !== undefined, 'steps', 'steps'),
    ...check(waitsForLogs(steps), 'logs', 'until: { log }'),
  ];
}

function obstacleOf(fault: PlannedFault, support: Support): Obstacle | undefined {
  for (const need of needsOf(fault)) {
    const missing = support(need);
    if (missing === undefined) continue;
    const obstacle = { reason: missing.reason, given: flagOf(fault), fault: fault.id };
    if (need === 'transport' || need === 'tcp-packets') return { ...obstacle, fix: "remove the fault's transport" };
    if (need === 'ports') return { ...obstacle, given: 'port', fix: 'remove it, or select a transport' };
    const fallback = nemesisOf(fault)?.fallbacks?.[need];
    return fallback === undefined
      ? { ...missing, ...obstacle }
      : { ...obstacle, fix: `write ${obstacle.given} ${fallback}` };
  }
  return undefined;
}
