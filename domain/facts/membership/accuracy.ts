import { isPartitionFault } from '../../../nemesis/registry.ts';
import { elapsed } from '../metrics/sink.ts';
import type { FaultWindow } from '../timeline/fault-windows.ts';
import { isRunning } from '../timeline/uptimes.ts';
import { DurationLog, type Durations, maxOf } from './durations.ts';
import type { Rejoins } from './rejoins.ts';
import { GRACE_NS } from './separations.ts';
import type { MembershipSource } from './source.ts';
import { type Mark, marksBySubject } from './suspicions.ts';

export interface Accuracy {
  /** Mistakes during the load. Those about one member that overlap in time are one. */
  readonly falseSuspicions: number;
  readonly falsePositives: number;
  /** How often a member was marked dead and then alive again, other than because a separation ended. */
  readonly flaps: number;
  /** Like `falsePositives`, but also if a pause or a blocked link caused it. */
  readonly markedDead: number;
  /** How often an observer took part in one of the false positives. */
  readonly mistakenObservers: number;
  /** How often an observer marked a running member dead because of a separation. */
  readonly separatedObservers: number;
  /**
   * The longest time for which a running member stayed marked dead while the two were connected, whatever the cause.
   */
  readonly longestMarkedDead: { readonly mark: Mark; readonly forNs: number } | undefined;
  readonly refutations: Durations;
}

/** Returns the partitions that ended before the run did. */
export const healedPartitions = ({ timeline }: MembershipSource): FaultWindow[] =>
  timeline.faults.filter(({ kind, until }) => isPartitionFault({ type: kind }) && until < timeline.lastTime);

export function accuracyOf(source: MembershipSource, rejoins: Rejoins): Accuracy {
  const log = new AccuracyLog(source);
  for (const marks of marksBySubject(source, rejoins)) log.addSubject(marks);
  return log.end();
}

class AccuracyLog {
  readonly #source: MembershipSource;
  readonly #loadUntil: number;
  readonly #counts = {
    falseSuspicions: 0,
    falsePositives: 0,
    flaps: 0,
    markedDead: 0,
    mistakenObservers: 0,
    separatedObservers: 0,
  };
  readonly #refutations = new DurationLog();
  #longestMarkedDead: Accuracy['longestMarkedDead'];

  constructor(source: MembershipSource) {
    this.#source = source;
    this.#loadUntil = source.timeline.healedAt ?? Number.POSITIVE_INFINITY;
  }

  addSubject(marks: readonly Mark[]): void {
    const counts = this.#counts;
    const duringLoad = marks.filter(({ entry }) => entry.time < this.#loadUntil);
    const mistakes = duringLoad.filter(({ causes }) => causes.length === 0).filter((mark) => !this.#isDueToStall(mark));
    const deadMistakes = mistakes.filter(({ entry }) => entry.status === 'dead');
    counts.falseSuspicions += countOverlappingOnce(mistakes.filter(({ entry, period }) => entry === period.first));
    counts.falsePositives += countOverlappingOnce(deadMistakes);
    counts.flaps += countOverlappingOnce(duringLoad.filter((mark) => this.#isFlap(mark) && !this.#isDueToStall(mark)));
    counts.markedDead += countOverlappingOnce(duringLoad.filter(({ entry }) => entry.status === 'dead'));
    counts.mistakenObservers += deadMistakes.length;
    marks.forEach(this.#add, this);
  }

  #isFlap({ period: { log, first }, entry, until, outcome }: Mark): boolean {
    if (entry.status !== 'dead' || outcome !== 'completed') return false;
    // A real fault is recorded as ended a little after it has.
    const [from, end] = [first.time - GRACE_NS, until + GRACE_NS];
    return this.#source.separations.between(log.observer, log.subject, from, end).every((one) => one.until > end);
  }

  #isDueToStall({ entry, period }: Mark): boolean {
    const { stalls } = this.#source;
    if (stalls === undefined) return false;
    return !!(entry.status === 'dead'
      ? stalls.explainEvent(period.first.time, entry.time)
      : stalls.explainSuspicion(entry.time));
  }

  #add(mark: Mark): void {
    const { timeline, separations } = this.#source;
    const { period, entry, until, outcome, causes } = mark;
    const { observer, subject } = period.log;
    const { lengths, after } = separations.connected(observer, subject, entry.time, until);
    // The run goes on until the suspicions of the load are refuted. It may end at any moment of a later one.
    if (entry === period.first && entry.time < this.#loadUntil) {
      const from = causes.reduce((last, cause) => Math.max(last, cause.until), after ?? Number.POSITIVE_INFINITY);
      if (from <= until) this.#refutations.add(outcome, elapsed(this.#source, from, until));
    }
    if (entry.status !== 'dead' || !isRunning(timeline, subject, entry.life, entry.time)) return;
    if (causes.length > 0) this.#counts.separatedObservers++;
    const forNs = maxOf(lengths);
    if (forNs > (this.#longestMarkedDead?.forNs ?? 0)) this.#longestMarkedDead = { mark, forNs };
  }

  end(): Accuracy {
    return {
      ...this.#counts,
      longestMarkedDead: this.#longestMarkedDead,
      refutations: this.#refutations.end(),
    };
  }
}

/** `marks` are about one member, in time order. */
function countOverlappingOnce(marks: readonly Mark[]): number {
  let count = 0;
  let openUntil = Number.NEGATIVE_INFINITY;
  for (const { entry, until } of marks) {
    if (entry.time > openUntil) count++;
    openUntil = Math.max(openUntil, until);
  }
  return count;
}
