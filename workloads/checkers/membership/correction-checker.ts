/**
 * Logic shared by the refutation and reinstatement checkers, for one membership protocol. It checks that false
 * positives are corrected in time, that every member knows every running member at the end, that no observer reports an
 * incarnation before its subject had it, and that an observer's view of a member never goes backwards. Byzantine
 * members are ignored as observers and as subjects.
 */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import type { ViewEntry, ViewHistory, ViewLog } from '../../../domain/facts/views.ts';
import { staleViewLines, statusLineOf } from '../../../domain/facts/views.ts';
import { mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { type BoundClock, type ClockOf, clocksOf, wideningOf } from '../common/bound-clock.ts';
import { claimOf, concludeInModel, type Findings, type ResolvedClaim } from '../common/claims.ts';
import { type BoundBefore, boundBefore } from '../common/earlier-bounds.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { observedImpairments } from '../common/mild-faults.ts';
import {
  CheckTally,
  correctionOf,
  describeLateCorrection,
  type FalseMark,
  falseMarksOf,
  wrongAtEnd,
} from './corrections.ts';

/** The protocol-specific rules for correcting false positives. */
interface CorrectionRules {
  /**
   * Whether a false positive that remains at the end is an unresolved suspicion, rather than a correction still in
   * flight.
   */
  readonly isUnresolved: (log: ViewLog) => boolean;
  readonly isKnown: (last: ViewEntry, life: number) => boolean;
  /** The verb for a violation message about a final entry that fails `isKnown`. */
  readonly viewVerb: string;
}

interface CorrectionResultOptions {
  /** The sub-properties. The first violated one provides the witness. */
  readonly subProperties: Readonly<Record<string, CheckTally>>;
  /** The protocol's verb for marking a member as failed, used in messages. `suspectedVerb` is its past participle. */
  readonly suspectVerb: string;
  readonly suspectedVerb: string;
  /** Why the history is incomplete, if it is. */
  readonly incomplete: string | undefined;
  readonly validReason: string;
}

/** Describes the violations of each sub-property. */
const VIOLATION_TEXT: Readonly<Record<string, string>> = {
  refuted: 'false suspicions were not refuted in time',
  reinstated: 'false positives were not corrected in time',
  known: 'running members were missing from a final view',
  incarnations: 'incarnations appeared at another member before their owner',
  generations: 'generations appeared at another member before their owner',
  provoked: 'incarnations were raised without a suspicion',
  order: 'status transitions were illegal',
};

export class CorrectionChecker {
  readonly channel: CheckedChannel;
  readonly context: CheckContext;
  readonly views: ViewHistory;
  readonly byzantineMembers: ReadonlySet<string>;
  readonly corrected = new CheckTally();
  readonly known = new CheckTally();
  readonly incarnations = new CheckTally();
  readonly order = new CheckTally();
  /** Number of status observations reported. */
  statuses = 0;
  readonly exemptions: Exemptions;
  readonly #property: PropertyName;
  readonly #formatEntry: (entry: ViewEntry) => string;
  /** The earliest report of each incarnation by another member. Checked after the whole history has been read. */
  readonly #firstReports: { observer: string; subject: string; entry: ViewEntry }[] = [];
  /** subject -> life -> incarnation -> index into `#firstReports`. */
  readonly #reportIndexes = new Map<string, Map<number, Map<number, number>>>();
  #unchecked = 0;
  /** False positives from before the heal that remained at the end of the run, before their bound had expired. */
  #unresolved = 0;

  constructor(
    context: CheckContext,
    channel: CheckedChannel,
    { property, exemptions }: ResolvedClaim,
    views: ViewHistory,
    formatEntry: (entry: ViewEntry) => string,
  ) {
    this.channel = channel;
    this.context = context;
    this.views = views;
    this.byzantineMembers = byzantineOn(context.plan.faults, channel.name);
    this.exemptions = exemptions;
    this.#property = property;
    this.#formatEntry = formatEntry;
  }

  isChecked({ observer, subject }: ViewLog): boolean {
    return !this.byzantineMembers.has(observer) && !this.byzantineMembers.has(subject);
  }

  /**
   * Counts one status transition in an observer's view. `why` explains why it is illegal, and is undefined for a legal
   * one.
   */
  checkTransition(log: ViewLog, before: ViewEntry, after: ViewEntry, why: string | undefined): void {
    if (this.exemptions.list.length > 0 && this.exemptions.covers([log.observer, log.subject], after.time)) return;
    this.order.checked++;
    if (why !== undefined) this.#addIllegalTransition(log, before, after, why);
  }

  #addIllegalTransition({ observer, subject }: ViewLog, before: ViewEntry, after: ViewEntry, why: string): void {
    this.order.add(
      'illegal-transition',
      () =>
        `${observer} changed its view of ${subject} from ${this.#formatEntry(before)} to ${this.#formatEntry(after)} at ${formatTimestamp(after.time)}: ${why}.`,
      () => [statusLineOf(observer, subject, before), statusLineOf(observer, subject, after)],
    );
  }

  recordIncarnation(observer: string, subject: string, entry: ViewEntry): void {
    const index =
      this.#reportIndexes.get(subject)?.get(entry.life)?.get(entry.incarnation) ?? this.#addReportIndex(subject, entry);
    const first = this.#firstReports[index];
    if (first === undefined || entry.time < first.entry.time) this.#firstReports[index] = { observer, subject, entry };
  }

  #addReportIndex(subject: string, { life, incarnation }: ViewEntry): number {
    const lives = this.#reportIndexes.getOrInsertComputed(subject, () => new Map());
    lives.getOrInsertComputed(life, () => new Map()).set(incarnation, this.#firstReports.length);
    return this.#firstReports.length;
  }

  /**
   * Checks that no observer reported an incarnation before its subject had it. `whyUnissued` describes what the subject
   * did instead, or returns undefined if the incarnation was valid.
   */
  checkIncarnations(whyUnissued: (subject: string, entry: ViewEntry) => string | undefined): void {
    for (const { observer, subject, entry } of this.#firstReports) {
      if (this.exemptions.covers([observer, subject], entry.time)) continue;
      this.incarnations.checked++;
      const reason = whyUnissued(subject, entry);
      if (reason === undefined) continue;
      this.incarnations.add(
        'unissued-incarnation',
        () =>
          `${observer} listed ${subject} as ${this.#formatEntry(entry)} at ${formatTimestamp(entry.time)}, but ${subject} ${reason}.`,
        () => [statusLineOf(observer, subject, entry)],
      );
    }
  }

  checkCorrections(rules: CorrectionRules): void {
    const { refutationMs, convergenceMs = 0 } = this.channel.bounds;
    if (refutationMs === undefined) return;
    const widening = wideningOf(this.context.conditions, this.channel, this.#property, 'refutationMs');
    const clockOf = clocksOf(observedImpairments(this.context), widening, this.exemptions);
    const before = boundBefore(this.context, [this.channel], 'refutationMs');
    for (const mark of falseMarksOf(this.context, this.channel.name))
      this.#checkSuspicion(mark, clockOf(mark.log.observer, mark.log.subject), before, rules);
    // Without any status observation, the members' views are unknown.
    if (this.statuses > 0) this.#checkKnown(clockOf, Math.max(refutationMs, convergenceMs), rules);
  }

  #checkSuspicion(mark: FalseMark, clock: BoundClock, before: BoundBefore, { isUnresolved }: CorrectionRules): void {
    const [{ log }, retractedAt] = [mark, mark.wrong.end?.time];
    const correction = correctionOf(this.context.timeline, mark, clock, before);
    const isExempt = this.exemptions.covers([log.observer, log.subject], retractedAt ?? this.context.timeline.lastTime);
    if (isExempt && correction.type !== 'late') return;
    if (correction.type === 'pending') {
      this.#unchecked++;
      if (correction.atEnd && isUnresolved(log)) this.#unresolved++;
      return;
    }
    this.corrected.checked++;
    if (correction.type === 'corrected') return;
    this.corrected.add(
      retractedAt === undefined ? 'never' : 'late',
      () => describeLateCorrection(mark, correction),
      () => staleViewLines(log, correction.deadline),
      undefined,
      correction.stall,
    );
  }

  /**
   * Checks that at the end every correct member knows the current life of every other, given a long enough fault-free
   * period.
   */
  #checkKnown(clockOf: ClockOf, boundMs: number, { isKnown, viewVerb }: CorrectionRules): void {
    const { timeline } = this.context;
    const isExempt = (name: string): boolean => this.exemptions.covers([name], timeline.lastTime);
    const { length } = [...upAtEnd(timeline).keys()].filter(
      (name) => !this.byzantineMembers.has(name) && !isExempt(name),
    );
    this.known.checked = length * (length - 1);
    for (const [{ observer, subject, truth, ...period }, last] of wrongAtEnd(this.context, this.channel.name)) {
      const { life } = truth.uptime;
      if (isExempt(observer) || isExempt(subject) || (last !== undefined && isKnown(last, life))) continue;
      // The last entry may be a suspicion that has only just begun, so the bound restarts at its time.
      const from = Math.max(period.from, last?.life === life ? last.time : 0);
      if (clockOf(observer, subject).windowFrom(from, boundMs).deadline > timeline.lastTime) {
        this.known.checked--;
        continue;
      }
      this.known.add(
        last?.life === life ? 'never' : 'missing-member',
        () =>
          `${subject} has been up in life ${life} since ${formatTimestamp(truth.from)}, but at the end ` +
          `${observer} ${last === undefined ? 'does not list it' : `${viewVerb} ${this.#formatEntry(last)}`}.`,
        () => (last === undefined ? [] : [statusLineOf(observer, subject, last)]),
        undefined,
        clockOf(observer, subject).explainMiss(timeline.delays, from, timeline.lastTime, boundMs),
      );
    }
  }

  findings({ subProperties, suspectVerb, suspectedVerb, incomplete, validReason }: CorrectionResultOptions): Findings {
    const boundMs = this.channel.bounds.refutationMs;
    const details: Record<string, Data> = {
      statuses: this.statuses,
      unjudged: this.#unchecked,
      boundMs: boundMs ?? null,
    };
    for (const [name, { checked, count }] of Object.entries(subProperties))
      details[name] = { judged: checked, violations: count };
    const tallies = Object.values(subProperties);
    const violated = Object.entries(subProperties).filter(([, { count }]) => count > 0);
    // Legal transitions before an exemption do not show that false positives are corrected.
    const isDecided =
      this.exemptions.list.length === 0 || violated.length + this.corrected.checked + this.known.checked > 0;
    return {
      checked: isDecided ? tallies.reduce((sum, tally) => sum + tally.checked, 0) : 0,
      violations: tallies.reduce((sum, tally) => sum + tally.count, 0),
      isLate: violated.every(([, tally]) => tally === this.corrected || tally === this.known),
      witness: violated[0]?.[1].witness,
      forms: mergeForms(tallies.flatMap(({ forms }) => forms)),
      inapplicable: this.#inapplicable(suspectVerb, suspectedVerb),
      missing: this.#missingEvidence(suspectedVerb) ?? incomplete,
      validReason,
      invalidReason: violated
        .map(([name, { count, checked }]) => `${count} of ${checked} ${VIOLATION_TEXT[name] ?? name}`)
        .join('; '),
      details,
    };
  }

  #inapplicable(suspectVerb: string, suspectedVerb: string): string | undefined {
    if (this.context.plan.members.length < 2) return `the plan has one member, so there is no peer to ${suspectVerb}`;
    // In a cluster that starts formed, members report only changes.
    return this.views.isPreformed && this.statuses === 0 ? `no member was ${suspectedVerb}` : undefined;
  }

  #missingEvidence(suspectedVerb: string): string | undefined {
    const { plan, bounds } = this.channel;
    if (bounds.refutationMs === undefined) {
      return `${plan.protocol} claims ${this.#property}, but declares no bound for it`;
    }
    if (this.statuses === 0) return 'no member reported the status of a peer';
    if (this.#unresolved === 0) return undefined;
    return `the run ended before the bound expired, with ${plural(this.#unresolved, 'running member')} still ${suspectedVerb}`;
  }
}

/** Checks the property for each membership protocol that claims it. */
export function correctionResults(
  context: CheckContext,
  property: PropertyName,
  formatEntry: (entry: ViewEntry) => string,
  find: (checker: CorrectionChecker) => Findings,
): readonly PropertyResult[] {
  return context.channels.flatMap((channel) => {
    const claimed = channel.role === 'membership' ? claimOf(context, channel, property) : undefined;
    const views = context.facts.views.get(channel.name);
    if (claimed === undefined || views === undefined) return [];
    return concludeInModel(context, claimed, (exemptions) =>
      find(new CorrectionChecker(context, channel, { ...claimed, exemptions }, views, formatEntry)),
    );
  });
}
