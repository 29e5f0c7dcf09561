/** Turns a checker's findings into a verdict, by rules that all properties share. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { deliberateExitOf } from '../../../domain/facts/timeline/uptimes.ts';
import { explainedBy, groupByForm, type LocatedViolation } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import { outlastsHeal } from '../../../domain/model/plans/liveness-core.ts';
import { definitionOf, type PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import {
  isExempt,
  NOT_GUARANTEED,
  outOfModelText,
  TOLERANCE_EXCEEDED,
} from '../../../domain/model/results/verdict-display.ts';
import type { FormResult, PropertyResult, Witness } from '../../../domain/model/verdict.ts';
import type { Claim, Data } from '../../../impl/protocol.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { addedBy, byzantineBehaviourOf, drainMs, isPermanent } from '../../../nemesis/registry.ts';
import { formatDuration, names } from '../../../util/format.ts';
import { failedJoinExemptions, strandedExemptions, topologyExemptions } from './disconnected-members.ts';
import { excuseOf, excuses } from './excess-copies.ts';
import { exemptIntervals, whyNotGuaranteed } from './exempt-intervals.ts';
import { type AppliedExemption, Exemptions, isWholeRun, NO_EXEMPTIONS, wholeRun } from './exemptions.ts';
import { coveredLength } from './fault-free-intervals.ts';
import { observedExemptions } from './run-evidence.ts';
import { toleranceExceededSinceMs, usesMembership, whyToleranceExceeded } from './tolerance.ts';

export interface ResolvedClaim {
  readonly property: PropertyName;
  readonly channel: string;
  readonly strength: 'guaranteed' | 'probable';
  /** Expected violation rate of a probabilistic claim, in [0, 1]; 0 for a guaranteed claim. */
  readonly rate: number;
  readonly exemptions: Exemptions;
  /** One more exemption, which applies only if the claim is violated. Otherwise the claim held, and is valid. */
  readonly excuse?: AppliedExemption | undefined;
}

/** Returns the claim by which a protocol guarantees a property, if it has one. */
export function declaredClaim({ claims }: CheckedChannel, property: PropertyName): Claim | undefined {
  const claim = claims.find((candidate) => candidate.property === property);
  return claim?.strength === 'none' ? undefined : claim;
}

/**
 * Returns a protocol's claim about a property, evaluated after the last line of the history. Undefined if it makes no
 * such claim.
 */
export function claimOf(
  context: CheckContext,
  channel: CheckedChannel,
  property: PropertyName,
): ResolvedClaim | undefined {
  const claim = declaredClaim(channel, property);
  if (claim === undefined || claim.strength === 'none') return undefined;
  const rate = claim.strength === 'probable' ? (claim.rate?.(channel.plan.settings, context.conditions) ?? 0) : 0;
  const all = [...exemptionsOf(context, channel, claim), ...silenceExemptions(context, property)];
  const excuse = all.some(isWholeRun) ? undefined : excuseOf(context, claim);
  return { property, channel: channel.name, strength: claim.strength, rate, exemptions: new Exemptions(all), excuse };
}

/** For a property that must hold whatever the subject claims. */
export function unconditionalClaim(property: PropertyName, { name }: CheckedChannel): ResolvedClaim {
  return { property, channel: name, strength: 'guaranteed', rate: 0, exemptions: NO_EXEMPTIONS };
}

/** Returns where the plan or the history leaves the claim's fault model. */
export function exemptionsOf(
  context: CheckContext,
  channel: CheckedChannel,
  claim: Claim,
): readonly AppliedExemption[] {
  const planned = plannedExemptions(context, channel, claim);
  return planned.some(isWholeRun) ? planned : [...exemptionsByEvidence(context, channel, claim), ...planned];
}

/**
 * Peers may list a process that does not respond to hearsay as alive or as dead, and its own view is unknown. It
 * violates `responsiveness` instead. One that never responded is not up, so only its entries need an exemption.
 */
function silenceExemptions({ plan, timeline }: CheckContext, property: PropertyName): AppliedExemption[] {
  return [...timeline.silences]
    .filter(([member]) => !copiedMembers(plan).has(member))
    .filter(([, { wasUp }]) => (wasUp ? definitionOf(property).checks === 'views' : property === 'ghosts'))
    .map(([member, { since }]) => ({ why: `${member} did not respond`, members: [member], fromMs: since / 1e6 }));
}

/** Whether the property is guaranteed at the end of the run, as far as the plan tells. */
export function isGuaranteedAtEnd(context: CheckContext, channel: CheckedChannel, property: PropertyName): boolean {
  const claim = declaredClaim(channel, property);
  return claim !== undefined && new Exemptions(plannedExemptions(context, channel, claim)).endFor([]) < Infinity;
}

/** Returns the exemptions that follow from the plan's faults and settings. */
function plannedExemptions(context: CheckContext, channel: CheckedChannel, claim: Claim): readonly AppliedExemption[] {
  const byzantine = byzantineExemptions(context, channel, claim);
  if (byzantine.some(isWholeRun)) return byzantine;
  const unpromised = whyNotGuaranteed(context, channel, claim);
  if (unpromised !== undefined) return [wholeRun('unclaimed', `${NOT_GUARANTEED} (${unpromised})`)];
  const own = exemptIntervals(context, channel, claim);
  if (!definitionOf(claim.property).needsConnectivity) return [...byzantine, ...own];
  return [
    ...byzantine,
    ...inherited(context, channel, exemptIntervals),
    ...topologyExemptions(context, channel),
    ...own,
  ];
}

/** What Byzantine members have spread may stay, so this exemption never ends. */
function byzantineExemptions(context: CheckContext, channel: CheckedChannel, { property }: Claim): AppliedExemption[] {
  const tolerance = whyToleranceExceeded(context, channel, property);
  if (tolerance === undefined) return [];
  const exemption = wholeRun('byzantine', `${TOLERANCE_EXCEEDED} (${tolerance})`);
  const fromMs = toleranceExceededSinceMs(context, channel, property);
  return [fromMs > 0 ? { ...exemption, fromMs } : exemption];
}

/** Returns the exemptions that only the history reveals. */
function exemptionsByEvidence(
  context: CheckContext,
  channel: CheckedChannel,
  claim: Claim,
): readonly AppliedExemption[] {
  const own = observedExemptions(context, channel, claim);
  if (claim.property === 'final-availability') return [...failedJoinExemptions(context), ...own];
  if (!definitionOf(claim.property).needsConnectivity) return own;
  const membership = channel.role === 'membership' ? channel : membershipOf(context, channel);
  return [
    ...failedJoinExemptions(context),
    ...(membership === undefined ? [] : strandedExemptions(context, membership)),
    ...inherited(context, channel, observedExemptions),
    ...own,
  ];
}

/** Returns the membership protocol that supplies this protocol's peers, if any. */
function membershipOf({ channels }: CheckContext, channel: CheckedChannel): CheckedChannel | undefined {
  return usesMembership(channel) ? channels.find(({ role }) => role === 'membership') : undefined;
}

/** Returns the exemptions from convergence of the membership protocol that supplies this protocol's peers. */
function inherited(
  context: CheckContext,
  channel: CheckedChannel,
  find: typeof observedExemptions,
): AppliedExemption[] {
  const membership = membershipOf(context, channel);
  const claim = membership && declaredClaim(membership, 'convergence');
  if (membership === undefined || claim === undefined) return [];
  return find(context, membership, claim).map((one) => ({
    ...one,
    why: `${channel.name} samples its peers from ${membership.name}: ${one.why}`,
  }));
}

export interface Findings {
  readonly checked: number;
  readonly violations: number;
  /** All violations are missed time bounds; none violates safety. */
  readonly isLate?: boolean | undefined;
  /** With `isLate`: the stall of the host that can explain them all. Otherwise each form's witness has its own. */
  readonly stall?: string | undefined;
  readonly witness?: Witness | undefined;
  /** All violations by form. One that has no form can never be an expected failure. */
  readonly forms?: readonly FormResult[] | undefined;
  /** The violations whose members and time are known. */
  readonly located?: readonly LocatedViolation[] | undefined;
  /** Why the property cannot be checked in any run of this plan, e.g. the plan has no relevant operation. */
  readonly inapplicable?: string | undefined;
  /**
   * With `inapplicable`: the plan does have relevant operations or faults, so the report must state that they were not
   * checked.
   */
  readonly hasUncheckedCases?: boolean | undefined;
  /**
   * The evidence that a `valid` verdict still needs. Violations count regardless, and are not themselves a lack of
   * evidence.
   */
  readonly missing?: string | undefined;
  /** One-sentence reasons for a `valid` and an `invalid` verdict. */
  readonly validReason: string;
  readonly invalidReason: string;
  readonly details?: { readonly [key: string]: Data } | undefined;
}

export const NOTHING_CHECKED: Findings = { checked: 0, violations: 0, validReason: '', invalidReason: '' };

/** Makes the claim's excuse an exemption if it covers all violations, and drops it otherwise. */
function withExcuse({ excuse, ...claimed }: ResolvedClaim, { violations, forms = [] }: Findings): ResolvedClaim {
  const applies = excuse && violations > 0 && forms.every((form) => excuses(excuse, claimed.property, form));
  return applies ? { ...claimed, exemptions: new Exemptions([excuse, ...claimed.exemptions.list]) } : claimed;
}

/**
 * Turns a checker's findings into a property result. Every verdict is decided here.
 * With exemptions, nothing passes, and only a located violation outside them fails.
 */
export function conclude(claimed: ResolvedClaim, findings: Findings): PropertyResult {
  if (claimed.excuse !== undefined) return conclude(withExcuse(claimed, findings), findings);
  const { checked, violations, witness, details, located = [] } = findings;
  const outOfModelReason = claimed.exemptions.describe();
  const inModel = located.filter(({ members, time }) => !claimed.exemptions.covers(members, time));
  if (outOfModelReason !== undefined && inModel.length > 0) {
    const invalidReason = `${findings.invalidReason}; ${inModel.length} of ${violations} not covered by the exemption (${outOfModelReason})`;
    const forms = groupByForm(
      inModel,
      (each) => each.form,
      (first) => first.witness,
      (each) => each.stall,
    );
    const found = { ...findings, forms, violations: inModel.length, witness: inModel[0]?.witness, invalidReason };
    return { ...conclude({ ...claimed, exemptions: NO_EXEMPTIONS }, found), exemptions: claimed.exemptions.records() };
  }
  const exemptions = claimed.exemptions.records();
  const result = (verdict: PropertyResult['verdict'], reason: string): PropertyResult => ({
    name: claimed.property,
    channel: claimed.channel,
    verdict,
    reason,
    judged: checked,
    violations,
    ...(verdict === 'invalid' && findings.isLate === true ? { isLate: true as const } : {}),
    ...(outOfModelReason === undefined ? {} : { beyondClaims: outOfModelReason, exemptions }),
    ...(witness === undefined ? {} : { witness }),
    ...(details === undefined ? {} : { details }),
  });
  if (findings.inapplicable !== undefined && violations === 0) {
    const skipped = result('not-applicable', findings.inapplicable);
    // A longer run would not decide what is not guaranteed.
    const isGuaranteed = outOfModelReason === undefined || isExempt(skipped);
    return findings.hasUncheckedCases === true && isGuaranteed ? { ...skipped, isOpen: true } : skipped;
  }
  if (outOfModelReason !== undefined) {
    const found = violations > 0 ? findings.invalidReason : (findings.missing ?? findings.validReason);
    return result('not-applicable', `${outOfModelText(outOfModelReason, exemptions)}: ${found}`);
  }
  if (violations > 0) {
    const { isLate, stall, missing } = findings;
    const forms = findings.forms && explainedBy(isLate ? stall : undefined, findings.forms);
    return { ...result('invalid', findings.invalidReason), ...(forms && { forms }), ...(missing && { missing }) };
  }
  const missing = missingEvidence('holds', { checked, missing: findings.missing });
  return missing === undefined ? result('valid', findings.validReason) : result('unknown', missing);
}

/**
 * Checks a claim for the members and intervals that are inside its fault model. `find` returns the findings outside the
 * given exemptions. Violations that are all exempt are reported as a second result.
 */
export function concludeInModel(
  { plan, timeline: { lastTime: end } }: CheckContext,
  resolved: ResolvedClaim,
  find: (exemptions: Exemptions) => Findings,
): readonly PropertyResult[] {
  const all = find(NO_EXEMPTIONS);
  const claimed = withExcuse(resolved, all);
  const { exemptions } = claimed;
  const exemptNs = plan.members.reduce((sum, { name }) => sum + coveredLength(exemptions.of(name), end), 0);
  const fraction = 1 - exemptNs / (plan.members.length * end);
  const found = exemptions.list.length > 0 && fraction > 0 ? find(exemptions) : undefined;
  if (found === undefined || found.checked + found.violations === 0) return [conclude(claimed, all)];
  // That the claim held before members became Byzantine is not worth a result.
  if (exemptions.list.some(({ cause }) => cause === 'byzantine') && found.violations === 0)
    return [conclude(claimed, all)];
  const extent = exemptions.list.some(({ members }) => members !== undefined)
    ? 'in part'
    : `for ${formatDuration((fraction * end) / 1e6)} of ${formatDuration(end / 1e6)}`;
  const scope = `checked ${extent}; the rest is outside the fault model (${exemptions.describe()})`;
  const reasons = { validReason: `${found.validReason}; ${scope}`, invalidReason: `${found.invalidReason}; ${scope}` };
  const inModel = {
    ...conclude({ ...claimed, exemptions: NO_EXEMPTIONS }, { ...found, ...reasons }),
    judgedShare: fraction,
    exemptions: exemptions.records(),
  };
  return found.violations > 0 || all.violations === 0 ? [inModel] : [inModel, conclude(claimed, all)];
}

/** Returns the violations that no exemption can have caused, because they came first. */
export function beforeExemptions(
  { exemptions }: ResolvedClaim,
  located: readonly LocatedViolation[],
): LocatedViolation[] {
  return located.filter(({ time }) => time < (exemptions.ofAny[0]?.[0] ?? Infinity));
}

/** Returns the operation types (`f`) that the plan has for a protocol. */
export function operationsPlanned(context: CheckContext, channel: string): ReadonlySet<string> {
  return context.planned.get(channel) ?? new Set();
}

const OPERATIONS = { writes: ['write', 'delete'], reads: ['read'], broadcasts: ['broadcast'], proposals: ['propose'] };
type OperationGroup = keyof typeof OPERATIONS;

/** Returns the `inapplicable` reason if the plan has no such operations for the protocol. */
export function whyNotPlanned(what: OperationGroup, context: CheckContext, channel: string): string | undefined {
  const planned = operationsPlanned(context, channel);
  return OPERATIONS[what].some((f) => planned.has(f)) ? undefined : `the plan has no ${what} for this protocol`;
}

/** Returns why the history is incomplete, or undefined if the run reached its final reads. */
export function whyIncomplete(context: CheckContext): string | undefined {
  const { timeline } = context;
  if (timeline.end === 'interrupted') return 'the run was interrupted';
  if (timeline.end === undefined) return 'the history is truncated';
  if (timeline.healedAt === undefined) return 'the run ended before the faults were healed';
  return timeline.finalAt === undefined ? 'the run ended before its final reads' : undefined;
}

/**
 * Returns the members that crashed unexpectedly or never started: neither the plan nor a deliberate shutdown by the
 * system under test accounts for the loss.
 */
export function unplannedLosses(context: CheckContext): readonly string[] {
  const planned = new Set([...context.conditions.livesLost, ...copiedMembers(context.plan)]);
  const optional = mayNeverStart(context.plan);
  const lost: string[] = [];
  for (const { name } of context.plan.members) {
    const uptimes = context.timeline.uptimes.get(name) ?? [];
    const lastBoots = uptimes.filter(({ life }, index) => uptimes[index + 1]?.life !== life);
    const ended = lastBoots.some(
      (last) => deliberateExitOf(last) === undefined && context.timeline.lifeEndedAt(name, last.life) !== undefined,
    );
    if (context.timeline.silences.has(name)) continue;
    if (!planned.has(name) && (ended || (uptimes.length === 0 && !optional.has(name)))) lost.push(name);
  }
  return lost;
}

/**
 * Returns when the run became fault-free, ns: the last time at which a fault was active, a message that it delayed was
 * in flight, or a member started or stopped. This may be long before the heal. Infinity if there was no heal or a fault
 * never ended. A fault that the plan deliberately never heals counts only at its start.
 */
export function faultFreeSince(context: CheckContext): number {
  const { plan, timeline, conditions } = context;
  if (timeline.healedAt === undefined) return Number.POSITIVE_INFINITY;
  let since = 0;
  const planned = new Map(plan.faults.map((fault) => [fault.id, fault]));
  for (const window of timeline.faults) {
    const fault = planned.get(window.id);
    // A member that stops being Byzantine may reveal updates that it had kept to itself.
    const isBehaviour = fault !== undefined && byzantineBehaviourOf(fault) !== undefined && !isCopyFault(fault);
    if (isBehaviour && window.until > timeline.healedAt) continue;
    if (fault !== undefined && outlastsHeal(plan, fault)) {
      // Once permanent faults have isolated all other members, they no longer affect the members that heal.
      since = Math.max(since, window.from + conditions.schedulingMs * 1e6);
      continue;
    }
    const afterMs = conditions.schedulingMs + (fault === undefined ? 0 : drainMs(fault));
    const lastEffect = timeline.extentOf(window.id).until + conditions.schedulingMs * 1e6;
    since = Math.max(since, Math.min(window.until + afterMs * 1e6, lastEffect));
  }
  for (const uptimes of timeline.uptimes.values()) {
    for (const uptime of uptimes) {
      // A member that left but kept running is stopped only after the final reads; that stop does not count.
      const hasExited =
        (uptime.endedBy === 'crash' || uptime.endedBy === 'stop') && uptime.until <= (timeline.finalAt ?? Infinity);
      since = Math.max(since, uptime.from, hasExited ? uptime.until : 0);
    }
  }
  return since;
}

/**
 * Returns when the convergence clock starts for a protocol, ns: the last fault, member start or stop, or client update
 * that could make its views diverge.
 */
export function settledSince(context: CheckContext, channel: string): number {
  return Math.max(faultFreeSince(context), context.facts.operations.lastChangeAt.get(channel) ?? 0);
}

/** Returns the added members that may have been removed while they started, and those whose addition was skipped. */
function mayNeverStart({ faults, skipped = [] }: CheckContext['plan']): ReadonlySet<string> {
  const added = addedBy(faults);
  const removed = faults.filter(isPermanent).flatMap(targetsOf);
  return new Set([...removed.filter((name) => added.has(name)), ...addedBy(skipped).keys()]);
}

/** Returns a message naming the planned members that never started, or undefined if all did. */
export function whyNeverStarted({ plan, timeline }: CheckContext): string | undefined {
  const optional = mayNeverStart(plan);
  const roster = plan.members.map(({ name }) => name).filter((name) => !optional.has(name));
  const missing = roster.filter((name) => (timeline.uptimes.get(name) ?? []).length === 0);
  return missing.length === 0 ? undefined : `${names(missing)} never started`;
}

/** A protocol that gets its peers from membership can converge only after membership has, so their bounds add up. */
export function convergingInTurn({ channels }: CheckContext, channel: CheckedChannel): CheckedChannel[] {
  const needsPeers = channel.role === 'map' || channel.role === 'dissemination';
  return [channel, ...channels.filter(({ role }) => needsPeers && role === 'membership')];
}

/** Returns a protocol's convergence bound in ms, or undefined if it has none. */
export function convergenceBoundMs(context: CheckContext, channel: CheckedChannel): number | undefined {
  const bounds = convergingInTurn(context, channel).map(({ bounds }) => bounds.convergenceMs);
  return bounds.reduce((sum, ms) => (sum === undefined || ms === undefined ? undefined : sum + ms));
}
