/** Known truths for the counts of failures. They follow from the heads of exact-replica.mjs and exact-detector.mjs. */
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import type { Calibration } from './calibration.testkit.ts';

const DROP_EVERY = 3;

const keyOf = ({ value }: PlannedOperation): unknown => fieldsOf(value).key;
const isDropped = ({ id }: PlannedOperation): boolean => id % DROP_EVERY === 0;
const reads = ({ operations }: Plan) => operations.filter(({ f }) => f === 'read');
const writes = ({ operations }: Plan) => operations.filter(({ f }) => f !== 'read');
const lastWrites = (plan: Plan) => [...new Map(writes(plan).map((write) => [keyOf(write), write])).values()];

/**
 * Without replication, a read is stale unless its member has stored the last write that was sent `leadMs` before it, or
 * a later one.
 */
function staleReads(plan: Plan, leadMs: number): number {
  return reads(plan).filter((read) => {
    const earlier = writes(plan).filter((write) => keyOf(write) === keyOf(read) && write.id < read.id);
    const last = earlier.findLast(({ atMs }) => atMs + leadMs < read.atMs);
    const held = earlier.findLast((write) => write.member === read.member && !isDropped(write));
    return (held?.id ?? -1) < (last?.id ?? -1);
  }).length;
}

export const AMOUNTS_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'writes are replicated, so no key is lost or diverged',
    protocol: 'exact-replica',
    flags: ['--time', '4s'],
    truths: { lost_keys: 0, diverged_keys: 0, unreadable_keys: 'not due', failed_starts: 0, unready_members: 0 },
  },
  {
    name: 'every third write is acknowledged but dropped, and the others stay at their writer',
    protocol: 'exact-replica',
    settings: { dropEvery: DROP_EVERY, replicates: 0, stepMs: 0 },
    flags: ['--time', '4s'],
    isAlsoReal: true,
    truths: {
      lost_keys: (plan) => lastWrites(plan).filter(isDropped).length,
      'lost_keys.of': (plan) => lastWrites(plan).length,
      diverged_keys: (plan) =>
        new Set(
          writes(plan)
            .filter((write) => !isDropped(write))
            .map(keyOf),
        ).size,
      'diverged_keys.of': (plan) => lastWrites(plan).length,
      // A write is acknowledged after 10 ms, or later on a busy host.
      stale_reads: (plan) => [staleReads(plan, 100), staleReads(plan, 10)],
      'stale_reads.of': (plan) => reads(plan).length,
    },
  },
  {
    name: 'n5 crashes instead of leaving, n4 leaves and tells only n1, and n2 cannot restart',
    protocol: 'exact-detector',
    settings: { timeoutMs: 700, farewells: 1, failsToLeave: 1, failsToRestart: 1 },
    flags: ['--scale=-2', '--kill', 'n2', '--restart-without-state', '--time', '5s'],
    isAlsoReal: true,
    truths: {
      failed_leaves: 1,
      'failed_leaves.of': 2,
      failed_stops: 1,
      'failed_stops.of': 2,
      failed_starts: 1,
      'failed_starts.of': 6,
      unready_members: 1,
      'unready_members.of': 3,
    },
  },
];
