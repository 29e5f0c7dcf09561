/**
 * Checks `return-to-idle`: after the heal, traffic and the resources of Go processes fall back to their idle level, and
 * no goroutine stays blocked on a lock. It needs no claim. Without evidence it is not applicable, and never unknown.
 */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import {
  type Assessment,
  baselineOf,
  type Excess,
  idlingChannels,
  overdueAt,
  settledAt,
} from '../../../domain/facts/idle/assessment.ts';
import { assessLocks, assessUsage } from '../../../domain/facts/idle/resource-levels.ts';
import { assessTraffic } from '../../../domain/facts/idle/traffic-level.ts';
import { explainedBy, groupByForm } from '../../../domain/facts/violations.ts';
import {
  type Counts,
  type FinalLevels,
  type Growth,
  goroutinesOf,
  RETURN_TO_IDLE,
} from '../../../domain/model/plans/idle.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { listed, plural } from '../../../util/format.ts';

const MAX_WITNESS_LINES = 10;

export function createReturnToIdleChecker(context: CheckContext): Checker {
  return {
    end: () => (context.plan.idle === undefined || idlingChannels(context).length === 0 ? [] : [check(context)]),
  };
}

function check(context: CheckContext): PropertyResult {
  const [locks, usage, traffic] = [assessLocks(context), assessUsage(context), assessTraffic(context)];
  const all = [locks, usage, traffic];
  const overdue = all.flatMap(({ excesses }) => excesses).filter(({ isOverdue }) => isOverdue);
  const levels = finalLevels(context);
  const details = levels && { levels };
  if (overdue.length > 0) {
    const result = idleViolation(overdue, locks.checked + usage.checked + traffic.checked);
    const stall =
      result.isLate && context.timeline.stalls.withoutInjector().explainEvent(settledAt(context), overdueAt(context));
    const forms = explainedBy(stall, result.forms ?? []);
    return { ...result, forms, details: { ...result.details, ...details } };
  }
  const processes = ({ checked }: Assessment): string => plural(checked, 'process', 'processes');
  const parts = [
    { ...traffic, text: `the traffic of ${plural(traffic.checked, 'protocol')} returned to idle` },
    { ...usage, text: `the goroutines, descriptors and heap of ${processes(usage)} returned to idle` },
    { ...locks, text: `no goroutine of ${processes(locks)} was stuck on a lock` },
  ];
  const passed = parts.filter(({ checked, excesses }) => checked > 0 && excesses.length === 0);
  const isUndecided = all.some(({ excesses }) => excesses.length > 0);
  const gap = isUndecided ? 'the run ended before all levels had to be back' : traffic.whyUnchecked;
  const judged = passed.reduce((sum, { checked }) => sum + checked, 0);
  const verdict = judged === 0 || isUndecided ? 'not-applicable' : 'valid';
  const isPartial = verdict === 'valid' && gap !== undefined;
  const unjudged = idlingChannels(context).length - traffic.checked;
  const gapText = isPartial ? `the traffic of ${plural(unjudged, 'protocol')} was not checked: ${gap}` : gap;
  const reason = [...passed.map(({ text }) => text), ...(gapText === undefined ? [] : [gapText])].join('; ');
  const result = { name: RETURN_TO_IDLE, verdict, reason, judged, violations: 0 } as const;
  return isPartial ? { ...result, details: { ...details, unjudged } } : { ...result, ...(details && { details }) };
}

/** Returns the result for one or more excesses. */
export function idleViolation(excesses: readonly Omit<Excess, 'isOverdue'>[], judged: number): PropertyResult {
  const forms = groupByForm(
    excesses,
    ({ resource }) => resource,
    ({ summary }, group) => ({ summary, lines: group.slice(0, MAX_WITNESS_LINES).map(({ evidence }) => evidence) }),
  );
  const resources = forms.map(({ form }) => (form === 'deadlock' ? 'locks' : form));
  return {
    name: RETURN_TO_IDLE,
    verdict: 'invalid',
    reason: `${listed(resources)} did not return to idle`,
    judged: Math.max(judged, excesses.length),
    violations: excesses.length,
    ...(resources.every((resource) => resource === 'traffic') && { isLate: true }),
    witness: forms[0]?.witness,
    forms,
    details: { causes: [...new Set(excesses.flatMap(({ cause }) => cause ?? []))].sort() },
  };
}

const minus = (counts: Counts, idle: Counts): Counts =>
  Object.fromEntries(
    Object.entries(counts).flatMap(([name, count]) =>
      count > (idle[name] ?? 0) ? [[name, count - (idle[name] ?? 0)]] : [],
    ),
  );

function finalLevels(context: CheckContext): FinalLevels | undefined {
  const { resources } = context.facts;
  if (resources.idle.size === 0 || typeof baselineOf(context) === 'string') return undefined;
  const members = [...resources.idle].flatMap(([member, idle]): [string, Growth][] => {
    const usage = resources.final.get(member)?.findLast((line) => line.usage)?.usage;
    if (usage === undefined) return [];
    const goroutines = minus(goroutinesOf(usage), goroutinesOf(idle));
    const descriptors = minus(usage.descriptors, idle.descriptors);
    return [[member, { ...usage, goroutines, descriptors, heapBytes: usage.heapBytes - idle.heapBytes }]];
  });
  return { data: `${resources.successes}/${resources.storedItems(false)}`, members: Object.fromEntries(members) };
}
