/**
 * The suspicions of members that were up, and their causes. One that no separation explains is a mistake of the failure
 * detector, even if the observer learned it by gossip. Times are in ns.
 */
import { elapsed } from '../metrics/sink.ts';
import { isRunning } from '../timeline/uptimes.ts';
import type { ViewEntry } from '../views.ts';
import { DurationLog, type Durations, endOfWait, maxOf } from './durations.ts';
import type { Rejoins } from './rejoins.ts';
import { GRACE_NS } from './separations.ts';
import type { MembershipSource } from './source.ts';
import { entriesOf, type ViewPeriod, viewPeriods, type WrongView } from './view-periods.ts';

/** `flaps` ended other than with a separation. `markedDead` are like `falsePositives`, whatever caused them. */
const EPISODES = ['falseSuspicions', 'falsePositives', 'flaps', 'markedDead'] as const;
export type Episode = (typeof EPISODES)[number];

/** Whether the mark is about a process that was running. A late mark of its predecessor is a detection. */
export const marksRunning = ({ timeline, views }: MembershipSource, subject: string, dead: ViewEntry): boolean =>
  isRunning(timeline, subject, dead.life, dead.time) && !views.isAboutEarlierBoot(subject, dead);

export class Accuracy {
  /** When each began, during the load. Those about one member that overlap in time are one. */
  readonly episodes: Record<Episode, number[]> = { falseSuspicions: [], falsePositives: [], flaps: [], markedDead: [] };
  /**
   * How often an observer marked a running member dead: at all, just after its restart, in a false positive, and because
   * of a separation.
   */
  readonly marks = { running: 0, afterRestart: 0, mistaken: 0, separated: 0 };
  /** The subject of each mark of a paused member. */
  readonly markedWhilePaused: string[] = [];
  /** The longest time for which a running member stayed marked dead while the two were connected, whatever the cause. */
  longestMarkedDead: { readonly period: ViewPeriod; readonly forNs: number; readonly lasts: boolean } | undefined;
  readonly refutations: Durations;
  readonly #source: MembershipSource;
  readonly #refutations = new DurationLog();
  /** About the current subject. */
  readonly #open = new Map<Episode, (readonly [from: number, until: number])[]>(EPISODES.map((kind) => [kind, []]));

  constructor(source: MembershipSource, { rejoinedAt }: Rejoins) {
    this.#source = source;
    for (const periods of viewPeriods({ ...source, separations: undefined }, ['reachable'])) {
      for (const period of periods) {
        // Updates about a crash circulate until the member has rejoined.
        const countsFrom = (rejoinedAt.get(period.truth.uptime) ?? -Infinity) + GRACE_NS;
        for (const wrong of period.wrong) this.#add(period, wrong, Math.max(countsFrom, period.from));
      }
      for (const [kind, spans] of this.#open) {
        let openUntil = -Infinity;
        for (const [from, until] of spans.splice(0).sort((a, b) => a[0] - b[0])) {
          if (from > openUntil) this.episodes[kind].push(from);
          openUntil = Math.max(openUntil, until);
        }
      }
    }
    this.refutations = this.#refutations.end();
  }

  #add(period: ViewPeriod, wrong: WrongView, countsFrom: number): void {
    const { timeline, separations, stalls } = this.#source;
    const { observer, subject, uptime, truth, log } = period;
    const entries = entriesOf(period, wrong).filter((one) => one !== log?.recalled && one.life === truth.uptime.life);
    const [first, dead] = [entries[0], entries.find(({ status }) => status === 'dead')];
    const isLive = dead !== undefined && dead.time >= period.from && this.#countMark(period, dead);
    if (first === undefined || first.status === 'left' || first.time < countsFrom) return;
    const { until, outcome } = endOfWait(uptime, truth.uptime, wrong.end?.time, timeline.lastTime);
    // An observer's own absence is no reason to suspect another member, unless it has yet to hear of it.
    const own = separations.absencesOf(observer, first.time - GRACE_NS, until + GRACE_NS);
    const ignored = own.filter((one) => wrong.from > period.from || one.until !== uptime.from);
    const causesUntil = (time: number) =>
      separations.between(observer, subject, first.time - GRACE_NS, time).filter((one) => !ignored.includes(one));
    const loadUntil = timeline.healedAt ?? Infinity;
    const count = (kind: Episode, { time }: ViewEntry) => time < loadUntil && this.#open.get(kind)?.push([time, until]);
    const isStalled = ({ status, time }: ViewEntry) =>
      status === 'dead' ? stalls?.explainEvent(first.time, time) : stalls?.explainSuspicion(time);

    const causes = causesUntil(first.time);
    if (causes.length === 0 && !isStalled(first)) count('falseSuspicions', first);
    const { after = Infinity } = separations.connected(observer, subject, first.time, until);
    const from = causes.reduce((last, cause) => Math.max(last, cause.until), after);
    // The run goes on until the suspicions of the load are refuted. It may end at any moment of a later one.
    if (first.time < loadUntil && from <= until)
      this.#refutations.add(outcome, elapsed(this.#source, from, until), first.time);
    if (dead === undefined) return;

    count('markedDead', dead);
    if (causesUntil(dead.time).length > 0) this.marks.separated += Number(isLive);
    else if (!isStalled(dead) && count('falsePositives', dead)) this.marks.mistaken++;
    // A real fault is recorded as ended a little after it has.
    const isFlap =
      outcome === 'completed' && causesUntil(until + GRACE_NS).every((one) => one.until > until + GRACE_NS);
    if (isFlap && !isStalled(dead)) count('flaps', dead);
    const forNs = isLive ? maxOf(separations.connected(observer, subject, dead.time, until).lengths) : 0;
    if (forNs > (this.longestMarkedDead?.forNs ?? 0))
      this.longestMarkedDead = { period, forNs, lasts: outcome === 'never' };
  }

  /** Returns whether the subject was running. */
  #countMark({ subject, truth: { uptime } }: ViewPeriod, dead: ViewEntry): boolean {
    const { timeline } = this.#source;
    const isLive = isRunning(timeline, subject, dead.life, dead.time);
    if (!isLive) this.markedWhilePaused.push(subject);
    else if (marksRunning(this.#source, subject, dead)) {
      this.marks.running++;
      const isRestart = uptime !== timeline.uptimes.get(subject)?.[0];
      if (isRestart && dead.time - uptime.from < 2 * GRACE_NS) this.marks.afterRestart++;
    }
    return isLive;
  }
}
