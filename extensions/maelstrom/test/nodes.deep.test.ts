/** Runs the example Maelstrom programs, correct and faulty, as real processes. */
import { describe, expect, it } from 'vitest';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { checkNodes, exampleNode, nodesPlan } from './nodes.testkit.ts';

describe('example programs', () => {
  it('with retransmission, all nodes get every message despite a partition and packet loss', async () => {
    const plan = nodesPlan('broadcast', { partition: 'halves', loss: '0.2' }, 4000);
    const found = await checkNodes(exampleNode('broadcast.mjs'), plan);
    for (const name of ['convergence', 'lost-writes', 'phantom-values', 'fault-effect', 'no-crash']) {
      expect(found.get(name), name).toMatchObject({ verdict: 'valid' });
    }
  });

  it('without retransmission, messages are lost and the witness names them', async () => {
    const plan = nodesPlan('broadcast', { partition: 'halves', loss: '0.2' }, 4000);
    const short = {
      ...plan,
      channels: plan.channels.map((channel) => ({ ...channel, settings: { ...channel.settings, patienceMs: 1000 } })),
    };
    const found = await checkNodes(exampleNode('broadcast-once.mjs'), {
      ...short,
      closing: { ...plan.closing, deadlineMs: 2000 },
    });
    const lost = found.get('lost-writes');
    // On an overloaded host, lost messages cannot be told from late ones.
    expect(lost?.verdict).toBe(lost?.reason.startsWith(OVERLOADED) ? 'unknown' : 'invalid');
    expect(lost?.witness?.summary).toMatch(/^n\d.* never received the value \d+, which n\d acknowledged at .*\.$/);
  });

  it.each([
    ['lin-kv.mjs', 'valid', undefined],
    ['lin-kv-cached.mjs', 'invalid', /^k\d (reverted: n\d read \d+ at|changed between|was empty for n\d at) /],
  ])('%s: is linearizable, or its stale reads are detected', async (name, verdict, witness) => {
    const plan = nodesPlan('lin-kv', { loss: '0.05' }, 4000);
    const found = (await checkNodes(exampleNode(name), plan)).get('linearizability');
    expect(found).toMatchObject({ verdict });
    expect(found?.judged).toBeGreaterThan(2);
    if (witness !== undefined) expect(found?.witness?.summary).toMatch(witness);
  });
});
