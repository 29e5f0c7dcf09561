import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { planOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { UserError } from '../../../util/errors.ts';
import { behaviourLookup, quickSettings } from './oracle.ts';
import { shrink } from './shrink.ts';

const PLAN = planOf(
  'shrink',
  { partition: 'halves', loss: '0.4', delay: '300ms,200ms', kill: 'minority', 'clock-skew': '2s' },
  { timeMs: 20_000, overrides: [{ protocol: 'swim', key: 'probeIntervalMs', text: '400' }] },
);

function isValidPlan(plan: Plan): boolean {
  try {
    checkPlan(plan, PLAN_CATALOG, 'plan');
    return true;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

function shrinkBy(fails: (plan: Plan) => boolean, plan = PLAN, maxRuns = 5000, isOver?: () => boolean) {
  const protocols = new Map(PLAN_CATALOG.protocols.map((protocol) => [protocol.name, protocol]));
  const candidates: Plan[] = [];
  const result = shrink({
    plan,
    fails: (candidate) => {
      candidates.push(candidate);
      return isValidPlan(candidate) && fails(candidate);
    },
    defaultSettings: quickSettings(protocols),
    behavioursOf: behaviourLookup(protocols),
    maxRuns,
    isOver,
  });
  return { ...result, candidates };
}

it('keeps what the failure needs and drops everything else', () => {
  const fails = (plan: Plan): boolean =>
    plan.faults.some(
      (fault) => fault.type === 'loss' && fault.probability >= 0.1 && fault.untilMs - fault.atMs >= 1000,
    ) && plan.operations.some(({ channel, member }) => channel === 'rumor' && member === 'n3');
  const { plan, minimal } = shrinkBy(fails);
  expect(minimal).toBe(true);
  expect(plan.channels.map((channel) => channel.name)).toEqual(['rumor']);
  expect(plan.faults).toHaveLength(1);
  expect(plan.faults[0]).toMatchObject({ type: 'loss', probability: 0.1 });
  expect(plan.operations).toHaveLength(1);
  expect(plan.members.map((member) => member.name)).toEqual(['n1', 'n3']);
  expect(plan.closing.healAtMs).toBeLessThan(5000);
});

it('narrows targets, windows and partitions, and restores default settings', () => {
  const fails = (plan: Plan): boolean =>
    plan.faults.some((fault) => fault.type === 'kill' && fault.targets.includes('n7')) &&
    plan.faults.some((fault) => fault.type === 'partition');
  const kills = PLAN.faults.find((fault) => fault.type === 'kill');
  const target = kills?.type === 'kill' ? (kills.targets[0] ?? '') : '';
  const { plan } = shrinkBy((candidate) => fails(JSON.parse(JSON.stringify(candidate).replaceAll(target, 'n7'))));
  const kill = plan.faults.find((fault) => fault.type === 'kill');
  expect(kill).toMatchObject({ targets: [target] });
  expect(plan.members).toHaveLength(2);
  expect(plan.channels).toHaveLength(1);
  for (const { atMs, untilMs } of plan.faults) expect(untilMs - atMs).toBeLessThanOrEqual(200);
  expect(plan.channels[0]?.settings).toEqual(
    quickSettings(new Map(PLAN_CATALOG.protocols.map((p) => [p.name, p])))(plan.channels[0]?.protocol ?? ''),
  );
});

/** A plan with the register workload; `texts` returns the values that a plan writes. */
const MAP = planOf('shrink', {}, { protocols: ['anti-entropy'], timeMs: 20_000 });
const texts = ({ operations }: Plan): readonly string[] =>
  operations.flatMap(({ value }) => {
    const text = typeof value === 'object' && value !== null && 'value' in value ? value.value : undefined;
    return typeof text === 'string' ? [text] : [];
  });

it('replaces many small values with a few large ones, no larger than needed', () => {
  const bytes = (plan: Plan): number => texts(plan).reduce((sum, text) => sum + text.length, 0);
  const { plan, minimal } = shrinkBy((candidate) => bytes(candidate) > 150, MAP);
  expect(minimal).toBe(true);
  expect(plan.operations).toHaveLength(1);
  expect(bytes(plan)).toBeLessThan(300);
  // If a few operations suffice, their values are unchanged.
  const few = shrinkBy((candidate) => texts(candidate).length >= 3, MAP).plan;
  expect(texts(few)).toHaveLength(3);
  expect(texts(few).some((text) => text.includes('.'))).toBe(false);
});

it('reassigns required operations so that their member can be removed', () => {
  const { plan } = shrinkBy((candidate) => texts(candidate).length >= 4, MAP);
  expect(plan.members).toHaveLength(2);
  expect(plan.operations).toHaveLength(4);
});

it('removes several members at once if the failure depends on a ratio', () => {
  const misbehaving = planOf('shrink', { byzantine: '2:equivocate' }, { protocols: ['bracha'], timeMs: 5000 });
  const byzantineMembers = (plan: Plan): number =>
    plan.faults.reduce((sum, fault) => sum + (fault.type === 'byzantine' ? fault.targets.length : 0), 0);
  // As with quorums, the failure needs exactly these counts of members and Byzantine members, and none in between.
  const hasFailingRatio = (plan: Plan): boolean =>
    (plan.members.length === 7 && byzantineMembers(plan) === 2) ||
    (plan.members.length === 4 && byzantineMembers(plan) === 1);
  expect(hasFailingRatio(misbehaving)).toBe(true);
  expect(shrinkBy(hasFailingRatio, misbehaving).plan.members).toHaveLength(4);
  const pairs = (plan: Plan): boolean => plan.members.length % 2 === 1 && plan.operations.length > 0;
  expect(shrinkBy(pairs, MAP).plan.members).toHaveLength(3);
});

it("also removes members from the overlay and from the network's static links", () => {
  const names = MAP.members.map(({ name }) => name);
  const overlay = names.map((member, at) => ({
    member,
    knows: names.filter((_, other) => Math.abs(at - other) === 1),
  }));
  const links = [
    { from: ['n1'], to: ['n2', 'n7'], latencyMs: 5, jitterMs: 0 },
    { from: ['n6'], to: ['n7'], latencyMs: 9, jitterMs: 0 },
  ];
  const plan = { ...MAP, overlay, network: { ...MAP.network, links } };
  expect(isValidPlan(plan)).toBe(true);
  const small = shrinkBy((candidate) => candidate.operations.length > 0, plan).plan;
  expect(small.overlay).toEqual([
    { member: 'n1', knows: ['n2'] },
    { member: 'n2', knows: ['n1'] },
  ]);
  expect(small.network.links).toEqual([{ from: ['n1'], to: ['n2'], latencyMs: 5, jitterMs: 0 }]);
});

it('merges faults of the same kind if more than three remain', () => {
  const [partition] = PLAN.faults;
  if (partition?.type !== 'partition') throw new Error('the plan begins with a partition');
  const at = (atMs: number) => ({ ...partition, id: `cut-${atMs}`, atMs, untilMs: atMs + 500 });
  const plan = { ...PLAN, faults: [1000, 2000, 3000, 4000].map(at) };
  const covered = (candidate: Plan): boolean =>
    [1200, 2200, 3200, 4200].every((time) =>
      candidate.faults.some(
        (fault) => fault.type === 'partition' && fault.cuts.length > 0 && fault.atMs <= time && time < fault.untilMs,
      ),
    );
  expect(shrinkBy(covered, plan).plan.faults).toHaveLength(3);
});

it("raises a fault's probability if the failure would otherwise need many operations", () => {
  const expected = (plan: Plan): number =>
    plan.faults.reduce((sum, fault) => sum + (fault.type === 'loss' ? fault.probability : 0), 0) *
    plan.operations.length;
  const { plan } = shrinkBy((candidate) => expected(candidate) >= 3.5);
  expect(plan.operations).toHaveLength(4);
  expect(plan.faults).toMatchObject([{ type: 'loss', probability: 0.9 }]);
});

it('is deterministic and idempotent', () => {
  const fails = (plan: Plan): boolean => plan.faults.length >= 2 && plan.operations.length % 3 === 2;
  const first = shrinkBy(fails);
  expect(shrinkBy(fails).plan).toEqual(first.plan);
  expect(shrinkBy(fails, first.plan).plan).toEqual(first.plan);
});

it('returns a failing plan even if the run budget is exhausted', () => {
  const fails = (plan: Plan): boolean => plan.operations.length > 10 && plan.faults.length > 1;
  const { plan, minimal, runs } = shrinkBy(fails, PLAN, 12);
  expect(minimal).toBe(false);
  expect(runs).toBeLessThanOrEqual(12);
  expect(fails(plan)).toBe(true);
});

it('returns the smallest plan so far when time runs out', () => {
  const fails = (plan: Plan): boolean => plan.operations.length > 10 && plan.faults.length > 1;
  let calls = 0;
  const found = shrinkBy(fails, PLAN, 5000, () => ++calls > 30);
  expect(found.minimal).toBe(false);
  expect(found.runs).toBeLessThanOrEqual(30);
  expect(fails(found.plan)).toBe(true);
  expect(found.plan.operations.length).toBeLessThan(PLAN.operations.length);
});

it('switches to another Byzantine behaviour if that needs fewer other faults', () => {
  const faults = { partition: 'halves', loss: '0.4', delay: '300ms', kill: 'one', byzantine: 'n1:equivocate' };
  const misbehaving = planOf('lies', faults, { protocols: ['bracha'], timeMs: 20_000 });
  const hasBehaviour = (plan: Plan, behaviour: string): boolean =>
    plan.faults.some((fault) => fault.type === 'byzantine' && fault.behaviour === behaviour);
  const { plan, minimal } = shrinkBy(
    (candidate) =>
      hasBehaviour(candidate, 'forge') || (hasBehaviour(candidate, 'equivocate') && candidate.faults.length >= 5),
    misbehaving,
  );
  expect(minimal).toBe(true);
  expect(plan.faults).toMatchObject([{ type: 'byzantine', targets: ['n1'], behaviour: 'forge' }]);
  // If a few faults suffice, the behaviour is unchanged.
  const kept = shrinkBy(
    (candidate) => hasBehaviour(candidate, 'equivocate') || hasBehaviour(candidate, 'forge'),
    misbehaving,
  ).plan;
  expect(kept.faults).toMatchObject([{ type: 'byzantine', behaviour: 'equivocate' }]);
});
