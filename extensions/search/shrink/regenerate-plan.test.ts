import { expect, it } from 'vitest';
import { digestOf } from '../../../domain/model/canonical-json.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import { hash32 } from '../../../util/rng.ts';
import { behaviourLookup, quickSettings } from './oracle.ts';
import { isReadable, READABLE, regeneratedPlans } from './regenerate-plan.ts';
import { shrink } from './shrink.ts';

const PLAN = planOf(
  'redrawn',
  { partition: 'halves', loss: '0.4', kill: 'minority', byzantine: '2' },
  { protocols: ['consensus'], nodes: 9, timeMs: 40_000, ratePerSecond: 20 },
);

it('generates small, valid plans deterministically, covering all fault kinds of the original', () => {
  expect(isReadable(PLAN)).toBe(false);
  const generated = [...regeneratedPlans(PLAN, 200)];
  expect(generated.length).toBeGreaterThan(150);
  for (const plan of generated) {
    checkPlan(plan, PLAN_CATALOG, 'drawn anew');
    for (const part of ['faults', 'operations', 'members'] as const) {
      expect(plan[part].length, part).toBeGreaterThan(0);
      expect(plan[part].length, part).toBeLessThanOrEqual(READABLE[part]);
    }
    expect(plan.closing.healAtMs).toBeLessThan(PLAN.closing.healAtMs);
  }
  expect(new Set(generated.map(({ seed }) => seed)).size).toBe(generated.length);
  const kinds = new Set(generated.flatMap(({ faults }) => faults.map(({ type }) => type)));
  expect([...kinds].sort()).toEqual(['byzantine', 'kill', 'loss', 'partition']);
  expect([...regeneratedPlans(PLAN, 200)]).toEqual(generated);
});

it('derives the keys of a signed plan from its new seed', () => {
  const overrides = [{ protocol: 'swim', key: 'signed', text: 'true' }];
  const over = { protocols: ['swim', 'rumor'], nodes: 9, timeMs: 20_000, ratePerSecond: 5, overrides };
  const signed = planOf('redrawn', { loss: '0.4', kill: 'minority' }, over);
  const generated = [...regeneratedPlans(signed, 20)];
  expect(generated.length).toBeGreaterThan(0);
  for (const plan of generated) checkPlan(plan, PLAN_CATALOG, 'drawn anew');
  expect(generated.every(({ members }) => members.every(({ publicKey }) => publicKey !== undefined))).toBe(true);
});

it('generates nothing from a plan without faults, and adds no operations to a plan without any', () => {
  expect([...regeneratedPlans({ ...PLAN, faults: [] }, 20)]).toEqual([]);
  const idle = [...regeneratedPlans({ ...PLAN, operations: [] }, 20)];
  expect(idle.length).toBeGreaterThan(10);
  for (const plan of idle) {
    checkPlan(plan, PLAN_CATALOG, 'drawn anew');
    expect(plan.operations).toEqual([]);
  }
});

it('handles a plan with only Byzantine faults, and drops members if nothing else is too large', () => {
  const byzantineBehaviours = PLAN.faults.filter(({ type }) => type === 'byzantine').slice(0, 1);
  const small = { ...PLAN, faults: byzantineBehaviours, operations: PLAN.operations.slice(0, 1) };
  expect(isReadable(small)).toBe(false);
  const generated = [...regeneratedPlans(small, 50)];
  expect(generated.length).toBeGreaterThan(10);
  for (const { members, faults } of generated) {
    expect(members.length).toBeLessThanOrEqual(READABLE.members);
    expect(faults.map(({ type }) => type)).toEqual(['byzantine']);
  }
});

/** Fraction of small plans that fail, pseudo-randomly. Among large plans only the original fails. */
const FAILURE_RATE = 0.006;

it('finds a small plan for a rare, timing-dependent failure that disappears with any single removal', () => {
  const roll = (plan: Plan): number => hash32(digestOf(plan as unknown as Data), 'chance') / 2 ** 32;
  const fails = (plan: Plan): boolean =>
    plan === PLAN || (plan.operations.length <= READABLE.operations && roll(plan) < FAILURE_RATE);
  const protocols = new Map(PLAN_CATALOG.protocols.map((protocol) => [protocol.name, protocol]));
  const steps: string[] = [];
  const shrunk = (plan: Plan) =>
    shrink({
      plan,
      fails,
      defaultSettings: quickSettings(protocols),
      behavioursOf: behaviourLookup(protocols),
      maxRuns: 3000,
      onStep: ({ what }) => steps.push(what),
    });
  const { plan, minimal } = shrunk(PLAN);
  expect(minimal).toBe(true);
  expect(steps[0]).toBe('regenerate the plan');
  for (const part of ['faults', 'operations', 'members'] as const) {
    expect(plan[part].length, part).toBeLessThanOrEqual(READABLE[part]);
  }
  expect(shrunk(plan).plan).toEqual(plan);
});
