/** A violation in an interrupted run counts, so the interruption itself must cause none. */
import { expect, test } from 'vitest';
import type { ClusterOptions } from '../../../domain/model/cluster.ts';
import { protocols } from '../../../impl/registry.ts';
import { attempt } from '../../../util/attempt.ts';
import { split } from '../../../util/rng.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { runPlan } from '../../run/run-plan.ts';
import { randomPlan, seedCount } from './scenario.testkit.ts';

const CORRECT = [...protocols.keys()].filter((name) => !name.startsWith('textbook/'));

test.each(CORRECT)('%s is never invalid, whenever a random plan is interrupted', async (name) => {
  const violations: string[] = [];
  let interruptions = 0;
  for (let seed = 0; interruptions < seedCount(4, 60); seed++) {
    const plan = attempt(() => randomPlan(`interrupted ${name} ${seed}`, [name]));
    if (plan === undefined) continue;
    const atMs = Math.round(split(plan.seed, 'end').next() * (plan.closing.healAtMs + 5000));
    const controller = new AbortController();
    const open = (options: ClusterOptions) => {
      const cluster = createOpenSim(protocols, {})(options);
      cluster.at(atMs * NS_PER_MS, () => controller.abort());
      return cluster;
    };
    const { signal } = controller;
    const { properties, isInterrupted } = await runPlan({
      plan,
      cluster: 'sim',
      open,
      deps: ANALYZER_DEPENDENCIES,
      signal,
    });
    interruptions += Number(isInterrupted === true);
    for (const { verdict, name, reason } of properties)
      if (verdict === 'invalid') violations.push(`${plan.seed} at ${atMs} ms: ${name}: ${reason}`);
  }
  expect(violations).toEqual([]);
});
