/** Measures how often gates of repeated faults are wrong, on synthetic recoveries. */
import { parseArgs } from 'node:util';
import { recoveryExperiments } from '../harness/gates/multi-run/recovery-rates.testkit.ts';
import { meanOf } from '../harness/util/statistics.ts';

const { values } = parseArgs({
  options: {
    gates: { type: 'string', default: '100' },
    seed: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
  },
});

for (const { title, run } of recoveryExperiments(values.seed).filter((each) => each.title.includes(values.only))) {
  const all = Array.from({ length: Number(values.gates) }, run);
  const counts = [0, 2, 3].map((code) => all.filter((each) => each.code === code).length);
  process.stdout.write(
    `${title.padEnd(62)} exit 0/2/3: ${counts.join('/')}; ${meanOf(all.map(({ pairs }) => pairs)).toFixed(1)} clusters\n`,
  );
}
