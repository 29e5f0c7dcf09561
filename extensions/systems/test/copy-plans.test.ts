/** The plans of `--byzantine` for a real system. */
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { nonMemberNamesOf, withRunningCopies } from '../../../domain/model/plans/non-members.ts';
import { PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { checkPlan } from '../../../harness/plan/check-plan.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import type { PlanRequest } from '../../../harness/plan/plan-request.ts';
import { type FaultFlags, requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { containsLink, linksOf } from '../../../nemesis/contract/fault.ts';
import { runsCopies } from '../../../nemesis/copies.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { userErrorMessage } from '../../../util/user-error.testkit.ts';
import { serf } from '../adapters/serf/serf.ts';

const catalog = { ...PLAN_CATALOG, protocols: [serf] };
const SEEDS = Array.from({ length: 20 }, (_, seed) => String(seed));

function planOf(flags: FaultFlags, options: Partial<PlanRequest> = {}): Plan {
  const plan = makePlan(requestOf('1', flags, { protocols: ['serf'], nodes: 4, timeMs: 10_000, ...options }), catalog);
  checkPlan(plan, catalog, 'plan.json');
  return plan;
}

it('draws one or two of three correct members for a twin, which runs from 20% of the load to the heal', () => {
  const faults = SEEDS.flatMap((seed) => planOf({ byzantine: '1' }, { seed }).faults.filter(runsCopies));
  expect(faults).toMatchObject(SEEDS.map(() => ({ type: 'twin', atMs: 2000, untilMs: 10_000 })));
  expect(new Set(faults.map(({ peers }) => peers.length))).toEqual(new Set([1, 2]));
});

it.each(['halves', 'majority', 'one', 'random'])(
  'each side of %s has a correct member and one copy of each of two',
  (partition) => {
    for (const seed of SEEDS) {
      const plan = planOf({ byzantine: 'n1,n2', partition }, { seed, faultEveryMs: 4000 });
      expect(nonMemberNamesOf(plan)).toEqual(['n1-twin', 'n2-twin']);
      for (const { atMs, peers } of plan.faults.filter(runsCopies)) {
        const [split] = withRunningCopies(plan.faults.filter((fault) => fault.atMs === atMs));
        const sides = split?.cuts?.map(({ from }) => from.join()).sort();
        expect(sides).toEqual([`n1,n2,${peers[0] === 'n3' ? 'n4' : 'n3'}`, `${peers},n1-twin,n2-twin`]);
      }
    }
  },
);

it.each(['ring', 'bridge', 'one-way', 'few', 'all', 'n1', 'n2', 'n1,n2'])(
  '--partition %s separates a clone from its original',
  (partition) => {
    for (const seed of SEEDS) {
      const cuts = withRunningCopies(planOf({ byzantine: 'n1:clone', partition }, { seed }).faults)[0]?.cuts ?? [];
      expect(containsLink(cuts, 'n1', 'n1-clone') || containsLink(cuts, 'n1-clone', 'n1')).toBe(true);
    }
  },
);

it('gives a copy the loss and the clock of its original, but not its CPU limit', () => {
  const window = { id: 'other', atMs: 0, untilMs: 1 };
  const [loss, skew, cpu, twin] = planOf({ loss: '0.1', 'clock-skew': '+1s', cpu: '10%', byzantine: 'n1' }).faults;
  const active = [
    { ...loss, ...window, links: [{ from: ['n1'], to: ['n2'] }] },
    { ...skew, targets: ['n1'] },
    { ...cpu, targets: ['n1'] },
    twin,
  ] as Plan['faults'];
  expect(withRunningCopies(active).map((fault) => linksOf(fault) ?? fault.targets)).toEqual([
    [{ from: ['n1', 'n1-twin'], to: ['n2'] }],
    ['n1', 'n1-twin'],
    ['n1'],
    ['n1'],
  ]);
});

it('restarts a stale member halfway through the window, and avoids one that is down', () => {
  for (const seed of SEEDS)
    expect(
      planOf({ kill: 'n1,n2,n3', byzantine: '1:stale' }, { seed, targetsRunningMembers: true }).faults[1],
    ).toMatchObject({ targets: ['n4'], ageMs: 4000, atMs: 6000 });
});

it('draws a target that can be copied', () => {
  for (const seed of SEEDS)
    expect(nonMemberNamesOf(planOf({ byzantine: '1', replace: 'n1,n2', 'disk-full': 'n3' }, { seed }))).toEqual([
      'n4-twin',
    ]);
});

it.each<[FaultFlags, string]>([
  [{ byzantine: '1:forge' }, 'twin, clone, stale'],
  [{ byzantine: 'n4', rollout: true }, '--rollout same-address'],
  [{ byzantine: '4' }, '--byzantine 1'],
  [{ byzantine: 'n1', replace: 'n1' }, '--replace'],
  [{ byzantine: 'n1:clone', 'disk-full': 'n1' }, '--disk-full'],
  [{ byzantine: 'n1:stale', kill: 'n1' }, '--kill'],
  [{ byzantine: '1', discovery: 'empty' }, '--discovery'],
])('refuses %j', (flags, name) => {
  userErrorMessage(() => planOf(flags, { withoutState: true }), name);
});

it.each<[object, string]>([
  [{ peers: ['n1'] }, 'faults[1].peers'],
  [{ peers: ['n9'] }, 'n9'],
  [{ channel: 'swim' }, 'faults[1].channel'],
  [{ atMs: 3000 }, 'byzantine-2'],
  [{ role: 'leader' }, 'faults[1].role'],
  [{ type: 'stale', ageMs: 7000 }, 'faults[1].ageMs'],
])('refuses a plan that was edited to have %j', (change, name) => {
  const plan = planOf({ byzantine: 'n1' }, { faultEveryMs: 4000 });
  const faults = plan.faults.map((fault, index) => (index === 1 ? { ...fault, ...change } : fault));
  userErrorMessage(() => checkPlan({ ...plan, faults }, catalog, 'plan.json'), name);
});

it('refuses the simulator before the run, and names the backends that work', async () => {
  const { code, stderr } = await callCli(
    'nemesis',
    '--system',
    'serf',
    '--byzantine',
    '1',
    '--cluster',
    'sim',
    '--plan-only',
  );
  expect([code, stderr]).toEqual([EXIT.usage, expect.stringContaining('--cluster netns or docker')]);
});
