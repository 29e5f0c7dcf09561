import { expect, it } from 'vitest';
import { sloRowOverRuns } from '../../../reports/summary/slos.ts';
import { testPlan } from '../../facts/metrics/metrics.testkit.ts';
import type { RunVerdict } from '../../model/verdict.ts';
import { prepareSlos } from '../../slo/evaluate.ts';
import { sampled } from '../../slo/measured.testkit.ts';
import { sloKey } from '../../slo/run-totals.ts';
import { parseSloFile } from '../../slo/slo-file.ts';
import { RunSeries } from './run-series.ts';

it('shows the further runs of a variant only in the SLOs for which they count', () => {
  const text = 'detection_ms.p50: "< 1s in 2 of 3 runs"\ndetection_ms.max: "< 1s"';
  const slos = parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] });
  const kill = { id: 'k', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 0, untilMs: 900 } as const;
  const plan = { ...testPlan([], [kill]), variant: { number: 1 } };
  const pairing = { id: 'a', runs: 3, maxRuns: 9 };
  const series = new RunSeries({ plan, cluster: 'sim', version: undefined, slos, pairing });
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
