import { expect, it } from 'vitest';
import { namesOf } from '../../impl/protocol.testkit.ts';
import { acquaintedGroups, failedJoinExemptions, strandedExemptions } from './disconnected-members.ts';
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
