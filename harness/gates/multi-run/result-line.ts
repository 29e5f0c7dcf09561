/** The result line of `compare`: whether it passed, and if not, why. */

import { TOO_LARGE, TOO_LARGE_HINT } from '../../../domain/model/recorded/overload.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { harmOfMetric } from '../../../reports/summary/findings.ts';
import { hostFinding } from '../../../reports/summary/host.ts';
import type { Finding, Result } from '../../../reports/summary/model.ts';
import { type Detail, fitResult, inBrackets, wordOf } from '../../../reports/summary/result.ts';
import type { RunsContext } from '../../../reports/summary/runs.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { isEventRow } from './compare-events.ts';
import { exitCodeOf } from './comparison.ts';
import type { ComparedRuns } from './comparison-result.ts';
import {
  changeText,
  conclusion,
  describeChange,
  farWorseText,
  medianText,
  NO_REGRESSION,
  passTextOf,
} from './comparison-text.ts';
import { eventFindings } from './event-findings.ts';

/** The maximum number of metrics in the result line. The table lists all. */
const MAX_NAMED_METRICS = 3;

type ComparisonOutcome = NonNullable<RunsContext['comparison']>;

export interface GateContext {
  /** A regression or a missing comparison is reported, but does not fail. */
  readonly acceptsRegressions?: boolean | undefined;
  /** Why a gate has no baseline. */
  readonly whyNotCompared?: string | undefined;
}

/** Undefined if no comparison was asked for. */
export function comparisonOutcome(
  comparison: ComparedRuns | undefined,
  { acceptsRegressions, whyNotCompared }: GateContext,
): ComparisonOutcome | undefined {
  if (comparison === undefined) {
    if (whyNotCompared === undefined) return undefined;
    const brief = () => (acceptsRegressions ? 'accepted without a comparison' : 'nothing was compared');
    return { exitCode: exitCodeFor({ unknown: !acceptsRegressions }), text: whyNotCompared, brief, isSkipped: true };
  }
  const exitCode = exitCodeOf(comparison);
  const regressions = comparison.rows.filter(({ change }) => change === 'worse').map(({ figure }) => figure.doc);
  const passed =
    exitCode === EXIT.ok ? passTextOf(comparison, true) : (farWorseText(comparison) ?? 'the comparison is undecided');
  const brief = (detail: Detail): string =>
    regressions.length > 0 ? plural(regressions.length, 'regression') + inBrackets(regressions, detail) : passed;
  const [text = ''] = conclusion(comparison, MAX_NAMED_METRICS).split('\n');
  const findings = [
    ...eventFindings(comparison.events, acceptsRegressions),
    ...regressionFindings(comparison, acceptsRegressions),
    ...hostFindings(comparison, acceptsRegressions),
  ];
  const { discardedBefore, missedBefore } = comparison;
  if (!acceptsRegressions || exitCode === EXIT.ok)
    return { exitCode, text, brief, findings, discardedBefore, missedBefore, isUndecided: passed !== NO_REGRESSION };
  return {
    exitCode: exitCodeFor({}),
    text: `accepted: ${text}`,
    brief: (detail) => `accepted: ${brief(detail)}`,
    findings,
    discardedBefore,
    missedBefore,
  };
}

function hostFindings({ oneSided, isTooLarge }: ComparedRuns, areAccepted = false): Finding[] {
  return [
    ...(oneSided ? [hostFinding(oneSided.isBlocking && !areAccepted ? 'unknown' : 'allowed', oneSided.text)] : []),
    ...(isTooLarge ? [hostFinding('allowed', `${TOO_LARGE} with both builds: ${TOO_LARGE_HINT}`)] : []),
  ];
}

/** New violations are findings of the runs already. */
function regressionFindings({ rows }: ComparedRuns, areAccepted = false): Finding[] {
  return rows
    .filter((row) => !isEventRow(row))
    .filter(({ change, figure }) => change === 'worse' && !['violation', 'broken'].includes(figure.name))
    .map((row) => ({
      harm: harmOfMetric(row.figure.name),
      property: row.figure.property,
      metric: row.figure.name,
      change: changeText(row),
      status: areAccepted ? 'allowed' : 'missed',
      text: `${areAccepted ? 'accepted ' : ''}regression: ${row.figure.doc} from ${medianText(row, 0)} to ${medianText(row, 1)}`,
      brief: areAccepted ? undefined : [row.figure.doc, describeChange(row)],
      evidence: [],
      effects: [],
      runs: [],
    }));
}

const statusOf = (code: number): string => (code === EXIT.ok ? 'passed' : code === EXIT.unknown ? 'unknown' : 'failed');

export const resultOfComparison = ({ exitCode, text }: ComparisonOutcome): Result =>
  fitResult(wordOf(exitCode), exitCode, () => text);

export const resultLineOf = ({ exitCode, line, word }: Result): string => statusOf(exitCode) + line.slice(word.length);
