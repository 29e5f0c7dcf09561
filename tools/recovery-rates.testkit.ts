/** Measures how often whole gates are wrong, on recorded and made-up recoveries. */
import { parseArgs } from 'node:util';
import { gateCases, gateRates } from '../harness/gates/budget/gate-rates.testkit.ts';

const { values } = parseArgs({
  options: {
    gates: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    reasons: { type: 'boolean', default: false },
  },
});

process.stdout.write(`${'case'.padEnd(58)} pass  of them flaky  fail  unknown  false bound  minutes\n`);
for (const each of gateCases(values.seed).filter(({ title }) => new RegExp(values.only).test(title))) {
  const { passed, flaky, failed, unknown, falseBounds, minutes, reasons } = await gateRates(each, Number(values.gates));
  const cells = [passed, flaky, failed, unknown, falseBounds, minutes.toFixed(1)];
  const line = cells.map((cell, index) => String(cell).padStart([5, 15, 6, 9, 13, 9][index] ?? 0)).join('');
  process.stdout.write(
    `${each.title.padEnd(58)}${line}\n${values.reasons ? reasons.map((text) => `  ${text}\n`).join('') : ''}`,
  );
}
