/**
 * `npm run -s tool -- masking [SEED]` counts the seeded bugs that stay invalid when a mild fault is added, and shows
 * each run that does not.
 */

import { LATE_MUTANTS } from '../harness/test/e2e/late-mutants.testkit.ts';
import { MILD_FAULTS, maskingOf } from '../harness/test/e2e/masking.testkit.ts';
import { MUTANTS } from '../harness/test/e2e/mutants.testkit.ts';
import type { FaultFlags } from '../harness/test/e2e/scenario.testkit.ts';
import { percent } from '../harness/util/format.ts';

const MIN_BUGS = 30;
const MIN_RATE = 0.97;
const [seed = '1'] = process.argv.slice(2);
const print = (line: string) => process.stdout.write(`${line}\n`);
const flagsText = (flags: FaultFlags): string =>
  Object.entries(flags)
    .map(([name, value]) => `--${name}${value === true ? '' : ` ${value}`}`)
    .join(' ');

let [bugs, invalid] = [0, 0];
const unexposed: string[] = [];
for (const bug of [...MUTANTS, ...LATE_MUTANTS]) {
  const found = await maskingOf(bug, seed);
  if (found === undefined) {
    unexposed.push(bug.name);
    continue;
  }
  const caught = MILD_FAULTS.length - found.masked.length;
  bugs++;
  invalid += caught;
  print(`${bug.name.padEnd(32)}${flagsText(found.first).padEnd(20)}${caught} of ${MILD_FAULTS.length}`);
  for (const { second, results } of found.masked)
    for (const { name, verdict, reason } of results)
      print(`  with ${flagsText(second)}, ${name} is ${verdict}: ${reason}`);
}
const runs = bugs * MILD_FAULTS.length;
print(`not exposed by any of the first faults: ${unexposed.join(', ')}`);
print(`${bugs} bugs; ${invalid} of ${runs} runs with a second fault stay invalid (${percent(invalid / runs)})`);
process.exitCode = bugs >= MIN_BUGS && invalid >= MIN_RATE * runs ? 0 : 1;
