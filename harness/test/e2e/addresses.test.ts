/**
 * Reused addresses and foreign members in the simulator: planning, validation, effects, and `cluster-isolation` with a
 * seeded bug.
 */
import { describe, expect, test } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { checkPlan } from '../../plan/check-plan.ts';
import { type FaultFlags, measureOnSim, planOf, propertyOf, type SimScenario } from './scenario.testkit.ts';

const planFor = (protocol: string, faults: FaultFlags): Plan =>
  planOf('addresses', faults, { protocols: [protocol], nodes: 4, timeMs: 12_000 });
const reuseIn = ({ faults }: Plan) => faults.flatMap((fault) => ('addressOf' in fault ? [fault.addressOf] : []));
const changed = (plan: Plan, index: number, fields: object): Plan => ({
  ...plan,
  faults: plan.faults.with(index, { ...plan.faults[index], ...fields } as PlannedFault),
});

function run(plan: Plan, scenario: SimScenario = {}) {
  const lines: HistoryLine[] = [];
  const { properties } = measureOnSim(plan, { ...scenario, record: (line) => lines.push(line) });
  return {
    lines,
    properties,
    invalid: properties.filter(({ verdict }) => verdict === 'invalid').map(({ name }) => name),
  };
}

describe('reuse-addresses', () => {
  test.each([
    ['serf-library', { rollout: 'reuse-addresses' }, [{ n3: 'n4' }, { n2: 'n3' }, { n1: 'n2' }]],
    ['memberlist', { rollout: '3,reuse-addresses' }, [{ n4: 'n3', n3: 'n2', n2: 'n4' }]],
    ['swim', { rollout: 'hold,new-names,reuse-addresses' }, [{ n6: 'n4' }]],
    ['swim', { scale: '-2,+3,reuse-addresses' }, [{ n5: 'n3' }, { n6: 'n4' }]],
  ])('%s with %j', (protocol, faults, expected) => {
    const plan = planFor(protocol, faults);
    expect(reuseIn(plan)).toEqual(expected);
    checkPlan(plan, PLAN_CATALOG, 'plan');
  });

  test.each([
    ['swim', { rollout: 'reuse-addresses' }, 'addressed by name'],
    ['serf-library', { rollout: 'n1,reuse-addresses' }, 'no address to reuse'],
    ['swim', { scale: '+1,-1,reuse-addresses' }, 'no address to reuse'],
    ['push', { 'foreign-member': true }, 'needs a protocol that lists members'],
    ['swim', { 'foreign-member': 'all' }, 'would remove every member'],
  ] as const)('%s with %j is refused', (protocol, faults, message) => {
    expect(() => planFor(protocol, faults)).toThrow(message);
  });

  test.each([
    [{ addressOf: { n1: 'n4' } }, 'has a key that is not a target'],
    [{ addressOf: { n3: 'n3' } }, "names the target's own address"],
    [{ addressOf: { n3: 'n1' } }, 'is not free by then'],
    [{ newAddress: undefined }, 'needs newAddress'],
  ])('a plan with %j is refused', (fields, message) => {
    const plan = changed(planFor('serf-library', { rollout: 'reuse-addresses' }), 1, fields);
    expect(() => checkPlan(plan, PLAN_CATALOG, 'plan')).toThrow(message);
  });

  test("messages for a removed member reach its successor, at that member's address", () => {
    const plan = planFor('swim', { scale: '-1,+1,reuse-addresses' });
    const { lines, properties } = run(plan, {
      tamper: (cluster) => cluster.at(11e9, () => expect(cluster.addresses.receiverOf('n4')).toBe('n5')),
    });
    expect(lines).toContainEqual(expect.objectContaining({ member: 'n5', event: 'up', address: '198.18.0.3' }));
    expect(propertyOf(properties, 'fault-effect').verdict).toBe('valid');
  });

  test('a fault has no effect if the address is no longer free', () => {
    const plan = changed(planFor('swim', { scale: '-1,+2,reuse-addresses' }), 2, { addressOf: { n6: 'n4' } });
    expect(propertyOf(run(plan).properties, 'fault-effect')).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('scale-3'),
    });
  });
});

describe('a foreign member', () => {
  const plan = planFor('swim', { 'foreign-member': 'n4' });

  test('is kept apart by the cluster id, and appears only in its own lines', () => {
    const { lines, properties, invalid } = run(plan);
    expect(invalid).toEqual([]);
    expect(propertyOf(properties, 'cluster-isolation').verdict).toBe('valid');
    const about = lines.filter((line) => JSON.stringify(line).includes('foreign-1'));
    expect(new Set(about.map(({ type }) => type))).toEqual(new Set(['foreign']));
  });

  /** The built-in protocols also ignore names outside their roster. This one lists whoever writes to it. */
  const swim = protocols.get('swim') as AnyProtocol;
  const trusting: AnyProtocol = {
    ...swim,
    handle(state, event, ctx) {
      if (event.type === 'message' && !ctx.roster.includes(event.from))
        ctx.emit({ kind: 'status', subject: event.from, subjectLife: event.fromLife, status: 'alive', incarnation: 0 });
      else swim.handle(state, event, ctx);
    },
  };

  test('merges with a protocol that trusts senders only if both have one cluster id', () => {
    expect(run(plan, { swap: { swim: trusting } }).invalid).toEqual([]);
    expect(run(plan, { swap: { swim: trusting }, sharesClusterId: true }).invalid).toEqual(['cluster-isolation']);
  });

  test('proves nothing if no message reaches it', () => {
    const others = {
      type: 'kill',
      id: 'kill',
      targets: ['n1', 'n2', 'n3'],
      restart: 'never',
      atMs: 2000,
      untilMs: 3000,
    } as const;
    const { properties } = run({ ...plan, faults: [...plan.faults, others] });
    expect(propertyOf(properties, 'cluster-isolation')).toMatchObject({
      verdict: 'unknown',
      reason: expect.stringContaining('no message reached foreign-1'),
    });
  });
});
