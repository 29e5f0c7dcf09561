/**
 * Checks Chandra and Toueg's strong completeness in bounded time (SWIM, section 3.1): every correct member stops listing
 * every member that has crashed or is cut off, permanently. detection-rule.ts has the deadlines.
 *
 * If a member is back before the deadline, its crash is checked only if all observers detected it. The status `left`, or
 * seeing a later life, also counts as detection. In views without lives, a member that is back within the bound was
 * never dead. A partition that was detected is no evidence about crashes, so it counts only if it was missed.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { maxOf } from '../../../domain/facts/membership/durations.ts';
import type { MemberState } from '../../../domain/facts/membership/truth.ts';
import { type ViewPeriod, type ViewSource, viewPeriods } from '../../../domain/facts/membership/view-periods.ts';
import type { Crash } from '../../../domain/facts/timeline/uptimes.ts';
import { entryAt, type ViewHistory } from '../../../domain/facts/views.ts';
import { groupByForm, mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { FormResult, Witness } from '../../../domain/model/verdict.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { claimOf, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { type DetectionMiss, DetectionRule } from './detection-rule.ts';
import { formOf, type OwnerLine, witnessOf } from './detection-witness.ts';
import { whyNoDetectionRequired } from './planned-detection.ts';

/** A run in which a member is down for this fraction of the load phase is mainly a test of detection. */
const LONG_OUTAGE_FRACTION = 1 / 3;

export function createDetectionChecker(context: CheckContext): Checker {
  const owners: OwnerLine[] = [];
  return {
    lineKinds: ['owner'],
    line(line) {
      if (line.type === 'observe' && line.kind === 'owner') owners.push(line);
    },
    end: () =>
      [...context.facts.detectors].flatMap(([name, { source }]) => {
        const channel = context.channels.find((candidate) => candidate.name === name);
        const claimed = channel === undefined ? undefined : claimOf(context, channel, 'detection');
        if (channel === undefined || claimed === undefined) return [];
        const channelOwners = owners.filter((line) => line.channel === name);
        return concludeInModel(context, claimed, (exemptions) =>
          checkDetection(context, channel, { source, owners: channelOwners, exemptions }),
        );
      }),
  };
}

interface DetectionInput {
  readonly source: ViewSource;
  readonly owners: readonly OwnerLine[];
  readonly exemptions: Exemptions;
}

/** What one observer made of a crash. `early` and `pending` ones had their deadline after the member's return. */
type Outcome = 'in-time' | 'early' | 'pending' | 'unchecked' | undefined;

/**
 * Members can also hear of each other through a dependency, and those of an attached cluster are not known. On an
 * overlay, all who watch a member may be cut off with it.
 */
const mustDetectPartitions = ({ plan }: CheckContext, channel: CheckedChannel): boolean =>
  !channel.dependencies?.length && channel.plan.attached === undefined && plan.overlay === undefined;

/** Returns when the observer first stopped listing the member, in ns. Infinity if it never did. */
function detectedAt({ wrong: [first], from }: ViewPeriod): number {
  return first === undefined || first.from > from ? from : (first.end?.time ?? Infinity);
}

function outcomeOf(
  period: ViewPeriod,
  crash: Crash,
  rule: DetectionRule,
  { source, exemptions }: DetectionInput,
): Outcome {
  const [from, until] = rule.watchedIn(period);
  if (from > crash.at || until <= from) return undefined;
  const { start, deadline } = rule.windowOf(period);
  const known = entryAt(period.log?.entries ?? [], crash.at);
  if (start === Infinity || known === undefined || !source.views.covers(known, crash)) return 'unchecked';
  const [at, isDue] = [detectedAt(period), deadline <= period.truth.until];
  if (at > deadline) return until < Math.min(deadline, period.truth.until) ? 'unchecked' : 'pending';
  if (isDue) return 'in-time';
  // A member that was marked dead before it crashed says nothing about the detector.
  if (at <= crash.since || exemptions.covers([period.observer, crash.member], at)) return 'unchecked';
  return at > (crash.hostBackAt ?? Infinity) ? 'pending' : 'early';
}

function checkDetection(context: CheckContext, channel: CheckedChannel, input: DetectionInput): Findings {
  const { source, owners, exemptions } = input;
  const { views, byzantine } = source;
  const boundMs = channel.bounds.detectionMs;
  if (boundMs === undefined) {
    const missing = `${channel.plan.protocol} claims detection, but declares no bound for it`;
    const inapplicable = views.crashes().length === 0 ? 'no crash planned' : undefined;
    return { checked: 0, violations: 0, inapplicable, missing, validReason: '', invalidReason: '' };
  }
  const rule = new DetectionRule(context, channel, exemptions);
  const counts = { checked: 0, unchecked: 0, excused: 0, detected: 0, longestMs: 0 };
  const misses: DetectionMiss[] = [];
  const forms: FormResult[] = [];
  let witness: Witness | undefined;
  const states: MemberState[] = mustDetectPartitions(context, channel) ? ['down', 'cut-off'] : ['down'];
  for (const ofSubject of viewPeriods(source, states)) {
    for (const [{ crash, partition }, periods] of Map.groupBy(ofSubject, ({ truth }) => truth)) {
      if (!partition && (crash === undefined || crash.isMaintenance || byzantine.has(crash.member))) continue;
      const found = periods.map((period) => rule.missIn(period));
      const outcomes = periods.map((period, at) =>
        found[at] ? 'missed' : crash && outcomeOf(period, crash, rule, input),
      );
      const count = (...kinds: string[]): number => outcomes.filter((one) => one && kinds.includes(one)).length;
      const isRequired = (at: number): boolean => ['missed', 'in-time'].includes(outcomes[at] ?? '');
      const required = [...new Set(periods.filter((_, at) => isRequired(at)).map(({ observer }) => observer))];
      const early = count('pending') === 0 ? count('early') : 0;
      counts.checked += count('missed', 'in-time') + early;
      counts.unchecked += count('unchecked', 'pending', 'early') - early;
      if (crash !== undefined) for (const period of periods) countTimes(counts, period, crash, rule);
      const missed = found.filter((miss) => miss !== undefined);
      if (missed.length === 0) continue;
      const describe = (_: unknown, group: readonly DetectionMiss[]) =>
        witnessOf({ context, channel, owners, required }, group);
      misses.push(...missed);
      witness ??= describe(undefined, missed);
      forms.push(...groupByForm(missed, formOf, describe, ({ stall }) => stall));
    }
  }
  return { ...findingsOf(context, channel, views, counts, misses), witness, forms: mergeForms(forms) };
}

interface Counts {
  checked: number;
  unchecked: number;
  /** Detections that were in time only because a severe fault restarted the bound. */
  excused: number;
  /** Whether checked or not: how many observers detected a crash, and the longest time for which one did not. */
  detected: number;
  longestMs: number;
}

function countTimes(counts: Counts, period: ViewPeriod, crash: Crash, rule: DetectionRule): void {
  const [from, until] = rule.watchedIn(period);
  if (from > crash.at || (period.wrong[0]?.from ?? Infinity) > period.from) return;
  const [at, { start, deadline }] = [detectedAt(period), rule.windowOf(period)];
  if (at <= deadline && at - crash.at > deadline - start) counts.excused++;
  if (at < Math.min(crash.until, crash.hostBackAt ?? Infinity)) counts.detected++;
  else counts.longestMs = Math.max(counts.longestMs, (until - from) / NS_PER_MS);
}

function findingsOf(
  context: CheckContext,
  channel: CheckedChannel,
  views: ViewHistory,
  { checked, unchecked, excused, detected, longestMs }: Counts,
  misses: readonly DetectionMiss[],
): Findings {
  const { plan, facts } = context;
  const { detectionMs: boundMs = 0 } = channel.bounds;
  const detector = facts.detectors.get(channel.name);
  const crashes = views.crashes().filter(({ member }) => !detector?.source.byzantine.has(member));
  const violations = misses.length;
  // Covers all crashes, checked or not, to match the detection metric.
  const slowestMs = maxOf(detector?.detections.flatMap((each) => each.detected) ?? []) / NS_PER_MS;
  const noneChecked = checked === 0;
  // A detector that detects nothing must not pass just because its configured bound is longer than a long outage.
  const isLong = longestMs >= plan.closing.healAtMs * LONG_OUTAGE_FRACTION;
  const detectedNothing = noneChecked && detected === 0 && longestMs > 0 && isLong;
  const notRequiredReason = noneChecked
    ? (whyNoDetectionRequired(context, channel, views.reportsLives) ?? whyRestartedTooSoon(context, crashes, boundMs))
    : undefined;
  const unobserved = 'no observer ran fault-free for the length of the detection bound';
  const boundText = formatDuration(misses[0]?.boundMs ?? boundMs);
  const slowestText = slowestMs === 0 ? '' : `; max ${formatDuration(slowestMs)}`;
  const excusedText = excused === 0 ? '' : `; ${excused} only because other faults restarted the bound`;
  return {
    checked,
    violations,
    isLate: true,
    inapplicable: noneChecked && !detectedNothing ? notRequiredReason : undefined,
    hasUncheckedCases: crashes.length > 0,
    missing: detectedNothing
      ? `no crash was detected; the longest downtime was ${formatDuration(longestMs)}, but ${notRequiredReason ?? unobserved}`
      : noneChecked
        ? `a crash was planned, but ${unobserved}`
        : whyIncomplete(context),
    validReason: `every crash was detected in time (${plural(checked, 'observation')}, bound: ${boundText})${slowestText}${excusedText}`,
    invalidReason: `${violations} of ${plural(checked, 'observation')} missed the detection bound of ${boundText}`,
    details: { crashes: crashes.length, unjudged: unchecked, boundMs, slowestMs, ...(excused > 0 && { excused }) },
  };
}

/**
 * Returns a reason if every crashed member was back within the bound, where the plan does not say how long it is down.
 * Kubernetes restarts pods on its own schedule, and the fault of a step lasts for as long as its member takes to exit.
 */
function whyRestartedTooSoon(context: CheckContext, crashes: readonly Crash[], boundMs: number): string | undefined {
  const isKubernetes = context.cluster === 'kubernetes';
  if ((!isKubernetes && context.plan.steps === undefined) || crashes.length === 0) return undefined;
  const longestMs = crashes.reduce((max, { at, until }) => Math.max(max, (until - at) / NS_PER_MS), 0);
  if (longestMs >= boundMs) return undefined;
  const what = isKubernetes ? 'Kubernetes restarted every member' : 'every member was back';
  return `the detection bound is ${formatDuration(boundMs)}, and ${what} within ${formatDuration(longestMs)}`;
}
