/**
 * `npm run -s tool -- log-rates [DIR...]` prints how often the comparison of logs is wrong, for docs/evidence.md. Runs
 * are synthetic, or drawn with replacement from each directory of `nemesis --runs`.
 */
import { parseArgs } from 'node:util';
import * as rates from '../harness/gates/multi-run/log-rates.testkit.ts';
import { readCurrentSummary } from '../harness/gates/multi-run/read-summary.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: 'published' },
    gates: { type: 'string', default: '200' },
    'min-runs': { type: 'string', default: '6' },
  },
});
const [gates, minRuns] = [Number(values.gates), Number(values['min-runs'])];

function print(name: string, service: rates.Service, more: Record<string, rates.Change> = {}): void {
  const changes = {
    'identical builds, 9 scenarios': rates.unchanged,
    'all messages reworded': rates.reworded,
    'a new error in 80% of the runs': rates.newError(0.8),
    'a new error in half': rates.newError(1 / 2),
    'a new error in a third': rates.newError(1 / 3),
    ...more,
  };
  process.stdout.write(`${name}\n`);
  for (const [title, change] of Object.entries(changes)) {
    const scenarios = change === rates.unchanged ? rates.SCENARIOS : 1;
    const seed = `${values.seed} ${name} ${title}`;
    const { passed, failedByEvents, meanPairs } = rates.logRates(service, change, { seed, gates, scenarios, minRuns });
    process.stdout.write(
      `  ${title}: ${passed} of ${gates} passed, ${failedByEvents} failed by logs or outliers; ${meanPairs.toFixed(1)} pairs\n`,
    );
  }
}

if (positionals.length === 0) {
  print('no errors', rates.syntheticService(0), {
    'a metric × 1.5': rates.slower(1.5),
    'a metric × 2': rates.slower(2),
  });
  for (const kinds of [5, 30]) print(`${kinds} kinds of error`, rates.syntheticService(kinds));
}
for (const dir of positionals) {
  const { runs } = await readCurrentSummary(dir, {});
  print(`${dir}, ${runs.length} runs`, (random) => () => runs[random.int(runs.length)] ?? {});
}
