/** The files that tell the result of a suite. All of them agree with its exit code. */

import { loadCharts } from '../../../../reports/chart.ts';
import { suiteJunit } from '../../../../reports/junit.ts';
import { documentOf, folded, list, table, text } from '../../../../reports/markdown/layout.ts';
import { findingList, sloTable, stepsBlock } from '../../../../reports/markdown/summary.ts';
import { suiteMetrics } from '../../../../reports/open-metrics.ts';
import { MAX_FINDINGS } from '../../../../reports/summary/findings.ts';
import { withHighestPeaks } from '../../../../reports/summary/runs.ts';
import { emojiOf } from '../../../../reports/terminal/layout.ts';
import { SUITE_RESULT_FILE } from '../../../app/execution/suite-directory.ts';
import { HEARSAY_VERSION } from '../../../model/version.ts';
import { FILES, writeAllAtomically } from '../../../run/store/store.ts';
import { plural } from '../../../util/format.ts';
import { markdownChanges } from '../../multi-run/comparison-table.ts';
import { eventsJson } from '../../multi-run/event-findings.ts';
import type { SuiteResult } from '../suite.ts';
import { evidenceTables } from './evidence-tables.ts';
import { suitePage } from './suite-page.ts';
import {
  findingsOf,
  notesOf,
  type ScenarioRow,
  type SuiteSummary,
  summarizeSuite,
  WARNING_LEGEND,
} from './suite-summary.ts';
import { isDue, phaseTable } from './upgrade-summary.ts';

export async function writeSuiteFiles(suite: SuiteResult): Promise<void> {
  const summary = summarizeSuite(suite);
  const { seed, revision, against } = suite;
  const measured = summary.rows.map(({ outcome, series }) => {
    const totals = series?.runs.summary.totals;
    return { outcome, pooled: totals && withHighestPeaks(totals) };
  });
  writeAllAtomically(suite.dir, {
    [FILES.report]: suitePage(summary, await loadCharts()),
    [FILES.markdown]: suiteMarkdown(summary),
    [FILES.junit]: suiteJunit(
      measured.map(({ outcome }) => outcome),
      { ...(seed && { seed }), ...(revision && { revision }), ...(against && { against }) },
    ),
    [FILES.openMetrics]: suiteMetrics(measured, revision),
    [SUITE_RESULT_FILE]: `${JSON.stringify(suiteJson(suite, summary), null, 1)}\n`,
  });
}

export function suiteJson(
  { seed, revision, against, notCompared, untestedChanges, inputs, timeLimitMs, exitCode }: SuiteResult,
  { rows }: SuiteSummary,
) {
  const scenarios = rows.map(({ name, word, report, series, upgrade, outcome: { result, changes, caveats } }) => ({
    name,
    result: word,
    exitCode: result.exitCode,
    reason: result.reason,
    report,
    caveats,
    changes,
    upgrade,
    ...eventsJson(series?.compared?.comparison.events),
    primary: series?.compared?.comparison.primary.map(({ title: _, ...result }) => result),
    failures: series?.runs.summary.gate?.failures,
    cutOffRuns: series?.runs.summary.gate?.cutOff,
    verdicts: series?.model.verdicts,
    discardedRuns: series?.model.discardedRuns || undefined,
    slos: series?.runs.summary.slos ?? [],
    expectations: series?.model.expectations ?? [],
  }));
  return {
    format: 'hearsay-suite',
    version: 1,
    hearsay: HEARSAY_VERSION,
    seed,
    revision,
    against,
    notCompared,
    untestedChanges,
    inputs,
    timeLimitMs,
    exitCode,
    scenarios,
  };
}

export function suiteMarkdown(summary: SuiteSummary): string {
  const { result, facts, rows, heads, cellsOf } = summary;
  const findings = findingsOf(summary).map((each) => ({
    ...each,
    evidence: [...each.evidence, `| ${each.scenario.command}`],
  }));
  const notes = notesOf(summary).map((note) => text(note.text));
  const resultOf = ({ status, word }: ScenarioRow): string => `${emojiOf(status)} ${word}`;
  const lines = rows.map((row) => ({ title: text(row.name), cells: [resultOf(row), ...cellsOf(row)] }));
  return documentOf(result, [
    text(facts.join(' · ')),
    table({ title: 'scenario', columns: [{ text: 'result' }, ...heads], rows: lines }),
    rows.some(({ status }) => status === 'allowed') ? `${emojiOf('allowed')} ${WARNING_LEGEND}` : '',
    findingList(findings),
    ...evidenceTables(rows).map((each) => table(each)),
    ...rows.map(({ name, upgrade }) => (upgrade && isDue(upgrade) ? table(phaseTable(name, upgrade)) : '')),
    findings.length + notes.length > MAX_FINDINGS && notes.length > 0
      ? folded(plural(notes.length, 'note'), [list(notes)])
      : list(notes),
    ...rows.map(({ name, series }) =>
      series
        ? folded(name, [
            stepsBlock(series.model.steps),
            sloTable(series.model.slos),
            series.compared ? markdownChanges(series.compared) : '',
          ])
        : '',
    ),
  ]);
}
