/** Summarizes the client impact in one sentence. */

import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { missingEvidence } from '../../domain/model/results/evidence.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { ClientSummary, OperationImpact, Outage } from '../../domain/model/verdict.ts';
import { formatNumber, listed, percent, plural } from '../../util/format.ts';
import { readValue } from './values.ts';

const MAX_ERRORS = 3;
const MAX_KINDS = 3;
/** A smaller share of unsuccessful operations needs no explanation. */
const MIN_NOT_OK_SHARE = 0.1;

export type Workloads = Plan['workloads'];

/** Names a type of request, with its protocol if the load goes to several: `reliable broadcasts of bracha`. */
export function requestsText({ what, workload }: OperationImpact, workloads: Workloads): string {
  const protocols = workloads.filter(({ name }) => name === workload).map(({ channel }) => channel);
  return protocols.length === 0 || protocols.length === new Set(workloads.map(({ channel }) => channel)).size
    ? what
    : `${what} of ${listed(protocols)}`;
}

/**
 * Explains a low share of ok operations that the error rate does not account for, in runs in which members were down.
 */
export function downMembersText(measurements: Measurements): string | undefined {
  const notOk = 1 - (readValue(measurements, 'operations_ok_share')?.value ?? 1);
  const errorRate = readValue(measurements, 'failed_share')?.value ?? 0;
  const wereDown = Object.keys(measurements.metrics).some((key) => /^during:(kill|leave|pause)\//.test(key));
  if (!wereDown || notOk < Math.max(MIN_NOT_OK_SHARE, 2 * errorRate)) return undefined;
  return `${percent(notOk)} of operations were not ok, counting those sent to members that were down`;
}

/**
 * Summarizes the responses that clients got, not their correctness: an acknowledged write may still be lost. For
 * example: `clients: 70 of 195 operations on running members failed, sent between 14 and 29.8 s: 70 of 95 key writes
 * (CLUSTERDOWN)`
 */
export function clientsText(clients: ClientSummary, workloads: Workloads = [], isBrief = false): string {
  const {
    operations,
    failed,
    errors,
    onDownMembers,
    withoutEffect: noOps,
    onByzantineMembers = 0,
    membershipReads,
  } = clients;
  const total = operations + onDownMembers + noOps + onByzantineMembers + membershipReads;
  const ofTotal = total === operations ? '' : `${plural(total, 'operation')} in total; `;
  const others = (count: number, what: string) => (count === 0 ? '' : `; ${plural(count, 'other operation')} ${what}`);
  const excluded =
    others(onDownMembers, 'went to a crashed or paused member') +
    others(noOps, 'had nothing to change') +
    others(onByzantineMembers, 'went to a Byzantine member') +
    others(membershipReads, 'read the membership');
  const missing = missingEvidence('served', { operations });
  if (missing !== undefined) {
    const who = onDownMembers === 1 ? 'one' : `all ${formatNumber(onDownMembers)}`;
    const instead = onDownMembers === 0 ? '' : `: ${who} went to a crashed or paused one`;
    return `clients: ${missing}${instead}`;
  }
  if (failed === 0) return `clients: no operation on a running member failed${excluded}`;
  const named = errors.slice(0, MAX_ERRORS).map(({ text }) => text);
  const why = [...named, ...(errors.length > MAX_ERRORS ? ['...'] : [])].join(', ');
  const [outcome, reasons] = why === 'timeout' ? ['timed out', ''] : ['failed', why && ` (${why})`];
  if (isBrief)
    return `${formatNumber(failed)} of ${plural(operations, 'client operation')} ${outcome}${breakdownText(clients, workloads)}${reasons}`;
  const count = `${formatNumber(failed)} of ${plural(operations, 'operation')} on running members ${outcome}`;
  const indeterminate = why === 'timeout' ? '; a timed-out operation may still take effect' : '';
  return `clients: ${ofTotal}${count}${whenText(clients)}${breakdownText(clients, workloads)}${reasons}${indeterminate}${excluded}`;
}

/** Formats an outage as its metric is shown: `3.9-4.1 s`, or `> 12 s` if no success followed. */
export function formatOutage({ boundsMs: [low, high] }: Outage): string {
  return formatReading('outage_ms', { low, high: high ?? Number.POSITIVE_INFINITY });
}

/** Says what limits the probes, which measure outages, and which of hearsay's own requests count as load. */
export function probesText({ probes }: ClientSummary, { systemData }: Pick<Plan, 'systemData'>): string | undefined {
  const mayForwardReads = systemData?.readsPerSecond !== undefined && systemData.hasLocalReads !== true;
  const requests = [
    probes?.addsTraffic && 'outage probes',
    mayForwardReads && 'reads that time writes',
    systemData?.writeOnceKeys && 'the state of write-once keys',
  ].flatMap((text) => text || []);
  const parts = [
    probes && probes.members < probes.of && `${probes.members} of ${formatNumber(probes.of)} members were probed`,
    requests.length > 0 && `bandwidth includes any traffic caused by ${listed(requests)}`,
  ];
  return parts.filter(Boolean).join('; ') || undefined;
}

/**
 * Says when the failed operations were sent. Others may have succeeded in that window, and the last may have failed
 * later.
 */
function whenText({ fromMs = 0, sentUntilMs = 0 }: ClientSummary): string {
  const [from, until] = [fromMs, sentUntilMs].map((ms) => formatNumber(ms / 1000));
  return from === until ? `, sent at ${from} s` : `, sent between ${from} and ${until} s`;
}

/** Breaks the failures down by kind of operation, such as `: 3 of 9 reliable broadcasts`. */
function breakdownText({ asked: byOperation }: ClientSummary, workloads: Workloads): string {
  const affected = byOperation.filter(({ failed }) => failed > 0).slice(0, MAX_KINDS);
  if (affected.length === 0) return '';
  return `: ${affected.map((each) => `${formatNumber(each.failed)} of ${formatNumber(each.operations)} ${requestsText(each, workloads)}`).join(', ')}`;
}
