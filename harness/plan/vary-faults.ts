/** Plans the faults of a run's variant. The load keeps its length, so that rates are comparable among the variants. */

import { originOf } from '../../nemesis/contract/fault.ts';
import { supportsShape } from '../../nemesis/partition.ts';
import { changesAddress, isCrash, type PlannedFault } from '../../nemesis/registry.ts';
import type { RolloutArgument } from '../../nemesis/rollout.ts';
import { UserError } from '../../util/errors.ts';
import type { PlanRequest, RequestedFault } from './plan-request.ts';
import { checkSecondFault, FIRST_FAULT_WINDOW, planSecondFault } from './second-fault.ts';
import { type Varied, variantOf } from './variants.ts';

const OUTAGES = ['partition', 'kill', 'host-failure', 'pause'];
/** A longer outage ends by this fraction of the time until the heal or its own repetition. */
const LATEST_END = 0.9;

const hasShape = ({ nemesis, argument }: RequestedFault): boolean =>
  nemesis.type === 'partition' && typeof argument === 'string';

const keepsAddresses = ({ nemesis, argument }: RequestedFault): boolean =>
  nemesis.type === 'rollout' && (argument as RolloutArgument).switches.includes('same-address');

/** The fault that each change applies to. */
const NEEDS: Readonly<Partial<Record<Varied, readonly [(fault: RequestedFault) => boolean, flags: string]>>> = {
  shape: [hasShape, '--partition without targets'],
  duration: [({ nemesis }) => OUTAGES.includes(nemesis.type), '--partition, --kill, --host-failure or --pause'],
  address: [keepsAddresses, '--rollout same-address'],
};

/** `plan` plans the faults of a request. Throws a UserError if there is nothing to vary. */
export function planVariedFaults(
  request: PlanRequest,
  members: readonly string[],
  plan: (request: PlanRequest) => PlannedFault[],
): PlannedFault[] {
  const variant = variantOf(request);
  if (variant === undefined) return plan(request);
  checkVaried(request);
  checkSecondFault(request);
  const { shape, address, duration = 1 } = variant;
  const faults = request.faults.map((fault): RequestedFault => {
    if (request.secondFault !== undefined && isCrash({ type: fault.nemesis.type }))
      return { ...fault, nemesis: { ...fault.nemesis, defaultWindow: FIRST_FAULT_WINDOW } };
    if (address !== undefined && keepsAddresses(fault)) {
      const { switches, ...rest } = fault.argument as RolloutArgument;
      return { ...fault, argument: { ...rest, switches: switches.filter((each) => each !== 'same-address') } };
    }
    return shape && hasShape(fault) && supportsShape(shape, members.length) ? { ...fault, argument: shape } : fault;
  });
  const planned = plan({ ...request, faults }).map((fault) => withDuration(fault, duration, request));
  if (address !== undefined && !planned.some(changesAddress))
    throw new UserError('--vary cannot give these members new addresses', 'address', 'leave address out');
  return [...planned, ...planSecondFault(request, variant, planned, members)];
}

export function canVary(what: Varied, faults: readonly RequestedFault[]): boolean {
  const [applies] = NEEDS[what] ?? [];
  return applies === undefined || faults.some(applies);
}

function checkVaried({ vary = [], faults }: PlanRequest): void {
  const given = vary.find((what) => !canVary(what, faults));
  if (given === undefined) return;
  throw new UserError('--vary has no fault to change', given, `add ${NEEDS[given]?.[1]}, or leave ${given} out`);
}

function withDuration(fault: PlannedFault, factor: number, { timeMs, faultEveryMs }: PlanRequest): PlannedFault {
  if (!OUTAGES.includes(originOf(fault))) return fault;
  const lengthMs = fault.untilMs - fault.atMs;
  const longestMs = Math.max(lengthMs, LATEST_END * Math.min(timeMs - fault.atMs, faultEveryMs ?? timeMs));
  return { ...fault, untilMs: fault.atMs + Math.max(1, Math.round(Math.min(factor * lengthMs, longestMs))) };
}
