// @module-tag slow
import { expect, test } from 'vitest';
import { runOnce } from '../../../app/execution/run-once.ts';
import type { RunVerdict } from '../../../model/verdict.ts';
import { seedCount } from '../../../test/e2e/scenario.testkit.ts';
import { planScenario } from '../plan-scenario.ts';
import { failedTrials, type Pools } from './resample.testkit.ts';
import { type Options, standardScenarios, supportedOf, withDefaults } from './standard-scenarios.ts';

const SEEDS = seedCount(20);
const TRIALS = 10 * SEEDS;

async function poolsOf(runs: number, set?: Options['set']): Promise<Pools[]> {
  const shared = await withDefaults({ protocol: 'swim,rumor', members: 5, set });
  const pools: Pools[] = [];
  for (const [name, own] of Object.entries(supportedOf(await standardScenarios(shared)))) {
    const scenario = {
      name,
      source: name,
      options: { ...shared, ...(own as Options) },
      slos: [],
      sharedSlos: [],
      expect: [],
    };
    const { target, planOf } = (await planScenario(scenario, { runs, seed: `rates-${runs}`, log: () => undefined }))
      .after;
    const measured: RunVerdict[] = [];
    for (let run = 1; run <= runs; run++)
      measured.push(
        (await runOnce(
          { ...target, plan: planOf(run), signal: new AbortController().signal },
          undefined,
        )) as RunVerdict,
      );
    pools.push({ plan: planOf(1), measured, tested: measured });
  }
  return pools;
}

test('a proposed suite passes the same build, and fails one whose detection or propagation is three times slower', async ({
  annotate,
}) => {
  const same = await poolsOf(SEEDS);
  const rate = async (label: string, pools: readonly Pools[], runs?: number): Promise<number> => {
    const failed = failedTrials(pools, TRIALS, runs);
    await annotate(`${label}: ${failed.length} of ${TRIALS} failed: ${[...new Set(failed.flat())].join(', ')}`);
    return failed.length / TRIALS;
  };
  expect.soft(await rate('same', same)).toBeLessThanOrEqual(0.01);
  expect.soft(await rate('same, 10 runs', same, 10)).toBeLessThanOrEqual(0.01);
  const slowdowns = { detection: { 'swim.probeIntervalMs': 600 }, propagation: { 'rumor.intervalMs': 600 } };
  for (const [label, set] of Object.entries(slowdowns)) {
    const slower = await poolsOf(Math.ceil(SEEDS / 5), set);
    const pools = same.map((each, index) => ({ ...each, tested: slower[index]?.tested ?? [] }));
    expect.soft(await rate(label, pools)).toBeGreaterThanOrEqual(0.99);
  }
});
