/**
 * `npm run -s tool -- hunt 10` prints the CPU time that a random search needs to find each mutant, averaged over that
 * many searches. Run it in two versions of hearsay to compare them. Further arguments select mutants or protocols by
 * name, and `--seed` draws other plans.
 */
import { parseArgs } from 'node:util';
import { findBug } from '../extensions/search/test/find-bug.testkit.ts';
import { MUTANTS } from '../harness/test/e2e/mutants.testkit.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: 'string', default: '' } },
});
const [searches = '10', ...names] = positionals;
/** A search gives up after this many plans. It then counts with this number, and is marked as not found. */
const MAX_TRIALS = 1500;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function print(bug: string, ms: string, plans: string): void {
  process.stdout.write(`${bug.padEnd(32)}${ms.padStart(10)}${plans.padStart(10)}\n`);
}

let sumMs = 0;
print('bug', 'ms', 'plans');
for (const bug of MUTANTS) {
  if (names.length > 0 && !names.includes(bug.name) && !names.includes(bug.of)) continue;
  const started = cpuMs();
  let plans = 0;
  let missed = 0;
  for (let search = 1; search <= Number(searches); search++) {
    const found = await findBug(bug, `${values.seed}${bug.name}-${search}`, MAX_TRIALS);
    plans += found?.trials ?? MAX_TRIALS;
    if (found === undefined) missed++;
  }
  const meanMs = (cpuMs() - started) / Number(searches);
  sumMs += meanMs;
  const missing = missed > 0 ? `, not found ${missed} times` : '';
  print(bug.name, meanMs.toFixed(0), `${(plans / Number(searches)).toFixed(1)}${missing}`);
}
print('all', sumMs.toFixed(0), '');
