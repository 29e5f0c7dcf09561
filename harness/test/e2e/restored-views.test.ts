/** Membership charts count the view that a member restores from disk after a restart with state. */
import { expect, test } from 'vitest';
import type { Facts } from '../../../domain/facts/facts.ts';
import { protocols } from '../../../impl/registry.ts';
import { MembershipChartData } from '../../../reports/chart-data/membership.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { planOf } from './scenario.testkit.ts';

test('all members mark each other alive again after restarts with state', () => {
  const plan = planOf('restarted', { kill: true }, { protocols: ['swim'] });
  let facts: Facts | undefined;
  runPlanSync({
    plan,
    cluster: 'sim',
    open: createOpenSim(protocols),
    deps: ANALYZER_DEPENDENCIES,
    watch: (context) => {
      facts = context.facts;
      return () => undefined;
    },
  });
  const detector = facts?.detectors.get('swim');
  if (facts === undefined || detector === undefined) throw new Error('nothing was folded');
  expect(detector.source.views.logs.some(({ recalled }) => recalled !== undefined)).toBe(true);
  const healed = facts.timeline.healedAt ?? 0;
  const alive = new MembershipChartData(detector, []).counts.filter(
    ({ running, status, time }) => running && status === 'alive' && time >= healed && time < healed + 1e9,
  );
  expect(alive.length).toBeGreaterThan(0);
  // Seven members, each with six peers.
  for (const { pairs } of alive) expect(pairs).toBe(42);
});
