import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { chartLoader, loadVega } from '../../../reports/chart.ts';
import { formatDuration } from '../../../util/format.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { parseSummary } from '../../gates/multi-run/parse-summary.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-steps-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function runSteps(name: string, steps: unknown, options = {}) {
  const [file, out] = [join(directory, `${name}.yaml`), join(directory, name)];
  const suite = { protocol: 'swim', cluster: 'sim', members: 3, runs: 1, ...options, scenarios: { one: { steps } } };
  writeFileSync(file, JSON.stringify(suite));
  const { stdout } = await callCli('test', '--file', file, '--out', out, '--seed', '1', '--verbose');
  const read = (path: string): string => readFileSync(join(out, path), 'utf8');
  const verdict: RunVerdict = JSON.parse(read('one/run-1/verdict.json'));
  return { text: stdout.replace(/\s+/g, ' '), read, verdict, out };
}

describe('a run that fails after many repetitions', () => {
  const stepsOf = (repeat: number) => [
    { repeat, steps: [{ partition: { to: 'n2' } }, { until: 'detected' }, 'heal', 'check'] },
    { repeat: 2, steps: [{ kill: 'n1' }, { until: 'detected', within: '10ms', onTimeout: 'fail' }, 'heal'] },
  ];
  let run: Awaited<ReturnType<typeof runSteps>>;
  beforeAll(async () => {
    const charts = vi.spyOn(chartLoader, 'load').mockImplementation(loadVega);
    run = await runSteps('late', stepsOf(160));
    charts.mockRestore();
  }, 120_000);

  test('prints each step once, and where they stopped', () => {
    expect(run.text).toMatch(/^swim on sim /);
    expect(run.text).toMatch(/1\.1 partition to n2 160 [\d.]+ s [\d.]+ s n2 ×160; [\d,]+ of [\d,]+ messages affected/);
    expect(run.text).toMatch(
      /fail 1 of 2 - - 1 timeout 2\.3 heal 0 of 2 - - Stopped in step 2\.2 .* of repetition 1: /,
    );
  });

  test.each(['', 'one/', 'one/run-1/'])('has the steps in ./%s', (path) => {
    for (const file of path === '' ? ['report.html'] : ['report.html', 'summary.md'])
      expect(run.read(path + file)).toContain('n2 ×160');
  });

  test('has a small page, with details only of the last repetitions', () => {
    const whole = run.read('one/run-1/report.html');
    expect(Buffer.byteLength(whole)).toBeLessThan(2_500_000);
    const page = whole.replace(/<section id="events">.*?<\/section>/s, '');
    expect(Buffer.byteLength(page)).toBeLessThan(600_000);
    for (const text of ['id="recoveries"', 'around the violation', 'step 1.1, repetition 160', 'operations sent'])
      expect(page.includes(text), text).toBe(true);
    expect(page.match(/partition-80\b|id="space-time"|Shrink the|operations planned|--time/)?.[0]).toBeUndefined();
  });

  test('does not count the next repetition as recovery from a partition', () => {
    const { merge_ms: merge, recovery_ms: recovery } = run.verdict.metrics as Record<string, { max: number }>;
    expect(merge?.max).toBeLessThanOrEqual((recovery?.max ?? 0) + 1);
  });

  test('rejects a summary with corrupt steps', () => {
    expect(() => parseSummary(run.read('one/summary.json').replace('"victims"', '"x"'), '')).toThrow(/corrupt/);
  });
});

test('a series adds up its runs, and a replay shows the length that it had', async () => {
  const steps = [{ repeat: 3, steps: [{ kill: 'n3' }, { until: 'detected' }, 'heal', 'check'] }];
  const { text, verdict, out } = await runSteps('series', steps, { runs: 2 });
  expect(text).toMatch(/Steps of 2 runs in one .* n3 ×6; 6 of 6 members affected/);
  const plan = join(out, 'one/run-1/plan.json');
  const { stdout } = await callCli('nemesis', '--plan', plan, '--cluster', 'sim', '--out', join(out, 'replay'));
  expect(verdict.steps?.loadMs).toBeGreaterThan(7000);
  expect(stdout).toContain(`sim · ${formatDuration(verdict.steps?.loadMs ?? 0)}`);
});

test('the coverage chart follows broadcasts after the planned operations', async () => {
  const { read } = await runSteps('coverage', [{ sleep: '40s' }], { protocol: 'rumor' });
  const [{ started, followed }] = JSON.parse(read('one/run-1/report.json')).coverage;
  expect(followed).toBe(started);
});
