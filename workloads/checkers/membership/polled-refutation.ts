/**
 * Checks refutation and reinstatement for a real system, of which only polled views are known. A running member that an
 * observer suspects, marks dead or drops must be alive in that view again within the bound, once it is reachable.
 * polled-incarnations.ts has the rules for adapters that supply incarnations. Members that a view never had are left to
 * `convergence`, and Byzantine members are ignored as observers and as subjects.
 */

import type { CheckContext, Checker, EvidenceWatch } from '../../../domain/facts/checker.ts';
import { staleViewLines, type ViewLog } from '../../../domain/facts/views.ts';
import { mergeForms } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import { isDerived } from '../../../domain/model/claims/refutation-claim.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { VIEW_EVERY_MS } from '../../../domain/model/plan.ts';
import { isOperatorFault } from '../../../domain/model/plans/operator-steps.ts';
import type { Claim, Exemption } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { type ClockOf, clocksOf, wideningOf } from '../common/bound-clock.ts';
import {
  claimOf,
  concludeInModel,
  declaredClaim,
  type Findings,
  isGuaranteedAtEnd,
  NOTHING_CHECKED,
  whyIncomplete,
} from '../common/claims.ts';
import { Exemptions } from '../common/exemptions.ts';
import { downtimes } from '../common/fault-free-intervals.ts';
import { observedImpairments } from '../common/mild-faults.ts';
import {
  CheckTally,
  correctionOf,
  describeLateCorrection,
  type FalseMark,
  falseMarksOf,
  wrongAtEnd,
} from './corrections.ts';
import { checkIncarnations } from './polled-incarnations.ts';

type Bound = 'refutationMs' | 'convergenceMs';

const systemOf = ({ channels }: CheckContext): CheckedChannel | undefined =>
  channels.find(({ isSystem, role }) => isSystem === true && role === 'membership');

/** Returns undefined unless the subject is a real system with views. */
export function createPolledChecker(
  context: CheckContext,
  property: 'refutation' | 'reinstatement',
): Checker | undefined {
  const channel = systemOf(context);
  if (channel === undefined) return undefined;
  const claim = declaredClaim(channel, property);
  return claim === undefined ? { end: () => [] } : new PolledChecker(context, channel, claim);
}

/** A run that does not wait for convergence must still wait until false suspicions are cleared. */
export function watchSuspicions(context: CheckContext): EvidenceWatch | undefined {
  const channel = systemOf(context);
  if (channel?.hasAdapter !== true || context.plan.mayOverload) return undefined;
  if (channel.converges && declaredClaim(channel, 'convergence')) return undefined;
  const claims = channel.claims.filter(({ property }) => property === 'refutation' || property === 'reinstatement');
  if (!claims.some(({ property }) => isGuaranteedAtEnd(context, channel, property))) return undefined;
  return {
    reason: 'suspicions',
    observe: () => undefined,
    isPending: (soFar) => wrongAtEnd(soFar, channel.name).some(([, last]) => (last?.status ?? 'alive') !== 'alive'),
  };
}

class PolledChecker implements Checker {
  readonly lineKinds = ['entry'] as const;
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #claim: Claim;
  readonly #bound: Bound;
  /** `observer subject` -> when the view lost an entry of the subject, ns. */
  readonly #removedAt = new Map<string, number[]>();

  constructor(context: CheckContext, channel: CheckedChannel, claim: Claim) {
    this.#context = context;
    this.#channel = channel;
    this.#claim = claim;
    const isOwn = claim.bound !== 'convergenceMs' && channel.bounds.refutationMs !== undefined;
    this.#bound = isOwn ? 'refutationMs' : 'convergenceMs';
  }

  line(line: HistoryLine): void {
    if (line.type === 'observe' && line.kind === 'entry' && line.status === 'removed')
      this.#removedAt.getOrInsertComputed(`${line.member} ${line.subject}`, () => []).push(line.time);
  }

  end() {
    // A member that hangs is rightly suspected, and only its process lines show that.
    if (isDerived(this.#claim) && !this.#context.facts.hasProcessLines) return [];
    const claimed = claimOf(this.#context, this.#channel, this.#claim.property);
    return claimed === undefined ? [] : concludeInModel(this.#context, claimed, (exempt) => this.#find(exempt));
  }

  #find(exemptions: Exemptions): Findings {
    const [context, channel, claim] = [this.#context, this.#channel, this.#claim];
    const boundMs = channel.bounds[this.#bound];
    if (boundMs === undefined) {
      const why = "the adapter's bounds have neither refutationMs nor convergenceMs";
      return { ...NOTHING_CHECKED, ...(isDerived(claim) ? { inapplicable: why } : { missing: why }) };
    }
    const byzantine = byzantineOn(context.plan.faults, channel.name);
    const isCorrect = ({ observer, subject }: ViewLog): boolean => !byzantine.has(observer) && !byzantine.has(subject);
    const views = context.facts.views.get(channel.name);
    const { cleared, unchecked, unresolved } = this.#checkSuspicions(exemptions);
    const order = checkIncarnations(context.timeline, views?.logs.filter(isCorrect) ?? [], {
      exemptions,
      mustRaise: claim.property === 'refutation' && !isDerived(claim),
      removalsOf: ({ observer, subject }) => this.#removedAt.get(`${observer} ${subject}`) ?? [],
    });
    const missing =
      unresolved > 0
        ? `the run ended before the bound expired, with ${plural(unresolved, 'false suspicion')} not cleared`
        : whyIncomplete(context);
    const whyNone =
      unchecked > 0
        ? 'no suspected member stayed up and reachable for the whole bound'
        : `no running${byzantine.size > 0 ? ', correct' : ''} member was suspected or marked dead`;
    const bound = `bound: ${formatDuration(boundMs)}`;
    const violated = [
      cleared.count > 0 && `${cleared.count} of ${cleared.checked} false suspicions were not cleared in time; ${bound}`,
      order.count > 0 && `${order.count} of ${order.checked} status transitions were illegal`,
    ];
    return {
      // Legal transitions do not show that suspicions are cleared.
      checked: cleared.checked + order.count,
      violations: cleared.count + order.count,
      isLate: order.count === 0,
      witness: cleared.witness ?? order.witness,
      forms: mergeForms([...cleared.forms, ...order.forms]),
      inapplicable: cleared.checked === 0 && missing === undefined ? whyNone : undefined,
      missing,
      validReason: `${plural(cleared.checked, 'false suspicion')} cleared in time; ${bound}`,
      invalidReason: violated.filter(Boolean).join('; '),
      details: {
        boundMs,
        unjudged: unchecked,
        refuted: { judged: cleared.checked, violations: cleared.count },
        order: { judged: order.checked, violations: order.count },
      },
    };
  }

  #checkSuspicions(exemptions: Exemptions) {
    const { plan, timeline } = this.#context;
    const steps = plan.faults.filter(isOperatorFault);
    const clocks = new Map<Bound, ClockOf>();
    const found = { cleared: new CheckTally(), unchecked: 0, unresolved: 0 };
    for (const mark of falseMarksOf(this.#context, this.#channel.name)) {
      const [{ log }, [first], { end }] = [mark, mark.entries, mark.wrong];
      // Members are stopped one by one after the final reads.
      if (first.time >= (timeline.finalAt ?? Infinity) && end === undefined) continue;
      const until = end?.time ?? timeline.lastTime;
      // An operator's removal of a member is no false suspicion.
      if (steps.some(({ targets, atMs }) => targets.includes(log.subject) && atMs * NS_PER_MS <= until)) continue;
      const bound = this.#boundOf(mark);
      const clock = clocks.getOrInsertComputed(bound, () => this.#clocksOf(bound, exemptions))(
        log.observer,
        log.subject,
      );
      // A change shows only in the next read of the view.
      const boundMs = (this.#channel.bounds[bound] ?? 0) + (plan.viewEveryMs ?? VIEW_EVERY_MS);
      const correction = correctionOf(timeline, mark, clock, () => boundMs);
      if (correction.type !== 'late' && exemptions.covers([log.observer, log.subject], until)) continue;
      if (correction.type === 'pending') {
        found.unchecked++;
        if (correction.atEnd) found.unresolved++;
        continue;
      }
      found.cleared.checked++;
      if (correction.type === 'corrected') continue;
      found.cleared.add(
        end === undefined ? 'never' : 'late',
        () => describeLateCorrection(mark, correction),
        () => staleViewLines(log, correction.deadline),
        first.time,
        correction.stall,
      );
    }
    return found;
  }

  /** A process that has just started must first join, which may take as long as convergence. */
  #boundOf({ log, entries: [first], wrong: { end } }: FalseMark): Bound {
    const { convergenceMs = 0, refutationMs = 0 } = this.#channel.bounds;
    const hasRestarted = (member: string): boolean =>
      (this.#context.timeline.uptimes.get(member) ?? [])
        .slice(1)
        .some(({ from }) => first.time < from + convergenceMs * NS_PER_MS && from <= (end?.time ?? Infinity));
    const isJoining = first === log.entries[0] || hasRestarted(log.subject);
    return isJoining && convergenceMs > refutationMs ? 'convergenceMs' : this.#bound;
  }

  #clocksOf(bound: Bound, exemptions: Exemptions): ClockOf {
    const context = this.#context;
    const widening = wideningOf(context.conditions, this.#channel, this.#claim.property, bound);
    const restarts = [
      ...exemptions.list,
      ...silences(context),
      ...(bound === 'convergenceMs' ? absences(context) : []),
    ];
    return clocksOf(observedImpairments(context), widening, new Exemptions(restarts));
  }
}

/** While a member does not respond, its view is unknown and others may rightly suspect it. */
const silences = ({ timeline }: CheckContext): Exemption[] =>
  [...timeline.endedSilences].flatMap(([member, all]) =>
    all.map(({ since, until }) => ({
      why: 'no response',
      members: [member],
      fromMs: since / NS_PER_MS,
      untilMs: until / NS_PER_MS,
    })),
  );

/**
 * The bound of convergence holds only once all members are back, since a readmission may need a seed or a quorum. A
 * member that is added or that stays down restarts it once.
 */
function absences(context: CheckContext): Exemption[] {
  const { timeline } = context;
  return [...timeline.uptimes.keys()]
    .flatMap((member) => downtimes(timeline, new Set([member])))
    .filter(([from]) => from < (timeline.finalAt ?? Infinity))
    .map(([from, until]) => ({
      why: 'a member was down',
      fromMs: (from === -Infinity ? until : from) / NS_PER_MS - 1,
      untilMs: (until === Infinity ? from : until) / NS_PER_MS,
    }));
}
