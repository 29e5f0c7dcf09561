/**
 * The faults and plan fields that `--attach` accepts. They are listed by name, whatever capabilities they need, so that
 * a new one is never applied to a user's cluster unreviewed.
 */

import type { Plan } from '../../../domain/model/plan.ts';
import { hasCalls } from '../../../domain/model/systems/api.ts';
import type { Obstacle } from '../../../nemesis/contract/refusal.ts';
import { endsProcesses, flagOf, type PlannedFault } from '../../../nemesis/registry.ts';

const FAULTS: readonly PlannedFault['type'][] = [
  ...(['partition', 'loss', 'delay', 'duplicate', 'reorder', 'corrupt', 'bandwidth', 'mtu'] as const),
  ...(['pause', 'kill', 'replace', 'restart', 'operator'] as const),
];
const PLAN_FIELDS = [
  'format',
  'version',
  'seed',
  'members',
  'channels',
  'workloads',
  'operations',
  'faults',
  'operationTimeoutMs',
  'closing',
  'network',
  'hasFormed',
  'overlay',
  'probes',
  'viewEveryMs',
  'mayOverload',
  'loadPollEveryMs',
  'shift',
  'variant',
  'systemData',
  'idle',
  'caveats',
  'steps',
  'outline',
];
const MEMBER_FIELDS = ['name', 'startAtMs', 'publicKey'];
/** The fields of faults that end processes. */
const FAULT_FIELDS = [
  'type',
  'id',
  'origin',
  'atMs',
  'untilMs',
  'targets',
  'role',
  'howMany',
  'found',
  'after',
  'gate',
  'minReadyMs',
  'restart',
  'graceMs',
  'newAddress',
];

const unlistedFields = (value: object, listed: readonly string[]): string[] =>
  Object.entries(value).flatMap(([field, given]) => (given === undefined || listed.includes(field) ? [] : field));

/** Returns an obstacle for each part of the plan that is not listed. */
export function unlistedParts(plan: Plan): Obstacle[] {
  const faults = plan.faults.filter(({ type }) => !FAULTS.includes(type));
  const stops = plan.faults.filter((fault) => FAULTS.includes(fault.type) && endsProcesses(fault));
  const fields = [
    ...unlistedFields(plan, PLAN_FIELDS),
    ...(plan.channels.some(({ options }) => options !== undefined) ? ['options'] : []),
    ...plan.members.flatMap((member) => unlistedFields(member, MEMBER_FIELDS)),
  ];
  return [
    ...faults.map((fault) => ({
      reason: '--attach does not support this fault',
      given: flagOf(fault),
      fault: fault.id,
    })),
    ...stops.flatMap((fault) =>
      unlistedFields(fault, FAULT_FIELDS).map((field) => ({
        reason: '--attach does not support this field',
        given: field,
        fault: fault.id,
      })),
    ),
    ...(hasCalls(plan) ? [{ reason: "--attach does not call an adapter's actions", given: 'workload api' }] : []),
    ...fields.map((given) => ({ reason: '--attach does not support this field', given })),
  ];
}
