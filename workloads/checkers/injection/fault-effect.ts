/**
 * Checks that each planned fault had an effect, from the counts of what it saw and affected at the point of injection.
 * A fault that affected nothing makes the run `unknown`, unless another fault kept all its targets down, or it is a
 * limit that members stayed below, one of many repetitions (role-effect.ts, repetition-effect.ts), a variant of a
 * partition that cut only unused links (variant-effect.ts), or idle by chance beside a fault that had an effect
 * (chance-effect.ts). So does a fault that reached only some of its members, a
 * leave or join that the system refused, and an operator step that did not take place (step-effect.ts).
 * Whether the effect is the right one is tested by the clusters' conformance suite, not here.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { Facts } from '../../../domain/facts/facts.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import type { Timeline } from '../../../domain/facts/timeline.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { hasOpenTimes } from '../../../domain/model/plans/executed-plan.ts';
import { isOperatorFault, type StepResult } from '../../../domain/model/plans/operator-steps.ts';
import { describeRoleTargets } from '../../../domain/model/plans/role-targets.ts';
import { describeConnections, type FaultedConnection } from '../../../domain/model/recorded/connections.ts';
import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { describePeak, type EffectCounts, stayedBelowLimit } from '../../../nemesis/contract/effects.ts';
import { linksOf, targetsOf } from '../../../nemesis/contract/fault.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { hitsColdStart, isDiscovery } from '../../../nemesis/discovery.ts';
import {
  byzantineBehaviourOf,
  effectOf,
  isPermanent,
  kindOf,
  type PlannedFault,
  strengthOf,
  unitOf,
} from '../../../nemesis/registry.ts';
import { isTcpFault } from '../../../nemesis/tcp-fault.ts';
import { formatNumber, names, plural } from '../../../util/format.ts';
import { dependencyAdvice, isIdleByChance, whyTransportIsUnused } from './chance-effect.ts';
import { idleRepetitions } from './repetition-effect.ts';
import { skippedRepetitions } from './role-effect.ts';
import { stepEffectOf } from './step-effect.ts';
import { withIdleTcpFaults } from './tcp-effect.ts';
import { variedPartitions } from './variant-effect.ts';

const NAME = 'fault-effect';

export function createFaultEffectChecker(context: CheckContext): Checker {
  const { plan, timeline, facts } = context;
  const steps: StepResult[] = [];
  return {
    lineKinds: ['operator'],
    line(line: HistoryLine) {
      if (line.type === 'observe' && line.kind === 'operator') steps.push(line);
    },
    end: () => {
      const skipped = new Set(skippedRepetitions(context).map(({ id }) => id));
      const varied = new Set(variedPartitions(context).map(({ id }) => id));
      const idle = new Set(idleRepetitions(context).map(({ id }) => id));
      const hadEffect = plan.faults.some(({ id }) => facts.effects?.[id]?.[1]);
      const byChance = plan.faults.filter(
        (fault) => hadEffect && !idle.has(fault.id) && isIdleByChance(context, fault),
      );
      const hasSteps = plan.steps !== undefined;
      const evidence = {
        counts: facts.effects,
        steps,
        skipped,
        varied,
        idle,
        byChance: new Set(byChance.map(({ id }) => id)),
        whyUnused: (fault: PlannedFault) => whyTransportIsUnused(context, fault),
        hasSteps,
        connections: facts.hosts?.connections,
      };
      const counted = checkEffects(plan.faults, evidence, timeline, sentNoMessages(facts));
      const effects = withIdleTcpFaults(counted, plan.faults, facts.effects, hasSteps);
      const bypass = whySeedsWereBypassed(context);
      const advice = effects.verdict === 'unknown' && dependencyAdvice(context);
      const advised = advice ? { ...effects, reason: `${effects.reason}; ${advice}` } : effects;
      const result: PropertyResult =
        bypass === undefined ? advised : { ...effects, verdict: 'unknown', reason: bypass };
      return [withRefusals(withSkipped(result, plan, timeline), facts)];
    },
  };
}

/** A deployment that did not reach its last step has not been tested. */
function withSkipped(result: PropertyResult, plan: CheckContext['plan'], timeline: Timeline): PropertyResult {
  const { faults, skipped = [] } = plan;
  const [first] = skipped;
  // The property `steps` reports those that did not run.
  if (first === undefined || plan.steps !== undefined) return result;
  const ids = names(
    skipped.map(({ id }) => id),
    3,
  );
  const up = upAtEnd(timeline);
  const awaited = faults.filter((fault) => fault.id === first.after && !isPermanent(fault)).flatMap(targetsOf);
  const down = awaited.filter((name) => !up.has(name));
  const unready = [...up.keys()].filter((name) => timeline.uptimes.get(name)?.at(-1)?.unreadySince !== undefined);
  let why = `${first.after} had not finished in time; try a longer --time`;
  if (down.length > 0) why = `${names(down)} stayed down after ${first.after}`;
  else if (unready.length > 0) why = `${names(unready)} did not stay ready`;
  const reason = `${ids} never started, because ${why}`;
  return { ...result, verdict: 'unknown', reason };
}

/**
 * Makes the result `unknown` if a leave or join failed. The member's process still ended or started, so the counts do
 * not show that.
 */
function withRefusals(result: PropertyResult, { refusals }: Pick<Facts, 'refusals'>): PropertyResult {
  if (refusals.length === 0) return result;
  const failures = refusals.map(({ member, action, error }) => `${member} could not ${action} (${error})`);
  const reasons = [...(result.verdict === 'unknown' ? [result.reason] : []), names(failures, 3)];
  return { ...result, verdict: 'unknown', reason: reasons.join('; ') };
}

/**
 * Returns whether members exchanged no messages (e.g. a unique-id generator), in which case link faults have nothing to
 * affect.
 */
export function sentNoMessages({ traffic }: Pick<Facts, 'traffic'>): boolean {
  const received = [...traffic.receivedBy.values()];
  return received.length > 0 && received.every(({ messages }) => messages === 0);
}

/**
 * A kill that starts together with a fault may land slightly later: within this fraction of the fault's duration,
 * capped at `maxNs`.
 */
const START_TOLERANCE = { fraction: 0.1, maxNs: 1e9 } as const;

/** Returns whether a member was down while the fault was active. */
function wasDownDuring(fault: PlannedFault, name: string, { faults, actualUptimes }: Timeline): boolean {
  const window = faults.find(({ id }) => id === fault.id);
  if (window === undefined) return false;
  const begunNs =
    window.from + Math.min(START_TOLERANCE.maxNs, START_TOLERANCE.fraction * (window.until - window.from));
  return (actualUptimes.get(name) ?? []).every((uptime) => uptime.until <= begunNs || uptime.from >= window.until);
}

/** Returns whether a fault that acts on each target separately missed one that was up. */
function missedTarget(fault: PlannedFault, counts: EffectCounts | undefined, timeline: Timeline): boolean {
  const [seen, affected] = counts?.[fault.id] ?? [0, 0];
  if (isOperatorFault(fault) || kindOf(fault).counts !== 'members' || affected >= seen) return false;
  return affected < targetsOf(fault).filter((name) => !wasDownDuring(fault, name, timeline)).length;
}

/** Returns whether all of a fault's targets, or one end of each of its links, were down while it was active. */
function wereTargetsDown(fault: PlannedFault, timeline: Timeline): boolean {
  // A copy runs without its original, and a stale restart takes its target down itself.
  if (isCopyFault(fault)) return false;
  const wasDown = (name: string): boolean => wasDownDuring(fault, name, timeline);
  const links = linksOf(fault);
  if (links === undefined) return targetsOf(fault).length > 0 && targetsOf(fault).every(wasDown);
  return links !== 'all' && links.length > 0 && links.every(({ from, to }) => from.every(wasDown) || to.every(wasDown));
}

/** Describes how close members came to a limit that they never reached. Undefined for any other fault. */
function peakBelowLimit(fault: PlannedFault, counts: EffectCounts | undefined): string | undefined {
  const effect = effectOf(fault);
  const peak = counts?.[fault.id]?.[2] ?? 0;
  return effect.limit && stayedBelowLimit(effect, counts) ? describePeak(effect.limit, peak) : undefined;
}

interface Evidence {
  readonly counts: EffectCounts | undefined;
  readonly steps: readonly StepResult[];
  readonly skipped: ReadonlySet<string>;
  readonly idle: ReadonlySet<string>;
  readonly byChance: ReadonlySet<string>;
  readonly whyUnused: (fault: PlannedFault) => string | undefined;
  readonly hasSteps: boolean;
  readonly varied: ReadonlySet<string>;
  readonly connections: readonly FaultedConnection[] | undefined;
}

function checkEffects(
  faults: readonly PlannedFault[],
  { counts, steps, skipped, varied, idle, byChance, whyUnused, hasSteps, connections }: Evidence,
  timeline: Timeline,
  isSilent: boolean,
): PropertyResult {
  if (faults.length === 0) {
    return { name: NAME, verdict: 'not-applicable', reason: 'no fault planned', judged: 0, violations: 0 };
  }
  const operatorFaults = faults.filter(isOperatorFault);
  const stepEffects = new Map(operatorFaults.map((fault) => [fault.id, stepEffectOf(fault, operatorFaults, steps)]));
  const reasons = new Map<string, string>();
  for (const [id, { problem }] of stepEffects) if (problem !== undefined) reasons.set(id, problem);
  const rows = faults.map((fault) => {
    const step = stepEffects.get(fault.id);
    const [seen, affected] = step ? [targetsOf(fault).length, step.affected] : (counts?.[fault.id] ?? [0, 0]);
    const unit = unitOf(fault);
    const row = { fault: fault.id, kind: fault.type, asked: strengthOf(fault), what: unit, met: seen, hit: affected };
    const found = fault.found && { found: describeRoleTargets(fault) };
    const peak = peakBelowLimit(fault, counts);
    const broken = describeConnections(connections, fault.id);
    return {
      ...row,
      ...found,
      ...(skipped.has(fault.id) && { isSkipped: true }),
      ...(broken !== undefined && { connections: broken }),
      ...(peak !== undefined && { peak }),
      ...((hasSteps || hasOpenTimes(fault)) && { atMs: fault.atMs, untilMs: fault.untilMs }),
    };
  });
  const sawNothing = ({ id }: PlannedFault): boolean => counts !== undefined && (counts[id]?.[0] ?? 0) === 0;
  const hadNoTraffic = (fault: PlannedFault): boolean =>
    (isSilent || varied.has(fault.id)) && linksOf(fault) !== undefined && sawNothing(fault);
  // A short window may hold no message that a Byzantine behaviour applies to, so its windows count together.
  const attackOf = (fault: PlannedFault): string => JSON.stringify([byzantineBehaviourOf(fault), targetsOf(fault)]);
  const effectiveAttacks = new Set(
    faults
      .filter((fault) => byzantineBehaviourOf(fault) !== undefined && (counts?.[fault.id]?.[1] ?? 0) > 0)
      .map(attackOf),
  );
  // A system may have fewer busy connections than the plan has TCP faults, so these count together too.
  const brokeConnection = faults.some((fault) => isTcpFault(fault) && (counts?.[fault.id]?.[1] ?? 0) > 0);
  const exempt = new Set(
    faults
      .filter((fault) => !isOperatorFault(fault))
      .filter(
        (fault) =>
          hadNoTraffic(fault) ||
          wereTargetsDown(fault, timeline) ||
          effectiveAttacks.has(attackOf(fault)) ||
          (brokeConnection && isTcpFault(fault)),
      )
      .map(({ id }) => id),
  );
  const partial = new Set(faults.filter((fault) => missedTarget(fault, counts, timeline)).map(({ id }) => id));
  const isIdle = ({ fault, peak }: (typeof rows)[number]) =>
    idle.has(fault) && !exempt.has(fault) && peak === undefined;
  const unlucky = rows.filter(({ fault, peak }) => byChance.has(fault) && !exempt.has(fault) && peak === undefined);
  const injected = rows.filter((row) => !row.isSkipped && !isIdle(row) && !unlucky.includes(row));
  const ineffective = injected.filter(
    ({ fault, hit: affected, peak }) =>
      partial.has(fault) ||
      reasons.has(fault) ||
      (missingEvidence('faultEffect', { affected }) !== undefined && !exempt.has(fault) && peak === undefined),
  );
  const checked = injected.filter(({ fault, hit: affected }) => affected > 0 || !exempt.has(fault)).length;
  const details = { effects: rows };
  if (checked === 0 && faults.every(hadNoTraffic)) {
    const reason = isSilent
      ? 'members exchanged no messages, so network faults had no effect'
      : 'this variant of the partition cut only links that carried no messages';
    return { name: NAME, verdict: 'not-applicable', reason, judged: checked, violations: 0, isOpen: true, details };
  }
  if (checked === 0) {
    const reason = 'all members that the faults target were down';
    return { name: NAME, verdict: 'unknown', reason, judged: checked, violations: 0 };
  }
  for (const { id, found } of faults) if (found?.members.length === 0) reasons.set(id, `no member was ${found.role}`);
  if (ineffective.length === 0) {
    const ids = injected
      .filter(({ fault, hit: affected }) => affected === 0 && exempt.has(fault))
      .map(({ fault }) => fault);
    const exemptText =
      ids.length === 0
        ? ''
        : `; ${names(ids, 3)} affected nothing, because the targets were down or sent no messages${effectiveAttacks.size > 0 ? ' to tamper with' : ''}${brokeConnection ? ' on another connection' : ''}`;
    const redundant = [...new Set(steps.filter(({ refused }) => refused !== undefined).map(({ fault }) => fault))];
    const redundantText =
      redundant.length === 0 ? '' : `; ${names(redundant, 3)} arrived, but another attempt did the work`;
    const skips = [...skipped].map((id) => `${id} (${reasons.get(id)})`);
    const skippedText = skips.length === 0 ? '' : `; skipped ${names(skips, 3)}`;
    const idleIds = rows.filter(isIdle).map(({ fault }) => fault);
    const idleText =
      idleIds.length === 0
        ? ''
        : `; ${plural(idleIds.length, 'more repetition')} affected nothing (${names(idleIds, 3)})`;
    const chances = unlucky.map(({ fault, met, what }) => `${fault} (it met ${formatNumber(met)} ${what})`);
    const chanceNote = chances.length > 0 && `by chance, ${names(chances, 3)} affected nothing`;
    const unreached = rows.flatMap(({ fault, hit, peak }) => (hit === 0 && peak ? `${fault} (${peak})` : []));
    const outcome =
      unreached.length === 0
        ? 'took effect'
        : `${checked === 1 ? 'was' : 'were'} injected; members stayed below the limit of ${names(unreached, 3)}`;
    const reason = `${checked === 1 ? 'the fault' : `all ${checked} faults`} ${outcome}${exemptText}${redundantText}${skippedText}${idleText}${chanceNote ? `; ${chanceNote}` : ''}`;
    const noted = chanceNote ? { ...details, chanceNote } : details;
    return { name: NAME, verdict: 'valid', reason, judged: checked, violations: 0, details: noted };
  }
  for (const fault of faults) {
    const why = whyUnused(fault);
    if (why !== undefined) reasons.set(fault.id, why);
  }
  const described = ineffective.map(
    ({ fault, what: unit, met: seen, hit: affected }) =>
      `${fault} (${reasons.get(fault) ?? (seen === 0 ? `there were no ${unit}` : `affected ${affected} of ${formatNumber(seen)} ${unit}`)})`,
  );
  const effect = ineffective.some(({ hit: affected }) => affected > 0) ? 'missed targets' : 'had no effect';
  const reason =
    counts === undefined
      ? 'the run ended before the effects of its faults were counted'
      : `${ineffective.length} of ${plural(checked, 'fault')} ${effect}: ${names(described, 3)}`;
  return { name: NAME, verdict: 'unknown', reason, judged: checked, violations: 0, details };
}

/**
 * A wrong answer to a lookup has no effect on members that find each other by other means, such as a list of all
 * members. Returns the evidence, if any, that members met although none of them had been given a seed.
 */
function whySeedsWereBypassed({ plan, timeline, facts }: CheckContext): string | undefined {
  const faults = plan.faults.filter(isDiscovery);
  for (const { id, mode, targets } of faults.filter(hitsColdStart)) {
    const until = timeline.faults.find((window) => window.id === id)?.until;
    const leavesNoSeeds = (mode === 'empty' || mode === 'failing') && targets.length === plan.members.length;
    if (!leavesNoSeeds || until === undefined || faults.some((other) => other.mode !== mode)) continue;
    for (const views of facts.views.values()) {
      const met = views.logs.find(
        ({ observer, subject, entries }) =>
          observer !== subject && entries.some(({ status, time }) => status === 'alive' && time < until),
      );
      if (met !== undefined) return `${id} had no effect: ${met.observer} found ${met.subject} without any seeds`;
    }
  }
  return undefined;
}
