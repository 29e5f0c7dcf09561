import { describe, expect, it } from 'vitest';
import { namesOf } from '../../../impl/protocol.testkit.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import {
  acquaintedGroups,
  failedJoinExemptions,
  strandedExemptions,
  topologyExemptions,
} from './disconnected-members.ts';
import { kill, Scenario } from './scenario.testkit.ts';

const channels = [{ name: 'p', role: 'membership', bounds: { convergenceMs: 1000 } }];
const restart = (run: Scenario, member: string) => run.member(member, 1000, 'crash').up(member, 2000, 2);
const introduce = (run: Scenario, member: string, peer: string) =>
  run.mark(3000, member, peer, 'alive').mark(3000, peer, member, 'alive', 2);

it.each<readonly [string, string[], (run: Scenario) => Scenario]>([
  ['nobody knows its new life', ['n2,n3', 'n1'], (run) => run.mark(3000, 'n1', 'n2', 'alive')],
  ['it knows nobody', ['n2,n3', 'n1'], (run) => run.mark(3000, 'n2', 'n1', 'alive', 2)],
  ['it has met one member', ['n1,n2,n3'], (run) => introduce(run, 'n1', 'n2')],
  [
    'that member has since marked it dead',
    ['n1,n2,n3'],
    (run) => introduce(run, 'n1', 'n2').mark(4000, 'n2', 'n1', 'dead', 2),
  ],
])('groups a restarted member if %s', (_, expected, build) => {
  const { timeline, facts } = build(restart(new Scenario({ channels }).meet(), 'n1'))
    .finish()
    .replay();
  expect(acquaintedGroups(timeline, facts.views.get('p')).map(String)).toEqual(expected);
});

it('exempts a member without seeds from its restart on, if it stayed apart', () => {
  const seeds = namesOf(3);
  const exemptions = (build: (run: Scenario) => Scenario) => {
    const faults = [kill(seeds, 500, 10_000, 'never'), kill(['n5'], 1000, 2000, 'without-state')];
    const conditions = { stayDown: seeds, livesLost: [...seeds, 'n5'] };
    const run = new Scenario({ members: namesOf(5), channels, faults, conditions }).meet();
    for (const seed of seeds) run.member(seed, 500, 'crash');
    const context = build(restart(run, 'n5')).finish().replay();
    return context.channels.flatMap((channel) => strandedExemptions(context, channel));
  };
  expect(exemptions((run) => run)).toEqual([
    { why: expect.stringMatching(/^n5 restarted without state/), members: ['n5'], fromMs: 2000 },
  ]);
  expect(exemptions((run) => introduce(run, 'n5', 'n4'))).toEqual([]);
});

it.each([
  ['join', 2, [{ why: 'the join of n1 failed', members: ['n1'], fromMs: 2000 }]],
  ['join', 1, []],
  ['leave', 2, []],
] as const)('exempts only a failed join of the current life: %s in life %i', (action, life, expected) => {
  const run = restart(new Scenario({ channels }), 'n1').observe(
    2500,
    'n1',
    'p',
    { kind: 'refusal', action, error: 'denied' },
    life,
  );
  expect(failedJoinExemptions(run.finish().replay())).toEqual(expected);
});

function strandedIn(run: Scenario, system?: true) {
  const context = run.finish().replay();
  return context.channels.flatMap((channel) =>
    strandedExemptions(context, { ...channel, plan: { ...channel.plan, system } }),
  );
}

describe('members that never listed another before the seeds went down', () => {
  const seeds = namesOf(3);
  function cluster(hasFormed?: true): Scenario {
    const options = { members: namesOf(5), channels, faults: [kill(seeds, 500, 10_000, 'never')] };
    const run = new Scenario({ ...options, conditions: { stayDown: seeds, livesLost: seeds } }, { hasFormed });
    for (const seed of seeds) run.member(seed, 500, 'crash');
    return run.meet(namesOf(4)).meet(['n5']);
  }

  it('are exempt', () => {
    const why = 'n5 had yet to join while the seeds were down or isolated, and did not find the cluster';
    expect(strandedIn(cluster())).toEqual([{ why, members: ['n5'], fromMs: 0 }]);
  });

  it('do not include one whose earlier process listed a member', () => {
    expect(strandedIn(cluster().mark(100, 'n5', 'n1', 'alive').member('n5', 1000, 'crash').up('n5', 2000))).toEqual([]);
  });

  it('do not exist in a cluster that starts formed', () => {
    expect(strandedIn(cluster(true).member('n5', 1000, 'crash').up('n5', 2000, 2))).toEqual([]);
  });
});

describe('seeds that left together, and found only each other', () => {
  const seeds = namesOf(4);
  const replace: PlannedFault = {
    id: 'r',
    type: 'replace',
    targets: seeds,
    restart: 'without-state',
    graceMs: 100,
    atMs: 1000,
    untilMs: 2000,
  };
  function cluster(): Scenario {
    const run = new Scenario({ members: namesOf(5), channels, faults: [replace] });
    for (const [index, seed] of seeds.entries()) run.member(seed, 1000, 'crash').up(seed, 2000 + index, 2);
    for (const seed of seeds) for (const other of seeds) run.mark(3000, seed, other, 'alive', 2);
    return run;
  }

  it('are exempt from the first restart on', () => {
    const why = 'the seeds n1, n2, n3, n4 left together, restarted without state, and did not find the cluster';
    expect(strandedIn(cluster())).toEqual([{ why, members: seeds, fromMs: 2000 }]);
  });

  it('are not exempt in a real system', () => {
    expect(strandedIn(cluster(), true)).toEqual([]);
  });
});

it('lists the largest group first', () => {
  const { timeline, facts } = new Scenario({ channels }).meet(['n2', 'n3']).replay();
  expect(acquaintedGroups(timeline, facts.views.get('p'))).toEqual([['n2', 'n3'], ['n1']]);
});

it.each<readonly [string, string, string[], boolean]>([
  ['line', 'broadcast', ['n2', 'n4'], true],
  ['line', 'broadcast', ['n4'], false],
  ['line', 'broadcast', [], false],
  ['line', 'add', ['n2', 'n4'], false],
  ['total', 'broadcast', ['n2', 'n4'], false],
])('a %s topology with the operation %s, and without %j, is exempt: %s', (topology, f, stayDown, isExempt) => {
  const node = { name: 'node', role: 'dissemination', settings: { topology } };
  const run = new Scenario({ members: namesOf(4), channels: [node], conditions: { stayDown } });
  for (const [index, member] of stayDown.entries()) run.member(member, 3000 + index, 'crash');
  const context = run.planned(100, 'n1', 'broadcast', 'node', f, 1).finish().replay();
  expect(context.channels.flatMap((channel) => topologyExemptions(context, channel))).toEqual(
    isExempt ? [{ why: 'every neighbour through which n3 can reach the cluster is gone', fromMs: 3000 }] : [],
  );
});
