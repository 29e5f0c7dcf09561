/**
 * Checks `total-order`: what each process of a correct member delivers is a contiguous part of one common order. That
 * includes processes that crash later. Duplicates, and what a member lacks before or after such a part, are left to
 * `broadcast-safety`.
 */

import type { Deliver } from '../../../domain/facts/broadcasts.ts';
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { StringInterner } from '../../../domain/facts/columns.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type SequenceExcerpt, valueText } from '../../../domain/model/results/sequence-excerpt.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { claimOf, conclude, declaredClaim, whyIncomplete, whyNotPlanned } from '../common/claims.ts';
import { withError } from '../common/rejections.ts';
import { compare, componentsOf, type Divergence, Sequence, START, withReferences } from './sequences.ts';

export function createTotalOrderChecker(context: CheckContext): Checker {
  const checkers = context.channels
    .filter((channel) => declaredClaim(channel, 'total-order') !== undefined)
    .map((channel) => new OrderChecker(context, channel));
  return {
    lineKinds: checkers.length === 0 ? [] : ['member', 'deliver', 'redeliver', 'relist'],
    line(line) {
      for (const checker of checkers) checker.line(line);
    },
    end: () => checkers.flatMap((checker) => checker.check()),
  };
}

/** How many deliveries a witness shows before the divergence, and from it on. */
const [SHOWN_BEFORE, SHOWN_FROM] = [2, 3];

class OrderChecker {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #numbers = new StringInterner();
  readonly #broadcasts: Pick<Deliver, 'origin' | 'originLife' | 'sequence' | 'value'>[] = [];
  /** When any member first delivered each. */
  readonly #firstAt: number[] = [];
  /** By member, in time order. */
  readonly #sequences = new Map<string, Sequence[]>();
  /** The members whose next delivery continues their last sequence. */
  readonly #continuing = new Set<string>();
  /** Whether each origin has delivered any broadcast of its own. */
  readonly #deliversOwn = new Map<string, boolean>();

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.#context = context;
    this.#channel = channel;
  }

  line(line: HistoryLine): void {
    if (line.type === 'member' && line.event === 'up') this.#continuing.delete(line.member);
    if (line.type !== 'observe' || line.channel !== this.#channel.name) return;
    if (line.kind === 'relist') this.#continuing.delete(line.member);
    if (line.kind !== 'deliver' && line.kind !== 'redeliver') return;
    if (this.#context.conditions.byzantine.includes(line.member)) return;
    const { member, origin, originLife, sequence, value, time } = line;
    const broadcast = this.#numbers.number(`${origin} ${originLife} ${sequence}`);
    this.#broadcasts[broadcast] ??= { origin, originLife, sequence, value };
    this.#firstAt[broadcast] ??= time;
    if (!this.#deliversOwn.get(origin)) this.#deliversOwn.set(origin, origin === member);
    const own = this.#sequences.getOrInsertComputed(member, () => []);
    if (!this.#continuing.has(member)) own.push(new Sequence(member, own.at(-1)?.broadcasts.at(-1) ?? START));
    this.#continuing.add(member);
    own.at(-1)?.add(broadcast, time);
  }

  check(): PropertyResult[] {
    const [context, { name }] = [this.#context, this.#channel];
    const claimed = claimOf(context, this.#channel, 'total-order');
    if (claimed === undefined) return [];
    const violations = new Violations();
    const compared = new Set<string>();
    let checked = 0;
    const sequences = [...this.#sequences.values()].flat();
    const componentOf = componentsOf(sequences);
    for (const [sequence, references] of withReferences(sequences)) {
      let mostCommon = 0;
      for (const reference of references) {
        const [a, b] = [this.#dueAt(sequence.member, reference), this.#dueAt(reference.member, sequence)];
        const { common, divergences } = compare(a, b);
        for (const divergence of common > 0 ? divergences : this.#disjointFork(a, b, componentOf))
          this.#report(violations, a, b, divergence);
        if (common < 2 || a.member === b.member) continue;
        mostCommon = Math.max(mostCommon, common);
        compared.add(a.member).add(b.member);
      }
      checked += mostCommon;
    }
    const evidence = `${plural(checked, 'delivery', 'deliveries')} compared`;
    const unordered = 'no two correct members delivered the same two broadcasts';
    const findings = {
      checked: Math.max(checked, violations.count),
      ...violations.findings,
      inapplicable: whyNotPlanned('broadcasts', context, name),
      missing: checked === 0 ? withError(unordered, context, name, 'broadcast') : whyIncomplete(context),
      validReason: `${compared.size} correct members delivered broadcasts in the same order (${evidence})`,
      invalidReason: `the sequences of correct members diverged (${evidence})`,
    };
    return [conclude(claimed, findings)];
  }

  /** Returns the part of a sequence that a member has to deliver too. A real system need not echo broadcasts. */
  #dueAt(member: string, sequence: Sequence): Sequence {
    if (!this.#channel.hasAdapterDeliveries || this.#deliversOwn.get(member) !== false) return sequence;
    return sequence.filter((broadcast) => this.#broadcasts[broadcast]?.origin !== member);
  }

  /**
   * Finds a fork at the beginning of a process. Sequences with nothing in common may also be an earlier and a later
   * part of one order, so each process must have run from before the other's last broadcast first appeared until the
   * end, and no member may have delivered from both. If other sequences link the two, a fork shows where those overlap.
   */
  #disjointFork(a: Sequence, b: Sequence, componentOf: (broadcast: number) => number): Divergence[] {
    const { uptimes, finalAt = Infinity } = this.#context.timeline;
    const lasts = ({ member, times }: Sequence, other: Sequence): boolean => {
      const last = uptimes.get(member)?.at(-1);
      const since = Math.min(times[0] ?? -1, this.#firstAt[other.broadcasts.at(-1) ?? START] ?? -1);
      return last !== undefined && last.from <= since && (last.leftAt ?? last.until) >= finalAt;
    };
    if (whyIncomplete(this.#context) !== undefined || a.member === b.member || !lasts(a, b) || !lasts(b, a)) return [];
    const [i, j] = [(a.positions.get(b.after) ?? -1) + 1, (b.positions.get(a.after) ?? -1) + 1];
    const next = [a.broadcasts[i], b.broadcasts[j]].filter((broadcast) => broadcast !== undefined);
    if (new Set(next.map(componentOf)).size < 2) return [];
    const hasBoth = (own: readonly Sequence[]): boolean =>
      next.every((broadcast) => own.some(({ positions }) => positions.has(broadcast)));
    return [...this.#sequences.values()].some(hasBoth) ? [] : [{ form: 'forked', positions: [i, j] }];
  }

  #report(violations: Violations, a: Sequence, b: Sequence, { form, positions: [i, j] }: Divergence): void {
    const [ofA, ofB] = [this.#side(a, i), this.#side(b, j)];
    const [first, second] = ofA.line.time <= ofB.line.time ? [ofA, ofB] : [ofB, ofA];
    const [skipper, other] = a.positions.has(b.broadcasts[j] as number) ? [ofB, ofA] : [ofA, ofB];
    const what = {
      reordered: 'The orders differ',
      forked: 'The sequences fork',
      skipped: `${skipper.line.member} went on without ${valueText(other.line.value)}`,
    }[form];
    const { time } = second.line;
    violations.addAt(
      form,
      { members: [a.member, b.member], time },
      () => `${a.member === b.member ? `${a.member} rewrote its log` : what}: where ${first.text}, ${second.text}.`,
      () => [first.line, second.line, first.excerpt, second.excerpt],
      time,
    );
  }

  /** Describes one side of a divergence. */
  #side({ member, broadcasts, times }: Sequence, position: number) {
    const time = times[position] as number;
    const valuesIn = (from: number, until: number) =>
      broadcasts.slice(Math.max(0, from), until).map((broadcast) => this.#broadcasts[broadcast]?.value ?? null);
    const [before, from] = [valuesIn(position - SHOWN_BEFORE, position), valuesIn(position, position + SHOWN_FROM)];
    return {
      text: `${member} delivered ${valueText(from[0])} at ${formatTimestamp(time)}`,
      line: { type: 'observe', kind: 'deliver', time, member, ...this.#broadcasts[broadcasts[position] as number] },
      excerpt: { type: 'sequence', member, time, before, from } satisfies SequenceExcerpt,
    };
  }
}
