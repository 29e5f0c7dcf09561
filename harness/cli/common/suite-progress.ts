/** A suite's progress on stderr: a line for each scenario, and then one for each finished run. */
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import { plural } from '../../util/format.ts';
import type { CliIo } from './io.ts';
import { describeRun } from './run-and-show.ts';

export function suiteProgress(io: CliIo): Pick<SuiteOptions, 'log' | 'onPlanned' | 'onRun'> {
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const totals = new Map<string, number>();
  let done = 0;
  return {
    log,
    onPlanned(scenarios) {
      for (const { scenario, before, after, minRuns, ...planned } of scenarios) {
        const runs = minRuns ?? planned.runs;
        totals.set(scenario.name, before === undefined ? runs : 2 * runs);
        const count = `${plural(runs, 'run')}${before === undefined ? '' : ' of each build'}`;
        log(
          `${scenario.name}: ${count}; ${describeRun(after.planOf(1), after.target.cluster).replaceAll('\n', '\n  ')}`,
        );
      }
    },
    onRun(verdict, { scenario, side, run, runs }) {
      totals.set(scenario, side === undefined ? runs : 2 * runs);
      const total = [...totals.values()].reduce((sum, each) => sum + each);
      // A run's SLOs are left out, because most are decided over all runs.
      const findings = verdict.properties.flatMap(({ name, verdict, expected }) =>
        verdict === 'invalid' || verdict === 'unknown' ? name : expected?.length ? `${name} failed as expected` : [],
      );
      const why = findings.length === 0 ? '' : ` (${[...new Set(findings)].join(', ')})`;
      log(
        `[${++done}/${total}] ${scenario}${side === undefined ? '' : `, ${side}`}, run ${run}: ${verdict.verdict}${why}`,
      );
    },
  };
}
