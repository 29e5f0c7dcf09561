/**
 * Plans a second fault during the recovery from a crash. It waits for the restarted members and not for a fixed time,
 * so it meets their recovery however long they take to start.
 */

import { faultId } from '../../nemesis/arguments.ts';
import { originOf, SECOND_FAULT, targetsOf } from '../../nemesis/contract/fault.ts';
import type { TimeWindow } from '../../nemesis/contract/nemesis.ts';
import { isCrash, type PlannedFault } from '../../nemesis/registry.ts';
import { compile, lasting, sequence, untilReady } from '../../nemesis/schedule.ts';
import { linksBetween, pick } from '../../nemesis/targets.ts';
import { UserError } from '../../util/errors.ts';
import { split } from '../../util/rng.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Variant } from './variants.ts';

/** The crash is shorter than usual, so that clients are still active after the second fault. */
export const FIRST_FAULT_WINDOW = [0.15, 0.45] as const;

const ID = faultId(SECOND_FAULT, 0);

export function checkSecondFault({ secondFault, faults, faultEveryMs, faultForMs }: PlanRequest): void {
  if (secondFault === undefined) return;
  if (faults.filter(({ nemesis }) => isCrash(nemesis)).length !== 1)
    throw new UserError('--second-fault follows one crash', secondFault.join(), 'use either --kill or --host-failure');
  if ((faultEveryMs ?? faultForMs) !== undefined) {
    const given = faultEveryMs === undefined ? '--fault-for' : '--fault-every';
    throw new UserError('--second-fault has its own schedule', given, 'leave one of them out');
  }
}

/** Returns no fault unless one is requested. */
export function planSecondFault(
  { secondFault: kinds, seed, timeMs }: PlanRequest,
  { number, second }: Variant,
  faults: readonly PlannedFault[],
  members: readonly string[],
): PlannedFault[] {
  const first = faults.find((fault) => isCrash({ type: originOf(fault) }));
  if (kinds === undefined || first === undefined) return [];
  if (first.role !== undefined)
    throw new UserError('--second-fault cannot follow the crash of a role', first.role, `use --${first.type} one`);
  const victims = targetsOf(first);
  const others = members.filter((name) => !victims.includes(name));
  if (others.length === 0 && kinds.some((kind) => kind !== 'same'))
    throw new UserError('--second-fault needs a member that did not crash', kinds.join(), 'crash fewer, or use same');
  const random = split(seed, ID);
  const [earliest, latest] = second.offset;
  const minReadyMs = Math.round((earliest + random.next() * (latest - earliest)) * timeMs);
  const kind = kinds[(number - 1) % kinds.length];
  const faultAt = (times: TimeWindow): PlannedFault =>
    kind === 'partition'
      ? { id: ID, origin: SECOND_FAULT, ...times, type: kind, shape: 'chosen', cuts: linksBetween(victims, others) }
      : ({
          ...first,
          id: ID,
          origin: SECOND_FAULT,
          ...times,
          targets: kind === 'same' ? victims : pick(others, 1, random),
        } as PlannedFault);
  const both = sequence<PlannedFault>([
    lasting(first.untilMs - first.atMs, () => first),
    untilReady(() => first.id, { ...(second.gate && { gate: second.gate }), minReadyMs }),
    lasting(Math.round(second.length * timeMs), faultAt),
  ]);
  return compile(both, first.atMs).slice(1);
}
