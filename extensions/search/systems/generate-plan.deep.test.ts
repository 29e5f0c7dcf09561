import { describe, expect, it } from 'vitest';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { startsForeignMember } from '../../../domain/model/plans/foreign-members.ts';
import { obstaclesOf } from '../../../domain/model/support/obstacles.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { supportedBy } from '../../../harness/app/support/sampled-faults.ts';
import { supportOn } from '../../../harness/app/support/support.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { changesAddress, isCrash, type PlannedFault } from '../../../nemesis/registry.ts';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { workloads } from '../../../workloads/registry.ts';
import { redis } from '../../systems/adapters/redis/redis.ts';
import { serf } from '../../systems/adapters/serf/serf.ts';
import { systems } from '../../systems/registry.ts';
import { DEPLOYMENT_FLAGS } from '../generate/deployment.ts';
import { generateSystemPlan, rescalePlan, type SystemSpace } from './generate-plan.ts';
import { withoutFaults } from './triage.ts';

const CATALOG = { protocols: [...systems.values()], workloads: [...workloads.values()] };

function spaceOf(name: string, more: Partial<SystemSpace> = {}): SystemSpace {
  const system = systems.get(name);
  if (system === undefined) throw new Error(name);
  return {
    system,
    nodes: [system.usualMembers ?? 6, 9],
    profile: 'quick',
    overrides: [],
    ratePerSecond: 1,
    supports: supportedBy(system, 'netns'),
    ...more,
  };
}

it.each([...systems.keys()])('every generated plan is runnable on %s', (name) => {
  const space = spaceOf(name);
  for (let seed = 0; seed < 15; seed++) {
    const plan = generateSystemPlan(space, `s-${seed}`, CATALOG);
    checkPlan(plan, CATALOG, `seed ${seed}`);
    expect(plan.faults.length).toBeGreaterThanOrEqual(3);
    expect(obstaclesOf(plan, supportOn('netns', 'system', [systems.get(name) as AnySystem]))).toEqual([]);
    const crash = plan.faults.at(-1);
    expect(['kill', 'host-failure']).toContain(crash?.type);
    // The final crash lasts long enough for detection to be checked.
    const faults = plan.faults.map(
      (fault) => ('role' in fault ? { ...fault, targets: ['n1'] } : fault) as PlannedFault,
    );
    const { detectionMs = 0 } = space.system.bounds(
      plan.channels[0]?.settings,
      conditionsOf({ ...plan, faults }, 'netns'),
    );
    expect((crash?.untilMs ?? 0) - (crash?.atMs ?? 0)).toBeGreaterThan(detectionMs + 1700);
  }
});

it.each([2, 3])('generates plans for %i members, with partition shapes that fit that size', (nodes) => {
  const space = spaceOf('serf', { nodes: [nodes, nodes] });
  const plans = Array.from({ length: 30 }, (_, seed) => generateSystemPlan(space, `s-${seed}`, CATALOG));
  for (const plan of plans) checkPlan(plan, CATALOG, plan.seed);
  expect(plans.flatMap(({ faults }) => faults.map(({ type }) => type))).toContain('partition');
});

it('generates only faults that the system supports: an adapter may not implement leave', () => {
  const withoutLeave: AnySystem = { ...serf, connect: () => ({ view: async () => ({}), close: () => undefined }) };
  const kindsWith = (system: AnySystem): Set<string> => {
    const space = spaceOf('serf', { supports: supportedBy(system, 'netns') });
    const plans = Array.from({ length: 30 }, (_, seed) => generateSystemPlan(space, `s-${seed}`, CATALOG));
    return new Set(plans.flatMap(({ faults }) => faults.map(({ type }) => type)));
  };
  expect(kindsWith(withoutLeave)).not.toContain('leave');
  expect(kindsWith(serf)).toContain('leave');
  // An image with its own entry point may run several processes, and only one of them would get the skewed clock.
  expect(kindsWith({ ...serf, program: '' })).not.toContain('clock-skew');
  if (process.arch === 'x64') expect(kindsWith(serf)).toContain('clock-skew');
});

it("generates the system's own operator steps, and rejects a plan with a step of another system", () => {
  const stepsOf = (name: string) =>
    Array.from({ length: 30 }, (_, seed) => generateSystemPlan(spaceOf(name), `s-${seed}`, CATALOG)).flatMap((plan) =>
      plan.faults.flatMap((fault) => (fault.type === 'operator' ? [{ plan, fault }] : [])),
    );
  expect(stepsOf('alertmanager')).toEqual([]);
  const [generated] = stepsOf('redis');
  expect(generated?.fault).toMatchObject({ id: 'promote-1', step: 'promote', role: 'replica', howMany: 'one' });
  for (const { plan, fault } of stepsOf('redis').filter(({ fault: { step } }) => step === 'forget')) {
    const away = plan.faults.find((other) => isCrash(other) && other.targets[0] === fault.targets[0]);
    expect(away).toMatchObject({ restart: 'without-state' });
    expect(away?.atMs).toBeLessThanOrEqual(fault.atMs);
    expect(away?.untilMs).toBeGreaterThan(fault.atMs);
  }
  const other = generateSystemPlan(spaceOf('alertmanager'), 'a', CATALOG);
  const promote = { id: 'p', type: 'operator', step: 'promote', targets: ['n1'], atMs: 0, untilMs: 1 } as const;
  expect(
    userErrorMessage(
      () => checkPlan({ ...other, faults: [promote] }, CATALOG, 'my.json'),
      'my.json',
      'faults[0].step',
      'alertmanager',
      'promote',
    ),
  ).toMatchInlineSnapshot(
    `"my.json: faults[0].step is not an operator step of alertmanager (given: promote); remove the fault"`,
  );
});

it('replaces one or all members in some plans, without changing their other faults', () => {
  const generate = (more: Partial<SystemSpace>) =>
    Array.from({ length: 60 }, (_, seed) => generateSystemPlan(spaceOf('redis', more), `s-${seed}`, CATALOG).faults);
  const isSupported = supportedBy(redis, 'netns');
  const without = generate({
    supports: (fault) => (fault.type !== 'replace' || 'foreignMember' in fault) && isSupported(fault),
  });
  const replaced = generate({}).map((faults) => faults.filter(({ type }) => type === 'replace'));
  const counts = replaced.flat().map(({ targets }) => targets?.length);
  expect(counts.length).toBeGreaterThan(3);
  expect(counts.length).toBeLessThan(25);
  expect([counts.includes(1), counts.some((count = 0) => count >= 6)]).toEqual([true, true]);
  generate({}).forEach((faults, index) => {
    const idsOf = (all: readonly PlannedFault[]) => all.filter(({ type }) => type !== 'replace').map(({ id }) => id);
    expect(idsOf(faults)).toEqual(idsOf(without[index] ?? []));
  });
  expect(
    generate({ kinds: ['replace'] })
      .flat()
      .every(({ type }) => type === 'replace'),
  ).toBe(true);
});

it('never targets a member that leaves permanently with another kill or leave', () => {
  const space = spaceOf('redis', { kinds: ['leave', 'kill'] });
  let permanentLeaves = 0;
  for (let seed = 0; seed < 40; seed++) {
    const { faults } = generateSystemPlan(space, `s-${seed}`, CATALOG);
    for (const fault of faults) {
      if (fault.type !== 'leave' || fault.rejoin) continue;
      permanentLeaves++;
      const others = faults.filter((other) => other !== fault && other.role === undefined);
      expect(others.flatMap(targetsOf)).not.toContain(fault.targets[0]);
    }
  }
  expect(permanentLeaves).toBeGreaterThan(0);
});

it('generates the same plan for the same seed, and a different one for another', () => {
  const space = spaceOf('redis');
  const plan = generateSystemPlan(space, 'a', CATALOG);
  expect(generateSystemPlan(space, 'a', CATALOG)).toEqual(plan);
  expect(generateSystemPlan(space, 'b', CATALOG).faults).not.toEqual(plan.faults);
});

it('generates only the requested fault kinds, and no faults if the list is empty', () => {
  const few = spaceOf('redis', { kinds: ['partition', 'clock-skew'] });
  const generated = Array.from(
    { length: 15 },
    (_, seed) => generateSystemPlan(few, `s-${seed}`, CATALOG).faults,
  ).flat();
  expect([...new Set(generated.map(({ type }) => type))].sort()).toEqual(['clock-skew', 'partition']);
  expect(generateSystemPlan(spaceOf('redis', { kinds: [] }), 'a', CATALOG).faults).toEqual([]);
});

it("stretches a plan for short timeouts to the system's defaults, with the same faults in the same order", () => {
  const quick = spaceOf('redis');
  const defaults = spaceOf('redis', { profile: 'default' });
  for (let seed = 0; seed < 15; seed++) {
    const plan = generateSystemPlan(quick, `s-${seed}`, CATALOG);
    const slow = rescalePlan(defaults, plan, CATALOG);
    if (slow === undefined) throw new Error('the settings differ');
    checkPlan(slow, CATALOG, `seed ${seed}`);
    expect(slow.channels[0]?.settings).toMatchObject({ nodeTimeoutMs: 15_000 });
    expect(slow.members).toEqual(plan.members);
    const orderOf = ({ faults }: typeof plan): string[] =>
      [...faults].sort((a, b) => a.atMs - b.atMs).map(({ id }) => id);
    expect(orderOf(slow)).toEqual(orderOf(plan));
    slow.faults.forEach((fault, index) => {
      const before = plan.faults[index];
      const [long, short] = [fault.untilMs - fault.atMs, (before?.untilMs ?? 0) - (before?.atMs ?? 0)];
      expect(long).toBeGreaterThanOrEqual(short);
      expect(fault.untilMs === slow.closing.healAtMs).toBe(before?.untilMs === plan.closing.healAtMs);
    });
    expect(rescalePlan(defaults, slow, CATALOG)).toBeUndefined();
  }
});

describe('deployments', () => {
  const plansOf = (name: string, kinds = [...DEPLOYMENT_FLAGS, 'kill', 'leave', 'partition'], more = {}) =>
    Array.from({ length: 25 }, (_, seed) =>
      generateSystemPlan(spaceOf(name, { kinds, nodes: [6, 6], ...more }), `d-${seed}`, CATALOG),
    );

  it.each(['redis', 'serf'])('of %s are in every plan, and stay valid in triage and at default timeouts', (name) => {
    for (const plan of plansOf(name)) {
      checkPlan(plan, CATALOG, plan.seed);
      checkPlan(rescalePlan(spaceOf(name, { profile: 'default' }), plan, CATALOG) as typeof plan, CATALOG, plan.seed);
      for (const { id } of plan.faults) checkPlan(withoutFaults(plan, [id]), CATALOG, `${plan.seed} without ${id}`);
      const removed = plan.faults.filter(({ type }) => type === 'remove').flatMap(targetsOf);
      expect(targetsOf(plan.faults.at(-1) as PlannedFault).filter((one) => removed.includes(one))).toEqual([]);
    }
    expect(plansOf(name, ['rollout', 'discovery']).filter(({ faults }) => faults.length === 0)).toEqual([]);
  });

  it('never give a Serf agent a new address, and encrypt its gossip if a foreign member starts', () => {
    const plans = plansOf('serf');
    expect(plans.flatMap(({ faults }) => faults.filter(changesAddress))).toEqual([]);
    const hasForeign = plans.map(({ faults }) => faults.some(startsForeignMember));
    expect(hasForeign).toContain(true);
    expect(plans.map(({ channels }) => channels[0]?.settings.encrypt === true)).toEqual(hasForeign);
  });

  it('start no foreign member if nothing keeps it out', () => {
    const system = { ...serf, claims: serf.claims.filter(({ property }) => property !== 'cluster-isolation') };
    expect(plansOf('serf', ['foreign-member'], { system }).flatMap(({ faults }) => faults)).toEqual([]);
  });

  it('remove only those members of Redis that they added', () => {
    const removed = plansOf('redis').flatMap(({ faults }) => faults.filter(({ type }) => type === 'remove'));
    expect(new Set(removed.flatMap(targetsOf))).toEqual(new Set(['n7', 'n8']));
  });

  it('never move all members of Redis at once', () => {
    const whole = plansOf('redis', ['rollout']).flatMap(({ faults }) =>
      faults.filter((fault) => targetsOf(fault).length === 6),
    );
    expect(new Set(whole.map(changesAddress))).toEqual(new Set([false]));
  });

  it('lose an added member in triage together with the fault that adds it', () => {
    const plan = plansOf('redis', ['scale'])[0] as ReturnType<typeof generateSystemPlan>;
    const additions = plan.faults.filter(({ type }) => type === 'add').map(({ id }) => id);
    expect(withoutFaults(plan, additions)).toMatchObject({ members: { length: 6 }, faults: [] });
  });
});

it.each<[Partial<SystemSpace>, string[]]>([
  [{}, ['host-failure', 'kill']],
  [{ kinds: ['host-failure'] }, ['host-failure']],
  [{ excluded: ['host-failure'] }, ['kill']],
  [{ supports: ({ type }) => type !== 'host-failure' }, ['kill']],
])('with %o, the final crashes are %j', (choice, expected) => {
  const plans = Array.from({ length: 20 }, (_, seed) =>
    generateSystemPlan(spaceOf('serf', choice), `s-${seed}`, CATALOG),
  );
  expect([...new Set(plans.map(({ faults }) => faults.at(-1)?.type))].sort()).toEqual(expected);
});
