/** Which faults can separate members. */
import { kindOf, lossRateOf, type PlannedFault } from '../../nemesis/registry.ts';

/** Members count as connected up to this packet loss rate. */
export const MAX_TOLERATED_LOSS = 0.1;

/** Whether a fault may separate members. Every fault may, except light packet loss. */
export const maySeparate = (fault: PlannedFault): boolean => (lossRateOf(fault) || 1) > MAX_TOLERATED_LOSS;

export const isPartitionFault = (fault: PlannedFault): boolean => kindOf(fault).isPartition === true;
