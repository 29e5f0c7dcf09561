import { expect, it } from 'vitest';
import { ineffectiveFaultReason } from './ineffective-faults.ts';

const PARTITION = { kind: 'partition', asked: 'n1 → n2', what: 'messages', met: 184, hit: 184 };
const NO_MESSAGES = { met: 0, hit: 0 };

it.each([
  [
    'a partition that had an effect, and later saw no messages',
    [PARTITION, { ...PARTITION, ...NO_MESSAGES }],
    undefined,
  ],
  ['a partition that never saw any', [{ ...PARTITION, ...NO_MESSAGES }], 'no effect'],
  ['another partition that saw none', [PARTITION, { ...PARTITION, ...NO_MESSAGES, asked: 'n3 → n4' }], 'no effect'],
  ['a partition that let messages pass', [PARTITION, { ...PARTITION, hit: 0 }], 'no effect'],
  ['no counts', [], 'no effect'],
])('checks the fault effects of a run with %s', (_, effects, reason) => {
  const property = {
    name: 'fault-effect' as const,
    reason: 'no effect',
    judged: 2,
    violations: 0,
    details: { effects },
  };
  expect(ineffectiveFaultReason([{ ...property, verdict: 'unknown' }])).toBe(reason);
});
