/** All metrics. */
import type { MetricSpec } from './declaration.ts';
import { ADAPTATION_METRICS } from './declarations/adaptation.ts';
import { AMOUNT_METRICS } from './declarations/amounts.ts';
import { BANDWIDTH_METRICS } from './declarations/bandwidth.ts';
import { CONVERGENCE_METRICS } from './declarations/convergence.ts';
import { CROSS_REGION_METRICS } from './declarations/cross-region.ts';
import { DISSEMINATION_METRICS } from './declarations/dissemination.ts';
import { MEMBERSHIP_METRICS } from './declarations/membership.ts';
import { OPERATIONS_METRICS } from './declarations/operations.ts';
import { OUTAGES_METRICS } from './declarations/outages.ts';
import { RESOURCE_METRICS } from './declarations/resources.ts';
import { VIEW_SIZE_METRICS } from './declarations/view-size.ts';

/** Ordered as in release comparisons: most important first. */
export const METRICS: readonly MetricSpec[] = [
  ...AMOUNT_METRICS,
  ...OUTAGES_METRICS,
  ...MEMBERSHIP_METRICS,
  ...VIEW_SIZE_METRICS,
  ...CONVERGENCE_METRICS,
  ...DISSEMINATION_METRICS,
  ...OPERATIONS_METRICS,
  ...BANDWIDTH_METRICS,
  ...CROSS_REGION_METRICS,
  ...RESOURCE_METRICS,
  ...ADAPTATION_METRICS,
];

const BY_NAME = new Map(METRICS.map((spec) => [spec.name, spec]));

export function metricSpec(name: string): MetricSpec | undefined {
  return BY_NAME.get(name);
}
