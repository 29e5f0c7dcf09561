/**
 * Checks `no-crash`: no member crashes unless the plan kills it. A protocol that throws crashes its member. An exit is
 * a violation if the cluster reports it as unexpected, or if no planned fault explains it. A deliberate shutdown by the
 * system under test is not a crash; survival.ts checks those. Nor is a deliberate exit after an injected disk error,
 * or any exit of a real system's member after it became Byzantine.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { explainedBy, Violations } from '../../../domain/facts/violations.ts';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import { describeExitReason, foregroundHint, parseExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { endsProcesses } from '../../../nemesis/registry.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { formByMember, lastState } from '../common/forms.ts';

/** A process's state is recorded just before its exit. */
const STATE_MARGIN_NS = 1e9;
/** The shortest time for which a program must not respond before it is killed. A correct one needs less than half. */
const TIMEOUT_MS = 8000;

export function createNoCrashChecker(context: CheckContext): Checker {
  const { plan, timeline } = context;
  /** For each member, the earliest time at which the plan kills or stops it, ns. */
  const firstKillAt = new Map<string, number>();
  for (const fault of plan.faults) {
    if (!endsProcesses(fault)) continue;
    for (const target of targetsOf(fault)) {
      firstKillAt.set(target, Math.min(firstKillAt.get(target) ?? Number.POSITIVE_INFINITY, fault.atMs * 1e6));
    }
  }
  const isPlanned = ({ member, time, reason }: MemberLine): boolean => {
    const { isUnexpected, cause } = parseExitReason(reason);
    return (
      plan.faults.some((fault) => isCopyFault(fault) && fault.targets.includes(member) && time >= fault.atMs * 1e6) ||
      cause === 'downed' ||
      cause === 'disk' ||
      (!isUnexpected && time >= (firstKillAt.get(member) ?? Number.POSITIVE_INFINITY))
    );
  };
  let boots = 0;
  let exitsAtStart = 0;
  const members = new Set<string>();
  const crashes: MemberLine[] = [];
  const up = new Set<string>();
  const violations = new Violations();
  const formOf = ({ member, time, reason }: MemberLine): Form => {
    const { cause } = parseExitReason(reason);
    if (cause === 'deadlock' || cause === 'busy-loop') return cause;
    if (cause === 'timeout') return 'unresponsive';
    if (!up.has(member)) return 'at-start';
    if (timeline.actualUptimes.get(member)?.at(-1)?.leftAt !== undefined) return 'at-shutdown';
    return formByMember(context, member, time);
  };
  const describeStart = ({ member, time }: MemberLine): string => {
    const version = timeline.versions.assignedAt(member, time);
    if (version === undefined) return 'crashed';
    const which = version === 'new' ? 'the new version' : 'the old version after the rollback';
    return up.has(member) ? `crashed with ${which}` : `could not start ${which}`;
  };
  const describeReason = ({ reason = 'reason unknown' }: MemberLine): string =>
    [describeExitReason(reason), foregroundHint(reason) ?? []].flat().join('; ');
  return {
    lineKinds: ['member'],
    line(line: HistoryLine) {
      if (line.type !== 'member') return;
      members.add(line.member);
      if (line.event === 'up') boots++;
      if (line.event === 'crash' && !isPlanned(line)) {
        crashes.push(line);
        if (!up.has(line.member)) exitsAtStart++;
        violations.add(
          formOf(line),
          () => `${line.member} ${describeStart(line)} at ${formatTimestamp(line.time)}: ${describeReason(line)}`,
          () => [{ ...line }, ...lastState(context, line.member, line.time - STATE_MARGIN_NS)],
        );
      }
      if (line.event === 'up') up.add(line.member);
      else if (line.event === 'crash' || line.event === 'stop') up.delete(line.member);
    },
    *amounts() {
      const processes = [...timeline.actualUptimes].flatMap(([member, uptimes]) =>
        uptimes.map((uptime) => ({ ...uptime, member })),
      );
      const wasRefused = ({ member, from, until }: (typeof processes)[number], action: 'join' | 'leave'): boolean =>
        context.facts.refusals.some(
          (one) => one.action === action && one.member === member && from <= one.time && one.time <= until,
        );
      const unjoined = processes.filter((one) => wasRefused(one, 'join'));
      yield ['failed_starts', exitsAtStart + unjoined.length, exitsAtStart + boots];
      const stopped = processes.filter(({ leftAt }) => leftAt !== undefined);
      const failed = stopped.filter((one) => one.endedBy === 'crash' || wasRefused(one, 'leave'));
      if (stopped.length > 0) yield ['failed_stops', failed.length, stopped.length];
    },
    end(): readonly PropertyResult[] {
      const name = 'no-crash';
      const counts = { judged: boots, violations: crashes.length };
      if (crashes.length > 0) {
        const crashed = new Set(crashes.map(({ member }) => member)).size;
        const reason = `${crashed} of ${members.size} members crashed`;
        const exits = crashes.map((crash) => parseExitReason(crash.reason));
        const isLate = exits.every(({ cause, isUnexpected }) => cause === 'timeout' && !isUnexpected);
        const stalls = crashes.map(({ time }) =>
          timeline.stalls.explainDelay(time - TIMEOUT_MS * 1e6, time, TIMEOUT_MS / 2),
        );
        const stall = isLate && !stalls.includes(undefined) ? stalls[0] : undefined;
        const [witness, forms] = [violations.witness, explainedBy(stall, violations.forms)];
        return [{ name, verdict: 'invalid', reason, ...counts, ...(isLate ? { isLate } : {}), witness, forms }];
      }
      if (boots === 0) return [{ name, verdict: 'unknown', reason: 'no member ever started', ...counts }];
      const who = plan.faults.some(isCopyFault) ? 'correct member' : 'member';
      return [{ name, verdict: 'valid', reason: `no ${who} crashed (${plural(boots, 'start')})`, ...counts }];
    },
  };
}
