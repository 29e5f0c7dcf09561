/**
 * Finds the step of a simulated run that violates a property, by bisecting for the shortest history prefix that fails
 * the check. Liveness properties such as convergence have no violating step; for those it finds the last step that
 * contributed to the violation.
 */

import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import type { ValueTrace } from '../../../domain/model/recorded/run-attachments.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { witnessOf } from '../../../harness/app/explain/failure-cause.ts';
import { createAnalyzer, type TrialDependencies } from '../../../harness/run/analyzer.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { type TracedRun, type TracedStep, traceRun } from './step-tracer.ts';

export interface LocatedViolation {
  /** The property's result in the whole run, with the witness from the shortest history prefix that violates it. */
  readonly property: PropertyResult;
  /** The messages that carried the missing value, if traced. */
  readonly trace: ValueTrace | undefined;
  /** Undefined if no step of any member is involved. */
  readonly step: ViolatingStep | undefined;
}

export interface ViolatingStep {
  /**
   * `violates` if the step itself causes the violation. Otherwise it is the last step that sent the value, is in the
   * witness, or changed a view.
   */
  readonly role: 'violates' | 'last-send' | 'last-witnessed' | 'last-change';
  readonly index: number;
}

const timeOf = (line: HistoryLine | undefined): number => (line !== undefined && 'time' in line ? line.time : 0);

/** Locates the step behind a violation. `traceOf` finds the messages that carried the value in a property's witness. */
export function findViolatingStep(
  plan: Plan,
  deps: TrialDependencies,
  run: TracedRun,
  violated: PropertyResult,
  traceOf: (property: PropertyResult) => ValueTrace | undefined,
): LocatedViolation {
  const { lines, stepOfLine, steps } = run;
  const first = firstViolatingLine(plan, deps, lines, violated);
  const property = { ...violated, witness: first?.property.witness ?? violated.witness };
  const trace = traceOf(property);
  const [sent] = (trace?.isRead === true ? [...trace.sendings] : []).sort((a, b) => b.lastAt - a.lastAt);
  const until = first === undefined ? Number.POSITIVE_INFINITY : timeOf(lines[first.line]);
  // In order of priority: the first strategy that finds a step wins.
  const strategies: Readonly<Record<ViolatingStep['role'], () => number | undefined>> = {
    violates: () => (first === undefined || first.isLate ? undefined : stepOfLine[first.line]),
    'last-send': () => findIndex(steps, ({ member, time }) => member === sent?.from && time === sent.lastAt),
    'last-witnessed': () => lastWitnessedStep(property, run),
    'last-change': () => rerunIfStalled(() => lastViewChange(plan, deps, property, until)),
  };
  for (const [role, find] of Object.entries(strategies)) {
    const index = find();
    if (index !== undefined) return { property, trace, step: { role: role as ViolatingStep['role'], index } };
  }
  return { property, trace, step: undefined };
}

function findIndex<T>(items: readonly T[], predicate: (item: T) => boolean): number | undefined {
  const index = items.findIndex(predicate);
  return index < 0 ? undefined : index;
}

/**
 * Bisects for the first history line at which the property is violated. `isLate` means that a deadline had already
 * expired before that line. Undefined if only the complete run shows the violation.
 */
function firstViolatingLine(
  plan: Plan,
  deps: TrialDependencies,
  lines: readonly HistoryLine[],
  { name, channel }: PropertyResult,
): { readonly line: number; readonly property: PropertyResult; readonly isLate: boolean } | undefined {
  const checkPrefix = (count: number, time = timeOf(lines[count - 1])): PropertyResult | undefined => {
    const prefix = lines.slice(0, count);
    const analyzer = createAnalyzer(executedPlan(plan, prefix), 'sim', { ...deps, measures: false });
    for (const line of prefix) analyzer.line(line);
    analyzer.line({ type: 'end', time, outcome: 'interrupted' });
    return analyzer
      .end()
      .properties.find((one) => one.name === name && one.channel === channel && one.verdict === 'invalid');
  };
  let [validCount, invalidCount] = [0, lines.length - 1];
  if (checkPrefix(invalidCount) === undefined) return undefined;
  while (invalidCount - validCount > 1) {
    const middle = Math.floor((validCount + invalidCount) / 2);
    if (checkPrefix(middle) === undefined) validCount = middle;
    else invalidCount = middle;
  }
  const line = invalidCount - 1;
  const property = checkPrefix(invalidCount);
  return property && { line, property, isLate: checkPrefix(line, timeOf(lines[line])) !== undefined };
}

/**
 * Returns the index of the last step that appears in the witness, matching its lines to history lines by type, time and
 * member.
 */
function lastWitnessedStep(property: PropertyResult, { lines, stepOfLine, steps }: TracedRun): number | undefined {
  for (const { type, time, member, op } of witnessOf(property).toReversed()) {
    const line = lines.findIndex(
      (one) => one.type === type && timeOf(one) === time && 'member' in one && one.member === member,
    );
    const index = type === 'invoke' ? findIndex(steps, ({ operation }) => operation === op) : stepOfLine[line];
    if (index !== undefined) return index;
  }
  return undefined;
}

/** Returns the index of the last step up to `untilNs` that changed the view of a member named in the witness. */
function lastViewChange(
  plan: Plan,
  deps: TrialDependencies,
  property: PropertyResult,
  untilNs: number,
): number | undefined {
  const members = new Set(witnessOf(property).map(({ member }) => member));
  const name = plan.channels.find((one) => one.name === property.channel)?.protocol;
  const lastSeen = new Map<string, { readonly step: TracedStep; readonly view: string }>();
  let last: number | undefined;
  traceRun(plan, deps, {
    onStep(step) {
      const { member, protocol, state } = step;
      if (!members.has(member) || protocol.name !== name) return false;
      const view = JSON.stringify(protocol.view(state));
      const previous = lastSeen.get(member);
      if (previous !== undefined && previous.view !== view && previous.step.time <= untilNs)
        last = Math.max(last ?? 0, previous.step.index);
      lastSeen.set(member, { step, view });
      return false;
    },
  });
  return last;
}
