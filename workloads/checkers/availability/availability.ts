/** Finds operations that a running member did not execute, for workloads in which it needs no other member to do so. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { clientImpact } from '../../../domain/facts/clients.ts';
import { LONG_LAG_MS } from '../../../domain/facts/timeline/blocking.ts';
import type { Violations } from '../../../domain/facts/violations.ts';
import { formatClientError } from '../../../domain/model/recorded/client-error.ts';
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { formatTimestamp, names } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { formByTime } from '../common/forms.ts';
import { type ClientOperation, linesOf } from '../maelstrom/client-operation.ts';

/** Time allowed for a node to drain its backlog after a fault, ms. */
const RECOVERY_MS = 5000;

/**
 * Adds a violation for each such operation, and returns how many operations were checked. `noun` names one, such as
 * `a transaction`.
 */
export function findUnexecuted(
  { facts, timeline, plan }: CheckContext,
  operations: readonly ClientOperation[],
  noun: string,
  failures: Violations,
): number {
  // A node that is starved of CPU, or was just paused, may respond late.
  const nodeFaults = plan.faults.filter((fault) => linksOf(fault) === undefined);
  const isAffected = ({ invoked, ended }: ClientOperation): boolean =>
    nodeFaults.some(
      (fault) =>
        targetsOf(fault).includes(invoked.member) &&
        fault.atMs * NS_PER_MS <= (ended?.time ?? 0) &&
        invoked.time <= (fault.untilMs + RECOVERY_MS) * NS_PER_MS,
    );
  const operationById = new Map(operations.map((operation) => [operation.invoked.op, operation]));
  let checked = 0;
  for (const { op, impact } of clientImpact(facts.operations, timeline)) {
    const operation = operationById.get(op);
    if (operation === undefined || (impact !== 'ok' && (impact !== 'failed' || isAffected(operation)))) continue;
    checked++;
    if (impact === 'ok') continue;
    const faults = facts.operations.faultsDuring(op);
    const during = faults.length === 0 ? '' : `, during ${names(faults)}`;
    failures.add(
      formByTime({ timeline }, operation.invoked.time),
      () =>
        `${operation.invoked.member} did not execute ${noun} at ${formatTimestamp(operation.invoked.time)}${during}: ${formatClientError(facts.operations.errorOf(op))}.`,
      () => linesOf(operation),
      undefined,
      explainFailure({ timeline, plan }, operation),
    );
  }
  return checked;
}

/** Returns the stall that can explain why an operation failed or got no response. */
export function explainFailure(
  { timeline, plan }: Pick<CheckContext, 'timeline' | 'plan'>,
  { invoked, ended }: ClientOperation,
): string | undefined {
  const [from, until] = [invoked.time, ended?.time ?? invoked.time + plan.operationTimeoutMs * NS_PER_MS];
  // A blocked driver can make a request time out, but cannot make a member refuse it.
  const mayBeBlocked = ended?.type !== 'fail' && until - from >= LONG_LAG_MS * NS_PER_MS;
  const blocking = mayBeBlocked ? timeline.stalls.blocking.explain(from, until, LONG_LAG_MS) : undefined;
  return timeline.delays.explainEvent(from, until) ?? blocking;
}
