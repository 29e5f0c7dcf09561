import { describe, expect, it } from 'vitest';
import { testPlan } from '../../../domain/facts/metrics/metrics.testkit.ts';
import type { PropertyResult, RunVerdict } from '../../../domain/model/verdict.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { sampled } from '../../../domain/slo/measured.testkit.ts';
import { sloKey } from '../../../domain/slo/run-totals.ts';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import { sloRowOverRuns } from '../../../reports/summary/slos.ts';
import { RunSeries } from './run-series.ts';

it('shows the further runs of a variant only in the SLOs for which they count', () => {
  const text = 'detection_ms.p50: "< 1s in 2 of 3 runs"\ndetection_ms.max: "< 1s"';
  const slos = parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] });
  const kill = { id: 'k', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 0, untilMs: 900 } as const;
  const plan = { ...testPlan([], [kill]), variant: { number: 1 } };
  const pairing = { id: 'a', runs: 3, maxRuns: 9, minRuns: 4, primary: [], about: [] };
  const series = new RunSeries({
    plan,
    cluster: 'sim',
    version: undefined,
    slos,
    pairing,
    gate: { selected: [4, 5, 6, 7] },
  });
  for (const ms of [10, 2000, 2000, 10, 10, 10, 9000]) {
    const measured = sampled('detection_ms', [ms]);
    const run: Partial<RunVerdict> = { ...measured, ...prepareSlos(slos, plan)(measured), properties: [] };
    series.add({ ...run, verdict: 'valid' } as RunVerdict);
  }
  const { slos: results = [], totals } = series.summary();
  expect(results.map((slo) => sloRowOverRuns(slo, totals?.slos[sloKey(slo)] ?? []))).toMatchObject([
    { measured: '2 s', overRuns: { tally: { due: 3, met: 1 } } },
    { measured: '9 s', overRuns: { tally: { due: 7, met: 4 } } },
  ]);
});

it('keeps the accepted log messages for the comparison', () => {
  const acceptedLogs = { retrying: 'a new retry' };
  const series = new RunSeries({
    plan: testPlan([], []),
    cluster: 'sim',
    version: undefined,
    slos: undefined,
    acceptedLogs,
  });
  expect(series.interimSummary().acceptedLogs).toEqual(acceptedLogs);
});

describe('steps that a failure ended', () => {
  const stop = { step: '1.5', repetition: [3], text: 'check', reason: 'n3 listed n2 as dead' };
  const runOf = (verdict: RunVerdict['verdict'], properties: Partial<PropertyResult>[], steps?: object) =>
    ({ ...sampled('detection_ms', []), slos: [], verdict, properties, steps }) as unknown as RunVerdict;
  const complete = runOf('valid', [{ name: 'steps', verdict: 'valid' }]);
  function stopped({ form = 'missing-member', repetition = 3, isLate = true } = {}): RunVerdict {
    const reason = `views still differed; in step 1.5 (check) of repetition ${repetition}`;
    const forms = [{ form, count: 1, witness: { summary: 'n2 is missing', lines: [] } }];
    const violation = { name: 'convergence', channel: 'a', verdict: 'invalid', violations: 1, reason, forms } as const;
    const properties = [{ ...violation, ...(isLate && { isLate }) }, { name: 'steps', verdict: 'unknown' } as const];
    return runOf('invalid', properties, { loadMs: 0, totals: [], stop });
  }

  it.each<[string, RunVerdict[], string]>([
    ['pass after a complete run', [complete, stopped()], 'valid valid'],
    ['pass before a complete run', [stopped(), stopped(), complete], 'valid valid valid'],
    ['are unknown if no run is complete', [stopped(), stopped()], 'unknown unknown'],
    [
      'are unknown if the expected failure is in another step',
      [complete, stopped({ repetition: 30 })],
      'valid unknown',
    ],
    ['are unknown if the expected failure is no missed bound', [complete, stopped({ isLate: false })], 'valid unknown'],
    ['fail if it is not expected', [complete, stopped({ form: 'ghost-member' })], 'valid invalid'],
  ])('%s', (_, runs, verdicts) => {
    const series = new RunSeries({
      plan: testPlan([], []),
      cluster: 'sim',
      version: undefined,
      slos: undefined,
      pairing: { id: 'a', runs: 3, maxRuns: 9, minRuns: 4, primary: [], about: [] },
      expect: [{ property: 'convergence', form: 'missing-member', reason: 'known' }],
    });
    for (const run of runs) series.add(run);
    expect(series.runs.map(({ verdict }) => verdict).join(' ')).toBe(verdicts);
  });
});
