/** A suite's progress on stderr: a line for each scenario, and then one for each finished run. */

import { SIDES } from '../../../domain/slo/decision/signal.ts';
import { plural } from '../../../util/format.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import type { CliIo } from './io.ts';
import { describeRun } from './run-and-show.ts';

export function suiteProgress(
  io: CliIo,
  log = (line: string): void => void io.stderr.write(`${line}\n`),
): Pick<SuiteOptions, 'log' | 'onPlanned' | 'onRun'> {
  let done = 0;
  return {
    log,
    onPlanned(scenarios) {
      for (const { scenario, before, after, planned } of scenarios) {
        const [old = 0, runs = 0] = SIDES.map((side) => Math.max(...planned.map((want) => want[side])));
        const ofOld = before === undefined ? '' : old === runs ? ' of each build' : `, and ${old} of the old build`;
        const run = describeRun(after.planOf(1), after.target.cluster).replaceAll('\n', '\n  ');
        log(`${scenario.name}: ${plural(runs, 'run')}${ofOld}; ${run}`);
      }
    },
    onRun(verdict, { scenario, side, run }) {
      // A run's SLOs are left out, because most are decided over all runs.
      const findings = verdict.properties.flatMap(({ name, verdict, expected }) =>
        verdict === 'invalid' || verdict === 'unknown' ? name : expected?.length ? `${name} failed as expected` : [],
      );
      const why = findings.length === 0 ? '' : ` (${[...new Set(findings)].join(', ')})`;
      log(`[${++done}] ${scenario}${side === undefined ? '' : `, ${side}`}, run ${run}: ${verdict.verdict}${why}`);
    },
  };
}
