/**
 * Liveness mode, in which only a core is healed: correct protocols keep their claims, and bugs that need this mode are
 * found. HEARSAY_SEEDS sets the number of generated plans per protocol.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { isolatedBy, nonCoreMembers } from '../../../domain/model/plans/liveness-core.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { deadlineOf } from '../../../harness/plan/make-plan.ts';
import { neverHeals } from '../../../harness/test/e2e/broken-clusters.testkit.ts';
import { planOf, propertyOf, runOnSim, seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { consensus } from '../../../impl/consensus/consensus.ts';
import { protocols } from '../../../impl/registry.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { runTrial, violatedProperties } from '../trial.ts';
import { generateTrial } from './generate-trial.ts';
import { withLivenessMode } from './liveness-mode.ts';

const SEEDS = seedCount(5);
const REAL = [...protocols.keys()].filter((name) => !name.startsWith('textbook/'));

function livenessPlan(protocol: string, seed: string): Plan | undefined {
  const space = { protocols: [protocol], nodes: [4, 9], timeMs: [10_000, 30_000], settings: 'drawn' } as const;
  const plan = generateTrial(space, seed, PLAN_CATALOG, NEMESES);
  return plan === undefined || plan.closing.core !== undefined ? plan : withLivenessMode(plan, PLAN_CATALOG, seed);
}

it.each(REAL)('%s passes if only a core is healed', (protocol) => {
  let checkedRuns = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const plan = livenessPlan(protocol, `core ${seed}`);
    if (plan === undefined) continue;
    checkPlan(plan, PLAN_CATALOG, 'the plan');
    expect(new Set(plan.faults.flatMap((fault) => isolatedBy(plan, fault)))).toEqual(new Set(nonCoreMembers(plan)));
    const { properties } = runTrial(plan, ANALYZER_DEPENDENCIES);
    expect(violatedProperties(properties), plan.seed).toEqual([]);
    if (properties.some(({ name, verdict }) => name !== 'fault-effect' && verdict === 'valid')) checkedRuns++;
  }
  expect(checkedRuns).toBeGreaterThan(SEEDS / 2);
});

/** Returns a plan in which one of five members is paused or partitioned from 5 s on; permanently if `withCore`. */
function oneIsolated(protocol: string, faultType: 'pause' | 'partition', withCore: boolean): Plan {
  const plan = planOf('one outside', {}, { protocols: [protocol], nodes: 5, timeMs: 10_000 });
  const core = ['n1', 'n2', 'n3', 'n4'];
  const window = { id: 'outside', atMs: 5000, untilMs: 10_000 };
  const cuts = [
    { from: ['n5'], to: core },
    { from: core, to: ['n5'] },
  ];
  const fault: PlannedFault =
    faultType === 'pause'
      ? { type: 'pause', ...window, targets: ['n5'] }
      : { type: 'partition', ...window, shape: 'outside', cuts };
  const ended = { ...plan, faults: [fault], closing: { ...plan.closing, ...(withCore ? { core } : {}) } };
  return { ...ended, closing: { ...ended.closing, deadlineMs: deadlineOf(ended, PLAN_CATALOG.protocols) } };
}

describe.each(['pause', 'partition'] as const)('with one member isolated by a %s', (faultType) => {
  it('fails a protocol that waits for all members, but only if the member stays isolated', () => {
    const waitsForAll = {
      ...consensus,
      init: (ctx: Parameters<typeof consensus.init>[0]) => ({
        ...consensus.init(ctx),
        quorum: ctx.roster.length,
      }),
    };
    const verdict = (withCore: boolean, swap = {}) =>
      propertyOf(runOnSim(oneIsolated('consensus', faultType, withCore), { swap }).properties, 'consensus-termination')
        .verdict;
    expect(verdict(true, { consensus: waitsForAll })).toBe('invalid');
    expect(verdict(false, { consensus: waitsForAll })).toBe('valid');
    expect(verdict(true)).toBe('valid');
  });

  it('the core converges on its own and detects the isolated member', () => {
    const { properties } = runOnSim(oneIsolated('swim', faultType, true));
    expect(propertyOf(properties, 'convergence')).toMatchObject({ verdict: 'valid', judged: 4 });
    expect(propertyOf(properties, 'detection').verdict).toBe('valid');
    expect(propertyOf(properties, 'fault-effect').verdict).toBe('valid');
  });
});

it('fails a protocol that never marks a permanently isolated member dead', () => {
  const swim = protocols.get('swim');
  if (swim === undefined) throw new Error('swim is registered');
  // Ignores its own timers after the first second, so it sends no more probes.
  const neverProbes = { ...swim, handle: quietAfter(swim.handle) };
  const { properties } = runOnSim(oneIsolated('swim', 'pause', true), { swap: { swim: neverProbes } });
  expect(propertyOf(properties, 'detection').verdict).toBe('invalid');
});

type Handle = NonNullable<ReturnType<typeof protocols.get>>['handle'];

function quietAfter(handle: Handle): Handle {
  return (state, event, ctx) => {
    if (event.type === 'timer' && ctx.monotonic() > 1000) return;
    handle(state, event, ctx);
  };
}

it('fails a cluster that does not heal a partition within the core', () => {
  const plan = oneIsolated('swim', 'pause', true);
  const sides = [
    { from: ['n1', 'n2'], to: ['n3', 'n4'] },
    { from: ['n3', 'n4'], to: ['n1', 'n2'] },
  ];
  const partition: PlannedFault = {
    type: 'partition',
    id: 'cut',
    shape: 'halves',
    cuts: sides,
    atMs: 4000,
    untilMs: 10_000,
  };
  const partitioned = { ...plan, faults: [...plan.faults, partition] };
  expect(propertyOf(runOnSim(partitioned, { tamper: neverHeals }).properties, 'convergence').verdict).toBe('invalid');
  expect(propertyOf(runOnSim(partitioned).properties, 'convergence').verdict).toBe('valid');
});

it('consensus without a quorum in the core is outside the fault model', () => {
  const plan = oneIsolated('consensus', 'partition', true);
  const core = ['n1', 'n2'];
  const out = ['n3', 'n4', 'n5'].map(
    (name): PlannedFault => ({
      type: 'kill',
      id: `out-${name}`,
      targets: [name],
      restart: 'never',
      atMs: 5000,
      untilMs: 10_000,
    }),
  );
  const { properties } = runOnSim({ ...plan, faults: out, closing: { ...plan.closing, core } });
  expect(propertyOf(properties, 'consensus-termination')).toMatchObject({ verdict: 'not-applicable' });
  expect(propertyOf(properties, 'consensus-safety').verdict).toBe('valid');
});

it('rejects a core that contains all members, or omits a member that is not isolated', () => {
  const plan = oneIsolated('swim', 'pause', true);
  const check =
    (core: readonly string[], faults = plan.faults) =>
    () =>
      checkPlan({ ...plan, faults, closing: { ...plan.closing, core } }, PLAN_CATALOG, 'p');
  expect(check(['n1', 'n2', 'n3', 'n4'])).not.toThrow();
  expect(userErrorMessage(check(['n1', 'n9']), 'closing.core[1]', 'n9')).toMatchInlineSnapshot(
    `"p: closing.core[1] is not a member of the plan (given: n9); use a name from "members""`,
  );
  expect(userErrorMessage(check(['n1', 'n1']), 'closing.core[1]', 'n1')).toMatchInlineSnapshot(
    `"p: closing.core[1] is named twice (given: n1); name it once"`,
  );
  expect(userErrorMessage(check(['n1', 'n2', 'n3', 'n4', 'n5']), 'closing.core')).toMatchInlineSnapshot(
    `"p: closing.core includes every member; remove it to heal all members"`,
  );
  expect(userErrorMessage(check(['n1', 'n2', 'n3']), 'n4')).toMatchInlineSnapshot(
    `"p: closing.core omits a member that is not isolated at the heal (given: n4); kill or pause it, or partition it from all of the core, until 10000, with no core member among the targets"`,
  );
  expect(userErrorMessage(check(['n1', 'n2', 'n3', 'n4'], []))).toMatchInlineSnapshot(
    `"p: closing.core omits a member that is not isolated at the heal (given: n5); kill or pause it, or partition it from all of the core, until 10000, with no core member among the targets"`,
  );
});
