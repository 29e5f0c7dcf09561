/**
 * `npm run -s tool -- log-rates [DIR...]` prints how often the comparison of logs is wrong, for docs/evidence.md. Runs
 * are synthetic, or drawn with replacement from each directory of `nemesis --runs`. With `--repeated`, they repeat
 * their fault, and only logs and leaders are compared.
 */
import { parseArgs } from 'node:util';
import {
  type Event,
  eventRates,
  type RepeatedService,
  SCENARIOS,
} from '../harness/gates/multi-run/event-rates.testkit.ts';
import * as rates from '../harness/gates/multi-run/log-rates.testkit.ts';
import { readCurrentSummary } from '../harness/gates/multi-run/read-summary.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: 'published' },
    repeated: { type: 'boolean' },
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

const CHANGES_OF_RATE: Record<string, Event[]> = {
  'identical builds': [],
  'a new warning after every fault': [['warning', [0], [1]]],
  'a warning after 60% of the faults, was 10%': [['warning', [0.1], [0.6]]],
  'a warning after 70% of one shape, was only after others': [['warning', [0, 0.8, 0.8], [0.7, 0.8, 0.8]]],
  'a new error after 10% of the faults': [['error', [0], [0.1]]],
  'a new error after 30%': [['error', [0], [0.3]]],
  'a new panic after 5%': [['panic', [0], [0.05]]],
  'another leader after 90%, was 27%': [['leader', [0.27], [0.9]]],
  'the same in one shape': [['leader', [0.27, 1, 1], [0.9, 1, 1]]],
};

function printRepeated(service: RepeatedService): void {
  process.stdout.write(`${service.kinds} kinds, σ = ${service.sigma} between clusters\n`);
  for (const [title, changes] of Object.entries(CHANGES_OF_RATE)) {
    const scenarios = changes.length === 0 ? gates * SCENARIOS : gates;
    const { failed, prolonged, meanPairs } = eventRates(service, changes, scenarios, `${values.seed} ${title}`);
    process.stdout.write(
      `  ${title}: ${failed} of ${scenarios} scenarios did not pass, ${prolonged} prolonged; ${meanPairs.toFixed(1)} pairs\n`,
    );
  }
}

if (values.repeated) {
  for (const kinds of [6, 30]) for (const sigma of [0, 1]) printRepeated({ kinds, sigma });
} else if (positionals.length === 0) {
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
