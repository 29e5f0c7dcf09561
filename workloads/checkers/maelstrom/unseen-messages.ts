/** Finds acknowledged messages of the `kafka` workload that no poll returned, not even those of the final read. */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { explainedBy, Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatDuration, formatTimestamp, plural } from '../../../util/format.ts';
import { type Findings, faultFreeSince } from '../common/claims.ts';
import { type ClientOperation, linesOf } from './client-operation.ts';
import { pollOf } from './log-polls.ts';

/**
 * Adds them to findings that have no other violation. They are violations if the final read lasted for the convergence
 * bound.
 */
export function withUnseenMessages(
  findings: Findings,
  context: CheckContext,
  channel: CheckedChannel,
  operations: readonly ClientOperation[],
): Findings {
  const { plan, conditions, timeline } = context;
  // A member that never returns may have had the only copy.
  const losesMembers = (conditions.stayDown ?? []).length > 0 || plan.closing.core !== undefined;
  const hasFinalRead = plan.workloads.some((workload) => workload.hasFinalRead === true);
  if (findings.missing !== undefined || losesMembers || !hasFinalRead) return findings;

  const succeeded = operations.filter(({ ended }) => ended?.type === 'ok');
  const polled = new Set(
    succeeded
      .filter(({ invoked }) => invoked.f === 'poll')
      .flatMap((operation) => pollOf(operation).batches)
      .flatMap(({ key, messages }) => messages.map(([, msg]) => JSON.stringify([key, msg]))),
  );
  const sends = succeeded.filter(({ invoked }) => invoked.f === 'send');
  const unseen = new Violations();
  for (const send of sends) {
    const { key, msg } = send.invoked.value as { readonly key: string; readonly msg: Data };
    if (polled.has(JSON.stringify([key, msg]))) continue;
    unseen.add(
      'unseen',
      () =>
        `No poll returned message ${msg} of log ${key}, which ${send.invoked.member} acknowledged at ${formatTimestamp(send.ended?.time ?? 0)}.`,
      () => linesOf(send),
    );
  }
  if (unseen.count === 0) return findings;

  const { convergenceMs = 0 } = channel.bounds;
  const reason = `no poll returned ${unseen.count} of ${plural(sends.length, 'acknowledged message')}`;
  const bound = `${formatDuration(convergenceMs)} after the heal`;
  const faultFreeAt = faultFreeSince(context) - conditions.schedulingMs * 1e6;
  const [since, finalAt] = [Math.max(timeline.healedAt ?? 0, faultFreeAt), timeline.finalAt ?? 0];
  const isEarly = finalAt - since < convergenceMs * 1e6;
  const forms = explainedBy(timeline.delays.explainDelay(since, finalAt, convergenceMs), unseen.forms);
  if (findings.violations > 0 && !isEarly) return { ...findings, forms: [...(findings.forms ?? []), ...forms] };
  return isEarly
    ? { ...findings, inapplicable: undefined, missing: `${reason}, but the run ended before the bound (${bound})` }
    : { ...findings, ...unseen.findings, forms, isLate: true, invalidReason: `${reason} by ${bound}` };
}
