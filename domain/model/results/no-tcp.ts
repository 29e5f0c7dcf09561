import type { PropertyResult } from '../verdict.ts';

/** Whether a run had TCP faults, and no connection between members was open or was opened while they were active. */
export const sawNoTcp = (properties: readonly Pick<PropertyResult, 'name' | 'details'>[]): boolean =>
  properties.some(({ name, details }) => name === 'fault-effect' && details?.hasNoTcp === true);
