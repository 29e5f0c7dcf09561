/** Describes false positives in sentences: which running members were declared dead, and how that ended. */
import type { Merge } from '../../domain/facts/recovery/recoveries.ts';
import { faultName, plural, seconds } from '../../util/format.ts';
import { nameList } from '../../util/member-names.ts';

/** False positives that start closer together than this belong to one episode. */
const EPISODE_GAP_NS = 3e9;
const MAX_EPISODES = 6;
const MAX_SENTENCES = 4;

/** An interval in which `observer` marked `subject` dead, rightly or wrongly. Times are in ns. */
export interface DeadInterval {
  readonly observer: string;
  readonly subject: string;
  readonly from: number;
  /** Infinity if the subject stayed marked dead until the end of the run. */
  readonly until: number;
  /** Whether the subject was running when it was declared dead, which makes this a false positive. */
  readonly running: boolean;
}

export interface DetectionSummary {
  readonly sentences: readonly string[];
  /**
   * The number of false positives (`falseDeaths`), and how many were uncorrected at the end (`unmended`). Both are keys
   * in `report.json`.
   */
  readonly falseDeaths: number;
  readonly unmended: number;
}

/**
 * Summarizes false positives by episode, and then real crashes. `names` gives the order in which members are listed.
 * The result counts the false positives (`falseDeaths`) and those never corrected (`unmended`).
 */
export function summarizeDetections(
  names: readonly string[],
  intervals: readonly DeadInterval[],
  recoveries: readonly Merge[],
  isDescribed: (interval: DeadInterval) => boolean = () => true,
): DetectionSummary {
  const falsePositives = intervals.filter((interval) => interval.running).sort((a, b) => a.from - b.from);
  const uncorrected = falsePositives.filter((interval) => interval.until === Number.POSITIVE_INFINITY).length;
  const episodes = episodesOf(falsePositives.filter(isDescribed));
  const sentences: string[] = [];
  for (const episode of episodes.slice(0, MAX_EPISODES)) sentences.push(...describeEpisode(episode, names, recoveries));
  if (episodes.length > MAX_EPISODES)
    sentences.push(`${plural(episodes.length - MAX_EPISODES, 'more such episode')} not shown.`);
  if (episodes.length === 0) sentences.push('No running member was marked dead.');
  const crashes = intervals.filter((interval) => !interval.running && isDescribed(interval));
  for (const subject of new Set(crashes.map((interval) => interval.subject))) {
    const detections = crashes.filter((interval) => interval.subject === subject);
    const first = detections.reduce((a, b) => Math.min(a, b.from), Number.POSITIVE_INFINITY);
    const last = detections.reduce((a, b) => Math.max(a, b.from), 0);
    const observers = new Set(detections.map((interval) => interval.observer)).size;
    const when = between(first, last);
    sentences.push(`${subject} was down, and ${plural(observers, 'member')} detected it ${when}.`);
    if (sentences.length > 30) break;
  }
  return { sentences, falseDeaths: falsePositives.length, unmended: uncorrected };
}

/** False positives that began close together, sorted by start. */
type Episode = readonly DeadInterval[];

function episodesOf(intervals: readonly DeadInterval[]): Episode[] {
  const episodes: DeadInterval[][] = [];
  let last = Number.NEGATIVE_INFINITY;
  for (const interval of intervals) {
    if (interval.from - last > EPISODE_GAP_NS) episodes.push([]);
    episodes.at(-1)?.push(interval);
    last = interval.from;
  }
  return episodes;
}

function describeEpisode(episode: Episode, names: readonly string[], recoveries: readonly Merge[]): string[] {
  const order = new Map(names.map((name, index) => [name, index]));
  const indexOf = (name: string): number => order.get(name) ?? 0;
  const byObserver = new Map<string, Set<string>>();
  for (const { observer, subject } of episode) byObserver.getOrInsertComputed(observer, () => new Set()).add(subject);
  // Observers that declared the same members dead share a sentence, so that the two sides of a partition stand out.
  const sides = new Map<string, { observers: string[]; subjects: string[] }>();
  for (const [observer, set] of byObserver) {
    const subjects = [...set].sort((a, b) => indexOf(a) - indexOf(b));
    sides.getOrInsertComputed(subjects.join('\u0000'), () => ({ observers: [], subjects })).observers.push(observer);
  }
  const first = episode[0]?.from ?? 0;
  const last = episode.at(-1)?.from ?? first;
  const sentences: string[] = [];
  const list = [...sides.values()].sort(
    (a, b) => b.observers.length * b.subjects.length - a.observers.length * a.subjects.length,
  );
  if (list.length > MAX_SENTENCES) {
    const subjects = new Set(episode.map((interval) => interval.subject));
    sentences.push(
      `${plural(byObserver.size, 'member')} marked ${plural(subjects.size, 'running member')} dead, ${between(first, last)} (${plural(episode.length, 'pair')}).`,
    );
  } else {
    for (const side of list) {
      const sideObservers = new Set(side.observers);
      const times = episode.filter((interval) => sideObservers.has(interval.observer)).map((interval) => interval.from);
      const observers = nameList(side.observers.sort((a, b) => indexOf(a) - indexOf(b)));
      const when = between(times[0] ?? first, times.at(-1) ?? last);
      sentences.push(`${observers} marked ${nameList(side.subjects)} dead ${when}, although running.`);
    }
  }
  sentences.push(describeRecovery(episode, last, recoveries));
  return sentences;
}

function describeRecovery(episode: Episode, last: number, recoveries: readonly Merge[]): string {
  const uncorrected = episode.filter((interval) => interval.until === Number.POSITIVE_INFINITY).length;
  if (uncorrected > 0)
    return `${uncorrected} of ${plural(episode.length, 'wrong view')} lasted until the end of the run.`;
  // Find the partition that caused the episode: the last one that had begun, and not yet recovered, at its last false
  // positive.
  const recovery = recoveries.findLast(
    ({ partition, time, after }) => partition.from <= last && after !== undefined && time[1] >= last,
  );
  if (recovery?.after === undefined) {
    const ended = episode.reduce((max, { until }) => Math.max(max, until), 0);
    return `The last wrong view was corrected at ${seconds(ended)}.`;
  }
  const { partition, window, time, after } = recovery;
  // No view can be right while another partition or a crash lasts.
  const ended =
    window.start > partition.until ? 'the last partition or crash' : faultName(partition.kind, partition.id);
  return `The cluster had recovered at ${seconds(time[1])}, ${seconds(after)} after ${ended} ended.`;
}

function between(first: number, last: number): string {
  if (last - first < 5e7) return `at ${seconds(first)}`;
  return `between ${seconds(first)} and ${seconds(last)}`;
}
