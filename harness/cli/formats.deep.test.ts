/** Every format of a run lays out one summary, so all of them have the same counts and values. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { escapeText } from '../../reports/html.ts';
import type { RunSummary } from '../../reports/summary/model.ts';
import { markdownText } from '../../util/markdown.ts';
import { type CliResult, callCli } from './call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-formats-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;

const FLAGS = ['--cluster', 'sim', '--protocol', 'swim,rumor', '--members', '5', '--time', '8s', '--partition'];
const nemesis = (out: string, ...flags: string[]) =>
  callCli('nemesis', ...FLAGS, '--slo', join(root, 'slo.yaml'), '--out', join(root, out), '--markdown', ...flags);

let run: CliResult;
beforeAll(async () => {
  const slos = ['merge_ms.max: "< 1ms"', 'redundancy: "< 99"', 'forming_ms: "< 1m"', 'detection_ms.max: "< 5s"'];
  writeFileSync(join(root, 'slo.yaml'), slos.join('\n'));
  run = await nemesis('one', '--seed', '<b>|*`s');
});

test('terminal, HTML, Markdown, JSON, JUnit and OpenMetrics agree on the counts', async () => {
  const [terminal, markdown, page] = [run.stderr, read('one/summary.md'), read('one/report.html')];
  const [junit, metrics] = [read('one/junit.xml'), read('one/metrics.prom')];
  const { verdict, summary }: { verdict: RunVerdict; summary: RunSummary } = JSON.parse(read('one/report.json'));
  const valid = verdict.properties.filter((property) => property.verdict === 'valid').length;
  const gauge = (name: string, status: string) =>
    Number(new RegExp(`^hearsay_${name}\\{.*status="${status}"\\} (\\d+)$`, 'm').exec(metrics)?.[1]);
  const pageText = page.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ');
  const [, heldInTerminal = ''] = /^Properties[^\n]*\n(.*?)\n\n/ms.exec(terminal) ?? [];

  expect(valid).toBeGreaterThan(3);
  expect([
    [...heldInTerminal.matchAll(/✓ \S+ +(.*)/g)].flatMap(([, names = '']) => names.split(', ')).length,
    count(/id="properties".*?<\/table>/s.exec(page)?.[0] ?? '', /class="badge valid"/g),
    Number(/(\d+) of \d+ properties hold/.exec(markdown)?.[1]),
    summary.counts.valid,
    count(junit, /"hearsay\.property"[^>]*><system-out>/g),
    gauge('properties', 'valid'),
  ]).toEqual(Array(6).fill(valid));

  const slos = (status: string) => summary.slos.filter((slo) => slo.status === status).length;
  expect([
    [count(terminal, /^ {2}✓ .* < /gm), count(terminal, /^ {2}✗ .* < /gm)],
    [count(markdown, /^\| ✅/gm), count(markdown, /^\| ❌/gm)],
    [slos('met'), slos('missed')],
    [count(junit, /"hearsay\.slo"[^>]*><system-out>/g), count(junit, /<failure type="slo"/g)],
    [gauge('slos', 'met'), gauge('slos', 'missed')],
  ]).toEqual(Array(5).fill([2, 1]));
  for (const text of [terminal, markdown, pageText]) expect(text).toContain('1 of 3 SLOs missed');

  const verbose = (await callCli('check', join(root, 'one'), '--verbose')).stdout;
  const rows = summary.latency.filter(({ isPrimary }) => isPrimary);
  expect(rows.length).toBeGreaterThan(2);
  for (const { key, count: n, max } of rows) {
    const lineOf = (text: string) => text.split('\n').find((line) => new RegExp(`[ \`]${key}[ \`]`).test(line));
    expect(lineOf(verbose)?.split(/ {2,}/)).toEqual(expect.arrayContaining([String(n), max.text]));
    expect(lineOf(markdown)?.split(' | ')).toEqual(expect.arrayContaining([String(n), markdownText(max.text)]));
    expect(pageText).toContain(escapeText(max.text));
  }
});

test('OpenMetrics has +Inf and a lower bound for a value that never completed', () => {
  const metrics = read('one/metrics.prom');
  expect(metrics).toMatch(/^hearsay_broadcast_all_seconds\{.*scope="rumor",statistic="max"\} \+Inf$/m);
  expect(metrics).toMatch(/^hearsay_broadcast_all_lower_bound_seconds\{.*scope="rumor",statistic="max"\} [\d.]+$/m);
  expect(metrics).toMatch(/\n# EOF\n$/);
});

test('--markdown prints only Markdown on stdout, with the seed escaped, and check prints the stored summary', async () => {
  expect(run.code).toBe(3);
  expect(run.stdout).toMatch(/^## ❌ .*seed \\<b\\>\\\|\\\*\\`s, exit code 3\n/);
  expect((await callCli('check', join(root, 'one'), '--markdown')).stdout).toBe(read('one/summary.md'));
  expect((await callCli('check', join(root, 'one'), '--markdown', '--json')).code).toBe(64);
});

test('several runs store the Markdown that they print, with the comparison', async () => {
  await nemesis('before', '--runs', '2', '--seed', 'a');
  const { stdout } = await nemesis('after', '--baseline', join(root, 'before'), '--seed', 'b');
  expect(stdout).toBe(read('after/summary.md'));
  expect(stdout).toMatch(/2 of 2 runs valid.*\*\*0 of 2\*\*.*All compared metrics.*--plan /s);
});
