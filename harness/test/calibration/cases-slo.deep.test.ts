/** What the gate answers for protocols whose behaviour is known: exit codes, and the status of each SLO. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';

const scratch = mkdtempSync(join(tmpdir(), 'hearsay-slo-cases-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));
const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

let paths = 0;
const newPath = (): string => join(scratch, String(++paths));

function sloFile(...lines: string[]): string {
  const path = newPath();
  writeFileSync(path, lines.join('\n'));
  return path;
}

async function nemesis(flags: readonly string[]) {
  const out = newPath();
  return { out, ...(await callCli('nemesis', '--cluster', 'sim', '--seed', 'x', '--json', '--out', out, ...flags)) };
}

const reference =
  (name: string) =>
  (settings: Record<string, number>, ...flags: string[]): string[] => [
    '--members',
    '5',
    '--protocol',
    pathOf(`${name}.mjs`),
    ...flags,
    ...Object.entries(settings).map(([key, value]) => `--set=${name}.${key}=${value}`),
  ];
const detector = reference('exact-detector');
const broadcast = reference('exact-broadcast');
const store = reference('exact-store');

/** Always met, so that a skipped SLO beside it would pass. */
const BANDWIDTH = { 'bytes_per_member_second: "< 20 kB/s"': 'met' };
const LOST = { 'delivery_ms.p99: "< 20s"': 'missed', 'broadcast_all_ms.max: "< 20s"': 'missed' };
const OUTAGE = { 'write_outage_ms: "< 2s"': 'missed' };

it.each<[title: string, flags: string[], statuses: Record<string, string>, code: number]>([
  [
    'slow convergence after a partition',
    store({ repairAtMs: 19_000 }, '--partition'),
    { 'convergence_ms.max: "< 1s"': 'missed' },
    EXIT.slo,
  ],
  [
    'quick convergence after a partition',
    store({ repairAtMs: 14_100 }, '--partition'),
    { 'convergence_ms.max: "< 1s"': 'met' },
    EXIT.ok,
  ],
  [
    'partition recovery without deaths',
    ['--protocol', 'akka', '--partition'],
    { 'merge_ms.max: "< 1ms"': 'missed' },
    EXIT.slo,
  ],
  ['half of the broadcasts are lost', broadcast({ loseEvery: 2 }), LOST, EXIT.slo],
  ['all broadcasts are lost', broadcast({ loseEvery: 1 }), LOST, EXIT.slo],
  ['rumor loses broadcasts in a partition', ['--protocol', 'rumor', '--partition'], LOST, EXIT.slo],
  [
    'most members never detect a crash',
    detector({ blind: 3 }, '--kill', 'n2'),
    {
      'detection_ms.p50: "< 4s"': 'missed',
      'detection_ms.p95: "< 4s"': 'missed',
      'detection_ms.mean: "< 4s"': 'missed',
      'detection_ms.max: "< 15s"': 'unknown',
    },
    EXIT.slo,
  ],
  [
    'the run is too short to tell',
    detector({ blind: 3 }, '--kill', 'n2'),
    { 'detection_ms.max: "< 15s"': 'unknown', ...BANDWIDTH },
    EXIT.unknown,
  ],
  [
    'no member detects a crash',
    detector({ blind: 5 }, '--kill', 'n2'),
    { 'first_detection_ms.max: "< 4s"': 'missed', ...BANDWIDTH },
    EXIT.slo,
  ],
  [
    'a false positive is never refuted',
    detector({ mistakeAtMs: 5000 }),
    { 'refutation_ms.max: "< 1s"': 'missed', ...BANDWIDTH },
    EXIT.invalid,
  ],
  [
    'operations time out',
    store({ downAtMs: 2000, downForMs: 15_000, waits: 1 }),
    { 'operation_ms.max: "< 5s"': 'missed' },
    EXIT.slo,
  ],
  ['one shard of three is out', store({ downForMs: 4000, shards: 3 }), OUTAGE, EXIT.slo],
  ['writes wait instead of failing', store({ downForMs: 4000, waits: 1 }), OUTAGE, EXIT.slo],
  [
    'a partitioned member is no false positive',
    detector({}, '--partition'),
    { 'false_deaths_per_member_hour: "< 1/h"': 'met' },
    EXIT.ok,
  ],
])('%s', async (_title, flags, statuses, expected) => {
  const { code, stdout } = await nemesis([...flags, '--slo', sloFile(...Object.keys(statuses))]);
  const { slos }: RunVerdict = JSON.parse(stdout);
  const found = slos.map(({ metric, threshold, status }) => [`${metric}: "${threshold}"`, status]);
  expect([Object.fromEntries(found), code]).toEqual([statuses, expected]);
});

it('membership converges too, and an SLO that was not due is named with its reason', async () => {
  const flags = ['--protocol', 'swim', '--partition', '--runs', '3', '--slo'];
  const missed = await nemesis([...flags, sloFile('convergence_ms.max: "< 1ms"', ...Object.keys(BANDWIDTH))]);
  expect([missed.code, missed.stderr]).toEqual([EXIT.slo, expect.stringMatching(/^failed: .*convergence_ms\.max/m)]);
  const notDue = 'delivery_ms.max: "< 1s"';
  const named = expect.stringMatching(/delivery_ms\.max.*no such operation is planned/s);
  const beside = await callCli('check', missed.out, '--slo', sloFile(notDue, ...Object.keys(BANDWIDTH)));
  expect([beside.code, beside.stdout]).toEqual([EXIT.ok, named]);
  const alone = await callCli('check', missed.out, '--slo', sloFile(notDue));
  expect([alone.code, alone.stdout]).toEqual([EXIT.unknown, named]);
});

it('a threshold is unknown only if the time that stalls took can explain its miss', async () => {
  const { out, stdout } = await nemesis(['--protocol', 'swim', '--kill', 'one']);
  const { metrics }: RunVerdict = JSON.parse(stdout);
  const slowestMs = readMetric({ metrics }, 'detection_ms.max')?.value ?? Number.NaN;
  const check = (fraction: number) =>
    callCli('check', out, '--slo', sloFile(`detection_ms.max: "< ${Math.round(fraction * slowestMs)}"`));
  expect((await check(0.85)).code).toBe(EXIT.slo);
  const path = join(out, 'history.jsonl');
  const lines = readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((text) => JSON.parse(text));
  for (const line of lines) if (line.type === 'traffic') line.lateMs = (0.3 * (line.time - line.since)) / 1e6;
  writeFileSync(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  // Each second loses 300 ms, and so may a part of a second at either end of a detection.
  expect(await check(0.85)).toMatchObject({ code: EXIT.unknown, stdout: expect.stringContaining('stalled') });
  expect([(await check(1.01)).code, (await check(0.25)).code]).toEqual([EXIT.ok, EXIT.slo]);
});

describe('check of several runs', () => {
  it('gives the result of --runs, and refuses if a run is gone', async () => {
    const slo = sloFile('detection_ms.max: "< 1s"', 'detection_ms.p90: "< 9s over all runs"');
    const live = await nemesis(['--protocol', 'swim', '--kill', '--runs', '3', '--slo', slo]);
    const stored = await callCli('check', live.out, '--json');
    expect([live.code, stored.code]).toEqual([EXIT.slo, EXIT.slo]);
    expect(JSON.parse(stored.stdout)).toEqual(JSON.parse(live.stdout));
    expect(stored.stderr.split('\n').at(-2)).toBe(live.stderr.split('\n').at(-2));
    expect((await callCli('check', live.out, '--slo', sloFile('detection_ms.max: "< 9s"'))).code).toBe(EXIT.ok);
    rmSync(join(live.out, 'run-2'), { recursive: true });
    expect(await callCli('check', live.out)).toMatchObject({
      code: EXIT.usage,
      stderr: expect.stringContaining('1 of 3 runs'),
    });
  });

  it('computes the values of an older release again', async () => {
    const copy = newPath();
    cpSync(pathOf('../compat/f8a873a/several'), copy, { recursive: true });
    const path = join(copy, 'summary.json');
    const old: Summary = JSON.parse(readFileSync(path, 'utf8'));
    // The fixture keeps only the first run.
    const runs = old.runs.slice(0, 1).map((run) => ({ ...run, figures: { bytes_per_member_second: 0 } }));
    writeFileSync(path, JSON.stringify({ ...old, runs }));
    const { code, stdout } = await callCli('check', copy, '--json', '--slo', sloFile('bytes_per_member_second: "< 1"'));
    const fresh: Summary = JSON.parse(stdout);
    expect(code).toBe(EXIT.slo);
    expect(fresh.runs[0]?.figures.bytes_per_member_second).toBeGreaterThan(1);
    const reported: Summary = JSON.parse((await callCli('check', '--write', copy, '--json')).stdout);
    expect(reported.runs[0]?.figures).toEqual(fresh.runs[0]?.figures);
  });

  it('a pooled percentile is that of all samples, not the median of the runs', async () => {
    // Every fourth broadcast takes 10.2 s, and the others 0.2 s.
    const slo = sloFile('broadcast_all_ms.p50: "< 1s over all runs"', 'broadcast_all_ms.p90: "< 1s over all runs"');
    const { out, stdout } = await nemesis(broadcast({ lateEvery: 4 }, '--runs', '2', '--slo', slo));
    const counts = ['run-1', 'run-2'].map(
      (run) => JSON.parse(readFileSync(join(out, run, 'verdict.json'), 'utf8')).metrics.broadcast_all_ms.count,
    );
    const count = counts[0] + counts[1];
    expect(JSON.parse(stdout).slos).toMatchObject([
      { status: 'met', count, measured: expect.closeTo(201, -1) },
      { status: 'missed', count, measured: expect.closeTo(10_201, -1) },
    ]);
  });
});
