import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import type { Chart } from '../../../reports/chart.ts';
import { xmlError } from '../../../reports/well-formed.testkit.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli, callCliWithCharts } from '../../cli/call-cli.testkit.ts';
import { headlineOf } from '../../cli/wording.testkit.ts';
import { compareRuns } from './comparison.ts';
import { type RunsPage, runsPage } from './page.ts';
import { pairedGate, sidesOf } from './paired-gate.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-runs-page-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const compared = (baseline: Summary, summary: Summary): RunsPage => ({
  ...{ baseline, summary, reports: [], events: undefined },
  decision: compareRuns(baseline, summary),
});

const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8');
const rowsOf = (dir: string): string[][] =>
  read(dir, 'events.csv')
    .trim()
    .split('\n')
    .map((line) => line.split(','));
const PLAN = ['--cluster', 'sim', '--protocol', 'swim', '--members', '4', '--time', '8s', '--kill', 'one'];

test('writes one report and one event table whose metrics match the runs', async () => {
  const { code, stdout } = await callCli('nemesis', ...PLAN, '--runs', '3', '--seed', '=1+1', '--out', join(root, 'a'));
  expect([code, stdout]).toEqual([0, expect.stringContaining(`report  ${join(root, 'a', 'report.html')}\n`)]);
  const [head, ...rows] = rowsOf('a');
  expect(head).toEqual(['run', 'seed', 'kind', 'channel', 'member', 'time_ms', 'duration_ms']);
  expect(rows.map(([run, seed, kind]) => [run, seed, kind])).toEqual([
    ['1', "'=1+1", 'death'],
    ['2', "'=1+1-2", 'death'],
    ['3', "'=1+1-3", 'death'],
  ]);
  const summary = JSON.parse(read('a', 'summary.json'));
  const slowest = summary.runs.map(
    ({ figures: metrics }: { figures: Record<string, number> }) => metrics['detection_ms.max'],
  );
  for (const [index, row] of rows.entries()) expect(Number(row[6])).toBeCloseTo(slowest[index], 2);

  // Regenerate the report from the stored files: first unchanged, then with charts.
  const original = read('a', 'report.html');
  expect((await callCli('check', '--write', join(root, 'a'))).code).toBe(0);
  expect(read('a', 'report.html')).toBe(original);
  expect((await callCliWithCharts('check', '--write', join(root, 'a'))).code).toBe(0);
  const page = read('a', 'report.html');
  expect(headlineOf(page)).toMatchInlineSnapshot(`
    [
      "VALID 3 of 3 runs valid, 1 property not checked",
    ]
  `);
  expect(page).toContain('href="run-2/report.html"');
  expect(page).not.toMatch(/<script|style="/);
  const files = [...page.matchAll(/href="data:image\/svg\+xml;base64,([^"]*)" download/g)];
  expect(files.length).toBeGreaterThan(2);
  for (const [, data = ''] of files) {
    const svg = Buffer.from(data, 'base64').toString();
    expect([xmlError(svg), svg]).toEqual([undefined, expect.stringMatching(/^<svg xmlns=/)]);
  }
});

test('writes a comparison report with both sides that can be regenerated', async () => {
  const [before, out] = [join(root, 'before'), join(root, 'compared')];
  await callCli('nemesis', ...PLAN, '--runs', '2', '--seed', 'b', '--out', before);
  const after = join(root, 'after');
  await callCli('nemesis', '--baseline', before, ...PLAN, '--seed', 'c', '--out', after);
  expect(headlineOf(read('after', 'report.html'))[0]).toMatchInlineSnapshot(
    `"UNKNOWN too few runs to detect a regression: repeat both sides with --runs 10"`,
  );
  const { stdout } = await callCliWithCharts('compare', before, after, '--out', out);
  expect(stdout).toContain(`report: ${join(out, 'report.html')}\n`);
  const page = read('compared', 'report.html');
  expect(headlineOf(page)[0]).toBe(headlineOf(read('after', 'report.html'))[0]);
  expect(page).toMatch(/<h1.*>before<.*>after</s);
  await callCliWithCharts('check', '--write', out);
  expect(read('compared', 'report.html')).toBe(page);
  expect(await callCli('compare', before, after, '--out', out)).toMatchObject({ code: 64, stdout: '' });
});

test('builds the report for runs stored by an older version, with events from their histories', async () => {
  const released = fileURLToPath(new URL('../../test/compat/f8a873a/several', import.meta.url));
  cpSync(released, join(root, 'old'), { recursive: true });
  writeFileSync(join(root, 'old', 'run-1', 'slo.yaml'), 'detection_ms.max: "< 1ms"\n');
  const { code, stderr } = await callCli('check', '--write', join(root, 'old'));
  expect([code, stderr]).toEqual([EXIT.slo, expect.stringContaining('has no histories')]);
  // The report, the summary and the exit code agree.
  expect(headlineOf(read('old', 'report.html'))[0]).toMatchInlineSnapshot(`"FAILED an SLO was missed"`);
  expect(JSON.parse(read('old', 'summary.json')).runs[0].exitCode).toBe(EXIT.slo);
  expect(read('old', 'report.html').match(/(?<=<h3>).*?(?=<\/h3>)/g)).toMatchInlineSnapshot(`
    [
      "Failure detection p50",
      "Failure detection max",
      "Rejoin max",
      "Refutation p50",
      "Bootstrap",
      "Bandwidth",
      "Message rate",
      "Equal in all runs",
    ]
  `);
  expect(rowsOf('old').filter(([, , kind]) => kind === 'death').length).toBeGreaterThan(0);
});

test('fails on a regression whatever improved, opens with its two distributions, and shows no negative time', () => {
  const side = (ms: number, bytes: number, firstRun: object = {}) => ({
    ...({
      format: 'hearsay-summary',
      version: 1,
      hearsay: '1',
      ran: 'x',
      conditions: {},
      subject: {},
      definitions: DEFINITIONS,
    } as const),
    runs: Array.from({ length: 8 }, (_, run) => ({
      seed: `${run}`,
      verdict: 'valid',
      checked: [],
      figures: { write_outage_ms: ms + run, bytes_per_member_second: bytes + run },
      ...(run === 0 && firstRun),
    })),
  });
  const charts: Chart[] = [];
  const page = (ms: number, bytes: number, firstRun?: object) =>
    runsPage(compared(side(8000, 5000), side(ms, bytes, firstRun)), (chart) => {
      charts.push(chart);
      return { wide: '', narrow: '' };
    });
  const statusOf = (text: string) => /class="word">([^<]*)/.exec(text)?.[1];
  expect([page(400, 5000), page(8000, 9000), page(400, 9000), page(8000, 5000)].map(statusOf)).toMatchInlineSnapshot(`
    [
      "VALID",
      "FAILED",
      "FAILED",
      "VALID",
    ]
  `);
  expect(page(400, 9000)).toMatch(/class="headline invalid".*Regressions.*id="regression-0".*Improvements/s);
  const axes = JSON.stringify(charts).match(/(?<="domain":\[)[^,]+/g) ?? [];
  expect(Math.min(...axes.map(Number))).toBe(0);
  // Improved metrics of failed runs are not shown as a success.
  const failed = [page(400, 5000, { verdict: 'invalid' }), page(8000, 5000, { exitCode: EXIT.slo })];
  expect(failed.map(headlineOf)).toMatchInlineSnapshot(`
    [
      [
        "INVALID 1 of 8 runs invalid (a property)",
      ],
      [
        "FAILED an SLO was missed",
      ],
    ]
  `);
  for (const text of failed) expect(text).toContain('class="headline invalid"');
});

test('notes below the result that runs lost writes, or had no guarantees to check', () => {
  const page = (overrides: object): string => {
    const runs = [0, 1, 2].map((run) => ({
      seed: `${run}`,
      verdict: 'valid',
      checked: [],
      exitCode: 0,
      figures: {},
      ...overrides,
    }));
    const summary = {
      ...({ format: 'hearsay-summary', version: 1, hearsay: '1', ran: 'x', conditions: {}, subject: {} } as const),
      definitions: DEFINITIONS,
      runs,
    };
    return runsPage({ summary, baseline: undefined, reports: [], events: undefined }, () => ({ wide: '', narrow: '' }));
  };
  const notesOf = (text: string) => /<ul class="notes".*?<\/ul>/s.exec(text)?.[0];
  const lost = page({ harm: ['acknowledged writes were lost'] });
  const unguaranteed = page({ isUnpromised: true });
  for (const text of [page({}), lost, unguaranteed]) expect(text).toContain('class="headline valid"');
  expect(notesOf(page({}))).not.toMatch(/lost|guarantee/);
  expect(notesOf(lost)).toContain('Acknowledged writes were lost in 3 of 3 runs.');
  expect(lost).toMatch(/<span class="badge valid">valid<\/span>[^<]*writes were lost/);
  expect(notesOf(unguaranteed)).toContain(
    'Only the default properties were checked in 3 of 3 runs, because the subject declares no claims.',
  );
});

test('charts the pairs of an overloaded host, and an anomaly', () => {
  const run = (ms: number, harm: string[]) => ({ figures: { forming_ms: ms }, harm, isOverloaded: true as const });
  const { pairs } = pairedGate((i) => [run(1000 + i, []), run(2000 + i, ['writes were lost'])]);
  const [before, after] = sidesOf(pairs, 10);
  const head = { format: 'hearsay-summary', version: 1, hearsay: '1', ran: 'x' } as const;
  const input = compared({ ...head, ...before }, { ...head, ...after });
  const page = runsPage(input, () => ({ wide: '<svg></svg>', narrow: '<svg></svg>' }));
  expect(page.match(/id="regression-\d"/g)).toHaveLength(2);
  expect(page).not.toContain('NaN');
});
