/** Checks the responses of Maelstrom nodes: that each is correct on its own, and that nodes keep responding. */
import type { CheckContext, MaybeResult } from '../../../domain/facts/checker.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel, FallbackClaim } from '../../../domain/model/claims/channel-claims.ts';
import { MEMBER_DOWN, NOTHING_TO_REQUEST, TIMEOUT_ERROR } from '../../../domain/model/history.ts';
import { formatClientError } from '../../../domain/model/recorded/client-error.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, names, plural, truncate } from '../../../util/format.ts';
import { explainFailure, findUnexecuted } from '../availability/availability.ts';
import { claimOf, conclude, declaredClaim, faultFreeSince, whyIncomplete } from '../common/claims.ts';
import { type ClientOperation, linesOf } from './client-operation.ts';

/** A node is unresponsive once this many consecutive requests have timed out. */
const MIN_TIMEOUTS = 5;
/** With fewer requests of one type than this, chance could explain why none succeeded. */
const MIN_REQUESTS = 5;

/**
 * Finds nodes that stopped responding permanently: their last requests timed out, and at least one was sent after all
 * faults had ended. Before that, a correct node may be blocked waiting for others. Also finds types of request that
 * never succeeded.
 */
export function checkResponsiveness(
  context: CheckContext,
  channel: CheckedChannel,
  operations: readonly ClientOperation[],
): MaybeResult {
  const claimed = claimOf(context, channel, 'answered');
  if (claimed === undefined) return undefined;
  const unresponsive = new Violations();
  // Subtract the scheduling allowance: it covers messages in flight, and the request is such a message itself.
  const faultFreeAt = faultFreeSince(context) - context.conditions.schedulingMs * 1e6;
  const sent = operations.filter(({ ended }) => ended?.type !== 'fail');
  const up = upAtEnd(context.timeline);
  /** Stalls explain failed requests only if the others would not be a violation. */
  const explain = (failed: readonly ClientOperation[], min: number): string | undefined => {
    const stalls = failed.map((operation) => explainFailure(context, operation));
    const others = failed.filter((_, index) => stalls[index] === undefined);
    const isViolation = others.length >= min && others.some(({ invoked }) => invoked.time >= faultFreeAt);
    return isViolation ? undefined : stalls.findLast(Boolean);
  };
  /** Nodes that never responded, but got too few requests for a verdict. */
  const inconclusive: string[] = [];
  for (const member of up.keys()) {
    const requests = sent.filter(({ invoked }) => invoked.member === member);
    const last = requests.findLastIndex(({ ended }) => ended !== undefined && ended.error !== TIMEOUT_ERROR);
    const timedOut = requests.slice(last + 1);
    const afterHeal = timedOut.filter(({ invoked }) => invoked.time >= faultFreeAt);
    if (afterHeal.length === 0) continue;
    if (timedOut.length < MIN_TIMEOUTS) {
      if (last === -1) inconclusive.push(member);
      continue;
    }
    const since = timedOut[0]?.invoked.time ?? 0;
    unresponsive.add(
      'unresponsive',
      () =>
        `${member} responded to none of its last ${timedOut.length} requests, starting at ${formatTimestamp(since)}.`,
      () => timedOut.slice(0, 10).map(({ invoked }) => invoked as unknown as Data),
      undefined,
      explain(timedOut, MIN_TIMEOUTS),
    );
  }
  const silent = unresponsive.count;
  const neverSucceeded = findNeverSucceeded(operations);
  const unserved: string[] = [];
  for (const [f, requests] of neverSucceeded) {
    const errors = requests.filter(
      ({ invoked, ended }) =>
        invoked.time >= faultFreeAt && ended !== undefined && !context.facts.operations.wasNoOp(invoked.op),
    );
    if (errors.length < MIN_REQUESTS) continue;
    // Timeouts are those of the unresponsive members.
    if (silent > 0 && errors.filter(({ ended }) => ended?.error !== TIMEOUT_ERROR).length < MIN_REQUESTS) continue;
    unserved.push(f);
    const last = errors.at(-1) as ClientOperation;
    unresponsive.add(
      'refused',
      () =>
        `None of ${requests.length} ${f} requests succeeded. The last, to ${last.invoked.member}: ${formatClientError(last.ended?.error ?? '')}.`,
      () => linesOf(last),
      undefined,
      explain(errors, MIN_REQUESTS),
    );
  }
  return conclude(claimed, {
    checked: up.size,
    ...unresponsive.findings,
    isLate: true,
    missing:
      whyIncomplete(context) ??
      (inconclusive.length > 0
        ? `${names(inconclusive)} never responded, but got too few requests to be sure: increase --rate`
        : undefined) ??
      (neverSucceeded.size > unserved.length
        ? `no ${[...neverSucceeded.keys()].join(' or ')} request succeeded`
        : undefined),
    validReason: 'every member kept responding',
    invalidReason:
      silent > 0 ? `${plural(silent, 'member')} stopped responding` : `no ${unserved.join(' or ')} request succeeded`,
  });
}

/** Returns the requests of each type (`f`) of which enough were sent, and none succeeded. */
function findNeverSucceeded(operations: readonly ClientOperation[]): ReadonlyMap<string, readonly ClientOperation[]> {
  const byType = new Map<string, ClientOperation[]>();
  for (const operation of operations) {
    const error = operation.ended?.error;
    if (error !== MEMBER_DOWN && error !== NOTHING_TO_REQUEST)
      byType.getOrInsertComputed(operation.invoked.f, () => []).push(operation);
  }
  return new Map(
    [...byType].filter(([, all]) => all.length >= MIN_REQUESTS && all.every(({ ended }) => ended?.type !== 'ok')),
  );
}

export function checkResponses(
  context: CheckContext,
  channel: CheckedChannel,
  operations: readonly ClientOperation[],
): MaybeResult {
  const claimed = claimOf(context, channel, 'answers');
  if (claimed === undefined) return undefined;
  const violations = new Violations();
  const operationById = new Map<string, ClientOperation>();
  const succeeded = operations.filter(({ ended }) => ended?.type === 'ok');
  for (const operation of succeeded) {
    const { invoked, ended } = operation;
    const { echo, id } = (ended?.value ?? {}) as { readonly echo?: Data; readonly id?: Data };
    const lines = (): Data[] => linesOf(operation);
    if (invoked.f === 'echo') {
      if (echo === invoked.value) continue;
      violations.add(
        'altered',
        () =>
          `${invoked.member} echoed ${truncate(String(JSON.stringify(echo)))}, but ${JSON.stringify(invoked.value)} was sent.`,
        lines,
      );
      continue;
    }
    const text = canonicalJson(id ?? null);
    const earlier = operationById.get(text);
    if (id !== undefined && earlier === undefined) operationById.set(text, operation);
    else if (id === undefined)
      violations.add(
        'malformed',
        () => `${invoked.member} returned no id at ${formatTimestamp(ended?.time ?? 0)}.`,
        lines,
      );
    else {
      violations.add(
        'duplicate',
        () =>
          `${truncate(text)} was returned twice: by ${earlier?.invoked.member} at ${formatTimestamp(earlier?.ended?.time ?? 0)}, and by ${invoked.member} at ${formatTimestamp(ended?.time ?? 0)}.`,
        () => [earlier?.ended as unknown as Data, ...lines()],
      );
    }
  }
  const wrong = violations.count;
  const echoes = operations.filter(({ invoked }) => invoked.f === 'echo');
  // Listing the workload does not promise an echo during a fault.
  const claim: FallbackClaim | undefined = declaredClaim(channel, 'answers');
  if (claim?.isImplied !== true) findUnexecuted(context, echoes, 'an echo', violations);
  return conclude(claimed, {
    checked: succeeded.length,
    ...violations.findings,
    isLate: wrong === 0,
    missing: succeeded.length === 0 ? 'no member responded' : undefined,
    validReason: `all ${plural(succeeded.length, 'response')} were correct`,
    invalidReason:
      wrong > 0
        ? `${wrong} of ${plural(succeeded.length, 'response')} were wrong`
        : `${violations.count} of ${plural(echoes.length, 'request')} failed on running members`,
  });
}
