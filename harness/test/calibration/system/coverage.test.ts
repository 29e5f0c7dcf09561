import { expect, it } from 'vitest';
import { METRICS } from '../../../../domain/facts/metrics/catalogue.ts';
import { partMetric, RECOVERY_PARTS } from '../../../../domain/model/results/recoveries.ts';
import { metricOf } from '../calibration.testkit.ts';
import { PROTOCOL_ONLY, SYSTEM_CALIBRATIONS } from './cases.testkit.ts';

it('every metric has either a calibration through an adapter, or a reason why no system can have it', () => {
  const calibrated = new Set(SYSTEM_CALIBRATIONS.flatMap(({ truths }) => Object.keys(truths).map(metricOf)));
  for (const part of RECOVERY_PARTS) calibrated.add(partMetric(part));
  // The parts of a recovery are calibrated in ../parts/. Resources need nothing of an adapter; see ../../load/.
  const names = METRICS.flatMap(({ name, resource }) => (resource === undefined ? name : []));
  expect([...calibrated, ...Object.keys(PROTOCOL_ONLY)].sort()).toEqual(names.sort());
});
