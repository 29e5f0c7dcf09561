/**
 * `detection`, `ghosts` and the search on a protocol without lives: they pass the correct one, and find each seeded
 * bug.
 */
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { createProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { createAnalyzer } from '../../../harness/run/analyzer.ts';
import { heartbeatRing, type RingBug } from '../../../harness/test/e2e/heartbeat-ring.testkit.ts';
import { failuresOf, propertyOf, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { NEMESES, type PlannedFault } from '../../../nemesis/registry.ts';
import { DEFAULT_SPACE, targetOf } from '../generate/generate-trial.ts';
import { drawOf, planBy } from '../generate/generator.ts';
import { undisturbedLeave } from '../generate/strategies/claims.ts';
import { clockStep } from '../generate/strategies/clock-step.ts';
import { changeDuringOutage } from '../generate/strategies/outages.ts';
import type { Strategy } from '../generate/target.ts';
import { runTrial, violatedProperties } from '../trial.ts';

const setOf = (bug?: RingBug) => createProtocolSet(new Map([['ring', heartbeatRing(bug)]]), { files: [] });
const { catalog, analyzerDeps } = setOf();
const run = (plan: Plan, bug?: RingBug) => runTrial(plan, setOf(bug).analyzerDeps).properties;
const planWith = (...plannedFaults: PlannedFault[]): Plan =>
  makePlan(requestOf('ring', {}, { protocols: ['ring'], nodes: 3, timeMs: 12_000, plannedFaults }), catalog);
const SEEDS = Array.from({ length: 20 }, (_, index) => `ring-${index}`);

describe('detection without lives', () => {
  const kill = { type: 'kill', targets: ['n3'] } as const;
  const restart: PlannedFault = { ...kill, id: 'restart', restart: 'without-state', atMs: 2000, untilMs: 6500 };
  const crash: PlannedFault = { ...kill, id: 'crash', restart: 'never', atMs: 10_000, untilMs: 12_000 };

  it('requires nothing if the member is back within the timeout', () => {
    const properties = run(planWith({ ...restart, untilMs: 5500 }));
    expect(failuresOf(properties)).toEqual([]);
    expect(propertyOf(properties, 'detection')).toMatchObject({ verdict: 'not-applicable', isOpen: true });
  });

  it('does not pass a blind detector if the run is mainly an outage', () => {
    expect(propertyOf(run(planWith(restart), 'blind'), 'detection').verdict).toBe('unknown');
  });

  it.each([
    [undefined, 'valid'],
    ['blind', 'invalid'],
  ] as const)('checks a crash after such a restart: with the bug %s it is %s', (bug, verdict) => {
    expect(propertyOf(run(planWith(restart, crash), bug), 'detection')).toMatchObject({ verdict, judged: 2 });
  });
});

describe('graceful-leave without lives', () => {
  const leave: PlannedFault = {
    type: 'leave',
    id: 'leave',
    targets: ['n3'],
    rejoin: false,
    atMs: 700,
    untilMs: 12_000,
  };

  it.each([
    [undefined, 'valid'],
    ['hasty', 'invalid'],
  ] as const)('checks a member that is still joining: with the bug %s it is %s', (bug, verdict) => {
    expect(propertyOf(run(planWith(leave), bug), 'graceful-leave')).toMatchObject({ verdict, judged: 2 });
  });

  it('requires nothing of observers that did not list the member yet', () => {
    expect(propertyOf(run(planWith({ ...leave, atMs: 100 })), 'graceful-leave').verdict).toBe('not-applicable');
  });
});

it('ghosts does not require the removal of a member whose leave nobody heard', () => {
  const cuts = [{ from: ['n3'], to: ['n1', 'n2'] }];
  const plan = planWith(
    { type: 'partition', id: 'mute', shape: 'one-way', cuts, atMs: 2000, untilMs: 12_000 },
    { type: 'leave', id: 'leave', targets: ['n3'], rejoin: false, atMs: 4000, untilMs: 12_000 },
  );
  expect(propertyOf(run(plan), 'ghosts')).toMatchObject({ verdict: 'not-applicable', details: { remaining: 2 } });
});

describe('a search', () => {
  const target = targetOf({ ...DEFAULT_SPACE, protocols: ['ring'], nodes: [3, 3] }, catalog, NEMESES);
  const plansBy = (strategy: Strategy) => SEEDS.flatMap((seed) => planBy(strategy, target, drawOf(seed)) ?? []);

  it.each([
    ['forgets', changeDuringOutage, 'ghosts', /as dead, .* although it had left/],
    ['wall-clock', clockStep, 'detection', /after its wall clock had been [\d,]+ s ahead/],
  ] as const)('finds the bug %s with a general strategy', (bug, strategy, property, witness) => {
    const plans = plansBy(strategy);
    for (const plan of plans) expect(violatedProperties(run(plan)).map(({ name }) => name)).not.toContain(property);
    const failures = plans
      .flatMap((plan) => violatedProperties(run(plan, bug)))
      .filter(({ name }) => name === property);
    expect(failures.map((failure) => failure.witness?.summary)).toContainEqual(expect.stringMatching(witness));
  });

  it('has plans with a leave alone, which test graceful-leave', () => {
    const verdicts = plansBy(undisturbedLeave).map((plan) => propertyOf(run(plan), 'graceful-leave').verdict);
    expect(new Set(verdicts)).toEqual(new Set(['valid']));
  });
});

it("a protocol's caveat is part of each analysis", () => {
  expect(createAnalyzer(planWith(), 'sim', analyzerDeps).end().caveats).toEqual(['it is only a model']);
});
