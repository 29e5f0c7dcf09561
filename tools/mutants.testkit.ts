/** Makes one-line changes to the code that decides a verdict, and reports those that the tests of `.ci/run` miss. */
import { parseArgs } from 'node:util';
import { drawMutants } from './mutants/draw.ts';
import { withCopy } from './mutants/trial.ts';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    /** For each of the four areas. */
    count: { type: 'string', default: '10' },
    /** Matches the names of mutants, such as `slos-3`. */
    only: { type: 'string', default: '' },
    /** Tries only the tests near each mutant, so a survivor may still be killed by others. */
    near: { type: 'boolean', default: false },
    list: { type: 'boolean', default: false },
  },
});

const mutants = drawMutants(values.seed, Number(values.count)).filter(({ name }) => new RegExp(values.only).test(name));
const describe = ({ name, file, line, from, to }: (typeof mutants)[number]): string =>
  `${name.padEnd(12)} ${file}:${line}  ${from} → ${to || 'nothing'}`;

if (values.list) for (const mutant of mutants) process.stdout.write(`${describe(mutant)}\n`);
else {
  let killed = 0;
  await withCopy(async (killerOf) => {
    for (const mutant of mutants) {
      const killer = await killerOf(mutant, values.near);
      killed += Number(killer !== undefined);
      process.stdout.write(`${describe(mutant)}\n    ${killer === undefined ? 'SURVIVED' : `killed by ${killer}`}\n`);
    }
  });
  process.stdout.write(`${killed} of ${mutants.length} mutants killed\n`);
  process.exitCode = Number(killed < mutants.length);
}
