/** The files that tell the result of a suite. All of them agree with its exit code. */

import { exitCodeFor } from '../../../../domain/model/results/exit-code.ts';
import { HEARSAY_VERSION } from '../../../../domain/model/version.ts';
import { loadCharts } from '../../../../reports/chart.ts';
import { suiteJunit } from '../../../../reports/junit.ts';
import { suiteMetrics } from '../../../../reports/open-metrics.ts';
import type { Outcome } from '../../../../reports/summary/model.ts';
import { withHighestPeaks } from '../../../../reports/summary/runs.ts';
import { SUITE_RESULT_FILE } from '../../../app/execution/suite-directory.ts';
import { FILES, writeAllAtomically } from '../../../run/store/store.ts';
import { eventsJson } from '../../multi-run/event-findings.ts';
import { screenMarkdown } from '../screen/markdown.ts';
import { screenOf } from '../screen/screen.ts';
import type { SuiteResult } from '../suite.ts';
import { suitePage } from './suite-page.ts';
import { missedText, type SuiteSummary, summarizeSuite } from './suite-summary.ts';

export async function writeSuiteFiles(suite: SuiteResult): Promise<void> {
  const summary = summarizeSuite(suite);
  const screen = screenOf(suite, summary);
  const { seed, revision, against } = suite;
  const measured = summary.rows.map(({ outcome, series }) => {
    const totals = series?.runs.summary.totals;
    return { outcome, pooled: totals && withHighestPeaks(totals) };
  });
  writeAllAtomically(suite.dir, {
    [FILES.report]: suitePage(summary, screen, await loadCharts()),
    [FILES.markdown]: screenMarkdown(screen),
    [FILES.junit]: suiteJunit([...measured.map(({ outcome }) => outcome), ...missedOutcomes(suite)], {
      ...(seed && { seed }),
      ...(revision && { revision }),
      ...(against && { against }),
    }),
    [FILES.openMetrics]: suiteMetrics(measured, revision),
    [SUITE_RESULT_FILE]: `${JSON.stringify(suiteJson(suite, summary), null, 1)}\n`,
  });
}

/** No scenario has this result, so JUnit needs a suite for it. */
function missedOutcomes({ missedChanges }: SuiteResult): Outcome[] {
  if (missedChanges === undefined) return [];
  const result = { exitCode: exitCodeFor({ unknown: true }), reason: missedText(missedChanges, 'values') };
  return [{ name: 'build', subject: '', result, changes: [], caveats: [] }];
}

export function suiteJson(suite: SuiteResult, { rows }: SuiteSummary) {
  const { seed, revision, against, notCompared, inputs, timeLimitMs, exitCode } = suite;
  const { untestedChanges, missedChanges, changedFiles } = suite;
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
    missedChanges,
    changedFiles,
    inputs,
    timeLimitMs,
    exitCode,
    scenarios,
  };
}
