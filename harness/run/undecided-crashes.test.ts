import { expect, it } from 'vitest';
import { claim } from '../../domain/facts/history.testkit.ts';
import { testPlan } from '../../domain/facts/metrics/metrics.testkit.ts';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import type { Observation } from '../../impl/protocol.ts';
import { marks } from './fakes.testkit.ts';
import { UndecidedCrashes } from './undecided-crashes.ts';

const crash = { id: 'k', type: 'kill', restart: 'never', atMs: 1, untilMs: 2, extendMs: 5, targets: ['n3'] } as const;
const owns = (owner: string): Observation => ({ kind: 'owner', part: '0', owner });

it.each<[string, (Observation | 'restart')[], { hasFormed?: true; claims?: string }, boolean]>([
  ['never listed', [], {}, false],
  ['listed from the start', [], { hasFormed: true }, true],
  ['listed from the start, before a restart', ['restart'], { hasFormed: true }, false],
  ['alive', [marks('n3', 'alive')], {}, true],
  ['alive before a restart', [marks('n3', 'alive'), 'restart'], {}, false],
  ['suspect', [marks('n3', 'suspect')], {}, true],
  ['dead', [marks('n3', 'dead')], { hasFormed: true }, false],
  ['an owner, with a claim of failover', [owns('n3')], { claims: 'failover' }, true],
  ['an owner, without that claim', [owns('n3')], { claims: 'detection' }, false],
  ['a former owner', [owns('n3'), owns('n2')], { claims: 'failover' }, false],
])('the crashed member is %s', (_, events, { claims = '', ...formed }, isUndecided) => {
  const protocols = new Map([['swim', { name: 'swim', claims: [claim(claims)] }]]) as unknown as Declarations;
  const crashes = new UndecidedCrashes({ ...testPlan([], [crash]), ...formed }, protocols);
  for (const event of events) {
    if (event === 'restart') crashes.down('n1');
    else crashes.observe('n1', event);
  }
  expect([crashes.isUndecided(crash, ['n1']), crashes.isUndecided(crash, [])]).toEqual([isUndecided, false]);
});
