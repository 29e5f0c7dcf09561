import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { sampledKindOf } from '../../../domain/slo/fault-kinds.ts';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { supportedBy } from '../../../harness/app/support/sampled-faults.ts';
import { withOrigins } from '../../../harness/migrations/plan.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { serf } from '../../systems/adapters/serf/serf.ts';
import { generateTrial } from '../generate/generate-trial.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { generateSystemPlan } from '../systems/generate-plan.ts';

const SEEDS = Array.from({ length: 100 }, (_, i) => `s${i}`);
const SPACE: TrialSpace = {
  protocols: ['swim', 'consensus'],
  nodes: [4, 4],
  timeMs: [5000, 5000],
  settings: 'quick',
  ratePerSecond: 1,
  deploys: true,
};

const GENERATORS = {
  protocols: (seed: string, excludedFaults: readonly string[]) =>
    generateTrial({ ...SPACE, excludedFaults }, seed, PLAN_CATALOG, NEMESES),
  'a system': (seed: string, excluded: readonly string[]) =>
    generateSystemPlan(
      {
        system: serf,
        nodes: [4, 4],
        profile: 'quick',
        overrides: [],
        ratePerSecond: 1,
        supports: supportedBy(serf, 'netns'),
        excluded,
      },
      seed,
      { ...PLAN_CATALOG, protocols: [serf] },
    ),
};

const kindsIn = (plans: readonly (Plan | undefined)[]): string[] =>
  [...new Set(plans.flatMap((plan) => plan?.faults.map(sampledKindOf) ?? []))].sort();

it.each(Object.entries(GENERATORS))('a search of %s leaves out the excluded kinds, and nothing else', (_, generate) => {
  const excluded = ['kill', 'partition', 'clock-skew', 'discovery'];
  const [all, rest] = [SEEDS.map((seed) => generate(seed, [])), SEEDS.map((seed) => generate(seed, excluded))];
  expect(kindsIn(all)).toEqual(expect.arrayContaining(excluded));
  // A host failure includes a kill.
  expect(kindsIn(rest)).not.toContain('host-failure');
  expect(kindsIn(all).filter((kind) => kind !== 'host-failure' && !kindsIn(rest).includes(kind))).toEqual(
    excluded.toSorted(),
  );
  expect(rest.filter(Boolean).length).toBeGreaterThan(0.9 * all.filter(Boolean).length);
  // With a list of kinds that names a deployment, every plan would have one.
  expect(rest.filter((plan) => kindsIn([plan]).includes('rollout')).length).toBeLessThan(SEEDS.length / 3);
});

it.each(Object.entries(GENERATORS))('the faults of %s have the origins that they get from a file', (_, generate) => {
  const faults = SEEDS.flatMap((seed) => generate(seed, [])?.faults ?? []);
  expect(withOrigins(faults)).toEqual(faults);
});
