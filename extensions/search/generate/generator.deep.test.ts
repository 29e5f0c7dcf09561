// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { initialSize } from '../../../domain/model/plans/added-members.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { protocols } from '../../../impl/registry.ts';
import { endsProcesses, type PlannedFault, SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { decideTrial } from '../decide-trial.ts';
import { SystemTrials } from '../explore/systems/system-trials.ts';
import { systemTarget } from '../systems/generate-plan.ts';
import { undecidedProperties } from '../tally.ts';
import { violatedProperties } from '../trial.ts';
import { DEFAULT_SPACE, generateTrial, targetOf } from './generate-trial.ts';
import { drawOf, planBy } from './generator.ts';
import { isStormFault } from './restart-storm.ts';
import { STRATEGIES } from './strategies/registry.ts';
import type { TrialSpace } from './trial-space.ts';
import { fitsAnyWindow, supportsNemesis } from './weighted-faults.ts';

const SEEDS = Array.from({ length: 500 }, (_, trial) => `a-${trial}`);
const SPACE = { ...DEFAULT_SPACE, deploys: true, omitted: ['members', 'time', 'profile'] } as const;
const MEMBERLIST: TrialSpace = { ...SPACE, protocols: ['memberlist'] };
const ALERTMANAGER: TrialSpace = { ...SPACE, protocols: ['alertmanager'], nodes: [3, 4], settings: 'quick' };
const alertmanager = await SystemTrials.load({ system: 'alertmanager' });

const has = (matches: (fault: PlannedFault) => boolean) => (plan: Plan) => plan.faults.some(matches);
const hasDefaults = ({ channels }: Plan): boolean => channels[0]?.settings.probeIntervalMs === 1000;

const FEATURES: Readonly<Record<string, (plan: Plan) => boolean>> = {
  'a clock a minute or more ahead': has((fault) => fault.type === 'clock-skew' && fault.skewMs >= 60_000),
  'three clocks a minute or more behind': has(
    (fault) => fault.type === 'clock-skew' && fault.skewMs <= -60_000 && fault.targets.length >= 3,
  ),
  'a restart storm': has(isStormFault),
  'only a core healed': ({ closing }) => closing.core !== undefined,
  'a full disk': has(({ type }) => type === 'disk-full'),
  'production timeouts': hasDefaults,
  'one or two members': ({ members }) => members.length <= 2,
  'ten or more members': (plan) => initialSize(plan) >= 10,
};

describe.each([
  {
    name: 'memberlist',
    target: targetOf(MEMBERLIST, PLAN_CATALOG, SEARCHED_NEMESES),
    generate: (seed: string, more?: Partial<TrialSpace>) =>
      generateTrial({ ...MEMBERLIST, ...more }, seed, PLAN_CATALOG, SEARCHED_NEMESES),
  },
  {
    name: 'alertmanager',
    target: systemTarget(alertmanager.spaceOf(ALERTMANAGER), alertmanager.subject.registry.catalog),
    generate: (seed: string, more?: Partial<TrialSpace>) => alertmanager.generate({ ...ALERTMANAGER, ...more }, seed),
  },
])('500 plans of $name', ({ target, generate }) => {
  const plans = SEEDS.flatMap((seed) => generate(seed) ?? []);

  it('are well-formed', () => {
    expect(plans.length).toBeGreaterThan(475);
    for (const plan of plans) checkPlan(plan, target.catalog, plan.seed);
  });

  it.each(Object.entries(FEATURES))('include %s', (_, matches) => {
    expect(plans.filter(matches).length).toBeGreaterThan(1);
  });

  it('combine each supported nemesis with a crash or a stop', () => {
    const types = new Set<string>(
      plans.filter(has(endsProcesses)).flatMap(({ faults }) => faults.map(({ type }) => type)),
    );
    const supported = SEARCHED_NEMESES.filter((nemesis) => fitsAnyWindow(nemesis) && supportsNemesis(target, nemesis));
    expect(supported.length).toBeGreaterThan(10);
    expect(supported.map(({ type }) => type).filter((type) => !types.has(type))).toEqual([]);
  });

  it('begin with small clusters, and with several kinds of single fault', () => {
    const first = SEEDS.slice(0, 50).flatMap((seed) => generate(seed) ?? []);
    expect(Math.max(...first.map(initialSize))).toBeLessThanOrEqual(5);
    const single = first.filter(({ faults }) => faults.length === 1).map(({ faults }) => faults[0]?.type);
    expect(new Set(single).size).toBeGreaterThanOrEqual(4);
  });

  it('keep to --members and --profile', () => {
    const given = SEEDS.slice(0, 100).flatMap(
      (seed) => generate(seed, { nodes: [5, 5], settings: 'quick', omitted: [] }) ?? [],
    );
    expect(new Set(given.map(initialSize))).toEqual(new Set([5]));
    expect(given.filter(hasDefaults)).toEqual([]);
  });
});

it('discards a plan that leaves one of several members', () => {
  const space: TrialSpace = { ...DEFAULT_SPACE, protocols: ['swim'], nodes: [3, 3], faults: ['scale'] };
  const plans = SEEDS.slice(0, 60).flatMap((seed) => generateTrial(space, seed, PLAN_CATALOG, SEARCHED_NEMESES) ?? []);
  const left = plans.map(
    ({ members, faults }) =>
      members.length - faults.flatMap((fault) => (fault.type === 'remove' ? fault.targets : [])).length,
  );
  expect(Math.min(...left)).toBe(2);
});

const CORRECT = [...protocols.keys()].filter((name) => !name.startsWith('textbook/'));

it.each(CORRECT)('%s is valid under each strategy', (name) => {
  const target = targetOf({ ...DEFAULT_SPACE, protocols: [name] }, PLAN_CATALOG, SEARCHED_NEMESES);
  const plans = STRATEGIES.filter(({ weight, stream }) => stream === undefined && weight(target) > 0).flatMap(
    (strategy) =>
      SEEDS.slice(0, seedCount(4)).flatMap(
        (seed) => planBy(strategy, target, drawOf(`${strategy.name} ${seed}`)) ?? [],
      ),
  );
  expect(plans.length).toBeGreaterThan(5);
  for (const plan of plans) {
    const { properties } = decideTrial(plan, {
      catalog: PLAN_CATALOG,
      deps: { ...ANALYZER_DEPENDENCIES, protocols },
    }).result;
    expect([...violatedProperties(properties), ...undecidedProperties(properties)], plan.seed).toEqual([]);
  }
});
