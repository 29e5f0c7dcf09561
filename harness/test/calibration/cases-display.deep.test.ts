/**
 * What the terminal and the pages print for the calibration protocols. The values themselves are calibrated elsewhere.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { formatMetric, formatReading } from '../../../domain/facts/metrics/format-metric.ts';
import { type Metric, type Reading, readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { lastLine } from '../../cli/wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-display-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SIM = ['--cluster', 'sim', '--seed', 'x'];
const BROADCAST = ['--members', '5', '--protocol', fileURLToPath(new URL('exact-broadcast.mjs', import.meta.url))];
const set = (...settings: string[]): string[] => settings.map((setting) => `--set=exact-broadcast.${setting}`);
const run = (name: string, ...flags: string[]) => callCli('nemesis', ...SIM, ...flags, '--out', join(root, name));
const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8');

/** Returns the cells that follow a label in the first row that has it. */
function cellsOf(text: string, label: string): string[] {
  const row = text.split('\n').find((line) => line.includes(` ${label}  `)) ?? '';
  return (row.split(` ${label}  `)[1] ?? '').trim().split(/ {2,}/);
}

function expectWithinColumns(stdout: string): void {
  for (const line of stdout.split('\n').filter((each) => !each.includes(root)))
    expect(line.length, line).toBeLessThanOrEqual(100);
}

test('several runs show their tail, although all their medians are equal', async () => {
  const { stdout } = await run('tail', ...BROADCAST, ...set('lateEvery=4'), '--runs', '3');
  expect(cellsOf(stdout, 'broadcast_all_ms').slice(1)).toEqual(['201 ms', '10.2 s', '10.2 s', '10.2 s', '0', '201 ms']);
  expect(lastLine(stdout)).toBe('valid: 3 of 3 runs valid, 1 property not checked; exit code 0');
  expectWithinColumns(stdout);
  // The page and `report` have the same row, from the stored summary.
  expect(read('tail', 'report.html')).toMatch(/dissemination<\/th>(?:(?!<\/tr>).)*201 ms(?:(?!<\/tr>).)*10\.2 s/);
  expect(cellsOf((await callCli('check', '--write', join(root, 'tail'))).stdout, 'broadcast_all_ms')).toEqual(
    cellsOf(stdout, 'broadcast_all_ms'),
  );
});

test('the row of several runs has all their samples, and the range of their medians', async () => {
  const { stdout } = await run('pooled', '--protocol', 'anti-entropy', '--partition', '--loss', '0.1', '--runs', '3');
  const each = [1, 2, 3].map((number) => JSON.parse(read('pooled', `run-${number}`, 'verdict.json')) as RunVerdict);
  const writes = each.map(({ metrics }) => metrics.write_all_ms as Metric);
  const medians = writes.map(({ p50 }) => p50);
  const [count, , , p99, max, , range] = cellsOf(stdout, 'write_all_ms');
  expect(Number(count)).toBe(writes.reduce((sum, metric) => sum + metric.count, 0));
  expect(p99).toMatch(/^\d/);
  expect(max).toBe(formatMetric('write_all_ms', Math.max(...writes.map((metric) => metric.max))));
  expect(range).toBe(formatReading('write_all_ms', { low: Math.min(...medians), high: Math.max(...medians) }));
  const peaks = each.map(({ metrics }) => metrics.peak_bytes_per_second as number);
  expect(cellsOf(stdout, 'total')[1]).toBe(`${formatMetric('peak_bytes_per_second', Math.max(...peaks))}/s`);
});

test('a burst shows as the peak, and its receiver as the busiest member', async () => {
  const { stdout } = await run(
    'burst',
    ...BROADCAST,
    ...set('fillPerSecond=2', 'burst=50'),
    '--rate',
    '6/min',
    '--verbose',
  );
  const kilobytes = (label: string): number[] => cellsOf(stdout, label).map(Number.parseFloat);
  const [, sentPeak = 0, receivedMean = 0, receivedPeak = 0] = kilobytes('total');
  // 50 messages of 1 kB at once, on top of 2 a second from each member to the first.
  expect(sentPeak).toBeCloseTo(52, 0);
  expect(receivedPeak).toBeCloseTo(58, 0);
  expect(kilobytes('busiest member')[1]).toBeGreaterThan(3 * receivedMean);
});

test("the suite's bandwidth table has the verdict's values, with and without headers", async () => {
  const { stdout, stderr } = await run('suite', '--partition', '--loss', '0.1', '--json', '--verbose');
  const verdict = JSON.parse(stdout) as RunVerdict;
  const textOf = (name: string): string => formatReading(name, readMetric(verdict, name) as Reading);
  for (const [label, bytes, scope] of [
    ['total', 'bytes', ''],
    ['on the wire', 'wire_bytes', ''],
    ['swim', 'bytes', 'swim/'],
  ] as const) {
    const keys = [bytes, `received_${bytes}`].flatMap((each) => [
      `${each}_per_member_second`,
      `peak_${each}_per_second`,
    ]);
    const table = stderr.slice(stderr.indexOf('Bandwidth per member'));
    expect(cellsOf(table, label).slice(0, 4)).toEqual(keys.map((key) => textOf(scope + key)));
  }
  expectWithinColumns(stderr.slice(stderr.indexOf('\nFaults')));
  // The terminal and the report count the same properties.
  const held = verdict.properties.filter((property) => property.verdict === 'valid').length;
  for (const text of [lastLine(stderr), read('suite', 'report.html')])
    expect(text).toContain(`${held} properties hold`);
});

test('a censored value is a lower bound in every format, and an SLO that is not due is named', async () => {
  const slo = join(root, 'slo.yaml');
  writeFileSync(slo, 'broadcast_all_ms.max: "< 5s"\ndetection_ms.max: "< 5s"\n');
  const { code, stdout } = await run('lost', ...BROADCAST, ...set('loseEvery=1'), '--runs', '2', '--slo', slo);
  expect(code).toBe(3);
  const [count, ...cells] = cellsOf(stdout, 'broadcast_all_ms');
  expect(cells).toEqual([...Array(4).fill(expect.stringMatching(/^> /)), count, expect.stringMatching(/^> /)]);
  expect(cellsOf(stdout, 'broadcast_all_ms.max')).toEqual([
    expect.stringMatching(/^> /),
    '< 5 s',
    'all',
    '0 of 2',
    '✗✗',
  ]);
  expect(stdout).toMatch(/- .*detection_ms\.max +not due +< 5 s\n +no /);
  expect(lastLine(stdout)).toMatch(/^failed: 1 of 1 SLO missed \(broadcast_all_ms\.max.*1 not due/);
  expect(read('lost', 'run-1', 'junit.xml')).toContain('<failure type="slo" message="measured &gt; ');
  for (const page of [read('lost', 'report.html'), read('lost', 'run-1', 'report.html')]) {
    const rows = page.replaceAll('<wbr>', '').match(/<tr[ >](?:(?!<\/tr>).)*broadcast_all_ms.*?<\/tr>/g) ?? [];
    expect(rows.length).toBeGreaterThan(1);
    for (const row of rows) expect(row).not.toMatch(/>[\d.]+\sm?s</);
    expect(page).toContain('not due');
  }
});

test('list prints every metric, and the whole declaration of one', async () => {
  const { metrics } = JSON.parse((await callCli('list', 'metrics', '--json')).stdout);
  const overview = (await callCli('list', 'metrics')).stdout;
  for (const { name, title } of metrics) expect(overview).toContain(`\n${name}: ${title} (`);
  const { sample, clock, resolution } = metrics.find(({ name }: { name: string }) => name === 'detection_ms');
  const { stdout } = await callCli('list', 'detection_ms');
  for (const text of [sample, clock.from, clock.until, clock.never, resolution.text])
    expect(stdout.replace(/\s+/g, ' ')).toContain(text);
  expectWithinColumns(overview + stdout);
});
