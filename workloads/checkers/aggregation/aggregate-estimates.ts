/**
 * Compares estimates with the true aggregates in complete epochs (aggregate-epochs.ts). Max and min must be exact; the
 * others must be within the error that is claimed for the members that were up then.
 * In every epoch, a member must enter with its latest input, max and min must be within the range of the inputs, and a
 * read must return the member's own estimate. Having no complete epoch in a fault-free period longer than the
 * convergence bound is also a violation.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Intervals } from '../../../domain/facts/timeline/intervals.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatDuration, formatTimestamp, plural } from '../../../util/format.ts';
import { meanOf, sumOf } from '../../../util/statistics.ts';
import { claimOf, concludeInModel, type Findings, faultFreeSince, operationsPlanned } from '../common/claims.ts';
import { type CompleteEpoch, finalClaimedError, findCompleteEpochs, setting } from './aggregate-epochs.ts';
import {
  type AggregateLog,
  type Epoch,
  type EpochLine,
  type EstimateLine,
  type EstimateRead,
  participantKey,
} from './aggregate-log.ts';

/** Rounding tolerance, as a fraction of the largest input. */
const ROUNDING = 1e-9;
/** Cycles over which variance decay is measured. Below about 1e-20 of the initial value, rounding errors dominate. */
const DECAY_CYCLES = 10;

export function checkEstimates(
  context: CheckContext,
  channel: CheckedChannel,
  log: AggregateLog,
): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'estimate');
  if (claimed === undefined) return [];
  return concludeInModel(context, claimed, ({ ofAny }) => findingsOutside(ofAny, context, channel, log));
}

function findingsOutside(
  exemptions: Intervals,
  context: CheckContext,
  channel: CheckedChannel,
  log: AggregateLog,
): Findings {
  const isInModel = (from: number, until = from): boolean => !exemptions.some(([on, off]) => on <= until && off > from);
  const violations = new Violations();
  const entries = [...log.epochs.values()].flatMap((epoch) => [...epoch.entries.values()]);
  for (const entry of entries) if (isInModel(entry.time)) checkInput(context, log, entry, violations);
  for (const read of log.reads) if (isInModel(read.time)) checkRead(log, read, violations);
  const completeEpochs = findCompleteEpochs(context, channel, log).filter(
    ({ enteredAt, until, errorFraction }) => errorFraction < 1 && isInModel(enteredAt, until),
  );
  const worst = { average: 0, count: 0 };
  for (const complete of completeEpochs) checkEpoch(channel, complete, context.plan.members.length, worst, violations);
  const compared = new Set(completeEpochs.flatMap(({ epoch }) => [...epoch.finals.values()]));
  // A wrong extreme keeps spreading after the exempt period that caused it.
  const isDue = (final: EstimateLine): boolean => !compared.has(final) && isInModel(0, final.time);
  for (const epoch of log.epochs.values()) checkRange(epoch, [...epoch.finals.values()].filter(isDue), violations);
  // All safety violations have been counted; only a missed time bound can be added below.
  const isLate = violations.count === 0;
  const finalError = finalClaimedError(context, channel);
  const since = Math.max(faultFreeSince(context), exemptions.at(-1)?.[1] ?? 0);
  const lateMs = finalError < 1 ? overdueMs(context, channel, completeEpochs, since) : undefined;
  if (lateMs !== undefined) {
    violations.add(
      'late',
      () =>
        `No epoch completed on all members within ${formatDuration(lateMs)} of the heal (bound: ${formatDuration(channel.bounds.convergenceMs ?? 0)}).`,
      () => [],
      undefined,
      context.timeline.delays.explainDelay(since, since + lateMs * 1e6, channel.bounds.convergenceMs ?? 0),
    );
  }
  const errorFraction =
    completeEpochs.length === 0 ? finalError : completeEpochs.reduce((max, one) => Math.max(max, one.errorFraction), 0);
  const hasInputs = operationsPlanned(context, channel.name).size > 0;
  const decay = completeEpochs
    .map((complete) => varianceDecayOf(channel, complete))
    .filter((factor) => factor !== undefined);
  return {
    checked: completeEpochs.length,
    ...violations.findings,
    isLate,
    inapplicable: !hasInputs
      ? 'the plan has no inputs for this protocol'
      : errorFraction >= 1
        ? `no error bound is known for these settings with ${plural(upAtEnd(context.timeline).size, 'running member')}${context.plan.overlay === undefined ? '; increase cyclesPerEpoch' : ' on this overlay'}`
        : undefined,
    hasUncheckedCases: hasInputs,
    missing:
      completeEpochs.length === 0 && lateMs === undefined ? 'no fault-free epoch completed on all members' : undefined,
    validReason: `estimates of ${plural(completeEpochs.length, 'fault-free epoch')} correct within ${errorFraction.toPrecision(2)} of the input range; max error of an average: ${worst.average.toPrecision(2)}`,
    invalidReason: `${plural(violations.count, 'estimate, input or read', 'estimates, inputs or reads')} wrong in ${plural(log.epochs.size, 'epoch')} (${completeEpochs.length} fault-free)`,
    details: {
      epochs: log.epochs.size,
      wholeEpochs: completeEpochs.length,
      entries: entries.length,
      reads: log.reads.length,
      errorShareClaimed: errorFraction,
      worstAverageErrorShare: worst.average,
      worstCountError: worst.count,
      varianceFactorPerCycle: decay.length === 0 ? null : meanOf(decay),
    },
  };
}

/**
 * Checks that a member entered an epoch with an input that a client set, and that no later `set` had been acknowledged
 * by then.
 */
function checkInput(context: CheckContext, log: AggregateLog, entry: EpochLine, violations: Violations): void {
  const uptimes = context.timeline.uptimes.get(entry.member) ?? [];
  const lifeStartedAt = uptimes.find((uptime) => uptime.life === entry.life)?.from ?? 0;
  const allSets = log.sets.get(entry.member) ?? [];
  const sets = allSets.filter((set) => set.outcome !== 'fail' && set.invokedAt <= entry.time);
  const setsInLife = sets.filter((set) => set.invokedAt >= lifeStartedAt);
  const acknowledged = setsInLife.filter((set) => set.outcome === 'ok' && set.endedAt < entry.time);
  const isLatest = (endedAt: number): boolean => !acknowledged.some((later) => later.invokedAt > endedAt);
  const candidates = sets.filter((set) => set.value === entry.input);
  if (candidates.some((set) => isLatest(set.endedAt))) return;
  if (entry.input === 0 && acknowledged.length === 0) return;
  const latest = acknowledged.at(-1);
  violations.add(
    'wrong-input',
    () =>
      `${entry.member} entered epoch ${entry.epoch} at ${formatTimestamp(entry.time)} with the input ${entry.input}${candidates.length > 0 ? ', which had already been replaced' : ', which no client set'}${latest === undefined ? '' : `; ${JSON.stringify(latest.value)} was acknowledged at ${formatTimestamp(latest.endedAt)}`}.`,
    () => [entry as Data],
  );
}

/** A fault can keep an input from a member, but cannot give it one that no member had in the epoch. */
function checkRange(epoch: Epoch, finals: readonly EstimateLine[], violations: Violations): void {
  const entries = [...epoch.entries.values(), ...epoch.repeated.flatMap(({ lines }) => lines)];
  const inputs = entries.flatMap((line) => (line.kind === 'epoch' ? line.input : []));
  if (inputs.length === 0) return;
  const [min, max] = [Math.min(...inputs), Math.max(...inputs)];
  for (const final of finals) {
    const wrong = (['max', 'min'] as const).find((kind) => !(min <= final[kind] && final[kind] <= max));
    if (wrong === undefined) continue;
    violations.add(
      'inaccurate',
      () =>
        `${participantKey(final.member, final.life)} ended epoch ${final.epoch} at ${formatTimestamp(final.time)} with ${wrong} ${final[wrong]}; the inputs of that epoch range from ${min} to ${max}.`,
      () => [final as Data, ...([...epoch.entries.values()] as readonly Data[])],
    );
  }
}

function checkRead(log: AggregateLog, { member, value, line }: EstimateRead, violations: Violations): void {
  if (value === null) return;
  const number = (value as { readonly [key: string]: Data | undefined }).epoch;
  const epoch = typeof number === 'number' ? log.epochs.get(number) : undefined;
  const estimates = [...(epoch?.finals.values() ?? [])].filter((final) => final.member === member);
  if (estimates.some((final) => canonicalJson(resultOf(final)) === canonicalJson(value))) return;
  violations.add(
    'wrong-read',
    () => `A read on ${member} returned ${canonicalJson(value)}, which is not its estimate for that epoch.`,
    () => [line, ...(estimates as readonly Data[])],
  );
}

function resultOf({ epoch, average, sum, count, max, min }: EstimateLine): Data {
  return { epoch, average, sum, count, max, min };
}

/**
 * Returns the length (ms) of the final fault-free period if it exceeds the convergence bound without a complete epoch.
 */
function overdueMs(
  context: CheckContext,
  channel: CheckedChannel,
  epochs: CompleteEpoch[],
  since: number,
): number | undefined {
  const { timeline } = context;
  const boundMs = channel.bounds.convergenceMs;
  const until = timeline.finalAt ?? timeline.lastTime;
  if (boundMs === undefined || timeline.end !== 'completed' || until - since <= boundMs * 1e6) return undefined;
  const up = [...upAtEnd(timeline).keys()];
  // An epoch needs a running member. If membership supplies the peers, the bound runs only while it lists them all.
  if (up.length === 0 || context.facts.peers?.completeAmong(up, until - boundMs * 1e6, until) === false)
    return undefined;
  return epochs.some((complete) => complete.enteredAt >= since) ? undefined : (until - since) / 1e6;
}

/** An event with a probability below e^-24 does not occur in practice. */
const NEGLIGIBLE = Math.exp(-24);

/**
 * Returns the probability that the count aggregation has no leader in an epoch. Each participant leads with probability
 * leaders / members, even if only a few members participate.
 */
export function leaderlessProbability(participants: number, members: number, leaders: number): number {
  return (1 - Math.min(1, leaders / members)) ** participants;
}

function checkEpoch(
  channel: CheckedChannel,
  { number, epoch, errorFraction }: CompleteEpoch,
  members: number,
  worst: { average: number; count: number },
  violations: Violations,
): void {
  const inputs = [...epoch.entries.values()].map((entry) => entry.input);
  const n = inputs.length;
  const sum = sumOf(inputs);
  const max = Math.max(...inputs);
  const min = Math.min(...inputs);
  const range = max - min;
  const rounding = ROUNDING * (1 + Math.abs(max) + Math.abs(min));
  const truth = { average: sum / n, count: n, sum, max, min };
  const averageTolerance = errorFraction * range + rounding;
  // The claimed error assumes that half the inputs are at each end of the range (variance 1/4). Counting starts with a
  // single 1 among n (variance 1/n), and each member should end with 1/n, so the relative error is n times the absolute
  // one.
  const relative = 2 * Math.sqrt(n) * errorFraction;
  const countTolerance = relative < 1 ? (n * relative) / (1 - relative) + n * ROUNDING : Number.POSITIVE_INFINITY;
  const sumTolerance = Number.isFinite(countTolerance)
    ? Math.abs(truth.average) * countTolerance + averageTolerance * (n + countTolerance)
    : Number.POSITIVE_INFINITY;
  const tolerance = { average: averageTolerance, count: countTolerance, sum: sumTolerance, max: 0, min: 0 };
  for (const [participantId, final] of epoch.finals) {
    if (range > 0) worst.average = Math.max(worst.average, Math.abs(final.average - truth.average) / range);
    if (final.count !== null) worst.count = Math.max(worst.count, Math.abs(final.count - n));
    const wrong = (['average', 'count', 'sum', 'max', 'min'] as const).find((kind) => {
      const estimate = final[kind];
      if (estimate === null) return leaderlessProbability(n, members, setting(channel, 'leaders')) < NEGLIGIBLE;
      return !(Math.abs(estimate - truth[kind]) <= tolerance[kind]);
    });
    if (wrong === undefined) continue;
    violations.add(
      'inaccurate',
      () =>
        `${participantId} ended epoch ${number} at ${formatTimestamp(final.time)} with ${wrong} ${final[wrong]}; the true value for the ${n} participants is ${truth[wrong]} (tolerance: ${tolerance[wrong].toPrecision(2)}).`,
      () => [final as Data, ...([...epoch.entries.values()] as readonly Data[])],
    );
  }
}

/**
 * Returns the per-cycle variance reduction factor of the estimates, replayed from the transfers in the ten cycles after
 * the last member entered. Undefined if there is no initial variance.
 */
function varianceDecayOf(channel: CheckedChannel, { epoch, enteredAt }: CompleteEpoch): number | undefined {
  const masses = new Map<string, { value: number; weight: number }>();
  for (const [participantId, { input }] of epoch.entries) masses.set(participantId, { value: input, weight: 1 });
  const transfers = [...epoch.exchanges.values()]
    .flatMap(({ started, responses }) => [started, ...responses])
    .filter((line) => line !== undefined)
    .sort((a, b) => a.time - b.time);
  const until = enteredAt + DECAY_CYCLES * setting(channel, 'intervalMs') * 1e6;
  let before: number | undefined;
  for (const transfer of transfers) {
    if (transfer.time > until) break;
    if (transfer.time > enteredAt) before ??= variance(masses);
    const mass = masses.get(participantKey(transfer.member, transfer.life));
    if (mass === undefined) return undefined;
    mass.value += transfer.value;
    mass.weight += transfer.weight;
  }
  const after = variance(masses);
  if (before === undefined || !(before > 0) || !(after > 0)) return undefined;
  return (after / before) ** (1 / DECAY_CYCLES);
}

function variance(masses: ReadonlyMap<string, { value: number; weight: number }>): number {
  const estimates = [...masses.values()].map(({ value, weight }) => value / weight);
  const mean = meanOf(estimates);
  return estimates.reduce((sum, estimate) => sum + (estimate - mean) ** 2, 0) / estimates.length;
}
