import { type Strategy, systemOf, type Target } from '../target.ts';
import { detectedCrash, steadyLoss, undisturbedLeave } from './claims.ts';
import { clockStep } from './clock-step.ts';
import { finalCrash } from './final-crash.ts';
import { faultDuringChange, interruptedChange, machineFaults, repeatedRestarts } from './lifecycle.ts';
import { longPartition } from './long-partition.ts';
import { noFaults } from './no-faults.ts';
import { changeDuringOutage, longOutage } from './outages.ts';
import { shiftingPartitions } from './shifting-partitions.ts';
import { singleFault } from './single-fault.ts';
import { healedCore, restartStorm } from './storms.ts';
import { swarm } from './swarm.ts';

export const STRATEGIES: readonly Strategy[] = [
  undisturbedLeave,
  detectedCrash,
  steadyLoss,
  noFaults,
  singleFault,
  machineFaults,
  faultDuringChange,
  interruptedChange,
  repeatedRestarts,
  longOutage,
  changeDuringOutage,
  clockStep,
  restartStorm,
  healedCore,
  finalCrash,
  longPartition,
  shiftingPartitions,
  swarm,
];

/**
 * Returns the strategy of all remaining trials. These two also plan deployments, and can keep to a list of fault kinds.
 */
export const defaultStrategy = (target: Target) => (systemOf(target) === undefined ? swarm : finalCrash);
