/** Known truths for the metrics of dissemination. */
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import type { Calibration, Truth } from './calibration.testkit.ts';

const OTHERS = 4;

/** A delay of the protocol plus one message. */
const after = (ms: number): Truth => [ms + 0.5, ms + 1];

/** The run ends at the first poll that is at least `waitMs` after the heal. */
function watchedSince({ closing }: Plan, atMs: number | undefined, waitMs: number): Truth {
  const least = closing.healAtMs + waitMs - (atMs ?? Number.NaN);
  return { neverWithin: [least, least + closing.pollEveryMs] };
}

/** The delivery bound of exact-broadcast with its default delay. */
const BROADCAST_WAIT_MS = 1200;

const lost = ({ operations }: Plan, every: number) => operations.filter(({ id }) => id % every === 0);
const repeated = (plan: Plan, every: number): number => lost(plan, every).length;
const writes = ({ operations }: Plan) => operations.filter(({ f }) => f !== 'read');

/** Without replication, a write or a newer version is only at the members that wrote its key since. */
function writesHeldByFewerThan(plan: Plan, members: number): PlannedOperation[] {
  return writes(plan).filter(({ id, value }) => {
    const since = writes(plan).filter((other) => other.id >= id && fieldsOf(other.value).key === fieldsOf(value).key);
    return new Set(since.map(({ member }) => member)).size < members;
  });
}

function unreplicated(metric: string, members: number): Calibration['truths'] {
  return {
    [`${metric}.count`]: (plan) => writes(plan).length,
    [`${metric}.never`]: (plan) => writesHeldByFewerThan(plan, members).length,
    [`${metric}.max`]: (plan) =>
      watchedSince(plan, writesHeldByFewerThan(plan, members)[0]?.atMs, plan.closing.deadlineMs),
  };
}

/** The broadcasts of other members that arrive, or wait for their delivery, while n3 is down. */
function missedByKilled({ operations, faults: [kill] }: Plan, inFlightMs = 201, bootMs = 0): PlannedOperation[] {
  const { atMs: from = 0, untilMs = 0 } = kill ?? {};
  return operations.filter(
    ({ atMs, member }) => member !== 'n3' && atMs + inFlightMs > from && atMs < untilMs + bootMs,
  );
}

export const DISSEMINATION_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'every delivery takes 200 ms, and the origin is no sample',
    protocol: 'exact-broadcast',
    truths: {
      'delivery_ms.count': ({ operations }) => OTHERS * operations.length,
      'delivery_ms.min': after(200),
      'delivery_ms.max': after(200),
      'broadcast_all_ms.p50': after(200),
      'broadcast_all_ms.max': after(200),
      broadcasts_complete_share: 1,
      broadcasts_missing: 0,
      missed_deliveries: 0,
      missed_while_down: 'not due',
      duplicate_deliveries: 0,
      'write_all_ms.max': 'not due',
    },
  },
  {
    name: 'every fourth broadcast is 10 s late',
    protocol: 'exact-broadcast',
    settings: { lateEvery: 4 },
    truths: { 'delivery_ms.p50': after(200), 'delivery_ms.p95': after(10_200), 'broadcast_all_ms.p95': after(10_200) },
  },
  {
    name: 'every third broadcast is lost, the others take 600 ms, and every fourth is delivered twice at its origin',
    protocol: 'exact-broadcast',
    settings: { loseEvery: 3, repeatEvery: 4, delayMs: 600 },
    flags: ['--time', '5s'],
    isAlsoReal: true,
    truths: {
      'delivery_ms.min': after(600),
      'delivery_ms.p50': after(600),
      'delivery_ms.never': (plan) => OTHERS * lost(plan, 3).length,
      'broadcast_all_ms.p50': after(600),
      'broadcast_all_ms.never': (plan) => lost(plan, 3).length,
      missed_deliveries: (plan) => OTHERS * lost(plan, 3).length,
      'missed_deliveries.of': ({ operations }) => OTHERS * operations.length,
      duplicate_deliveries: (plan) => repeated(plan, 4),
      'duplicate_deliveries.of': (plan) =>
        (OTHERS + 1) * plan.operations.length - OTHERS * lost(plan, 3).length + repeated(plan, 4),
      broadcasts_missing: (plan) => lost(plan, 3).length,
      broadcasts_missing_share: (plan) => lost(plan, 3).length / plan.operations.length,
      broadcasts_complete_share: (plan) => 1 - lost(plan, 3).length / plan.operations.length,
    },
  },
  {
    name: 'every broadcast is lost',
    protocol: 'exact-broadcast',
    settings: { loseEvery: 1 },
    truths: {
      'delivery_ms.never': ({ operations }) => OTHERS * operations.length,
      'delivery_ms.min': (plan) => watchedSince(plan, plan.operations.at(-1)?.atMs, BROADCAST_WAIT_MS),
      'broadcast_all_ms.max': (plan) => watchedSince(plan, plan.operations[0]?.atMs, BROADCAST_WAIT_MS),
      broadcasts_complete_share: 0,
    },
  },
  {
    name: 'a member restarts and never gets what it missed',
    protocol: 'exact-broadcast',
    flags: ['--kill', 'n3'],
    truths: {
      'delivery_ms.max': after(200),
      'broadcast_all_ms.max': after(200),
      broadcasts_missing: 0,
      missed_deliveries: 0,
      missed_while_down: (plan) => missedByKilled(plan).length,
      'missed_while_down.of': (plan) => missedByKilled(plan).length,
    },
  },
  {
    name: 'a member restarts, and catches up on all but every third broadcast, which is lost',
    protocol: 'exact-broadcast',
    settings: { catchesUp: 1, loseEvery: 3, delayMs: 0 },
    flags: ['--kill', 'n3', '--time', '5s'],
    isAlsoReal: true,
    truths: {
      // A real process takes some time to start.
      missed_while_down: (plan) => {
        const ofLost = { ...plan, operations: lost(plan, 3) };
        return [missedByKilled(ofLost, 0).length, missedByKilled(ofLost, 500, 1000).length];
      },
    },
  },
  {
    name: 'each member applies a write 300 ms after the previous one',
    protocol: 'exact-replica',
    flags: ['--time', '5s'],
    isAlsoReal: true,
    truths: {
      'write_p50_ms.p50': after(600),
      'write_p95_ms.p50': after(1200),
      'write_all_ms.p50': after(1200),
      'write_all_ms.count': (plan) => writes(plan).length,
      'write_all_ms.never': 0,
      'delivery_ms.max': 'not due',
    },
  },
  {
    name: 'writes that are replaced count too',
    protocol: 'exact-store',
    settings: { delayMs: 3000 },
    truths: { 'write_all_ms.count': (plan) => writes(plan).length, 'write_all_ms.max': after(3000) },
  },
  {
    name: 'no write leaves its writer',
    protocol: 'exact-replica',
    settings: { replicates: 0 },
    truths: {
      ...unreplicated('write_p50_ms', 3),
      ...unreplicated('write_p95_ms', 5),
      ...unreplicated('write_all_ms', 5),
    },
  },
];
