/** All calibrations. */

import { AMOUNTS_CALIBRATIONS } from './amounts.testkit.ts';
import { BANDWIDTH_CALIBRATIONS } from './bandwidth.testkit.ts';
import type { Calibration } from './calibration.testkit.ts';
import { CONVERGENCE_CALIBRATIONS } from './convergence.testkit.ts';
import { DISSEMINATION_CALIBRATIONS } from './dissemination.testkit.ts';
import { MEMBERSHIP_CALIBRATIONS } from './membership.testkit.ts';
import { OPERATIONS_CALIBRATIONS } from './operations.testkit.ts';
import { OUTAGES_CALIBRATIONS } from './outages.testkit.ts';
import { VIEW_SIZE_CALIBRATIONS } from './view-size.testkit.ts';

export const CALIBRATIONS: readonly Calibration[] = [
  ...MEMBERSHIP_CALIBRATIONS,
  ...VIEW_SIZE_CALIBRATIONS,
  ...CONVERGENCE_CALIBRATIONS,
  ...DISSEMINATION_CALIBRATIONS,
  ...OPERATIONS_CALIBRATIONS,
  ...OUTAGES_CALIBRATIONS,
  ...AMOUNTS_CALIBRATIONS,
  ...BANDWIDTH_CALIBRATIONS,
];
