/**
 * Negative controls: faults whose effect an adapter must report, whatever it claims or exempts. A client may send a
 * value to any member, such as a leader, so only its way from one member to another counts.
 */
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import type { ControlEvidence, SentValue } from './evidence.ts';

export const MEMBERS = 4;
export const ISOLATED = `n${MEMBERS}`;
/** One-way. A round trip stays below the usual election and probe periods of a second. */
export const DELAY_MS = 300;
/** The time that the kernel's rules may take to apply on a busy host. */
const INJECTION_MS = 1500;
/** A difference between members must last this long, since they are not read at the same instant. */
const SETTLE_MS = 2000;
const MIN_VALUES = 6;
const MAX_TIMED_VALUES = 20;

export interface Decision extends Pick<PropertyResult, 'verdict' | 'reason'> {
  /** It failed because no value reached a second member, for which the network may be to blame. */
  readonly isUnreached?: true;
  /** A correct adapter would fail too, if its service had the weakness that the reason names. */
  readonly mayBeService?: true;
}

/** Returns undefined while the evidence does not decide. `isOver`: the adapter's time bound has passed. */
export type Control = (evidence: ControlEvidence, isOver: boolean) => Decision | undefined;

export interface ControlledWorkload {
  readonly name: string;
  /** Whether the adapter promises to report each member's own state. */
  readonly isLocal: boolean;
}

const valid = (reason: string): Decision => ({ verdict: 'valid', reason });
const invalid = (reason: string): Decision => ({ verdict: 'invalid', reason });
const either = (reason: string): Decision => ({ ...invalid(reason), mayBeService: true });
export const skipped = (reason: string): Decision => ({ verdict: 'not-applicable', reason });

/** Infinity until two members have the value. */
const secondArrivalMs = ({ arrivalsMs }: SentValue): number =>
  [...arrivalsMs.values()].sort((a, b) => a - b)[1] ?? Infinity;
const latencyMs = (value: SentValue): number => secondArrivalMs(value) - value.sentAtMs;
const sortedLatenciesMs = (values: readonly SentValue[]): number[] =>
  values
    .map(latencyMs)
    .filter(Number.isFinite)
    .sort((a, b) => a - b);
const middleOf = (sorted: readonly number[]): number => sorted[sorted.length >> 1] ?? Number.NaN;

const sentUnderFault = (evidence: ControlEvidence, { name }: ControlledWorkload): SentValue[] =>
  evidence.valuesOf(name).filter(({ sentAtMs }) => sentAtMs >= evidence.faultAtMs + INJECTION_MS);

/** The result if values were reported where the network cannot have taken them. */
function bypassed({ name, isLocal }: ControlledWorkload, what: string): Decision {
  if (name === 'broadcast') return invalid(`${what}; report only what the client's own member received`);
  return isLocal
    ? invalid(`${what}; read from the client's own member, or remove hasLocalReads`)
    : skipped(`${what}, so reads are not local, and cannot show divergence or propagation`);
}

export const viewControl: Control = ({ hasSuspicion, viewsDifferSinceMs, faultAtMs, nowMs }, isOver) => {
  if (hasSuspicion && nowMs - viewsDifferSinceMs >= SETTLE_MS) return valid(`they differed with ${ISOLATED} cut off`);
  if (!isOver) return undefined;
  const what = `they agreed although ${ISOLATED} was cut off for ${formatDuration(nowMs - faultAtMs)}`;
  const hint = "view() must return its own member's current list";
  // No member of a service reports itself dead just as the others do.
  if (hasSuspicion) return invalid(`${what}; ${hint}`);
  return either(`${what}; either the service does not notice a silent member within detectionMs, or ${hint}`);
};

export const isolationControl =
  (workload: ControlledWorkload): Control =>
  (evidence, isOver) => {
    const values = sentUnderFault(evidence, workload);
    const crossed = values.filter(({ arrivalsMs }) => arrivalsMs.has(ISOLATED) && arrivalsMs.size > 1).length;
    if (crossed >= (isOver ? 1 : MIN_VALUES))
      return bypassed(workload, `${ISOLATED} shared ${plural(crossed, 'new value')} with others while it was cut off`);
    const held = values.filter((value) =>
      isOver ? value.arrivalsMs.size > 0 : evidence.nowMs - secondArrivalMs(value) >= SETTLE_MS,
    ).length;
    if (crossed === 0 && held >= (isOver ? 1 : MIN_VALUES))
      return valid(`${plural(held, 'value')} stayed on one side of the partition`);
    return isOver ? skipped(`no member reported a value with ${ISOLATED} cut off`) : undefined;
  };

export const delayControl =
  (workload: ControlledWorkload): Control =>
  (evidence, isOver) => {
    const all = evidence.valuesOf(workload.name);
    const before = sortedLatenciesMs(all.filter((value) => secondArrivalMs(value) < evidence.faultAtMs));
    const after = sortedLatenciesMs(sentUnderFault(evidence, workload));
    const early = after.filter((ms) => ms < DELAY_MS).length;
    if (early >= (isOver ? 1 : MIN_VALUES))
      return bypassed(workload, `${plural(early, 'value')} reached a second member in less than the delay`);
    if (!isOver && (early > 0 || after.length < MIN_VALUES)) return undefined;
    if (after.length === 0) return withoutArrivals(all);
    if (before.length === 0) return skipped('no value spread before the delay began, so there is no baseline');
    const [from, to] = [middleOf(before), middleOf(after)];
    const change = `the median time to a second member went from ${formatDuration(from)} to ${formatDuration(to)}`;
    if (to - from >= DELAY_MS / 2) return valid(change);
    if (!isOver && after.length < MAX_TIMED_VALUES) return undefined;
    const isSteady = before.length >= MIN_VALUES && Math.max(...before) - Math.min(...before) < DELAY_MS / 2;
    return isSteady
      ? either(`${change}; report a value when the member has it`)
      : skipped(`${change}, but it varies too much to show the delay`);
  };

function withoutArrivals(values: readonly SentValue[]): Decision {
  if (values.some(({ arrivalsMs }) => arrivalsMs.size > 1)) return skipped('no value spread under the delay');
  const acknowledged = values.filter(({ isAcknowledged }) => isAcknowledged);
  if (acknowledged.length === 0) return { verdict: 'unknown', reason: 'no operation succeeded; check operate()' };
  // A member that was only read too early misses a few values, even if it alone may serve them.
  if (acknowledged.filter(({ wasMissed }) => wasMissed).length < acknowledged.length / 2)
    return skipped('no second member serves a key');
  const what = `none of ${plural(acknowledged.length, 'value')} reached a second member`;
  const hint = 'either the service does not spread them, or the adapter must report what each member received';
  return { ...either(`${what}; ${hint}`), isUnreached: true };
}
