/**
 * Checks the logs of Maelstrom's `kafka` workload: each offset holds one message, and a consumer that resumes from its
 * last offset never skips one. A message exists if its send was acknowledged or any poll returned it. In a plan with a
 * final read, some poll must return each acknowledged message.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { higher, isOffset } from '../../../domain/model/recorded/log-offsets.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { claimOf, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import { type ClientOperation, linesOf } from './client-operation.ts';
import { findOffsetRegressions } from './committed-offsets.ts';
import { finalPollOf, type KafkaPoll, pollOf } from './log-polls.ts';
import { createOperationCollector } from './operation-collector.ts';
import { withUnseenMessages } from './unseen-messages.ts';

/** A message, and the operation that first showed it to be in the log. */
interface KafkaLogEntry {
  readonly message: Data;
  readonly source: ClientOperation;
}

type KafkaLog = Map<bigint, KafkaLogEntry>;

export function createLogChecker(context: CheckContext): Checker {
  const finalPolls: ClientOperation[] = [];
  const collector = createOperationCollector(context, 'kafka', (channel, planned) => {
    const claimed = claimOf(context, channel, 'log');
    if (claimed === undefined) return [];
    const byzantine = byzantineOn(context.plan.faults, channel.name);
    const operations = [...planned, ...finalPolls.filter(({ invoked }) => !byzantine.has(invoked.member))];
    return concludeInModel(context, claimed, ({ ofAny: exemptions }) => {
      const counted = operations.filter(({ invoked, ended }) =>
        exemptions.every(([from, until]) => invoked.time >= until || (ended?.time ?? Number.POSITIVE_INFINITY) <= from),
      );
      const findings = findAnomalies(counted, operations, whyIncomplete(context));
      return exemptions.length > 0 ? findings : withUnseenMessages(findings, context, channel, operations);
    });
  });
  return {
    ...collector,
    lineKinds: [...(collector.lineKinds ?? []), 'poll'],
    line(line) {
      if (line.type === 'observe' && line.kind === 'poll') finalPolls.push(finalPollOf(line));
      else collector.line?.(line);
    },
  };
}

const completedAt = ({ ended }: ClientOperation): string => formatTimestamp(ended?.time ?? 0);

function offsetOf(send: ClientOperation): bigint | undefined {
  const { offset } = (send.ended?.value ?? {}) as { readonly offset?: Data };
  return isOffset(offset) ? BigInt(offset) : undefined;
}

/**
 * Finds log anomalies among the `counted` operations. `all` includes exempt ones, whose messages may still be read
 * later.
 */
function findAnomalies(
  counted: readonly ClientOperation[],
  all: readonly ClientOperation[],
  missing: string | undefined,
): Findings {
  const violations = new Violations();
  const logs = new Map<string, KafkaLog>();
  const offsetByMessage = new Map<string, bigint>();
  const sent = new Map(
    all
      .filter(({ invoked, ended }) => invoked.f === 'send' && ended?.type !== 'fail')
      .map((send) => [JSON.stringify(send.invoked.value), send]),
  );
  const recordMessage = (key: string, offset: bigint, message: Data, source: ClientOperation): void => {
    const log = logs.getOrInsertComputed(key, () => new Map());
    const known = log.get(offset);
    const name = JSON.stringify({ key, msg: message });
    const knownOffset = offsetByMessage.get(name);
    const lines = (): Data[] => [...(known === undefined ? [] : linesOf(known.source)), ...linesOf(source)];
    if (known !== undefined && known.message !== message) {
      const [first, other] = [known, { message, source }].map(
        (entry) => `${entry.message} by ${entry.source.invoked.member} at ${completedAt(entry.source)}`,
      );
      violations.add(
        'reused',
        () => `Offset ${offset} of log ${key} was assigned to two messages: ${first}, and ${other}.`,
        lines,
      );
    } else if (knownOffset !== undefined && knownOffset !== offset) {
      violations.add(
        'duplicate',
        () => `Log ${key} contains message ${message} twice, at offsets ${knownOffset} and ${offset}.`,
        lines,
      );
    }
    if (known === undefined) log.set(offset, { message, source });
    offsetByMessage.set(name, knownOffset ?? offset);
  };

  const succeeded = counted.filter(({ ended }) => ended?.type === 'ok');
  const sends = succeeded.filter(({ invoked }) => invoked.f === 'send');
  const polls = succeeded.filter(({ invoked }) => invoked.f === 'poll').map((operation) => pollOf(operation));
  for (const operation of sends) {
    const { key, msg } = operation.invoked.value as { readonly key: string; readonly msg: Data };
    const offset = offsetOf(operation);
    if (offset !== undefined) recordMessage(key, offset, msg, operation);
    else
      violations.add(
        'malformed',
        () => `${operation.invoked.member} returned no offset for message ${msg} at ${completedAt(operation)}.`,
        () => linesOf(operation),
      );
  }
  for (const { operation, batches } of polls) {
    const { member } = operation.invoked;
    const lines = (): Data[] => linesOf(operation);
    for (const { key, fromOffset, messages } of batches) {
      let last = fromOffset - 1n;
      for (const [offset, message] of messages) {
        const send = sent.get(JSON.stringify({ key, msg: message }));
        if (send === undefined) {
          violations.add(
            'unwritten',
            () =>
              `${member} read ${message} from log ${key} at ${completedAt(operation)}, which no client sent, or which was rejected.`,
            lines,
          );
        } else if ((operation.ended?.time ?? 0) < send.invoked.time) {
          violations.add(
            'unwritten',
            () => `${member} read ${message} from log ${key} at ${completedAt(operation)}, before it was sent.`,
            () => [...lines(), ...linesOf(send)],
          );
        }
        if (offset <= last) {
          violations.add(
            'reordered-poll',
            () =>
              `${member} polled log ${key} from offset ${fromOffset} at ${completedAt(operation)}, and got ${offset} after ${last}.`,
            lines,
          );
        }
        last = offset;
        recordMessage(key, offset, message, operation);
      }
    }
  }
  findSkipped(polls, logs, violations);
  findReordered(sends, violations);
  findOffsetRegressions(counted, violations);
  const messages = [...logs.values()].reduce((sum, { size }) => sum + size, 0);
  const read = polls.flatMap(({ batches }) => batches).reduce((sum, batch) => sum + batch.messages.length, 0);
  return {
    checked: read,
    ...violations.findings,
    missing,
    inapplicable: read === 0 ? 'no poll returned a message' : undefined,
    validReason: `polls returned ${plural(read, 'message')} in order, and skipped none of ${messages}`,
    invalidReason: `${plural(violations.count, 'violation')} in logs with ${plural(messages, 'message')}`,
  };
}

/** Finds messages that a poll skipped. The consumer resumes after the poll's last offset, so it never gets them. */
function findSkipped(polls: readonly KafkaPoll[], logs: ReadonlyMap<string, KafkaLog>, violations: Violations): void {
  const sorted = new Map([...logs].map(([key, log]) => [key, [...log].sort(([a], [b]) => Number(a - b))]));
  for (const { operation, batches } of polls) {
    for (const { key, fromOffset, messages } of batches) {
      const returned = new Set(messages.map(([offset]) => offset));
      const last = [...returned].reduce(higher, fromOffset);
      for (const [offset, { message, source }] of sorted.get(key) ?? []) {
        if (offset < fromOffset || returned.has(offset)) continue;
        if (offset >= last) break;
        const how = source.invoked.f === 'send' ? 'acknowledged' : 'read';
        violations.add(
          'skipped',
          () =>
            `${operation.invoked.member} polled log ${key} from offset ${fromOffset} to ${last} at ${completedAt(operation)}, but skipped message ${message} at offset ${offset}, which ${source.invoked.member} ${how} at ${completedAt(source)}.`,
          () => [...linesOf(source), ...linesOf(operation)],
        );
      }
    }
  }
}

/** Finds sequential sends through the same node whose offsets decreased. */
function findReordered(sends: readonly ClientOperation[], violations: Violations): void {
  type CompletedSend = { readonly offset: bigint; readonly operation: ClientOperation };
  const highestCompleted = new Map<string, CompletedSend>();
  const ends = sends.map((operation) => ({ operation, time: operation.ended?.time ?? 0, isEnd: true }));
  const starts = sends.map((operation) => ({ operation, time: operation.invoked.time, isEnd: false }));
  const highestAtStart = new Map<ClientOperation, CompletedSend | undefined>();
  for (const { operation, isEnd } of [...starts, ...ends].sort((a, b) => a.time - b.time)) {
    const { key } = operation.invoked.value as { readonly key: string };
    const memberKey = `${operation.invoked.member} ${key}`;
    if (!isEnd) {
      highestAtStart.set(operation, highestCompleted.get(memberKey));
      continue;
    }
    const offset = offsetOf(operation);
    if (offset === undefined) continue;
    const before = highestAtStart.get(operation);
    if (before !== undefined && before.offset > offset) {
      violations.add(
        'reordered-send',
        () =>
          `${operation.invoked.member} assigned offset ${before.offset} in log ${key} by ${completedAt(before.operation)}, and offset ${offset} to a later message.`,
        () => [...linesOf(before.operation), ...linesOf(operation)],
      );
    }
    if (offset > (highestCompleted.get(memberKey)?.offset ?? -1))
      highestCompleted.set(memberKey, { offset, operation });
  }
}
