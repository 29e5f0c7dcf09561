import { describe, expect, it } from 'vitest';
import { conditionsOf } from '../../domain/model/claims/conditions.ts';
import { boundsOnNetwork } from '../../domain/model/claims/network-bounds.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { addedMembers } from '../../domain/model/plans/added-members.ts';
import { baseDelays } from '../../domain/model/plans/base-links.ts';
import { regionByMember, regionsOf, uplinkByMember } from '../../domain/model/plans/network.ts';
import { checkSameConditions, runConditionsOf } from '../../domain/slo/conditions.ts';
import type { AnyDeclaration, Conditions } from '../../impl/protocol.ts';
import { linksOf, targetsOf } from '../../nemesis/contract/fault.ts';
import { PLAN_CATALOG } from '../app/registry.testkit.ts';
import { type FaultFlags, planOf } from '../test/e2e/scenario.testkit.ts';
import type { PlanRequest } from './plan-request.ts';
import { parsePlan } from './read-plan.ts';
import { parseRegions } from './regions.ts';
import { collectUplink, type RequestedUplink } from './uplinks.ts';

const REGIONS = { regions: parseRegions('us:4,eu:2'), between: 80, keepsNames: true } as const;
const capped = (...texts: string[]) => ({
  uplinks: texts.reduce<readonly RequestedUplink[]>((all, text) => collectUplink(text, all), []),
});
const planWith = (options: Partial<PlanRequest>, faults: FaultFlags = {}): Plan =>
  planOf('s', faults, { protocols: ['swim'], nodes: 6, ...options });
const megabitsOf = (plan: Plan) => plan.members.map(({ name }) => (uplinkByMember(plan).get(name) ?? 0) / 1e6);

describe('regions', () => {
  it('applies a round trip without regions to all pairs, including added members', () => {
    const plan = planWith({ between: 80 }, { scale: '+1' });
    expect([baseDelays(plan)('n1', 'n2').meanMs, baseDelays(plan)('n7', 'n1').meanMs]).toEqual([40, 40]);
    expect(regionsOf(plan)).toEqual([]);
  });

  it('takes regions as targets, and cuts an added member off with its region', () => {
    const { faults } = planWith(REGIONS, { scale: '+3', partition: 'eu', pause: 'eu' });
    expect(faults.filter(({ type }) => type === 'pause').flatMap(targetsOf)).toEqual(['n5', 'n6']);
    expect(faults.map(linksOf).find(Boolean)?.[0]).toMatchObject({ from: ['n5', 'n6', 'n8'] });
  });

  it('gives a replacement the region and the uplink of the member that it replaces', () => {
    const plan = planWith({ ...REGIONS, ...capped('9mbit', '1mbit at 50%') }, { rollout: 'new-names' });
    const placeOf = (name = '') => [regionByMember(plan).get(name), uplinkByMember(plan).get(name)];
    expect(addedMembers(plan)).toHaveLength(6);
    for (const { name, replaces } of addedMembers(plan)) expect(placeOf(name)).toEqual(placeOf(replaces?.name));
  });
});

describe('uplinks', () => {
  it('gives each member the most specific one, in any order and under either kind of name', () => {
    const texts = ['1mbit at n6', '2mbit at eu', '9mbit'];
    expect(megabitsOf(planWith({ ...REGIONS, ...capped(...texts) }))).toEqual([9, 9, 9, 9, 2, 1]);
    expect(megabitsOf(planWith({ ...REGIONS, keepsNames: undefined, ...capped(...texts.toReversed()) }))).toEqual([
      9, 9, 9, 9, 2, 1,
    ]);
  });

  it('divides the members among percentages', () => {
    expect(megabitsOf(planWith({ nodes: 5, ...capped('1mbit at 30%', '2mbit at 70%') })).sort()).toEqual([
      1, 1, 2, 2, 2,
    ]);
  });

  it.each([
    [['1mbit', '2mbit at all'], 'twice for all members'],
    [['1mbit at n1', '2mbit at n1'], 'names n1 twice'],
    [['1mbit at 4', '2mbit at 3'], 'more members than the cluster has'],
    [['1mbit at eu'], 'neither a member nor a region'],
    [['1mbit at 2 leader'], 'cannot target a role'],
    [['1mbit at'], 'invalid targets'],
  ])('refuses %j', (texts, message) => {
    expect(() => planWith(capped(...texts))).toThrow(message);
  });
});

it('reads a network back from a file, unless it lists an unknown member', async () => {
  const plan = planWith({ ...REGIONS, ...capped('1mbit at 30%') });
  const read = (network: Plan['network']) => parsePlan(JSON.stringify({ ...plan, network }), 'plan.json', PLAN_CATALOG);
  expect((await read(plan.network)).network).toEqual(plan.network);
  await expect(read({ ...plan.network, uplinks: [{ members: ['n9'], bitsPerSecond: 1e6 }] })).rejects.toThrow(
    'unknown member',
  );
});

it("adds ten hops to a system's constant bounds, and the copies of a value to its delivery bound", () => {
  const plan = planWith({ between: 200, ...capped('8mbit') });
  const channel = { name: 's', protocol: 's', system: true, settings: {}, messageBytes: 144_800 } as const;
  const bounds = (_: unknown, { linkLatencyMs }: Conditions) => ({
    detectionMs: 3000,
    deliveryMs: 100,
    failoverMs: 20 * linkLatencyMs,
  });
  const boundsUnder = boundsOnNetwork(plan, channel, { bounds } as unknown as AnyDeclaration);
  expect(boundsUnder(conditionsOf(plan, 'sim'))).toEqual({
    detectionMs: 4000,
    deliveryMs: 1100 + 757,
    failoverMs: 2020,
  });
});

describe('the sides of a comparison', () => {
  const BASE = { ...REGIONS, ...capped('1mbit at 30%') };
  const sideOf = (options: Partial<PlanRequest>) => runConditionsOf(planWith({ ...BASE, ...options }), 'sim');

  it.each([
    { between: 81 },
    { regions: undefined },
    { regions: parseRegions('us:3,eu:3') },
    capped(),
    capped('1mbit'),
    capped('2mbit at 30%'),
  ])('must share the network: %j', (change) => {
    expect(() => checkSameConditions(sideOf({}), sideOf(change))).toThrow('different conditions');
  });

  it('may differ in the seed, or be of a release that recorded only link latencies', () => {
    expect(() => checkSameConditions(sideOf({}), sideOf({ seed: 'other' }))).not.toThrow();
    const side = sideOf(capped());
    expect(() =>
      checkSameConditions(
        { ...side, definitions: 1, conditions: { load: 'membership 1/s', 'link latency': '40 ms' } },
        side,
      ),
    ).not.toThrow();
  });
});
