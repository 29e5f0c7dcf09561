/**
 * Checks the messages that API calls sent: none is altered, misrouted or duplicated, and a healthy cluster delivers
 * them.
 */

import { type ApiLine, messageKey } from '../../../domain/facts/api-log.ts';
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { endOf } from '../../../domain/facts/timeline/uptimes.ts';
import { needsOf } from '../../../nemesis/registry.ts';
import { formatDuration, names } from '../../../util/format.ts';
import type { ApiFindings } from './findings.ts';
import type { Health } from './health.ts';

export function checkReceipts({ facts: { api }, timeline, plan }: CheckContext, findings: ApiFindings): void {
  const sent = new Map<string, ApiLine<'send'>[]>();
  for (const send of api.sends)
    for (const payload of send.payloads) sent.getOrInsertComputed(messageKey(send.topic, payload), () => []).push(send);
  // What is sent to an address reaches whoever has it now.
  const reusesAddresses = plan.faults.some((fault) => needsOf(fault).includes('reused-address'));
  for (const [key, receipts] of api.receipts) {
    const sends = sent.get(key) ?? [];
    const counts = new Map<unknown, number>();
    for (const receipt of receipts) {
      const { member, topic, payload, time } = receipt;
      const process = timeline.actualUptimes.get(member)?.findLast(({ from }) => from <= time);
      const count = (counts.get(process) ?? 0) + 1;
      counts.set(process, count);
      const what = `${member} received "${payload}"`;
      if (sends.length === 0) findings.violate('unwritten', topic, `${what}, which nobody sent`, receipt);
      else if (!reusesAddresses && sends.every(({ to }) => to?.includes(member) === false))
        findings.violate('misrouted', topic, `${what}, which was meant for others`, receipt);
      else if (count > sends.length && sends.every(({ atMostOnce }) => atMostOnce))
        findings.violate('duplicate', topic, `${what} again`, receipt);
      else findings.passed++;
    }
  }
}

export function checkDeliveries(
  { facts: { api }, timeline }: CheckContext,
  health: Health,
  findings: ApiFindings,
): void {
  const firstExit = Math.min(...[...timeline.uptimes.values()].flat().map(endOf));
  for (const send of api.sends) {
    const { call, topic, withinMs, isGossip } = send;
    const { end } = api.calls.get(call) ?? {};
    // Gossip may spend all its transmissions on members that are gone.
    if (end?.outcome !== 'ok' || withinMs === 0 || (isGossip && firstExit < send.time)) continue;
    const deadline = Math.max(end.time, send.time) + withinMs * 1e6;
    const members = health.during(call, send.time, deadline)?.members ?? [];
    const recipients = members.filter((member) => send.to?.includes(member) ?? member !== send.member);
    if (recipients.length === 0 || !members.includes(send.member)) continue;
    for (const payload of send.payloads) {
      const receipts = api.receipts.get(messageKey(topic, payload)) ?? [];
      const missed = recipients.filter(
        (name) => !receipts.some(({ member, time }) => member === name && time <= deadline),
      );
      // The first transmission reaches some other member, but perhaps no recipient.
      const isByChance = isGossip && members.some((name) => name !== send.member && !missed.includes(name));
      if (missed.length === 0 || (isByChance && missed.length < recipients.length)) findings.passed++;
      else if (isByChance) continue;
      else if (deadline > timeline.lastTime) findings.isPending = true;
      else {
        const what = `${send.member} sent "${payload}" on a healthy cluster, and it did not reach ${names(missed)} within ${formatDuration(withinMs)}`;
        findings.violate('undelivered', topic, what, { ...send, payloads: [payload] }, end);
      }
    }
  }
}
