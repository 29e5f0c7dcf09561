/** In the simulator every metric equals its known truth. */
import { expect, it } from 'vitest';
import { METRICS } from '../../../domain/facts/metrics/catalogue.ts';
import { CALIBRATIONS } from './all.testkit.ts';
import { type Calibration, expectCalibrated, metricOf, truthsOf } from './calibration.testkit.ts';

it.each(CALIBRATIONS)('$protocol: $name', (calibration) => expectCalibrated(calibration, 'sim'));

function uncalibrated(calibrations: readonly Calibration[], metrics = METRICS): string[] {
  const measured = calibrations.flatMap(({ truths }) =>
    Object.entries(truths).filter(([, truth]) => truth !== 'not due'),
  );
  const covered = new Set(measured.map(([name]) => metricOf(name)));
  return metrics.map(({ name }) => name).filter((name) => !covered.has(name));
}

it('every metric has a calibration, also on real clusters', () => {
  // Only real systems have unreadable keys, and the simulator has no send delay; see system/. Resources are calibrated
  // in ../load/. The service and recovery_ms need steps; see parts/.
  const simulated = METRICS.filter(({ resource }) => resource === undefined);
  const real = CALIBRATIONS.filter(({ isAlsoReal }) => isAlsoReal);
  expect(uncalibrated(real, simulated)).toEqual([
    'unreadable_keys',
    'service_convergence_ms',
    'recovery_ms',
    'send_delay_ms',
  ]);
});

it('every time has a calibration in which the event never completes', async () => {
  const censored: Calibration[] = [];
  for (const calibration of CALIBRATIONS) {
    const truths = Object.entries(await truthsOf(calibration)).filter(
      ([, truth]) => typeof truth === 'object' && 'neverWithin' in truth,
    );
    censored.push({ ...calibration, truths: Object.fromEntries(truths) });
  }
  const times = METRICS.filter(({ name, unit }) => unit === 'ms' && name !== 'send_delay_ms');
  expect(uncalibrated(censored, times)).toEqual(['service_convergence_ms', 'recovery_ms']);
});
