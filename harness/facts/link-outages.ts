/** Which faults can separate members. */
import { kindOf, type PlannedFault } from '../../nemesis/registry.ts';

/** Members count as connected up to this packet loss rate. */
export const MAX_TOLERATED_LOSS = 0.1;

export const isPartitionFault = (fault: PlannedFault): boolean => kindOf(fault).isPartition === true;
