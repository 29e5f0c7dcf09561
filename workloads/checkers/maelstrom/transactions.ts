/**
 * Checks transactions that write unique values (Maelstrom's `txn-rw-register`) for Adya's phenomena (Weak Consistency,
 * 1999). A transaction is ordered after those whose values it read. G0 is a write cycle: transactions overwrote each
 * other's values. G1 is an aborted read, an intermediate read, or a cycle of reads. The stronger levels add the checks
 * of serializability.ts.
 */

import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { findUnexecuted } from '../availability/availability.ts';
import { claimOf, conclude, whyIncomplete } from '../common/claims.ts';
import { type ClientOperation, linesOf } from './client-operation.ts';
import { cyclesIn } from './cycles.ts';
import { createOperationCollector } from './operation-collector.ts';
import {
  addAntiDependencies,
  addDependency,
  addRealTimeOrder,
  type Dependents,
  findInternalAnomaly,
  type MicroOp,
} from './serializability.ts';

type Transactions = readonly ClientOperation[];

/** Values that a read of an unwritten key may return. Go programs often return 0, which the workload never writes. */
const EMPTY_VALUES: readonly unknown[] = [null, undefined, 0];

interface TxnWrite {
  readonly writer: ClientOperation;
  /** An intermediate write: the same transaction wrote the key again. */
  isIntermediate: boolean;
}

export function createTransactionsChecker(context: CheckContext): Checker {
  return createOperationCollector(context, 'txn-rw-register', (channel, operations) =>
    [checkIsolation, checkAvailability].flatMap((check) => check(context, channel, operations) ?? []),
  );
}

const microOpsOf = ({ invoked, ended }: ClientOperation): readonly MicroOp[] =>
  ((ended?.type === 'ok' ? (ended.value as { readonly txn?: Data } | undefined)?.txn : invoked.value) ??
    []) as readonly MicroOp[];
const writeKeyOf = (key: Data, value: Data): string => JSON.stringify([key, value]);
const describeTxn = ({ invoked }: ClientOperation): string =>
  `the transaction of ${invoked.member} at ${formatTimestamp(invoked.time)}`;

/** Returns whether the response has the same micro-operations as the request. */
function matchesRequest(operation: ClientOperation): boolean {
  const [requested, returned] = [operation.invoked.value as unknown as readonly MicroOp[], microOpsOf(operation)];
  if (!Array.isArray(returned) || returned.length !== requested.length) return false;
  return requested.every(([kind, key, value], index) => {
    const microOp = returned[index];
    return (
      Array.isArray(microOp) && microOp[0] === kind && microOp[1] === key && (kind === 'r' || microOp[2] === value)
    );
  });
}

function checkIsolation(context: CheckContext, channel: CheckedChannel, operations: Transactions): MaybeResult {
  const claimed = claimOf(context, channel, 'isolation');
  if (claimed === undefined) return undefined;
  const { isolation } = channel.plan.settings as { readonly isolation?: string };
  const isReadCommitted = isolation !== 'read-uncommitted';
  const isSerializable = isolation === 'serializable' || isolation === 'strict-serializable';
  const violations = new Violations();
  const writes = writesOf(operations);
  const committed = operations.filter(({ ended }) => ended?.type === 'ok');
  const dependents: Dependents = new Map();
  const executed = new Map<ClientOperation, readonly MicroOp[]>();
  let reads = 0;
  for (const reader of committed) {
    if (!matchesRequest(reader)) {
      violations.add(
        'malformed',
        () =>
          `${reader.invoked.member} responded with a different transaction from the one invoked at ${formatTimestamp(reader.invoked.time)}.`,
        () => linesOf(reader),
      );
      continue;
    }
    const microOps = microOpsOf(reader).map(
      ([kind, key, value]): MicroOp => [kind, key, kind === 'r' && EMPTY_VALUES.includes(value) ? null : value],
    );
    executed.set(reader, microOps);
    const internal = isSerializable ? findInternalAnomaly(microOps) : undefined;
    if (internal !== undefined) {
      violations.add(
        'internal',
        () =>
          `${reader.invoked.member} read ${JSON.stringify(internal[2])} from ${JSON.stringify(internal[1])} at ${formatTimestamp(reader.ended?.time ?? 0)}, but the same transaction had read or written another value.`,
        () => linesOf(reader),
      );
    }
    for (const [index, [kind, key, value]] of microOps.entries()) {
      if (kind !== 'r' || value === null) continue;
      reads++;
      const write = writes.get(writeKeyOf(key, value));
      const what = `${reader.invoked.member} read ${JSON.stringify(value)} from ${JSON.stringify(key)} at ${formatTimestamp(reader.ended?.time ?? 0)}`;
      if (write === undefined) {
        violations.add(
          'unwritten',
          () => `${what}, which no transaction wrote.`,
          () => linesOf(reader),
        );
        continue;
      }
      const { writer, isIntermediate } = write;
      const laterWrites = microOps.slice(index + 1).filter(([other, otherKey]) => other === 'w' && otherKey === key);
      if (laterWrites.some(([, , written]) => written === value)) {
        violations.add(
          'internal',
          () => `${what}, before the same transaction wrote it.`,
          () => linesOf(reader),
        );
      }
      if (writer === reader) continue;
      const lines = (): Data[] => [...linesOf(writer), ...linesOf(reader)];
      if (isReadCommitted && writer.ended?.type === 'fail') {
        violations.add(
          'aborted-read',
          () => `${what}, but ${describeTxn(writer)}, which wrote it, was aborted.`,
          lines,
        );
      } else if (isReadCommitted && isIntermediate) {
        violations.add(
          'intermediate-read',
          () => `${what}, but ${describeTxn(writer)} later overwrote it (intermediate read).`,
          lines,
        );
      }
      const hasWritten = microOps.slice(0, index).some(([other, otherKey]) => other === 'w' && otherKey === key);
      if (isReadCommitted || (laterWrites.length > 0 && !hasWritten)) addDependency(dependents, writer, reader);
    }
  }
  if (isSerializable) addAntiDependencies(dependents, executed);
  if (isolation === 'strict-serializable') addRealTimeOrder(dependents, executed);
  for (const cycle of cyclesIn(dependents)) {
    const verb = isSerializable ? 'must follow' : isReadCommitted ? 'read a value from' : 'overwrote a value from';
    const chain = cycle.map(
      (txn, index) =>
        `${describeTxn(txn)} ${verb} ${index === 0 ? describeTxn(cycle.at(-1) as ClientOperation) : 'the previous one'}`,
    );
    violations.add(
      'cycle',
      () => `Dependency cycle: ${chain.join('; ')}.`,
      () => cycle.flatMap(linesOf),
    );
  }
  return conclude(claimed, {
    checked: reads,
    ...violations.findings,
    missing: whyIncomplete(context) ?? (reads === 0 ? 'no transaction read a value' : undefined),
    validReason: `${plural(committed.length, 'transaction')} read only ${isReadCommitted ? 'committed values' : 'what was written'}, with no dependency cycle (${plural(reads, 'read')})`,
    invalidReason: `${plural(violations.count, 'violation')} in ${plural(committed.length, 'transaction')}`,
  });
}

function writesOf(operations: Transactions): ReadonlyMap<string, TxnWrite> {
  const writes = new Map<string, TxnWrite>();
  for (const writer of operations) {
    const last = new Map<Data, TxnWrite>();
    for (const [kind, key, value] of writer.invoked.value as unknown as readonly MicroOp[]) {
      if (kind !== 'w') continue;
      const before = last.get(key);
      if (before !== undefined) before.isIntermediate = true;
      const write = { writer, isIntermediate: false };
      last.set(key, write);
      writes.set(writeKeyOf(key, value), write);
    }
  }
  return writes;
}

function checkAvailability(context: CheckContext, channel: CheckedChannel, operations: Transactions): MaybeResult {
  const claimed = claimOf(context, channel, 'availability');
  if (claimed === undefined) return undefined;
  const failures = new Violations();
  const checked = findUnexecuted(context, operations, 'a transaction', failures);
  return conclude(claimed, {
    checked,
    ...failures.findings,
    isLate: true,
    missing: whyIncomplete(context) ?? (checked === 0 ? 'no transaction was sent to a running member' : undefined),
    validReason: `all ${plural(checked, 'transaction')} on running members were executed`,
    invalidReason: `${failures.count} of ${plural(checked, 'transaction')} on running members were not executed`,
  });
}
