import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SUITE } from '../../../impl/suite.ts';
import { escapeText } from '../../../reports/html.ts';
import { xmlError } from '../../../reports/well-formed.testkit.ts';
import type { CapacityEstimate } from '../../capacity/estimates.ts';
import type { Load } from '../../capacity/load.ts';
import { loadMs } from '../../capacity/request.ts';
import type { Capacity } from '../../capacity/rows.ts';
import { callCli } from '../call-cli.testkit.ts';
import { headlineOf, lastLine, maskMeasurements } from '../wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-capacity-'));
const pathTo = (name: string): string => join(root, name);
afterAll(() => rmSync(root, { recursive: true, force: true }));

const capacity = (out: string, ...flags: string[]) =>
  callCli('capacity', '--time', '2s', '--profile', 'quick', ...flags, '--out', pathTo(out));
const small = ['--members', '5,3', '--runs', '1', '--seed', '<b>&"s'];

describe('capacity', () => {
  let suite: Awaited<ReturnType<typeof callCli>>;
  beforeAll(async () => {
    suite = await capacity('suite', ...small, '--json');
  });

  test('--json lists every metric at every size, smallest first, from checked runs', async () => {
    expect(suite.code, suite.stderr).toBe(0);
    const { sizes, rows, seeds }: Capacity & { seeds: string[] } = JSON.parse(suite.stdout);
    expect(seeds).toEqual(['<b>&"s-1']);
    expect(sizes.map(({ members, runs, valid }) => [members, runs, valid])).toEqual([
      [3, 1, 1],
      [5, 1, 1],
    ]);
    const names = new Set(rows.map((row) => `${row.scope}/${row.figure}`));
    for (const latency of ['delivery_ms', 'write_all_ms', 'convergence_ms', 'operation_ms']) {
      for (const quantile of ['p50', 'p99']) expect(names).toContain(`/${latency}.${quantile}`);
    }
    for (const channel of ['', 'swim', 'rumor', 'anti-entropy', 'bracha']) {
      expect(names).toContain(`${channel}/bytes_per_member_second`);
      expect(names).toContain(`${channel}/messages_per_member_second`);
    }
    for (const row of rows) {
      expect(row.min <= row.median && row.median <= row.max, JSON.stringify(row)).toBe(true);
      expect([row.runs, row.basis]).toEqual([row.figure.startsWith('detection_ms') ? 3 : 1, 'simulated']);
    }
    const bytes = (scope: string) =>
      rows.find((row) => row.scope === scope && row.members === 5 && row.figure === 'bytes_per_member_second')?.median;
    const parts = SUITE.map((channel) => bytes(channel) ?? Number.NaN);
    expect(parts.reduce((sum, each) => sum + each, 0)).toBeCloseTo(bytes('') ?? 0, 6);
  });

  test('takes the peak from the steady state, a crash and a restart, and keeps bootstrap apart', () => {
    const { rows }: Capacity = JSON.parse(suite.stdout);
    const peak = (scope: string, figure = 'peak_wire_bytes_per_second') =>
      rows.find((row) => row.scope === scope && row.members === 5 && row.figure === figure)?.median ?? Number.NaN;
    expect(peak('')).toBe(Math.max(peak('during:steady'), peak('during:kill'), peak('after:kill')));
    expect(peak('during:bootstrap')).toBeGreaterThan(0);
    expect(peak('')).toBeGreaterThan(peak('', 'peak_bytes_per_second'));
  });

  test('attaches theoretical predictions to the matching metrics', () => {
    const { rows }: Capacity = JSON.parse(suite.stdout);
    const expected = rows.filter((row) => row.expected !== null).map((row) => `${row.scope}/${row.figure}`);
    expect([...new Set(expected)]).toEqual([
      '/detection_ms.max',
      'rumor/delivery_ms.p50',
      'rumor/delivery_ms.p99',
      'rumor/broadcast_all_ms.p50',
      'register/write_all_ms.p50',
      'register/write_all_ms.p99',
      'swim/messages_per_member_second',
    ]);
    // One ping and one ack per 200 ms period.
    expect(rows.find((row) => row.scope === 'swim' && row.expected !== null)?.expected).toBeCloseTo(10, 9);
  });

  test('writes a well-formed page with escaped names and no scripts, and a CSV with every row', () => {
    expect(readdirSync(pathTo('suite')).sort()).toEqual(['capacity.csv', 'capacity.html', 'summary.md']);
    const page = readFileSync(pathTo('suite/capacity.html'), 'utf8');
    expect(xmlError(page.slice(page.indexOf('<body>'), page.indexOf('</html>')))).toBeUndefined();
    expect(page).toContain("default-src 'none'; style-src 'sha256-");
    expect(page).toContain('&lt;b&gt;&amp;&quot;s-1');
    expect(page).toContain('<path');
    expect(page).toContain('<span class="word">SIMULATED</span>');
    expect(headlineOf(page)).toMatchInlineSnapshot(`
      [
        "SIMULATED Capacity at 5 members",
      ]
    `);
    const repeat =
      "npm run capacity -- --members 3,5 --runs 1 --time 2s --protocol swim,rumor,anti-entropy,aggregation,bracha --profile quick --seed '<b>&\"s'";
    expect(page).toContain(escapeText(repeat));
    expect(page).not.toMatch(/<script|<b>&| style="|https?:\/\/|NaN|undefined|Infinity/);
    const { rows }: Capacity = JSON.parse(suite.stdout);
    const lines = readFileSync(pathTo('suite/capacity.csv'), 'utf8').trimEnd().split('\n');
    // Plus the header, the catch-up, and the cluster-wide payload and wire traffic of each size.
    expect(lines).toHaveLength(rows.length + 1 + 2 + 4);
    expect(lines[1]).toMatch(/^3,all,detection_ms\.p50,ms,3,/);
  });

  test('is deterministic for a seed, and prints a table for a single protocol', async () => {
    expect((await capacity('again', ...small, '--json')).stdout).toBe(suite.stdout);
    for (const file of ['capacity.csv', 'capacity.html'])
      expect(readFileSync(pathTo(`again/${file}`), 'utf8')).toBe(readFileSync(pathTo(`suite/${file}`), 'utf8'));
    const markdown = await capacity('markdown', ...small, '--markdown');
    expect(markdown.stdout).toBe(readFileSync(pathTo('suite/summary.md'), 'utf8'));
    expect(markdown.stdout).toMatch(/^## ✅ .*\| Mean per member \| wire sent \| wire received \|/s);
    const tables = markdown.stderr.split('\n').filter((line) => !line.startsWith('report'));
    expect(tables.filter(({ length }) => length > 100)).toEqual([]);
    const push = await capacity('push', ...small, '--protocol', 'push');
    expect(maskMeasurements(push.stdout).replace(pathTo('push'), 'OUT').replace(/ +/g, ' ')).toMatchInlineSnapshot(`
      "push · sim · quick timeouts · # of load · no packet loss · seed <b>&"s-1 · 2 of 2 runs valid
      Size bandwidth, kB/s propagation p99, ms peak, kB/s
       3 members 0.937 207 13.9
       5 members 1.46 526 33.2

      The state is only the keys that clients write, at most 100; set its size with --preload.
      With 5 members, a new one caught up with 100 keys (50 kB) within #, and received 472 kB.
      A p99 of only 4 samples is their maximum, and may be too low; raise --time.
      Model not validated: bandwidth, propagation and peak.
      Costs are per member, in the steady state; ranges are in brackets.
      A simulation measures no CPU or memory; a real cluster does (--system).
      report <tmp>/push/capacity.html, capacity.csv
      valid: 5 members, bandwidth #, propagation p99 #; model not validated; exit code 0"
    `);
  });
});

test('--slo answers with the largest cluster, and fails if the requested size is larger', async () => {
  writeFileSync(pathTo('slo.yaml'), 'peak_wire_bytes_per_second: "< 60 kB/s"\ndetection_ms.p99: "< 1min"\n');
  const flags = ['--protocol', 'consul', '--fit', '4,6,8,12', '--runs', '2', '--time', '10s', '--seed', 's'];
  const more = ['--profile', 'quick', '--slo', pathTo('slo.yaml'), '--members', '5000', '--json'];
  const { code, stdout, stderr } = await callCli('capacity', ...flags, ...more, '--out', pathTo('slo'));
  const { slo, declined } = JSON.parse(stdout);
  expect([code, slo.status, slo.basis], stderr).toEqual([3, 'missed', 'extrapolated']);
  const peak = declined.find(
    ({ members, figure }: CapacityEstimate) => members === slo.largest && figure === 'peak_wire_bytes_per_second',
  );
  expect(peak.between[1]).toBeLessThan(60_000);
  expect(peak.between[1]).toBeGreaterThan(55_000);
  expect(lastLine(stderr)).toContain(`failed: up to ${slo.largest} members meet 2 SLOs (extrapolated), not 5,000`);
  expect(stderr.split('\n').filter((line) => line.length > 100 && !line.startsWith('report'))).toEqual([]);
});

test('finds the cheapest settings that meet a threshold, or reports the closest', async () => {
  const flags = [
    '--protocol',
    'swim',
    '--members',
    '5',
    '--profile',
    'quick',
    '--time',
    '10s',
    '--runs',
    '1',
    '--seed',
    'g',
  ];
  const easy = await callCli('capacity', ...flags, '--max-detection', '5s', '--out', pathTo('goal'));
  const outputLines = easy.stdout.split('\n');
  // The search slows probing down from the default until detection is too late, then bisects the last step.
  expect(easy.code).toBe(0);
  expect(maskMeasurements(outputLines[0])).toMatchInlineSnapshot(
    `"default settings: failure detection #; bandwidth # per member"`,
  );
  expect(outputLines.slice(1, 4).join('\n')).toMatch(
    /probeIntervalMs=400 .*\n.*probeIntervalMs=800 .*\n.*probeIntervalMs=566 /,
  );
  expect(easy.stdout).toMatch(/\n\D+5\D+--set swim\.probeIntervalMs=[4-7]\d\d /);
  expect(readFileSync(pathTo('goal/capacity.html'), 'utf8')).toContain('FOUND');
  const both = await callCli(
    'capacity',
    ...flags,
    '--max-detection',
    '< 3s',
    '--max-bandwidth',
    '1 B/s',
    '--out',
    pathTo('none'),
  );
  expect(both.code).toBe(3);
  expect(maskMeasurements(lastLine(both.stdout))).toMatchInlineSnapshot(
    `"no settings found for 5 members; closest: --set swim.probeIntervalMs=400 --set swim.probeTimeoutMs=160: failure detection #; bandwidth # per member"`,
  );
  const timer = ['--set', 'swim.probeIntervalMs=300'];
  const own = await callCli('capacity', ...flags, ...timer, '--max-detection', '5s', '--out', pathTo('own'));
  expect(own.stdout).toMatch(/^--set swim\.probeIntervalMs=300 .*\n.*probeIntervalMs=600 /);
  const invalidBudget = await callCli('capacity', ...flags, '--max-bandwidth', 'little');
  expect([invalidBudget.code, invalidBudget.stderr.split('\n').length]).toEqual([64, 2]);
  expect((await callCli('capacity', '--protocol', 'rumor', '--max-detection', '5s')).stderr).toContain(
    '--protocol consul',
  );
});

test('answers for every rate and message size in at most 25 lines, and charts them', async () => {
  const flags = '--protocol rumor --members 4,6 --rate 10..40/s --message-size 100B,400B --runs 1 --seed 1 --json';
  const { code, stdout, stderr } = await capacity('loads', ...flags.split(' '));
  expect(code, stderr).toBe(0);
  const answers: (CapacityEstimate & Load)[] = JSON.parse(stdout).answers;
  const sent = answers.filter(({ figure, members }) => figure === 'bytes_per_member_second' && members === 6);
  const at = (rate: number, bytes: number) =>
    sent.find((each) => each.ratePerSecond === rate && each.messageBytes === bytes)?.value ?? Number.NaN;
  expect(sent).toHaveLength(10);
  expect(at(40, 100)).toBeGreaterThan(2 * at(10, 100));
  expect(at(10, 400)).toBeGreaterThan(2 * at(10, 100));
  const lines = stderr.trimEnd().split('\n');
  const progress = lines.filter((line) => line.startsWith('run '));
  expect(progress).toHaveLength(20);
  expect([progress[0], progress[19]]).toMatchInlineSnapshot(`
    [
      "run 1 of about 20: 4 members, 10/s, 100 B",
      "run 20 of about 20: 6 members, 40/s, 400 B",
    ]
  `);
  expect(lines.length - progress.length).toBeLessThanOrEqual(25);
  const page = readFileSync(pathTo('loads/capacity.html'), 'utf8');
  for (const axis of ['rate', 'members', 'message size']) expect(page).toContain(`Bandwidth by ${axis}`);
});

test('--find rate stops at an SLO, and fails a rate above it', async () => {
  writeFileSync(pathTo('rate.yaml'), 'load/bytes_per_member_second: "< 2 kB/s"\n');
  const flags = ['--protocol', 'rumor', '--members', '5', '--runs', '1', '--seed', '1', '--find', 'rate', '--json'];
  const found = await capacity('rate', ...flags, '--slo', pathTo('rate.yaml'));
  const { highestRatePerSecond, rateSearch, answers } = JSON.parse(found.stdout);
  expect([found.code, rateSearch.limit.by, rateSearch.isLowerBound], found.stderr).toEqual([0, 'slo', false]);
  const { value } = answers.find(({ figure }: CapacityEstimate) => figure === 'bytes_per_member_second');
  expect(value / 2000).toBeGreaterThan(0.7);
  const above = await capacity(
    'above',
    ...flags,
    '--slo',
    pathTo('rate.yaml'),
    '--rate',
    `${2 * highestRatePerSecond}/s`,
  );
  expect(above.code, above.stderr).toBe(3);
});

describe('a usage error', () => {
  const cases: readonly (readonly [readonly string[], string])[] = [
    [['--members', '3,,5'], '--members'],
    [['--members', '1'], '--members'],
    [['--members', '10001'], '--members'],
    [['--members', '2000', '--exact'], 'use --protocol swim'],
    [['--set', 'swim.speed=1'], 'speed'],
    [['--members', '3,5,3'], 'twice'],
    [['--members', 'many'], 'many'],
    [['--runs', '0'], '--runs'],
    [['--runs', '101'], '--runs'],
    [['--runs', '1', '--runs', '2'], 'twice'],
    [['--time', 'long'], '--time'],
    [['--time', '1ms'], '--time'],
    [['--protocol', 'pushy'], 'pushy'],
    [['--protocol', 'swim,consul'], 'membership'],
    [['--profile', 'slow'], '--profile'],
    [['--workload', 'bank'], 'bank'],
    [['--rate', 'often'], '--rate'],
    [['--rate', '1,000/s'], 'comma'],
    [['--rate', '1..2,3/s'], 'one range'],
    [['--rate', '1/s,2/s', '--max-detection', '5s'], 'one rate'],
    [['--message-size', '100B,huge'], '--message-size'],
    [['--find', 'size'], '--find'],
    [['--cluster', 'docker'], '--system'],
    [['--system', 'serf', '--cluster', 'kubernetes'], '--image'],
    [['--max-detection', '10'], "write --max-detection '10s'"],
    [['--max-detection', '> 10s'], 'upper threshold'],
    [['--max-bandwidth', '100'], "write --max-bandwidth '100B/s'"],
    [['--max-bandwidth', '-5B/s'], 'upper threshold'],
    [['--nodes', '50'], '--members'],
    [['--seed', 'x'.repeat(64)], '--seed'],
    [['--json=1'], '--json'],
    [['--json', '--markdown'], 'summary.md'],
    [['--max-detection', '5s', '--markdown'], '--markdown'],
    [['--fit', '5,10'], 'at least 3'],
    [['--time-limit', '5m'], 'needs --system'],
    [['--system', 'redis', '--find', 'rate', '--time-limit', '5m'], 'cannot be combined'],
    [['--slo', pathTo('none.yaml')], 'SLO file'],
    [['--slo', 'slo.yaml', '--max-detection', '5s'], '--max-detection'],
    [['--config', 'redis.conf'], '--system'],
    [['--system', 'redis', '--protocol', 'swim'], '--protocol'],
    [['--system', 'redis', '--fit', '2,3,4,5'], 'at least 3 members'],
    [['--system', 'redis', '--members', '500', '--exact'], 'too many members'],
    [['--out', pathTo('full'), '--system', 'redis'], 'not empty'],
    [['--out', ' '], '--out'],
    [['--out', pathTo('full')], 'not empty'],
    [['--out', pathTo('file')], 'file'],
    [['--out', pathTo('file/below')], 'file'],
  ];
  beforeAll(() => {
    mkdirSync(pathTo('full'));
    writeFileSync(pathTo('full/other'), '');
    writeFileSync(pathTo('file'), '');
  });

  test.each(cases)('%j prints one line, exits with 64 and writes nothing', async (flags, message) => {
    const before = readdirSync(root, { recursive: true }).sort();
    const out = flags[0] === '--out' ? [] : ['--out', pathTo('never')];
    const { code, stdout, stderr } = await callCli('capacity', ...flags, ...out);
    expect([code, stdout]).toEqual([64, '']);
    const lines = stderr.split('\n').filter((line) => line.startsWith('hearsay: '));
    expect(lines, stderr).toHaveLength(1);
    expect(lines[0]).toContain(message);
    expect(existsSync(pathTo('never'))).toBe(false);
    expect(readdirSync(root, { recursive: true }).sort()).toEqual(before);
  });
});

test('the default profile runs longer for large clusters, which exchange full state less often', () => {
  const defaultLoadMs = (profile: 'quick' | 'default', nodes: number) => loadMs({ timeMs: undefined, profile }, nodes);
  expect([defaultLoadMs('quick', 500), defaultLoadMs('default', 30), defaultLoadMs('default', 500)]).toEqual([
    30_000, 60_000, 300_000,
  ]);
});
