/** The summary of a directory of runs, compared with its baseline if it has one. */

import { dirname, join } from 'node:path';
import type { Summary } from '../../../domain/slo/summary.ts';
import { FOOTER, joinBlocks, text as markdownText } from '../../../reports/markdown/layout.ts';
import { findingList, runsMarkdown } from '../../../reports/markdown/summary.ts';
import { testedOf } from '../../../reports/summary/build.ts';
import type { Change, NextStep, Outcome, RunsSummary } from '../../../reports/summary/model.ts';
import { type RunsContext, summarizeRuns } from '../../../reports/summary/runs.ts';
import { storedCaveats } from '../../app/text/caveat-lines.ts';
import { isEventRow, LOGS } from './compare-events.ts';
import { compareRuns } from './comparison.ts';
import type { ComparedRuns } from './comparison-result.ts';
import { type ComparisonTable, markdownChanges, markdownTable } from './comparison-table.ts';
import { isMetric, medianText } from './comparison-text.ts';
import { eventChanges, eventFindings } from './event-findings.ts';
import { runReportsIn } from './output-files.ts';
import { comparisonOutcome, type GateContext, resultLineOf, resultOfComparison } from './result-line.ts';

/** What the result depends on, apart from the summaries. */
export interface SeriesContext extends GateContext, Pick<RunsContext, 'interruptedOf'> {
  /** Tells the series of one experiment apart. */
  readonly name?: string | undefined;
  /** Set by `compare`. Only in a gate must the runs also pass by themselves. */
  readonly mode?: 'gate' | 'comparison' | undefined;
}

export interface FinishedRuns extends SeriesContext, Pick<RunsContext, 'caveat'> {
  /** Undefined for a comparison that is not stored. */
  readonly dir: string | undefined;
  readonly summary: Summary;
  /** The path of their page, if it agrees with `summary`. */
  readonly report?: string | undefined;
  readonly baseline?: Summary | undefined;
  /** The comparison with the baseline, if it has been made. */
  readonly decision?: ComparedRuns | undefined;
  /** Relative changes of a metric below this are ignored. */
  readonly change?: number | undefined;
  /** Returns the command that replays a run. */
  readonly replay?: (runDir: string) => string;
}

export interface SeriesSummary {
  readonly runs: FinishedRuns;
  readonly model: RunsSummary;
  readonly compared: ComparisonTable | undefined;
}

export function summarizeSeries(runs: FinishedRuns): SeriesSummary {
  const { dir, summary, baseline, change, interruptedOf, caveat, mode } = runs;
  const compared =
    baseline === undefined || summary.runs.length === 0
      ? undefined
      : {
          comparison: runs.decision ?? compareRuns(baseline, summary, change),
          before: baseline,
          after: summary,
          change,
        };
  const reports = dir === undefined ? [] : runReportsIn(dir, summary).map((path) => path && join(dir, path));
  const comparison = comparisonOutcome(compared?.comparison, runs);
  const model = summarizeRuns(summary, { reports, interruptedOf, caveat, comparison });
  const result = mode === 'comparison' && comparison !== undefined ? resultOfComparison(comparison) : model.result;
  return { runs, model: { ...model, result, next: nextSteps(runs, model) }, compared };
}

export function seriesMarkdown({ runs: { mode, whyNotCompared = '' }, model, compared }: SeriesSummary): string {
  const line = mode === undefined ? model.result.line : resultLineOf(model.result);
  if (mode === 'comparison' && compared !== undefined) {
    const findings = findingList(eventFindings(compared.comparison.events));
    return `${joinBlocks([`**${line}**`, findings, markdownTable(compared)])}\n${FOOTER}\n`;
  }
  const changes = compared === undefined ? markdownText(whyNotCompared) : markdownChanges(compared);
  return runsMarkdown({ ...model, result: { ...model.result, line } }, changes);
}

export function outcomeOf({ runs, model, compared }: SeriesSummary): Outcome {
  const { name, mode, summary, baseline, acceptsRegressions } = runs;
  // A scenario with steps has no length.
  const backend = model.setup.conditions[summary.conditions.steps === undefined ? 2 : 1];
  return {
    name: name ?? (mode === undefined ? 'all runs' : 'comparison'),
    subject: model.setup.subject,
    backend,
    tested: testedOf(summary.ran, summary.build),
    result: model.result,
    runs: mode === 'comparison' ? undefined : model,
    changes: compared === undefined ? [] : changesOf(compared.comparison, acceptsRegressions),
    ...(compared === undefined && { notCompared: runs.whyNotCompared }),
    caveats: storedCaveats([...(baseline?.runs ?? []), ...summary.runs]),
  };
}

function changesOf({ rows, skipped, events }: ComparedRuns, acceptsRegressions = false): Change[] {
  return [
    ...eventChanges(events, acceptsRegressions),
    ...rows
      .filter((row) => !isEventRow(row))
      .map(
        (row): Change => ({
          name: isMetric(row.figure) ? row.figure.name : row.figure.doc,
          status: row.change === 'worse' && acceptsRegressions ? 'accepted' : row.change,
          detail: `${row.figure.doc} from ${medianText(row, 0)} to ${medianText(row, 1)}`,
        }),
      ),
    ...skipped
      .filter(({ isDue, figure }) => isDue || figure === LOGS)
      .map(({ figure, reason }): Change => ({ name: figure.name, status: 'unclear', detail: reason })),
  ];
}

function nextSteps({ dir, report, replay }: FinishedRuns, { findings }: RunsSummary): NextStep[] {
  if (dir === undefined) return [];
  const failed = findings.flatMap(({ runs }) => runs).find((run) => run.report !== undefined)?.report;
  return [
    report === undefined ? { label: 'runs', text: dir } : { label: 'report', text: report },
    ...(failed === undefined || replay === undefined
      ? []
      : [{ label: 'replay' as const, text: replay(dirname(failed)) }]),
  ];
}
