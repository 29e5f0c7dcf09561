/**
 * Every format lists the findings of a run, a series and a suite in one order of harm, with each symptom under its
 * cause.
 */

import { describe, expect, test } from 'vitest';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import { explainingViolation } from '../../../domain/model/results/harm.ts';
import type { Bounds } from '../../../domain/model/results/measurements.ts';
import type { PropertyResult, RunVerdict, SloResult } from '../../../domain/model/verdict.ts';
import { sloKey } from '../../../domain/slo/run-totals.ts';
import { SUMMARY_FORMAT, SUMMARY_VERSION, type Summary, summarize } from '../../../domain/slo/summary.ts';
import { junit, outcomeJunit, suiteJunit } from '../../../reports/junit.ts';
import { runMarkdown } from '../../../reports/markdown/summary.ts';
import { stubRenderer } from '../../../reports/stub-renderer.testkit.ts';
import { summarizeRun } from '../../../reports/summary/run.ts';
import { renderReport, syntheticRun } from '../../../reports/synthetic-run.testkit.ts';
import { runText } from '../../../reports/terminal/run.ts';
import { runsText } from '../../../reports/terminal/runs.ts';
import { xmlError } from '../../../reports/well-formed.testkit.ts';
import { showSuite } from '../../cli/common/show-suite.ts';
import { runsPage } from '../../gates/multi-run/page.ts';
import { outcomeOf, seriesMarkdown, summarizeSeries } from '../../gates/multi-run/series-summary.ts';
import { suitePage } from '../../gates/suite/output/suite-page.ts';
import { summarizeSuite, WARNING_LEGEND } from '../../gates/suite/output/suite-summary.ts';
import { screenMarkdown } from '../../gates/suite/screen/markdown.ts';
import { screenOf } from '../../gates/suite/screen/screen.ts';
import { firstScreens, fromMarkdown, fromMarkup, junitCases, type Surfaces } from './surfaces.testkit.ts';

const TERMINAL = { paint: (_: string, text: string) => text, columns: 100 };
const SYNTHETIC = syntheticRun({ members: 3, operations: 3 });

const HOLDS: PropertyResult = {
  name: 'detection',
  channel: 'swim',
  verdict: 'valid',
  reason: 'so it was',
  judged: 3,
  violations: 0,
};

function violated(
  name: string,
  summary = `the witness of ${name}`,
  rest: Partial<PropertyResult> = {},
): PropertyResult {
  const witness = { summary, lines: [] };
  return {
    ...HOLDS,
    name: uncheckedName(name),
    verdict: 'invalid',
    reason: `why ${name}`,
    violations: 1,
    witness,
    ...rest,
  };
}

function hung(error = 'refused', log = 'waiting for the lock'): PropertyResult {
  const head = { type: 'process', time: 1, member: 'n2', life: 1 };
  const lines = [
    { ...head, event: 'error', call: 'view', error, count: 3, since: 1 },
    { ...head, event: 'state', log: [log] },
  ];
  return violated('responsiveness', '', { channel: undefined, witness: { summary: 'n2 never responded.', lines } });
}

const EXCUSED_LOSS = violated('lost-writes', 'k1 is missing.', { verdict: 'not-applicable', beyondClaims: 'no claim' });
const missed = (metric: string, threshold = '< 1'): SloResult => ({
  metric,
  threshold,
  measured: 7000,
  status: 'missed',
});

function verdictOf(properties: PropertyResult[], slos: SloResult[] = []): RunVerdict {
  const isInvalid = properties.some(({ verdict }) => verdict === 'invalid');
  return {
    format: 'hearsay-verdict',
    version: 1,
    hearsay: '1.2.3',
    verdict: isInvalid ? 'invalid' : 'valid',
    exitCode: isInvalid ? 1 : slos.length > 0 ? 3 : 0,
    seed: '1',
    cluster: 'sim',
    runDir: null,
    historyHash: 'ab',
    properties: [HOLDS, ...properties],
    slos,
    metrics: {},
  };
}

const TOTALS = { metrics: {}, runs: 2, protocols: ['swim'], ranges: {}, properties: { held: 1, unchecked: [] } };

/** Two equal runs. */
const summaryOf = (run: RunVerdict): Summary => ({
  format: SUMMARY_FORMAT,
  version: SUMMARY_VERSION,
  hearsay: '0',
  ran: '3 members, 20 s, sim',
  conditions: {},
  subject: {},
  definitions: 0,
  runs: [summarize(run), summarize(run)],
  slos: run.slos.map((slo) => ({ ...slo, status: 'missed', runs: 2, missed: 2 })),
  totals: {
    ...TOTALS,
    slos: Object.fromEntries(run.slos.map((slo) => [sloKey(slo), Array(2).fill({ ...slo, status: 'missed' })])),
  },
});

function ofRun(verdict: RunVerdict): Surfaces {
  const summary = summarizeRun(SYNTHETIC.plan, verdict);
  const page = renderReport(SYNTHETIC, SYNTHETIC.lines, { verdict }, stubRenderer).html;
  return { terminal: runText(summary, TERMINAL), page, markdown: runMarkdown(summary), junit: junit(verdict, 1) };
}

function ofSeries(summary: Summary): Surfaces {
  const series = summarizeSeries({ dir: undefined, summary });
  return {
    terminal: runsText(series.model, TERMINAL),
    page: runsPage({ summary, reports: [], events: undefined }, stubRenderer),
    markdown: seriesMarkdown(series),
    junit: outcomeJunit(outcomeOf(series)),
  };
}

function ofSuite(summaries: Record<string, Summary>): Surfaces {
  const scenarios = Object.entries(summaries).map(([name, summary]) => ({
    name,
    series: summarizeSeries({ dir: undefined, name, summary }),
  }));
  const exitCode = Math.max(...scenarios.map(({ series }) => series.model.result.exitCode));
  const suite = { dir: 'runs', seed: '1', scenarios, exitCode };
  let terminal = '';
  const stream = { isTTY: false, write: (text: string) => (terminal += text) };
  showSuite(suite, {}, { stdout: stream, stderr: stream, environment: {} });
  const summary = summarizeSuite(suite);
  const screen = screenOf(suite, summary);
  const outcomes = summary.rows.map(({ outcome }) => outcome);
  return {
    terminal,
    page: suitePage(summary, screen, stubRenderer),
    markdown: screenMarkdown(screen),
    junit: suiteJunit(outcomes, {}),
  };
}

function expectTitles(surfaces: Surfaces, patterns: readonly RegExp[]): void {
  const titles = patterns.map((pattern) => expect.stringMatching(pattern));
  expect(firstScreens(surfaces)).toEqual({ terminal: titles, page: titles, markdown: titles });
}

const textsOf = ({ terminal, page, markdown }: Surfaces): string[] =>
  [terminal, fromMarkup(page), fromMarkdown(markdown)].map((text) => text.replace(/\s+/g, ' '));

describe.each<[string, (run: RunVerdict) => Surfaces]>([
  ['a run', ofRun],
  ['a series', (run) => ofSeries(summaryOf(run))],
])('the findings of %s', (_, render) => {
  test('are lost data, a hung member with its symptoms, and then SLOs', () => {
    const properties = [violated('convergence', 'n1 lacks n2.'), violated('service'), hung(), violated('lost-writes')];
    const surfaces = render(verdictOf(properties, [missed('write_outage_ms', '< 1s')]));
    expectTitles(surfaces, [/writes were lost/, /respond/, /write_outage_ms/]);
    const order =
      /of lost-writes.*n2 never responded.*refused.*the lock.*why convergence.*why service.*write_outage_ms/s;
    const cases = junitCases(surfaces.junit).map(({ name, message, text }) => `${name} ${message} ${text}`);
    for (const text of [...textsOf(surfaces), cases.join()]) {
      expect(text).toMatch(order);
      expect(text).toMatch(/as a result[^.]*why convergence/i);
    }
  });

  test('are five at first, and the others are counted', () => {
    const names = ['accuracy', 'ghosts', 'survival', 'failover', 'graceful-leave', 'refutation', 'lost-writes'];
    const surfaces = render(verdictOf(names.map((name) => violated(name))));
    expectTitles(surfaces, [/writes were lost/, /./, /./, /./, /./]);
    for (const text of textsOf(surfaces)) expect(text).toContain('2 more findings');
  });

  test('show the violation that sets the exit code, even after five missed SLOs on data', () => {
    const metrics = ['lost_keys', 'unreadable_keys', 'diverged_keys', 'missed_deliveries', 'stale_reads'];
    const slos = metrics.map((metric) => missed(metric));
    expectTitles(render(verdictOf([hung()], slos)), [/lost_/, /unreadable_/, /diverged_/, /missed_/, /respond/]);
  });

  test('have the missed SLOs on counts of failures under the violation that explains them', () => {
    const slos = ['unreadable_keys', 'unready_members', 'lost_keys'].map((metric) => missed(metric));
    const surfaces = render(verdictOf([hung(), violated('final-availability')], slos));
    expectTitles(surfaces, [/lost_keys/, /respond/]);
    for (const text of textsOf(surfaces))
      expect(text).toMatch(/as a result, unreadable keys.*as a result, members not ready/is);
  });

  test('begin with lost writes that are excused', () => {
    const surfaces = render(verdictOf([hung(), EXCUSED_LOSS]));
    expectTitles(surfaces, [/writes were lost/, /respond/]);
    for (const text of textsOf(surfaces)) expect(text).toContain('k1 is missing');
    expect(junitCases(surfaces.junit)[0]).toMatchObject({ name: expect.stringMatching(/lost/), isFailure: false });
  });

  test('keep excused lost writes beside a violation of other data', () => {
    expectTitles(render(verdictOf([violated('stale-reads'), EXCUSED_LOSS])), [/Reads missed/, /writes were lost/]);
  });

  test("keep a member's log and errors as text", () => {
    const hostile = '<img src=x> ]]> &amp; ``` [a](b) \u001b[2J\u0000\r\n# heading </details> end';
    const { terminal, page, markdown, junit } = render(verdictOf([hung(hostile, hostile)]));
    for (const control of ['\u001b', '\u0000', '\r']) expect(terminal + markdown).not.toContain(control);
    expect(page).not.toContain('<img src=x');
    expect(xmlError(junit)).toBeUndefined();
    for (const text of [terminal, fromMarkup(page), fromMarkup(junit), markdown])
      expect(text.split('img src=x').length).toBeGreaterThan(2);
    const outsideCode = markdown.replace(/\\.|(`+)(?!`).*?(?<!`)\1(?!`)/g, '');
    expect(outsideCode).not.toMatch(/<img|\[a\]|&amp;|^\s*# heading|<\/details> end/m);
  });
});

test('a symptom has a cause only if it is about the failed member, and lost data never has one', () => {
  const causeName = (result: PropertyResult) => explainingViolation(result, [hung(), result])?.name;
  expect(causeName(violated('accuracy', 'n1 marked n2 dead.'))).toBe('responsiveness');
  expect(causeName(violated('accuracy', 'n1 marked n21 dead.'))).toBeUndefined();
  expect(causeName(violated('lost-writes', 'n2 lacks k1.'))).toBeUndefined();
  expect(causeName(violated('convergence', 'n2 lacks k1.', { details: { isData: true } }))).toBeUndefined();
  expect(causeName({ ...HOLDS, verdict: 'unknown' })).toBe('responsiveness');
  expect(causeName(HOLDS)).toBeUndefined();
});

describe('a suite', () => {
  const lossy = summaryOf(verdictOf([EXCUSED_LOSS]));
  const slow = summaryOf(verdictOf([], [missed('write_outage_ms', '< 1s')]));

  test('lists what fails it by harm, and then the lost writes that it accepts', () => {
    for (const text of textsOf(ofSuite({ slow, hang: summaryOf(verdictOf([hung()])), lossy })))
      expect(text).toMatch(/hang: .*respond.*slow: write outage.*Accepted.*lossy: .*writes were lost.*k1 is missing/);
  });

  test('has one item for a loss in five scenarios', () => {
    for (const text of textsOf(ofSuite({ a: lossy, b: lossy, c: lossy, d: lossy, e: lossy, slow })))
      expect(text).toMatch(/slow: write outage.*Accepted \S+ (\S+ )?a: .*lost.*; also in b, c, d, e/);
  });

  test('has the symptoms of a violation under it', () => {
    const run = verdictOf([violated('convergence', 'n1 lacks n2.'), hung()], [missed('unready_members')]);
    for (const text of textsOf(ofSuite({ crash: summaryOf(run) })))
      expect(text).toMatch(/n2 never responded.*the lock.*as a result, [^.]*why convergence.*as a result, members not/);
  });

  test("keeps a member's log and errors as text", () => {
    const hostile = '<img src=x> ``` [a](b) \u001b[2J\u0000\r\n# heading end';
    const { terminal, page, markdown } = ofSuite({ crash: summaryOf(verdictOf([hung(hostile, hostile)])) });
    for (const control of ['\u001b', '\u0000', '\r']) expect(terminal + markdown).not.toContain(control);
    for (const text of [terminal, fromMarkup(page), markdown]) expect(text).toContain('img src=x');
    expect(page).not.toContain('<img src=x');
    expect(markdown.replace(/\\.|(`+)(?!`).*?(?<!`)\1(?!`)/g, '')).not.toMatch(/<img|\[a\]|^\s*# heading/m);
  });

  test('explains the warning mark only if a scenario has it', () => {
    expect(fromMarkup(ofSuite({ lossy, slow }).page)).toContain(WARNING_LEGEND);
    expect(fromMarkup(ofSuite({ slow }).page)).not.toContain(WARNING_LEGEND);
  });
});

describe('an SLO that one of two runs must meet', () => {
  const slo = { metric: 'write_outage_ms', threshold: '< 21s in 1 of 2 runs' };
  const [short, censored]: [Bounds, Bounds] = [
    [15_000, 15_600],
    [23_200, null],
  ];
  const summary: Summary = {
    ...summaryOf(verdictOf([])),
    slos: [{ ...slo, measured: 15_600, bounds: short, status: 'met', runs: 2, missed: 1 }],
    totals: {
      ...TOTALS,
      metrics: { write_outage_ms: 15_600 },
      metricBounds: { write_outage_ms: short },
      ranges: { write_outage_ms: [short, short] },
      slos: {
        [sloKey(slo)]: [
          { status: 'met', measured: 15_600, bounds: short },
          { status: 'missed', measured: 23_200, bounds: censored },
        ],
      },
    },
  };

  test('has the same worst value in its table as in the note', () => {
    const surfaces = ofSeries(summary);
    for (const text of textsOf(surfaces)) expect(text).toMatch(/worst run: write outage > 23\.2 s/);
    expect(surfaces.terminal).toMatch(/write_outage_ms +> 23\.2 s +< 21 s +1 of 2 +1 of 2/);
    expect(junitCases(surfaces.junit).find(({ group }) => group === 'slo')?.message).toMatch(/> 23\.2 s.*1 of 2$/);
  });

  test('has a warning and no tick beside a value that misses the threshold', () => {
    const { terminal, page, markdown } = ofSeries(summary);
    expect(terminal).toMatch(/^ {2}! write outage/m);
    expect(fromMarkup(page)).toMatch(/! write outage write_outage_ms/);
    expect(markdown).toMatch(/^\| ⚠️ \| write outage/m);
  });
});
