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

/** The tags of the scenarios that start and stop members, and of those that inject faults. */
type Tags = Partial<Record<'members' | 'faults', string[]>>;

export function clusterConformance(
  name: string,
  open: OpenCluster,
  precision: Precision = 'rough',
  { members = [], faults = [] }: Tags = {},
): void {
  const runScenario: RunScenario = (scenario) => ClusterFixture.run(open, scenario);
  describe.concurrent(`cluster ${name}`, () => {
    // The slowest scenarios come first.
    describe('faults', { tags: faults }, () => {
      resourceConformance(runScenario);
      memberFaultConformance(runScenario, precision);
      linkConformance(runScenario, precision);
    });
    describe('members', { tags: members }, () => memberConformance(runScenario));
  });
}
