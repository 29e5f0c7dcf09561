/**
 * The conformance suite that every cluster backend must pass. Scenarios are scheduled with `cluster.at` before `run`
 * and checked against the cluster's reports. They rely only on order, counts and planned times, not on speed. Fault
 * effects are measured from outside and must match the cluster's own counts.
 */
import { describe } from 'vitest';
import type { OpenCluster } from '../../../domain/model/cluster.ts';
import { ClusterFixture } from './cluster-fixture.testkit.ts';
import { resourceConformance } from './limits.testkit.ts';
import { linkConformance } from './links.testkit.ts';
import { memberFaultConformance } from './member-faults.testkit.ts';
import { memberConformance } from './members.testkit.ts';
import type { Precision, RunScenario } from './plans.testkit.ts';

export function clusterConformance(name: string, open: OpenCluster, precision: Precision = 'rough'): void {
  const runScenario: RunScenario = (scenario) => ClusterFixture.run(open, scenario);
  describe.concurrent(`cluster ${name}`, () => {
    // The slowest scenarios come first.
    resourceConformance(runScenario);
    memberFaultConformance(runScenario, precision);
    memberConformance(runScenario);
    linkConformance(runScenario, precision);
  });
}
