/**
 * Every fault that Maelstrom programs support takes effect on a real process, and a correct program tolerates those
 * that it should.
 */
// @module-tag slow
import { expect, it } from 'vitest';
import { checkNodes, exampleNode, nodesPlan } from './nodes.testkit.ts';

const run = (faults: Readonly<Record<string, string | true>>, byzantineMembers = 0) => {
  const plan = nodesPlan('broadcast', faults, 6000);
  const channels = plan.channels.map((channel) => ({
    ...channel,
    settings: { ...channel.settings, byzantineMembers },
  }));
  return checkNodes(exampleNode('broadcast.mjs'), { ...plan, channels });
};

it.concurrent.each([
  [
    'duplication, reordering, corruption, delay',
    { duplicate: '0.3', reorder: '0.3', corrupt: '0.2', delay: '40ms,20ms' },
  ],
  ['limited bandwidth', { bandwidth: '16kbit' }],
  ['a one-way partition', { partition: 'one-way' }],
  ['a pause', { pause: 'one' }],
  ['a slow member', { slow: 'one' }],
] as const)('%s: the fault takes effect, and all nodes get every message', async (_, faults) => {
  const found = await run(faults);
  for (const name of ['fault-effect', 'convergence', 'lost-writes', 'phantom-values', 'no-crash']) {
    expect(found.get(name), name).toMatchObject({ verdict: 'valid' });
  }
});

it.concurrent('a killed node restarts, receives init again and rejoins', async () => {
  const found = await run({ kill: 'one' });
  for (const name of ['fault-effect', 'no-crash']) expect(found.get(name), name).toMatchObject({ verdict: 'valid' });
  expect(found.get('no-crash')?.reason).toContain('4 starts');
});

it.concurrent.each([
  ['forge', 'invalid'],
  ['equivocate', 'invalid'],
  ['replay', 'valid'],
])(
  'Byzantine behaviour %s: forged messages are violations, replayed ones are not',
  async (byzantineBehaviour, verdict) => {
    const byzantine = `1:${byzantineBehaviour}`;
    const [found, untolerated] = await Promise.all([run({ byzantine }, 1), run({ byzantine })]);
    expect(found.get('fault-effect')).toMatchObject({ verdict: 'valid' });
    expect(found.get('phantom-values')).toMatchObject({ verdict });
    // The property is not checked for a program that claims no Byzantine tolerance.
    expect(untolerated.get('phantom-values')).toMatchObject({ verdict: 'not-applicable' });
  },
);
