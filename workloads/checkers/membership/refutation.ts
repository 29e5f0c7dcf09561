/**
 * Checks suspicion and refutation (SWIM, section 4.2) for each membership protocol, in five sub-properties:
 *
 * - `refuted`: a suspicion of a running member is cleared within the bound, by an alive message with a higher
 *   incarnation. The bound starts at the first fault-free period of that length after the suspicion.
 * - `known`: at the end, every correct member knows the current life of every running member. After a restart with
 *   state, this covers what it loaded (reported as `recall`) and what it has learned since.
 * - `incarnations`: only a member increases its own incarnation, so no other member reports a new one first.
 * - `provoked`: a member increases its incarnation only to refute a suspicion at an incarnation in [old, new). Not
 *   checked for protocols with Byzantine members, whose suspicions are not in the history.
 * - `order`: an observer's view of a member only advances in SWIM's precedence order, even across restarts with state.
 *
 * Byzantine members are ignored as observers and as subjects.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { statusLineOf, type ViewEntry, type ViewLog } from '../../../domain/facts/views.ts';
import type { HistoryLine, ObserveLine } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp, memberInLife, plural } from '../../../util/format.ts';
import { type Findings, whyIncomplete, whyNeverStarted } from '../common/claims.ts';
import { type CorrectionChecker, correctionResults } from './correction-checker.ts';
import { CheckTally } from './corrections.ts';
import { createPolledChecker } from './polled-refutation.ts';
import { whyIllegalTransition } from './swim-order.ts';

/** A member's increase of its own incarnation, with the history line that shows it. */
interface IncarnationBump {
  readonly member: string;
  readonly life: number;
  readonly time: number;
  readonly incarnation: number;
  readonly line: Data;
}

type RefuteLine = Extract<ObserveLine, { kind: 'refute' }>;

export function createRefutationChecker(context: CheckContext): Checker {
  const polled = createPolledChecker(context, 'refutation');
  if (polled !== undefined) return polled;
  const refutations: RefuteLine[] = [];
  return {
    lineKinds: ['refute'],
    line(line: HistoryLine) {
      if (line.type === 'observe' && line.kind === 'refute') refutations.push({ ...line });
    },
    end: () =>
      correctionResults(context, 'refutation', formatEntry, (common) =>
        new RefutationChecker(common, refutations).find(),
      ),
  };
}

class RefutationChecker {
  readonly #common: CorrectionChecker;
  readonly #bumps: IncarnationBump[] = [];
  /** `member life` -> the member's first report of each higher incarnation, sorted by both time and incarnation. */
  readonly #bumpsByLife = new Map<string, IncarnationBump[]>();
  /** member -> life -> incarnation -> when the member was first suspected at that incarnation, ns. */
  readonly #suspectedAt = new Map<string, Map<number, Map<number, number>>>();
  readonly #bumpTally = new CheckTally();

  constructor(common: CorrectionChecker, refutations: readonly RefuteLine[]) {
    this.#common = common;
    for (const line of refutations) {
      const { channel, member, life, time, incarnation } = line;
      if (channel === common.channel.name && !common.byzantineMembers.has(member))
        this.#bumps.push({ member, life, time, incarnation, line: { ...line } });
    }
  }

  /**
   * Checks each status transition in a view log, and collects its incarnation increases, suspicions and reports of
   * other members' incarnations.
   */
  #readViewLog(log: ViewLog): void {
    const { observer, subject } = log;
    const common = this.#common;
    if (common.byzantineMembers.has(observer)) return;
    common.statuses += log.entries.length;
    if (common.byzantineMembers.has(subject)) return;
    let { before } = log;
    for (const entry of log.entries) {
      if (before !== undefined) common.checkTransition(log, before, entry, whyIllegalTransition(before, entry));
      before = entry;
      if (observer !== subject) {
        if (entry.incarnation > 0) common.recordIncarnation(observer, subject, entry);
        if (entry.status !== 'alive') this.#recordSuspicion(subject, entry);
      } else if (common.context.timeline.uptimes.get(observer)?.[log.uptimeIndex]?.life === entry.life) {
        const { life, time, incarnation } = entry;
        this.#bumps.push({ member: observer, life, time, incarnation, line: statusLineOf(observer, subject, entry) });
      }
    }
  }

  #indexBump(bump: IncarnationBump): void {
    const key = `${bump.member} ${bump.life}`;
    const list = this.#bumpsByLife.get(key);
    if (list === undefined) this.#bumpsByLife.set(key, [bump]);
    else if (bump.incarnation > (list.at(-1)?.incarnation ?? 0)) list.push(bump);
  }

  #recordSuspicion(subject: string, { life, incarnation, time }: ViewEntry): void {
    if (time >= (this.#suspectedAt.get(subject)?.get(life)?.get(incarnation) ?? Infinity)) return;
    const lives = this.#suspectedAt.getOrInsertComputed(subject, () => new Map());
    lives.getOrInsertComputed(life, () => new Map()).set(incarnation, time);
  }

  find(): Findings {
    const common = this.#common;
    for (const log of common.views.logs) this.#readViewLog(log);
    for (const bump of this.#bumps.sort((a, b) => a.time - b.time)) this.#indexBump(bump);
    common.checkIncarnations((subject, { life, incarnation, time }) => {
      const bump = this.#bumpsByLife.get(`${subject} ${life}`)?.find((bump) => bump.incarnation >= incarnation);
      if (bump === undefined) return 'never raised its incarnation that far';
      return bump.time <= time ? undefined : `raised its incarnation that far only at ${formatTimestamp(bump.time)}`;
    });
    if (common.byzantineMembers.size === 0) this.#checkBumps();
    common.checkCorrections({
      isUnresolved: (log) => log.entries.at(-1)?.status !== 'suspect',
      isKnown: (last, life) => last.life >= life,
      viewVerb: 'still lists it as',
    });
    const { corrected, known, incarnations, order, context } = common;
    return common.findings({
      subProperties: { refuted: corrected, known, incarnations, provoked: this.#bumpTally, order },
      suspectVerb: 'suspect',
      suspectedVerb: 'suspected or marked dead',
      incomplete: whyNeverStarted(context) ?? whyIncomplete(context),
      validReason:
        `${corrected.checked === 0 ? 'no running member was suspected' : `suspicions of running members were refuted in time (${plural(corrected.checked, 'case')})`}` +
        (order.checked === 0 ? '' : `, and ${plural(order.checked, 'status transition')} followed SWIM's rules`),
    });
  }

  #checkBumps(): void {
    for (const bumps of this.#bumpsByLife.values()) {
      const { member, life } = bumps[0] as IncarnationBump;
      const suspicions = [...(this.#suspectedAt.get(member)?.get(life) ?? [])];
      let before = 0;
      for (const { time, incarnation, line } of bumps) {
        if (incarnation === 0) continue;
        const from = before;
        before = incarnation;
        if (this.#common.exemptions.covers([member], time)) continue;
        this.#bumpTally.checked++;
        if (suspicions.some(([suspected, since]) => suspected >= from && suspected < incarnation && since <= time))
          continue;
        this.#bumpTally.add(
          'unprovoked',
          () =>
            `${memberInLife(member, life)} raised its incarnation from ${from} to ${incarnation} at ${formatTimestamp(time)}, ` +
            'but no member had suspected it.',
          () => [line],
        );
      }
    }
  }
}

function formatEntry(entry: ViewEntry): string {
  return `${entry.status} (life ${entry.life}, incarnation ${entry.incarnation})`;
}
