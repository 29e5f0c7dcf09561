/** The result line of `compare`: whether it passed, and if not, why. */

import type { Result } from '../../../reports/summary/model.ts';
import type { RunsContext } from '../../../reports/summary/runs.ts';
import { exitCodeFor } from '../../model/exit-code.ts';
import { EXIT } from '../../model/verdict.ts';
import { plural } from '../../util/format.ts';
import { type ComparedRuns, conclusion, exitCodeOf } from './comparison.ts';

/** The maximum number of metrics in the result line. The table lists all. */
const MAX_NAMED_METRICS = 3;

type ComparisonOutcome = NonNullable<RunsContext['comparison']>;

/**
 * `comparison` is the comparison with a baseline, or a string saying why there is none. With `acceptsRegressions`, a regression or missing
 * comparison is reported but does not fail.
 */
export function comparisonOutcome(comparison: ComparedRuns | string, acceptsRegressions = false): ComparisonOutcome {
  if (typeof comparison === 'string') {
    const brief = acceptsRegressions ? 'accepted without a comparison' : 'nothing was compared';
    return { exitCode: exitCodeFor({ unknown: !acceptsRegressions }), text: brief, brief };
  }
  const exitCode = exitCodeOf(comparison);
  const regressions = comparison.rows.filter(({ change }) => change === 'worse').length;
  const passed = exitCode === EXIT.ok ? 'no regression' : 'the comparison is inconclusive';
  const brief = regressions > 0 ? plural(regressions, 'regression') : passed;
  const [text = ''] = conclusion(comparison, MAX_NAMED_METRICS).split('\n');
  if (!acceptsRegressions || exitCode === EXIT.ok) return { exitCode, text, brief };
  return { exitCode: exitCodeFor({}), text: `accepted: ${text}`, brief: `accepted: ${brief}` };
}

interface ResultLine {
  readonly line: string;
  readonly code: number;
}

const statusOf = (code: number): string => (code === EXIT.ok ? 'passed' : code === EXIT.unknown ? 'unknown' : 'failed');

/** `gated` is the result of the newer runs together with the comparison, if they must pass too. */
export function resultLineOf({ exitCode, text }: ComparisonOutcome, gated?: Result): ResultLine {
  if (gated === undefined) return { line: `${statusOf(exitCode)}: ${text}; exit code ${exitCode}`, code: exitCode };
  return { line: statusOf(gated.exitCode) + gated.line.slice(gated.word.length), code: gated.exitCode };
}
