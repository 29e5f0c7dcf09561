/**
 * Checks uniform consensus (Cachin, Guerraoui, Rodrigues 2011, section 5.2): a decision counts even if its member
 * crashes later. For each instance:
 *
 * - agreement: all members decide the same value in all their lives, and no client gets a different one;
 * - validity: the decided value was proposed by a client for this instance;
 * - irrevocability: a member decides once per life, even across restarts with state;
 * - termination: once a correct member (one that never loses its state) has accepted a proposal or decided, all correct
 *   members decide within the bound after the heal. If the run ends sooner, a missing decision makes the result
 *   unknown.
 */
import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import { canonicalJson } from '../../../domain/model/canonical-json.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { CompletionLine, HistoryLine, InvokeLine, ObserveLine } from '../../../domain/model/history.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp, memberInLife, names, plural, truncate } from '../../../util/format.ts';
import {
  beforeExemptions,
  claimOf,
  conclude,
  faultFreeSince,
  unplannedLosses,
  whyIncomplete,
  whyNotPlanned,
} from '../common/claims.ts';
import { OverdueDeliveries } from './overdue-deliveries.ts';

type DecideLine = Extract<ObserveLine, { kind: 'decide' }>;
type ProposeLine = Extract<ObserveLine, { kind: 'propose' }>;

export function createConsensusChecker(context: CheckContext): Checker {
  const channels = context.channels.filter((channel) => channel.role === 'consensus');
  const checkers = new Map(channels.map((channel) => [channel.name, new ConsensusChecker(context, channel)]));
  const allCheckers = [...checkers.values()];
  return {
    lineKinds: allCheckers.length === 0 ? [] : ['invoke', 'ok', 'decide', 'propose'],
    line(line: HistoryLine): void {
      if (line.type === 'invoke') {
        if (line.f === 'propose') checkers.get(line.channel)?.invoke(line);
      } else if (line.type === 'ok') {
        for (const checker of allCheckers) checker.complete(line);
      } else if (line.type === 'observe') {
        if (line.kind === 'decide') checkers.get(line.channel)?.decide(line);
        else if (line.kind === 'propose') checkers.get(line.channel)?.markDue(line);
      }
    },
    end: () => allCheckers.flatMap((checker) => checker.check()),
  };
}

interface InstanceLog {
  /** Values that clients proposed, as canonical JSON. */
  readonly proposed: Set<string>;
  /** Values decided or returned to clients (canonical JSON), each with the first history line that reported it. */
  readonly decided: Map<string, DecideLine | CompletionLine>;
  /** Each member's decision, by member and life. */
  readonly deciders: Map<string, Map<number, DecideLine>>;
  /** When a correct member first accepted a proposal or decided, ns. From then on all correct members must decide. */
  dueSince: number;
  /** The history line that set `dueSince`. */
  dueLine: ProposeLine | DecideLine | undefined;
}

type ConsensusProperty = 'agreement' | 'validity' | 'irrevocability';

/** Describes the instances that violate each safety sub-property. */
const VIOLATION_TEXT: Readonly<Record<ConsensusProperty, string>> = {
  agreement: 'members decided different values',
  validity: 'members decided a value that no client proposed',
  irrevocability: 'a member decided twice',
};

class ConsensusChecker {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #instances = new Map<number, InstanceLog>();
  /** Consensus instance of each open operation, by operation id. */
  readonly #operations = new Map<number, number>();
  readonly #correct: ReadonlySet<string>;
  /** Decisions and client responses of Byzantine members are not checked. */
  readonly #byzantineMembers: ReadonlySet<string>;
  readonly #violations = new Violations();
  readonly #counts: Record<ConsensusProperty, number> = { agreement: 0, validity: 0, irrevocability: 0 };
  /** The instances that violated each safety sub-property. */
  readonly #violatedInstances = new Map<ConsensusProperty, Set<number>>();
  readonly #overdue: OverdueDeliveries;
  #decisions = 0;

  constructor(context: CheckContext, channel: CheckedChannel) {
    const lost = new Set(context.conditions.livesLost);
    this.#context = context;
    this.#channel = channel;
    this.#overdue = new OverdueDeliveries(context, channel);
    this.#byzantineMembers = byzantineOn(context.plan.faults, channel.name);
    const roster = context.plan.members.map(({ name }) => name);
    this.#correct = new Set(roster.filter((name) => !lost.has(name) && !this.#byzantineMembers.has(name)));
  }

  #instance(number: number): InstanceLog {
    return this.#instances.getOrInsertComputed(number, () => ({
      proposed: new Set(),
      decided: new Map(),
      deciders: new Map(),
      dueSince: Number.POSITIVE_INFINITY,
      dueLine: undefined,
    }));
  }

  invoke(line: InvokeLine): void {
    const { instance: number, value } = fieldsOf(line.value);
    if (typeof number !== 'number') return;
    this.#operations.set(line.op, number);
    this.#instance(number).proposed.add(canonicalJson(value));
  }

  /** Records that a member accepted a proposal or decided. If it is correct, all correct members must now decide. */
  markDue(line: ProposeLine | DecideLine): void {
    this.#overdue.add(line.instance, line, line.kind === 'decide');
    if (!this.#correct.has(line.member)) return;
    const log = this.#instance(line.instance);
    if (line.time >= log.dueSince) return;
    log.dueSince = line.time;
    log.dueLine = line;
  }

  complete(line: CompletionLine): void {
    const number = this.#operations.get(line.op);
    if (number === undefined) return;
    this.#operations.delete(line.op);
    if (this.#byzantineMembers.has(line.member)) return;
    this.#recordValue(number, fieldsOf(line.value).decided, line);
  }

  decide(line: DecideLine): void {
    if (this.#byzantineMembers.has(line.member)) return;
    this.#decisions++;
    this.markDue(line);
    const lives = this.#instance(line.instance).deciders.getOrInsertComputed(line.member, () => new Map());
    const before = lives.get(line.life);
    if (before === undefined) lives.set(line.life, line);
    else {
      const summary = () =>
        `Irrevocability: ${memberInLife(line.member, line.life)} decided instance ${line.instance} as ` +
        `${truncate(canonicalJson(before.value))}, and again at ${formatTimestamp(line.time)} as ${truncate(canonicalJson(line.value))}.`;
      this.#addViolation('irrevocability', line.instance, summary, [before, line]);
    }
    this.#recordValue(line.instance, line.value, line);
  }

  /**
   * Records a decided or returned value and checks agreement. Each conflicting value counts as one violation, not one
   * per member.
   */
  #recordValue(number: number, value: Data | undefined, line: DecideLine | CompletionLine): void {
    const { decided } = this.#instance(number);
    const text = canonicalJson(value);
    if (decided.has(text)) return;
    const [first] = decided;
    decided.set(text, line);
    if (first === undefined) return;
    const verb = line.type === 'observe' ? 'decided' : 'returned';
    const summary = () =>
      `Agreement: ${first[1].member} has ${truncate(first[0])} for instance ${number}, and ${line.member} ${verb} ` +
      `${truncate(text)} at ${formatTimestamp(line.time)}.`;
    this.#addViolation('agreement', number, summary, [first[1], line]);
  }

  #addViolation(
    property: ConsensusProperty,
    instance: number,
    summary: () => string,
    lines: (DecideLine | CompletionLine)[],
  ): void {
    this.#counts[property]++;
    this.#violatedInstances.set(property, (this.#violatedInstances.get(property) ?? new Set()).add(instance));
    const location = { members: lines.map(({ member }) => member), time: Math.max(...lines.map(({ time }) => time)) };
    this.#violations.addAt(property, location, summary, () => lines.map((line) => ({ ...line }) as Data));
  }

  check(): PropertyResult[] {
    return [this.#checkSafety(), this.#checkTermination()].filter((property) => property !== undefined);
  }

  #checkSafety(): MaybeResult {
    const claimed = claimOf(this.#context, this.#channel, 'consensus-safety');
    if (claimed === undefined) return undefined;
    let checked = 0;
    for (const [number, { proposed, decided }] of this.#instances) {
      if (decided.size > 0) checked++;
      for (const [text, line] of decided) {
        if (proposed.has(text)) continue;
        const summary = () =>
          `Validity: ${line.member} has ${truncate(text)} for instance ${number}, which no client proposed for it.`;
        this.#addViolation('validity', number, summary, [line]);
      }
    }
    const tally = [...this.#violatedInstances].map(
      ([property, { size }]) => `in ${size} of ${plural(checked, 'instance')} ${VIOLATION_TEXT[property]}`,
    );
    return conclude(claimed, {
      checked,
      ...this.#violations.findings,
      located: beforeExemptions(claimed, this.#violations.located),
      inapplicable: whyNotPlanned('proposals', this.#context, this.#channel.name),
      missing: checked === 0 ? 'no instance was decided' : undefined,
      validReason: `${plural(checked, 'instance')} decided with the same value everywhere, in ${plural(this.#decisions, 'decision')}`,
      invalidReason: tally.join('; '),
      details: { ...this.#counts, decisions: this.#decisions },
    });
  }

  #checkTermination(): MaybeResult {
    const context = this.#context;
    const claimed = claimOf(context, this.#channel, 'consensus-termination');
    if (claimed === undefined) return undefined;
    const lost = unplannedLosses(context);
    const required = [...this.#correct].filter((name) => !lost.includes(name));
    const endAt = whyIncomplete(context) === undefined ? (context.timeline.finalAt ?? 0) : Number.NEGATIVE_INFINITY;
    const boundNs = (this.#channel.bounds.deliveryMs ?? Number.POSITIVE_INFINITY) * 1e6;
    const faultFreeFrom = faultFreeSince(context);
    const violations = new Violations();
    let checked = 0;
    let pending = 0;
    const overdue = this.#overdue.find(claimed.exemptions);
    for (const [number, { dueSince, dueLine, deciders }] of this.#instances) {
      const miss = overdue.get(number);
      if (miss !== undefined || dueLine !== undefined) checked++;
      if (miss !== undefined) {
        const summary = () =>
          `Termination: ${names(miss.members)} had not decided instance ${number} by ${formatTimestamp(miss.time)}, although no fault was active for the whole bound.`;
        violations.addAt(miss.isPartial ? 'partly-decided' : 'undecided', miss, summary, () => [miss.dueLine as Data]);
        if (miss.stall === undefined) continue;
      }
      if (dueLine === undefined) continue;
      const undecided = required.filter((name) => !deciders.has(name));
      if (undecided.length === 0) continue;
      if (endAt - Math.max(faultFreeFrom, dueSince) < boundNs) {
        pending++;
        continue;
      }
      const what = dueLine.kind === 'decide' ? 'decided it' : 'accepted a proposal for it';
      violations.add(
        deciders.size === 0 ? 'undecided' : 'partly-decided',
        () =>
          `Termination: instance ${number} was never decided by ${names(undecided)}; ${dueLine.member} ${what} at ${formatTimestamp(dueSince)}.`,
        () => [{ ...dueLine } as Data],
        undefined,
        context.timeline.delays.explainDelay(Math.max(faultFreeFrom, dueSince), endAt, boundNs / 1e6),
      );
    }
    return conclude(claimed, {
      checked,
      ...violations.findings,
      isLate: true,
      inapplicable: whyNotPlanned('proposals', this.#context, this.#channel.name),
      missing: this.#missingEvidence(checked, pending, lost),
      validReason: `${plural(checked, 'instance')} decided by all ${required.length} correct members`,
      invalidReason: `${violations.count} of ${plural(checked, 'instance')} not decided by every correct member in time`,
      details: { pending, correct: required.length },
    });
  }

  #missingEvidence(checked: number, pending: number, lost: readonly string[]): string | undefined {
    if (pending > 0) {
      const why = whyIncomplete(this.#context) ?? 'the run ended before the termination bound expired';
      return `${plural(pending, 'instance')} had not been decided by every correct member: ${why}`;
    }
    if (lost.length > 0) return `${names(lost)} crashed`;
    return checked === 0 ? 'no proposal was accepted' : undefined;
  }
}
