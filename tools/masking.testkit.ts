/**
 * `npm run -s tool -- masking [SEED]` counts the seeded bugs that stay invalid when a mild or a later fault is added,
 * and shows each run that does not.
 */

import { LATE_MUTANTS } from '../harness/test/e2e/late-mutants.testkit.ts';
import { flagsText, LATER_FAULTS, MILD_FAULTS, maskingOf } from '../harness/test/e2e/masking.testkit.ts';
import { MUTANTS } from '../harness/test/e2e/mutants.testkit.ts';
import { percent } from '../util/format.ts';

const MIN_BUGS = 30;
const MIN_RATE = 0.97;
const [seed = '1'] = process.argv.slice(2);
const print = (line: string) => process.stdout.write(`${line}\n`);

let [bugs, maskedByMild, maskedByLater] = [0, 0, 0];
const unexposed: string[] = [];
for (const bug of [...MUTANTS, ...LATE_MUTANTS]) {
  const found = await maskingOf(bug, seed);
  if (found === undefined) {
    unexposed.push(bug.name);
    continue;
  }
  const [mild, later] = [found.byMildFaults(), found.byLaterFaults()];
  bugs++;
  maskedByMild += mild.length;
  maskedByLater += later.length;
  print(`${bug.name.padEnd(32)}${flagsText(found.first).padEnd(20)}${mild.length + later.length} masked`);
  for (const { second, results } of [...mild, ...later])
    for (const { name, verdict, reason } of results) print(`  with ${second}, ${name} is ${verdict}: ${reason}`);
}
print(`not exposed by any of the first faults: ${unexposed.join(', ')}`);
const [mildRuns, laterRuns] = [bugs * MILD_FAULTS.length, bugs * Object.keys(LATER_FAULTS).length];
const printCount = (kind: string, runs: number, masked: number) =>
  print(
    `${bugs} bugs; ${runs - masked} of ${runs} runs with a ${kind} fault stay invalid (${percent(1 - masked / runs)})`,
  );
printCount('mild', mildRuns, maskedByMild);
printCount('later', laterRuns, maskedByLater);
process.exitCode = bugs >= MIN_BUGS && 1 - maskedByMild / mildRuns >= MIN_RATE && maskedByLater === 0 ? 0 : 1;
