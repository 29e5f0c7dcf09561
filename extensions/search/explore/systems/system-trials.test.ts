import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import { startsNewVersion } from '../../../../domain/model/plans/upgrade.ts';
import { supportedBy } from '../../../../harness/app/support/sampled-faults.ts';
import { resolveSystem } from '../../../../harness/app/systems/real-system.ts';
import { checkPlan } from '../../../../harness/plan/check-plan.ts';
import { isPermanent } from '../../../../nemesis/registry.ts';
import type { SearchedSystem, TrialSpace } from '../../generate/trial-space.ts';
import { generateSystemPlan } from '../../systems/generate-plan.ts';
import { systemFlagsFor } from './shrunk-failures.ts';
import { SystemTrials } from './system-trials.ts';

const SPACE: TrialSpace = { protocols: ['alertmanager'], nodes: [3, 5], timeMs: [3000, 6000], settings: 'quick' };
const SEEDS = Array.from({ length: 100 }, (_, index) => `s-${index}`);

async function plansOf(flags: Partial<SearchedSystem> = {}, seeds = SEEDS): Promise<Plan[]> {
  const trials = await SystemTrials.load({ system: 'alertmanager', ...flags });
  return seeds.flatMap((seed) => trials.generate(SPACE, seed) ?? []);
}

describe('plans of a system in the simulator', async () => {
  const plans = await plansOf();

  it('depend only on their seed', async () => {
    expect(plans.length).toBeGreaterThan(90);
    expect(await plansOf()).toEqual(plans);
  });

  it.runIf(process.arch === 'x64')(
    'are accepted for real processes, but for faults of the simulated machine',
    { tags: ['host'] },
    async () => {
      const { only, registry } = await resolveSystem('alertmanager');
      for (const plan of plans) {
        checkPlan(plan, registry.catalog, plan.seed);
        const refused = plan.faults.filter((fault) => !supportedBy(only, 'netns')(fault));
        for (const { type } of refused)
          expect(['disk-full', 'syscall-error', 'reject-routes', 'preempt']).toContain(type);
      }
    },
  );

  it('read views less often than a single run, but in time for each poll', () => {
    for (const { viewEveryMs = 100, closing } of plans) {
      expect(viewEveryMs).toBeGreaterThan(100);
      expect(viewEveryMs).toBeLessThan(closing.pollEveryMs);
    }
  });

  it('include deployments and writes, with and without a final crash', () => {
    const types = new Set(plans.flatMap(({ faults }) => faults.map(({ type }) => type)));
    expect([...types]).toEqual(expect.arrayContaining(['restart', 'add', 'remove', 'discovery', 'partition']));
    expect(plans.filter(({ operations }) => operations.some(({ f }) => f === 'write')).length).toBeGreaterThan(75);
    const endings = plans.map(({ faults }) => faults.some((fault) => fault.type === 'kill' && isPermanent(fault)));
    expect(new Set(endings)).toEqual(new Set([true, false]));
  });

  it('are less than half as long as those of real clusters', async () => {
    const trials = await SystemTrials.load({ system: 'alertmanager' });
    const space = { ...trials.spaceOf(SPACE), isSimulated: false };
    const real = plans.map(({ seed }) => generateSystemPlan(space, seed, trials.subject.registry.catalog));
    const totalMs = (all: readonly Plan[]): number => all.reduce((sum, { closing }) => sum + closing.healAtMs, 0);
    expect(totalMs(plans)).toBeLessThan(totalMs(real) / 2);
  });

  it('all start the new version of an upgrade, whose binary the user supplies for real processes', async () => {
    const flags = { system: 'alertmanager', upgradeTo: ['v0.99.0,probeIntervalMs=400'] };
    const upgrades = await plansOf(flags, SEEDS.slice(0, 10));
    expect(upgrades.length).toBeGreaterThan(5);
    for (const plan of upgrades) {
      expect(startsNewVersion(plan)).toBe(true);
      expect(plan.channels[0]?.upgrade).toEqual({ settings: { probeIntervalMs: 400 }, needsBuild: true });
      expect(systemFlagsFor(plan, flags, 'sim')).toMatch(/--cluster sim --upgrade-to v0.99.0$/);
      expect(systemFlagsFor(plan, flags, 'netns')).toMatch(/--cluster netns --upgrade-to NEW_BINARY$/);
      expect(systemFlagsFor({ ...plan, faults: [] }, flags, 'netns')).not.toContain('--upgrade-to');
    }
  });
});
