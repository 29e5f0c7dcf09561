import type { PlanRequest } from '../../plan/plan-request.ts';

/** The base of the plans that commands build themselves: no faults, no changed settings, and the default load. */
export const BASE_REQUEST: Omit<PlanRequest, 'seed' | 'nodes' | 'timeMs' | 'protocols'> = {
  profile: 'default',
  overrides: [],
  workloads: undefined,
  ratePerSecond: undefined,
  faults: [],
  faultEveryMs: undefined,
  faultForMs: undefined,
  withoutState: false,
};
