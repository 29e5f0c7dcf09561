/** A suite's progress on stderr: a line for each scenario, and then one for each finished run. */
import type { SuiteOptions } from '../../experiments/suite/run-suite.ts';
import { plural } from '../../util/format.ts';
import type { CliIo } from './io.ts';
import { describeRun } from './run-and-show.ts';
import { showProgress } from './run-many.ts';

export function suiteProgress(io: CliIo): Pick<SuiteOptions, 'log' | 'onPlanned' | 'onRun'> {
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const totals = new Map<string, number>();
  let done = 0;
  return {
    log,
    onPlanned(scenarios) {
      for (const { scenario, before, after, runs } of scenarios) {
        totals.set(scenario.name, before === undefined ? runs : 2 * runs);
        const count = `${plural(runs, 'run')}${before === undefined ? '' : ' of each build'}`;
        log(`${scenario.name}: ${count}; ${describeRun(after.planOf(1), after.target.cluster)}`);
      }
    },
    onRun(verdict, { scenario, side, run, runs }) {
      totals.set(scenario, side === undefined ? runs : 2 * runs);
      const total = [...totals.values()].reduce((sum, each) => sum + each);
      showProgress(verdict, `[${++done}/${total}] ${scenario}${side === undefined ? '' : `, ${side}`}, run ${run}`, io);
    },
  };
}
