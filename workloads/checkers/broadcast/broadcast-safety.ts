/**
 * Checks reliable broadcast (Bracha; Cachin, Guerraoui, Rodrigues, section 3.11) among correct members: those that are
 * not Byzantine and never lose their state. For each instance (origin, life, sequence):
 *
 * - validity: every correct member delivers what a correct origin broadcasts;
 * - no duplication: each member delivers it at most once;
 * - integrity: with a correct origin, members deliver only what that origin broadcast;
 * - consistency: no two correct members deliver different values;
 * - totality: if one correct member delivers, all do;
 * - timeliness: they do so within the delivery bound (late-deliveries.ts).
 *
 * Validity and totality are checked only if the broadcast (or first delivery) is followed by a period as long as the
 * delivery bound, with no fault and all correct members up. Otherwise a missing delivery makes the result unknown.
 */

import type { BroadcastLog } from '../../../domain/facts/broadcasts.ts';
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { requiresByzantineBroadcasts } from '../../../domain/facts/copies.ts';
import { FAIL } from '../../../domain/facts/operations.ts';
import { deliberateExitOf } from '../../../domain/facts/timeline/uptimes.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { UNKNOWN_ORIGIN } from '../../../domain/model/claims/broadcast-claims.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { ObserveLine } from '../../../domain/model/history.ts';
import { nonServingOf } from '../../../domain/model/plans/groups.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatDuration, formatTimestamp, names, plural } from '../../../util/format.ts';
import { BoundClock } from '../common/bound-clock.ts';
import { claimOf, conclude, declaredClaim, unplannedLosses, whyIncomplete, whyNotPlanned } from '../common/claims.ts';
import { NO_EXEMPTIONS } from '../common/exemptions.ts';
import { disturbances, downtimes, firstGapStart, mergeIntervals } from '../common/fault-free-intervals.ts';
import { withError } from '../common/rejections.ts';
import { type LateDelivery, lateDeliveries } from './late-deliveries.ts';
import { OverdueDeliveries, type OverdueDelivery } from './overdue-deliveries.ts';

export function createBroadcastSafetyChecker(context: CheckContext): Checker {
  const channels = context.channels.filter(
    (channel) => channel.role === 'reliable-broadcast' || channel.hasAdapterDeliveries,
  );
  const checkers = channels.flatMap((channel) => {
    const log = context.facts.broadcasts.get(channel.name);
    return log === undefined ? [] : new SafetyChecker(context, channel, log);
  });
  return {
    // A real system's deliveries are polled, so the last ones before a crash may be missing.
    lineKinds: channels.some(({ hasAdapterDeliveries }) => !hasAdapterDeliveries) ? ['broadcast', 'deliver'] : [],
    line(line) {
      if (line.type === 'observe') for (const checker of checkers) checker.observe(line);
    },
    end: () => checkers.flatMap((checker) => checker.check()),
  };
}

type BroadcastProperty = 'validity' | 'noDuplication' | 'integrity' | 'consistency' | 'totality' | 'timeliness';

/** Describes the broadcasts that violate each sub-property. */
const VIOLATION_TEXT: Readonly<Record<BroadcastProperty, string>> = {
  validity: 'accepted but not delivered by all',
  noDuplication: 'delivered twice',
  integrity: 'delivered with a value that was not sent',
  consistency: 'delivered with different values',
  totality: 'delivered by only some members',
  timeliness: 'delivered after the bound',
};

const FORMS: Readonly<Record<BroadcastProperty, Form>> = {
  validity: 'undelivered',
  noDuplication: 'duplicate',
  integrity: 'unwritten',
  consistency: 'altered',
  totality: 'undelivered',
  timeliness: 'late',
};

class SafetyChecker {
  readonly log: BroadcastLog;
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  /** Those of `#violations` that are not a missing delivery. */
  readonly #unsafe = new Violations();
  readonly #violations = new Violations();
  readonly #counts = { validity: 0, noDuplication: 0, integrity: 0, consistency: 0, totality: 0, timeliness: 0 };
  /** The broadcast instances that violated each sub-property. */
  readonly #violatedInstances = new Map<BroadcastProperty, Set<number>>();
  /** Whether each member is correct, by roster index. */
  readonly #correct: boolean[];
  readonly #overdue: OverdueDeliveries;

  constructor(context: CheckContext, channel: CheckedChannel, log: BroadcastLog) {
    const { byzantine, livesLost: lostState } = context.conditions;
    const faulty = new Set([...byzantine, ...lostState, ...nonServingOf(context.plan)]);
    this.#context = context;
    this.#channel = channel;
    this.log = log;
    this.#correct = this.log.roster.map((name) => !faulty.has(name));
    this.#overdue = new OverdueDeliveries(context, channel);
  }

  observe(line: ObserveLine): void {
    if (line.channel !== this.#channel.name || this.#context.timeline.healedAt !== undefined) return;
    if (line.kind === 'broadcast')
      this.#overdue.add(this.log.instance(line.member, line.life, line.sequence), line, false);
    else if (line.kind === 'deliver')
      this.#overdue.add(this.log.instance(line.origin, line.originLife, line.sequence), line, true);
  }

  #isCorrect(member: string): boolean {
    return this.#correct[this.log.memberIndex.get(member) ?? -1] === true;
  }

  #addViolation(
    property: BroadcastProperty,
    instance: number,
    summary: () => string,
    lines: () => readonly (Data | undefined)[],
    at: number,
    { stall, time: missedAt = this.#context.timeline.lastTime }: Partial<OverdueDelivery> = {},
  ): void {
    this.#counts[property]++;
    this.#violatedInstances.set(property, (this.#violatedInstances.get(property) ?? new Set()).add(instance));
    // A missing delivery could have come until the end, and any member's votes may have caused a wrong one.
    const isLiveness = property === 'validity' || property === 'totality' || property === 'timeliness';
    if (!isLiveness) this.#unsafe.add(FORMS[property], summary, lines, at);
    const time = isLiveness ? missedAt : at;
    this.#violations.addAt(FORMS[property], { members: this.log.roster, time, stall }, summary, lines, at);
  }

  /**
   * Checks that no member delivers a broadcast twice in one life, and that no two members deliver different values for
   * it.
   */
  #checkDeliveries(): void {
    const { log } = this;
    for (const { instance, line } of log.repeated) {
      const summary = () =>
        `No duplication: ${line.member} delivered ${log.name(instance)} twice, again at ${formatTimestamp(line.time)}.`;
      this.#addViolation('noDuplication', instance, summary, () => [log.firstLine(instance), line as Data], line.time);
    }
    for (const { instance, line } of log.differing) {
      const summary = () => {
        const first = log.member(log.firstMember.get(instance));
        const text = log.values.text(log.firstValue.get(instance));
        return `Consistency: ${first} delivered ${log.name(instance)} as ${text}, ${line.member} as ${JSON.stringify(line.value)}.`;
      };
      // If the origin is correct, one of the two values is forged. The integrity check tests only the first.
      this.#addViolation('consistency', instance, summary, () => [log.firstLine(instance), line as Data], line.time);
    }
  }

  check(): PropertyResult[] {
    const context = this.#context;
    const claimed = claimOf(context, this.#channel, 'broadcast-safety');
    if (claimed === undefined) return [];
    const { log } = this;
    this.#checkDeliveries();
    // A member that exited on purpose is down, like one that the plan kills permanently.
    for (const [member, name] of log.roster.entries()) {
      const last = context.timeline.uptimes.get(name)?.at(-1);
      if (last !== undefined && deliberateExitOf(last) !== undefined) this.#correct[member] = false;
    }
    const lost = unplannedLosses(context);
    const required = log.roster.map((_, i) => i).filter((i) => this.#correct[i] && !lost.includes(log.member(i)));
    const endAt = whyIncomplete(context) === undefined ? (context.timeline.finalAt ?? 0) : Number.NEGATIVE_INFINITY;
    const boundNs = (this.#channel.bounds.deliveryMs ?? Number.POSITIVE_INFINITY) * 1e6;
    const { plan, timeline, conditions } = context;
    const disturbed = mergeIntervals([
      ...disturbances(plan, timeline, conditions.schedulingMs),
      ...downtimes(timeline, new Set(required.map((member) => log.member(member)))),
    ]);
    const clock = new BoundClock([], () => Infinity, disturbed);
    const obliging = requiresByzantineBroadcasts(context, this.#channel) ? conditions.byzantine : [];
    const overdue = this.#overdue.find(claimed.exemptions);
    const lateOf = lateDeliveries(context, this.#channel, log, claimed);
    let pending = 0;
    let checked = 0;
    for (let instance = 0; instance < log.instances; instance++) {
      const origin = log.origin[instance] ?? '?';
      const slot = log.instanceOp.get(instance);
      const delivered = log.firstValue.get(instance) >= 0;
      const isOriginCorrect = this.#isCorrect(origin);
      const wasOriginCorrect = !conditions.byzantine.includes(origin) && log.originLife.get(instance) === 1;
      if ((isOriginCorrect || wasOriginCorrect || origin === UNKNOWN_ORIGIN) && delivered)
        this.#checkIntegrity(instance, slot);
      const accepted = (isOriginCorrect || obliging.includes(origin)) && slot >= 0 && log.opOutcome.get(slot) !== FAIL;
      // The log of a real system also has the deliveries of members that lose their state, which oblige nobody.
      const obliges =
        delivered && this.#correct.some((isCorrect, i) => isCorrect && log.everDelivered.has(instance, i));
      const miss = overdue.get(instance);
      if (!accepted && !obliges && miss === undefined) continue;
      checked++;
      if (miss !== undefined) this.#addOverdue(instance, miss);
      if (miss !== undefined && miss.stall === undefined) continue;
      this.#addLate(instance, lateOf(instance));
      const undelivered = log
        .notDeliveredBy(instance, required)
        .filter((member) => !(this.#channel.hasAdapterDeliveries && log.member(member) === origin));
      if (undelivered.length === 0) continue;
      const since = accepted ? log.acceptedAt.get(instance) : log.firstAt.get(instance);
      const start = firstGapStart(disturbed, since, endAt, boundNs);
      if (start === undefined) {
        pending++;
        continue;
      }
      const stall = clock.explainMiss(timeline.delays, since, endAt, boundNs / 1e6);
      const memberNames = names(undelivered.map((member) => log.member(member)));
      const lines = () => [slot < 0 ? undefined : log.invokeLine(slot), log.firstLine(instance)];
      if (accepted && !lost.includes(origin)) {
        const summary = () => `Validity: ${log.name(instance)} never reached ${memberNames}.`;
        this.#addViolation('validity', instance, summary, lines, start, { stall });
      }
      if (obliges) {
        const first = log.member(log.firstMember.get(instance));
        const summary = () => `Totality: ${first} delivered ${log.name(instance)}, and ${memberNames} never did.`;
        this.#addViolation('totality', instance, summary, lines, start, { stall });
      }
    }
    this.#checkConflicts();
    const violations = this.#violations.count;
    const findings = {
      checked,
      ...this.#violations.findings,
      isLate: this.#unsafe.count === 0,
      inapplicable: whyNotPlanned('broadcasts', context, this.#channel.name),
      missing: this.#missingEvidence(checked, pending, lost),
      validReason: `${plural(checked, 'broadcast')} delivered by all ${required.length} correct members, with the same value`,
      invalidReason: `${new Set([...this.#violatedInstances.values()].flatMap((instances) => [...instances])).size} of ${plural(checked, 'broadcast')} violated it: ${this.#tally()}`,
      details: { ...this.#counts, deliveries: log.deliveries, pending, correct: required.length },
    };
    const result = conclude(claimed, findings);
    const staysSafe = declaredClaim(this.#channel, claimed.property)?.staysSafe?.(conditions) === true;
    const hasEvidence = log.deliveries > 0 && checked + this.#unsafe.count > 0;
    if (result.beyondClaims === undefined || !staysSafe || !hasEvidence) return [result];
    const safety = conclude(
      { ...claimed, exemptions: NO_EXEMPTIONS },
      {
        checked,
        ...this.#unsafe.findings,
        missing: whyIncomplete(context),
        validReason: `none of ${plural(checked, 'broadcast')} was duplicated or altered; their delivery is outside the fault model (${result.beyondClaims})`,
        invalidReason: findings.invalidReason,
      },
    );
    return safety.violations > 0 || violations + pending === 0
      ? [{ ...safety, exemptions: result.exemptions }]
      : [safety, result];
  }

  #addLate(instance: number, all: readonly LateDelivery[]): void {
    const ofCorrect = all.filter(({ line }) => this.#isCorrect(line.member));
    const late = ofCorrect.find(({ stall }) => stall === undefined) ?? ofCorrect[0];
    if (late === undefined) return;
    const { line, start, stall } = late;
    const slot = this.log.instanceOp.get(instance);
    const summary = () =>
      `${line.member} delivered ${this.log.name(instance)} at ${formatTimestamp(line.time)}, although its bound of ${formatDuration(this.#channel.bounds.deliveryMs ?? 0)} began at ${formatTimestamp(start)}.`;
    const lines = () => [slot < 0 ? undefined : this.log.invokeLine(slot), line as Data];
    this.#addViolation('timeliness', instance, summary, lines, line.time, { stall, time: line.time });
  }

  #addOverdue(instance: number, miss: OverdueDelivery): void {
    const { members, time, dueLine } = miss;
    const isAccepted = dueLine.kind === 'broadcast';
    const summary = () =>
      `${isAccepted ? 'Validity' : 'Totality'}: ${this.log.name(instance)} had not reached ${names(members)} by ${formatTimestamp(time)}, although no fault was active for the whole bound.`;
    this.#addViolation(isAccepted ? 'validity' : 'totality', instance, summary, () => [dueLine as Data], time, miss);
  }

  #checkIntegrity(instance: number, slot: number): void {
    const { log } = this;
    const member = log.member(log.firstMember.get(instance));
    const text = log.values.text(log.firstValue.get(instance));
    const at = log.firstAt.get(instance);
    const what = `Integrity: ${member} delivered ${log.name(instance)} as ${text}`;
    const lines = () => [slot < 0 ? undefined : log.invokeLine(slot), log.firstLine(instance)];
    const report = (why: string): void => this.#addViolation('integrity', instance, () => `${what}${why}.`, lines, at);
    if (slot < 0 && log.matchIndeterminate(instance) >= 0) return;
    if (slot < 0) report(log.neverSentText(instance));
    else if (log.opOutcome.get(slot) === FAIL) report(', but its origin had rejected the broadcast');
    else if (log.opValue.get(slot) !== log.firstValue.get(instance)) {
      report(`, but its origin broadcast ${log.values.text(log.opValue.get(slot))}`);
    } else if (log.wasDeliveredEarly(instance, this.#context.conditions.schedulingMs)) {
      report(` before it was requested at ${formatTimestamp(log.opInvokedAt.get(slot))}`);
    }
  }

  /** Checks that a correct origin maps each operation to one instance, and returns that same instance to the client. */
  #checkConflicts(): void {
    const { log } = this;
    for (const conflict of log.conflicts) {
      if (this.#correct[log.opMember.get(conflict.slot)] !== true) continue;
      const lines = () => [log.invokeLine(conflict.slot), log.firstLine(conflict.instance)];
      const summary = () => `Integrity: ${log.conflictText(conflict)}.`;
      this.#addViolation('integrity', conflict.instance, summary, lines, log.firstAt.get(conflict.instance));
    }
  }

  #missingEvidence(checked: number, pending: number, lost: readonly string[]): string | undefined {
    const incomplete = whyIncomplete(this.#context);
    if (pending > 0) {
      const why = incomplete ?? 'the run ended before the delivery bound expired';
      return `${plural(pending, 'broadcast')} had not reached every correct member: ${why}`;
    }
    if (incomplete !== undefined) return incomplete;
    if (lost.length > 0) return `${names(lost)} crashed`;
    const { unmatchedCount } = this.log;
    if (unmatchedCount > 0)
      return `the response to ${plural(unmatchedCount, 'accepted broadcast')} has no broadcast id`;
    return checked > 0
      ? undefined
      : withError('no broadcast was accepted', this.#context, this.#channel.name, 'broadcast');
  }

  #tally(): string {
    return [...this.#violatedInstances]
      .map(([property, instances]) => `${instances.size} ${VIOLATION_TEXT[property]}`)
      .join(', ');
  }
}
