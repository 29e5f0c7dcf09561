import { expect, test } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import { sawNoTcp } from '../../../domain/model/results/no-tcp.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { createFaultEffectChecker } from './fault-effect.ts';

const WINDOW = { links: 'all', atMs: 1000, untilMs: 2000 } as const;
const A: PlannedFault = { ...WINDOW, id: 'a', type: 'tcp-fault', mode: 'silence' };
const B = { ...A, id: 'b' };
const LOSS: PlannedFault = { ...WINDOW, id: 'loss', type: 'loss', probability: 0.1 };

test.each<[string, PlannedFault[], EffectCounts | undefined, string, boolean]>([
  ['one of two faults affected a connection', [A, B], { a: [1, 1] }, 'valid', false],
  ['the connections were idle', [A, B], { a: [1, 0] }, 'unknown', false],
  ['there was no connection', [A, B], {}, 'unknown', true],
  ['only another fault had an effect', [A, LOSS], { loss: [9, 1] }, 'unknown', true],
  ['another fault had none', [A, LOSS], { a: [1, 1] }, 'unknown', false],
  ['the targets had no connection', [{ ...A, links: [{ from: ['n1'], to: ['n2'] }] }], {}, 'unknown', false],
  ['nothing was counted', [A], undefined, 'unknown', false],
])('%s', (_, faults, counts, verdict, hasNoTcp) => {
  const history = new TestHistory({ channels: [], faults });
  if (counts !== undefined) history.add({ type: 'effects', time: 14e9, counts });
  const result = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect([result.verdict, sawNoTcp([result])]).toEqual([verdict, hasNoTcp]);
});
