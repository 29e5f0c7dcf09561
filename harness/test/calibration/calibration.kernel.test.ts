/** On real processes every metric is within its declared resolution of the truth. */
// @module-tag slow
import { describe, it } from 'vitest';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { CALIBRATIONS } from './all.testkit.ts';
import { expectCalibrated } from './calibration.testkit.ts';

const skipReason = (await netnsSkipReason('root')) && (await netnsSkipReason('rootless'));

describe.each(['local', 'netns'])('on %s', (cluster) => {
  const test = it.skipIf(cluster === 'netns' && skipReason !== undefined);
  test.each(CALIBRATIONS.filter(({ isAlsoReal }) => isAlsoReal))('$protocol: $name', (calibration) =>
    expectCalibrated(calibration, cluster),
  );
});
