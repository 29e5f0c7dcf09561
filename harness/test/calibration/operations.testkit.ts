/** Known truths for the metrics of client operations. */
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import type { Calibration } from './calibration.testkit.ts';

type Selector = (operation: PlannedOperation) => boolean;

const count = (isSelected: Selector) => (plan: Plan) => plan.operations.filter(isSelected).length;
const share = (isSelected: Selector) => (plan: Plan) => count(isSelected)(plan) / plan.operations.length;

const offeredRate = ({ operations }: Plan): number =>
  (1000 * (operations.length - 1)) / ((operations.at(-1)?.atMs ?? 0) - (operations[0]?.atMs ?? 0));

function duringFault({ operations, faults }: Plan): PlannedOperation[] {
  return operations.filter(({ atMs }) => faults.some((fault) => fault.atMs <= atMs && atMs < fault.untilMs));
}

const degradedShare = (isDegraded: Selector) => (plan: Plan) =>
  duringFault(plan).filter(isDegraded).length / duringFault(plan).length;
const degradedPeriod = (isDegraded: Selector) => (plan: Plan) =>
  (duringFault(plan).findLast(isDegraded)?.atMs ?? Number.NaN) - (plan.faults[0]?.atMs ?? Number.NaN);

const FLAWS = { flawsFrom: 25, flawsUntil: 45, refuseEvery: 7, ignoreEvery: 5, slowEvery: 2 };
const isHit = (id: number, every: number): boolean =>
  id >= FLAWS.flawsFrom && id < FLAWS.flawsUntil && id % every === 0;
const isRefused: Selector = ({ id }) => isHit(id, FLAWS.refuseEvery);
const isIgnored: Selector = (operation) => !isRefused(operation) && isHit(operation.id, FLAWS.ignoreEvery);
const isOk: Selector = (operation) => !isRefused(operation) && !isIgnored(operation);
const isDegraded: Selector = (operation) => !isOk(operation) || isHit(operation.id, FLAWS.slowEvery);

const DUPLICATES = ['--duplicate', '10%', '--time', '8s'];

export const OPERATIONS_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'some operations are refused, some time out, and some take 500 ms longer',
    protocol: 'exact-replica',
    settings: FLAWS,
    flags: DUPLICATES,
    isAlsoReal: true,
    truths: {
      'operation_ms.count': count((operation) => !isRefused(operation)),
      'operation_ms.never': count(isIgnored),
      'operation_ms.p50': 10,
      'operation_ms.p90': 510,
      'operation_ms.max': ({ operationTimeoutMs }) => ({ neverWithin: operationTimeoutMs }),
      operations_ok: count(isOk),
      operations_ok_share: share(isOk),
      running_ok_share: share(isOk),
      offered_per_second: offeredRate,
      carried_per_second: (plan) => offeredRate(plan) * share(isOk)(plan),
      carried_share: share(isOk),
      operations_fail: count(isRefused),
      operations_fail_share: share(isRefused),
      operations_info: count(isIgnored),
      operations_info_share: share(isIgnored),
      'during:duplicate/impaired_operations_share': degradedShare(isDegraded),
      'during:duplicate/impaired_ms': degradedPeriod(isDegraded),
    },
  },
  {
    name: 'a fault that changes no answer degrades nothing',
    protocol: 'exact-store',
    flags: DUPLICATES,
    isAlsoReal: true,
    truths: { 'during:duplicate/impaired_operations_share': 0, 'during:duplicate/impaired_ms': 0 },
  },
  {
    name: 'operations take three times as long, until the end',
    protocol: 'exact-replica',
    settings: { flawsFrom: 55, slowEvery: 1, slowMs: 20 },
    flags: DUPLICATES,
    truths: {
      'during:duplicate/impaired_operations_share': degradedShare(({ id }) => id >= 55),
      'during:duplicate/impaired_ms': (plan) => ({ neverWithin: degradedPeriod(({ id }) => id >= 55)(plan) }),
    },
  },
  {
    name: 'most operations are slow, compared with those before the fault',
    protocol: 'exact-replica',
    settings: { flawsFrom: 400, slowEvery: 1, slowMs: 20 },
    flags: ['--partition', '--time', '10s', '--rate', '200/s'],
    // Deletes start too late to have a baseline, so they count only for the upper bound.
    truths: { 'during:partition/impaired_operations_share': degradedShare(({ id, f }) => id >= 400 && f !== 'delete') },
  },
  {
    name: 'nothing is degraded without a fault',
    protocol: 'exact-replica',
    flags: ['--time', '2s'],
    truths: { 'operation_ms.max': 10, impaired_ms: 'not due', impaired_operations_share: 'not due' },
  },
];
