import { expect, test } from 'vitest';
import { pairedGate } from '../../harness/gates/multi-run/paired-gate.testkit.ts';
import { EXIT } from '../../util/exit-codes.ts';

const MEAN = 'bytes_per_member_second';
const STOP = { step: '1', text: 'check', reason: 'views differ' };

const run = (name: string, value: number, loadMs?: number, stop?: typeof STOP) => ({
  figures: { [name]: value },
  ...(loadMs !== undefined && { steps: { loadMs, totals: [], stop } }),
});

test.for([
  ['sends the same in less time', MEAN, run(MEAN, 1250, 16_000), EXIT.ok],
  ['spends the same CPU time in less time', 'cpu_cores', run('cpu_cores', 2000, 10_000), EXIT.ok],
  ['sends more in less time', MEAN, run(MEAN, 1400, 16_000), EXIT.slo],
  ['sends more in the same time', MEAN, run(MEAN, 1150, 20_000), EXIT.slo],
  ['sends at a higher rate for longer', MEAN, run(MEAN, 1150, 30_000), EXIT.slo],
  ['ends its steps early', MEAN, run(MEAN, 1250, 16_000, STOP), EXIT.slo],
  ['is faster, with a higher peak', 'peak_bytes_per_second', run('peak_bytes_per_second', 1250, 16_000), EXIT.slo],
] as const)('compares a build that %s', ([, name, now, code]) => {
  expect(pairedGate(() => [run(name, 1000, 20_000), now]).code).toBe(code);
});
