/** What a CI system collects below a command's directory agrees with its exit code. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { testPlan } from '../../../domain/facts/metrics/metrics.testkit.ts';
import { runLabel } from '../../../domain/model/recorded/run-label.ts';
import { exitCode } from '../../../domain/model/results/exit-code.ts';
import { type RunVerdict, VERDICT_FORMAT, VERDICT_VERSION } from '../../../domain/model/verdict.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { sampled, stalled } from '../../../domain/slo/measured.testkit.ts';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import { junit } from '../../../reports/junit.ts';
import { writeSeriesFiles } from '../../gates/multi-run/result-files.ts';
import { RunSeries } from '../../gates/multi-run/run-series.ts';
import { callCli } from '../call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-result-files-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const at = (path: string): string => join(root, path);
const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');

function expectAgreement(dir: string, code: number): void {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  const collect = (name: string): string =>
    paths.flatMap((path) => (basename(path) === name ? read(dir, path) : [])).join('');
  for (const xml of [read(dir, 'junit.xml'), collect('junit.xml')]) {
    expect(/<failure|<error/.test(xml)).toBe(code !== 0);
    if (code !== 130) expect(xml.includes('<failure')).toBe(code === 1 || code === 3);
  }
  for (const names of [collect('junit.xml').match(/<testcase [^>]*/g), collect('metrics.prom').match(/^hearsay.*\}/gm)])
    expect(new Set(names).size).toBe(names?.length);
  expect(read(dir, 'metrics.prom')).toMatch(new RegExp(`^hearsay_exit_code\\{.*\\} ${code}$`, 'm'));
  expect(read(dir, 'summary.md').split('\n')[0]).toContain(`exit code ${code}`);
}

const SWIM = ['nemesis', '--cluster', 'sim', '--protocol', 'swim', '--members', '3', '--time', '3s', '--seed', '1'];
beforeAll(async () => {
  writeFileSync(at('tight.yaml'), 'bytes_per_member_second: "< 1"');
  writeFileSync(at('not-due.yaml'), 'refutation_ms.max: "< 1s"');
  await callCli(...SWIM, '--runs', '7', '--out', at('old'));
}, 120_000);

// Later rows read the directories of earlier ones.
test.each([
  ['new', 3, [...SWIM, '--set', 'swim.probeIntervalMs=150', '--baseline', at('old')]],
  ['few', 3, [...SWIM, '--runs', '1', '--slo', at('tight.yaml'), '--baseline', at('old')]],
  ['single', 2, [...SWIM, '--slo', at('not-due.yaml')]],
  ['compared', 3, ['compare', at('old'), at('new')]],
  ['accepted', 0, ['compare', at('old'), at('new'), '--gate', '--allow-regression']],
  ['undecided', 2, ['compare', at('old'), at('few')]],
  ['missed', 3, ['compare', at('old'), at('few'), '--gate']],
  ['no-baseline', 2, ['compare', at('gone'), at('old'), '--gate']],
])('the files of "%s" agree with exit code %d, also when regenerated', async (name, code, args) => {
  expect(await callCli(...args, '--out', at(name))).toMatchObject({ code });
  expectAgreement(at(name), code);
  for (const file of ['junit.xml', 'metrics.prom', 'summary.md']) rmSync(join(at(name), file));
  expect(await callCli('check', at(name), '--write')).toMatchObject({ code });
  expectAgreement(at(name), code);
});

const plan = testPlan([], [{ id: 'k', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 0, untilMs: 900 }]);
const mostly = <const T>(usual: T, ...rare: T[]) =>
  fc.oneof({ arbitrary: fc.constant(usual), weight: 9 }, fc.constantFrom(...rare));
const side = fc.record({
  scale: fc.constantFrom(1, 3),
  runs: fc.array(
    fc.record({
      verdict: mostly<RunVerdict['verdict']>('valid', 'unknown', 'unknown', 'invalid'),
      ms: mostly(1000, 4000, 90_000),
      isOverloaded: mostly<true | undefined>(undefined, true),
    }),
    { minLength: 1, maxLength: 10 },
  ),
});
const SLOS = [
  'detection_ms.max: "< 60s"',
  'detection_ms.p90: "< 3.5s in 3 of 4 runs"',
  'detection_ms.p50: "< 3.5s over all runs"',
  'during:loss/operation_ms.max: "< 1s"',
  'unknown_runs: "<= 1"',
];
const experiment = fc.record({
  before: fc.option(side, { freq: 3 }),
  after: side,
  lines: fc.subarray(SLOS),
  mode: fc.constantFrom(undefined, 'gate', 'comparison'),
  acceptsRegressions: fc.boolean(),
  interruptedOf: mostly<number | undefined>(undefined, 20),
});

test('the files of random series and comparisons agree with their exit codes', { tags: ['slow'] }, async () => {
  const codes = new Set<number>();
  const property = fc.property(experiment, async ({ before, after, lines, ...context }) => {
    const dir = mkdtempSync(at('random-'));
    const slos =
      lines.length === 0 ? undefined : parseSloFile(lines.join('\n'), 'slo.yaml', { workloads: [], channels: [] });
    const summaryOf = ({ runs, scale }: typeof after, name: string) => {
      const series = new RunSeries({ plan, cluster: 'sim', version: undefined, slos });
      for (const [index, { verdict, ms, isOverloaded }] of runs.entries()) {
        const samples = [scale * ms + index];
        const measured = {
          ...(isOverloaded ? stalled('detection_ms', samples, [0.4 * scale * ms]) : sampled('detection_ms', samples)),
          isOverloaded,
          cpuWait: { fraction: isOverloaded ? 0.3 : 0, maxMs: 50 },
        };
        const evaluation = prepareSlos(slos ?? [], plan)(measured);
        const run: RunVerdict = {
          ...measured,
          ...evaluation,
          format: VERDICT_FORMAT,
          version: VERDICT_VERSION,
          hearsay: '1.2.3',
          verdict,
          exitCode: exitCode(verdict, evaluation),
          seed: String(index),
          cluster: 'sim',
          runDir: null,
          historyHash: '',
          properties: [{ name: 'detection', channel: 'swim', verdict, reason: 'a reason', judged: 1, violations: 0 }],
        };
        series.add(run);
        // The directory of a plain comparison holds no runs.
        if (context.mode === 'comparison') continue;
        mkdirSync(join(dir, name + index));
        writeFileSync(join(dir, name + index, 'junit.xml'), junit(run, 1, runLabel(index + 1, name)));
      }
      return series.summary();
    };
    const baseline =
      before === null ? { whyNotCompared: context.mode && 'no baseline' } : { baseline: summaryOf(before, 'before') };
    const { model } = await writeSeriesFiles({ ...context, ...baseline, dir, summary: summaryOf(after, 'after') });
    expectAgreement(dir, model.result.exitCode);
    codes.add(model.result.exitCode);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
  expect(codes).toEqual(new Set([0, 1, 2, 3, 130]));
});
