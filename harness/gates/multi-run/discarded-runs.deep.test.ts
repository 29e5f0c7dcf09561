/** Which runs a series discards, and what it then says. The runs are simulated, and given the results of a busy host. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { lackedCpu } from '../../../domain/model/recorded/overload.ts';
import type { RunVerdict, SloStatus } from '../../../domain/model/verdict.ts';
import { exitCodeOfRuns } from '../../../domain/slo/outcome.ts';
import type { Summary } from '../../../domain/slo/summary.ts';
import { StartError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { runOnce } from '../../app/execution/run-once.ts';
import { planRuns } from '../../app/options/plan-from-options.ts';
import { readSlo } from '../../app/options/read-slo.ts';
import { chooseSubject } from '../../app/subjects/choose-subject.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import type { Executor } from '../runner/capabilities.ts';
import { runSeries, type SeriesRun, seriesArm } from './repeat-series.ts';
import { writeSeriesFiles } from './result-files.ts';
import { summarizeSeries } from './series-summary.ts';
import { recheckStoredRuns } from './stored-runs.ts';

type Attempt = Error | (Partial<RunVerdict> & { readonly status?: SloStatus; readonly cores?: number });

const silent = () => undefined;
const STALLED = { isOverloaded: true, status: 'unknown' } as const;
const CONTENTION = { cores: 2, usedCores: 1.9, wait: 0.6 };
const project = (clause = '') => enterProject({ 'slo.yaml': `bytes_per_member_second: "< 1MB/s${clause}"` });

/** Makes two runs, of which the second is first attempted with this result. */
async function series(second: Attempt, build = 'one'): Promise<Summary> {
  const attempts = [{}, second];
  const execute: Executor<unknown, SeriesRun>['execute'] = async (options, { directory }) => {
    const attempt: Attempt = attempts.shift() ?? {};
    if (attempt instanceof Error) throw attempt;
    const run = (await runOnce({ ...options, needsReport: () => false }, directory)) as RunVerdict;
    const { status = 'met', cores = 0.1, ...fields } = attempt;
    const slos = run.slos.map((slo) => ({ ...slo, status, met: status === 'met' }));
    const verdict = { ...run, ...fields, slos, metrics: { ...run.metrics, busiest_cpu_cores: cores } };
    return { result: { verdict, events: '' }, isOverloaded: lackedCpu(verdict), cpuCores: cores };
  };
  const subject = await chooseSubject({});
  const { first: plan } = await planRuns(subject, { seed: '1', protocol: ['swim'], members: 3, time: 3000 });
  const target = { cluster: 'sim', subject, slo: await readSlo('slo.yaml', plan, silent, subject) } as const;
  const arm = { ...(await seriesArm({ dir: 'out', runs: 2, target, planOf: () => plan })), build };
  await runSeries({ arms: [arm], runs: 2, executor: { execute }, onRun: silent, log: silent });
  return arm.series.summary();
}

it.each<[string, Attempt, discarded: number, exitCode: number, clause?: string]>([
  ['a stall left an SLO unknown', STALLED, 1, EXIT.ok],
  ['an SLO was missed by more than the load explains', { ...STALLED, status: 'missed' }, 0, EXIT.slo],
  ['the members overloaded the host', { contention: CONTENTION, status: 'unknown' }, 0, EXIT.unknown],
  ['a member used a little more CPU than in the repetition', { ...STALLED, cores: 0.16 }, 1, EXIT.ok],
  ['it used much more', { ...STALLED, cores: 0.18 }, 1, EXIT.unknown],
  ['a member did not start', new StartError('n1 exited'), 1, EXIT.unknown],
  ['an SLO was met under load', { isOverloaded: true }, 1, EXIT.ok],
  ['it counts towards a fraction of the runs', { isOverloaded: true }, 0, EXIT.ok, ' in 50% of runs'],
])('a run in which %s', async (_, attempt, discarded, exitCode, clause = '') => {
  project(clause);
  const summary = await series(attempt);
  expect([summary.discarded?.length ?? 0, exitCodeOfRuns(summary)]).toEqual([discarded, exitCode]);
});

it('a discarded run is kept, and counted in every output until the build changes', async () => {
  project();
  const summary = await series(STALLED);
  const kept = readdirSync('out/discarded/run-2.1');
  expect(kept).toEqual(expect.arrayContaining(['plan.json', 'history.jsonl', 'verdict.json', 'report.html']));
  expect(kept).not.toContain('junit.xml');
  const { model } = await writeSeriesFiles({ dir: 'out', summary, report: 'out/report.html' });
  const files = ['report.html', 'summary.md', 'junit.xml'].map((name) => readFileSync(`out/${name}`, 'utf8'));
  for (const text of [model.result.line, ...files]) expect(text).toContain('1 run discarded');
  expect(readFileSync('out/metrics.prom', 'utf8')).toMatch(/^hearsay_discarded_runs\{.*\} 1$/m);
  expect((await recheckStoredRuns('out')).discarded).toEqual(summary.discarded);
  expect((await series({})).discarded).toEqual(summary.discarded);
  expect([(await series({}, 'two')).discarded, existsSync('out/discarded')]).toEqual([undefined, false]);
});

it('a comparison finds runs that only one side discarded, and a cluster that is too large for both', async () => {
  project();
  const { runs, discarded = [], ...rest } = await series(STALLED);
  const side = (count: number, fields = {}): Summary => ({
    ...rest,
    pairing: { id: 'a', runs: 8, maxRuns: 8, minRuns: 4, primary: [], about: [] },
    runs: Array(8)
      .fill(runs[0])
      .map((run) => ({ ...run, ...fields })),
    discarded: Array(count).fill(discarded[0]),
  });
  const compare = (baseline: Summary, summary: Summary) => {
    const { result, findings, discardedRuns } = summarizeSeries({ dir: undefined, baseline, summary }).model;
    return [
      result.exitCode,
      discardedRuns,
      ...findings.map(({ text }) => text.match(/(old|new) build|too large/)?.[0]),
    ];
  };
  expect(compare(side(1), side(3))).toEqual([EXIT.ok, 4]);
  expect(compare(side(3), side(0))).toEqual([EXIT.ok, 3, 'old build']);
  expect(compare(side(0), side(2))).toEqual([EXIT.ok, 2, 'new build']);
  expect(compare(side(0), side(3))).toEqual([EXIT.unknown, 3, 'new build']);
  expect(compare(side(0, { hasStall: true }), side(8))).toEqual([EXIT.ok, 8]);
  expect(compare(side(0, { hasStall: true }), side(9))).toEqual([EXIT.ok, 9, 'new build']);
  const crowded = side(0, { contention: CONTENTION });
  expect([compare(crowded, crowded), compare(side(0), crowded)]).toEqual([
    [EXIT.ok, 0, 'too large'],
    [EXIT.ok, 0],
  ]);
});
