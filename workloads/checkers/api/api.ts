/**
 * Checks `api-calls`, `api-data` and `assertions`. The glue or adapter that declares an action guarantees them, so they
 * need no claim.
 */
import type { CheckContext, Checker, EvidenceWatch } from '../../../domain/facts/checker.ts';
import { CALL_API } from '../../../domain/model/systems/api.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { plural } from '../../../util/format.ts';
import { ApiFindings } from './findings.ts';
import { Health, processEndOf } from './health.ts';
import { checkDeliveries, checkReceipts } from './messages.ts';
import { checkReplicas } from './replicas.ts';

const plansCalls = ({ planned }: CheckContext): boolean => [...planned.values()].some((kinds) => kinds.has(CALL_API));

export function createApiChecker(context: CheckContext): Checker {
  return {
    end() {
      const { sends, receipts, writes, assertions } = context.facts.api;
      const health = plansCalls(context) || receipts.size > 0 ? new Health(context) : undefined;
      return [
        ...(health && plansCalls(context) ? [checkCalls(context, health)] : []),
        ...(health && sends.length + receipts.size + writes.size > 0 ? [checkData(context, health)] : []),
        ...(assertions.length > 0 ? [checkAssertions(context)] : []),
      ];
    },
  };
}

/** Keeps the run going until calls have returned, and what they sent has arrived or is overdue. */
export function watchApi(planned: CheckContext): EvidenceWatch | undefined {
  if (!plansCalls(planned)) return undefined;
  return {
    reason: 'calls',
    observe: () => undefined,
    isPending(context) {
      const calls = [...context.facts.api.calls.values()];
      if (calls.some(({ start, end }) => end === undefined && processEndOf(context.timeline, start) === Infinity))
        return true;
      return checkArrivals(context, new Health(context)).isPending;
    },
  };
}

function checkCalls({ facts }: CheckContext, health: Health): PropertyResult {
  const findings = new ApiFindings();
  const counts = { healthy: 0, rejected: 0, failed: 0 };
  for (const [id, { start, end }] of facts.api.calls) {
    if (end === undefined) continue;
    const members = health.during(id, start.time, end.time)?.members ?? [];
    const isHealthy = start.isLocal
      ? health.isLocallyHealthy(start.time, end.time)
      : members.includes(start.member) && members.includes(start.peer);
    if (isHealthy) counts.healthy++;
    if (end.outcome === 'rejected') counts.rejected++;
    if (end.outcome === 'error') counts.failed++;
    const call = `a call on ${start.member}`;
    if (end.outcome === 'timeout')
      findings.violate('unresponsive', start.action, `${call} hung: ${end.error}`, start, end);
    else if (end.outcome === 'error' && isHealthy)
      findings.violate(
        'fault-free',
        start.action,
        `${call} failed on a healthy ${start.isLocal ? 'machine' : 'cluster'}: ${end.error}`,
        start,
        end,
      );
    else findings.passed++;
  }
  const held =
    findings.passed === 0
      ? 'no call ran to its end: its member was down, or lacks the action'
      : `${plural(findings.passed, 'call')} returned, and none of the ${counts.healthy} on a healthy cluster failed`;
  return findings.result('api-calls', held, counts);
}

function checkArrivals(context: CheckContext, health: Health): ApiFindings {
  const findings = new ApiFindings();
  checkDeliveries(context, health, findings);
  checkReplicas(context, health, findings);
  return findings;
}

function checkData(context: CheckContext, health: Health): PropertyResult {
  const findings = checkArrivals(context, health);
  const arrived = findings.passed;
  checkReceipts(context, findings);
  const received = findings.passed - arrived;
  const held = `${plural(received, 'payload')} received intact; ${arrived} messages and values arrived in time on a healthy cluster`;
  return findings.result('api-data', held, { arrived, received });
}

function checkAssertions({ facts: { api } }: CheckContext): PropertyResult {
  const findings = new ApiFindings();
  for (const line of api.assertions) {
    if (line.holds) findings.passed++;
    else
      findings.violate(
        'assertion',
        line.name,
        `this did not hold on ${line.member}${line.details ? `: ${line.details}` : ''}`,
        line,
      );
  }
  return findings.result(
    'assertions',
    `${plural(new Set(api.assertions.map(({ name }) => name)).size, 'assertion')} held`,
  );
}
