/** Recounts failure detection and rejoin. */
import {
  cutsBetween,
  isAliveIn,
  isCutOff,
  isListed,
  latest,
  launchOf,
  type Status,
  separationsOf,
  statusesOf,
} from './beliefs.testkit.ts';
import { type Boot, contains, MS, type Run, SECOND, touches } from './run.testkit.ts';
import { atLeast, exactly, isCensored, longest, type Range, type Tally } from './tally.testkit.ts';

/** A wait for an observer to list a member as alive, and how it ended. */
export interface Wait {
  readonly ms: number;
  readonly outcome: 'alive' | 'down' | 'end of run';
}

export function addWaits(tally: Tally, name: string, channel: string, waits: readonly Wait[]): void {
  const completed = waits.filter(({ outcome }) => outcome === 'alive');
  for (const { ms, outcome } of waits) {
    if (outcome === 'alive') tally.add(name, [channel], exactly(ms));
    else if (outcome === 'end of run' || (ms > 1000 && completed.every((wait) => ms > 2 * wait.ms)))
      tally.add(name, [channel], atLeast(ms));
  }
}

const observersAt = (run: Run, channel: string, subject: Boot, time: number): Boot[] =>
  run.boots.filter(
    (boot) => boot.member !== subject.member && contains(boot, time) && !run.isByzantine(boot.member, channel),
  );

/** Returns the line that ended the last listing of a member, of those that began at `start` or before `relapsesUntil`. */
function lastMark(lines: readonly Status[], start: number, relapsesUntil: number): Status | undefined {
  const later = lines.filter(({ time }) => time > start);
  const relapse = later.findLastIndex(
    (line, index) => isListed(line) && index > 0 && !isListed(later[index - 1]) && line.time < relapsesUntil,
  );
  return later.slice(relapse + 1).find((line) => !isListed(line));
}

export function recountDetection(run: Run, tally: Tally): void {
  const all: Range[] = [];
  for (const { name } of run.channels.filter(({ role }) => role === 'membership')) {
    const statuses = statusesOf(run, name);
    const undetected: Range[] = [];
    for (const subject of run.boots.filter(({ exit }) => exit < Infinity)) {
      const crash = subject.exit;
      const hostFailure = run.faults.find(
        ({ type, from, planned }) =>
          type === 'host-failure' && from === crash && planned.targets?.includes(subject.member),
      );
      const restart = hostFailure && subject.next < Infinity ? hostFailure.until : subject.next;
      const samples = observersAt(run, name, subject, crash).flatMap((observer) => {
        const lines = statuses(observer, subject.member);
        if (!isListed(latest(lines, crash))) return [];
        const whileDown = lines.filter(({ time }) => time <= restart);
        const mark = lastMark(whileDown, crash, Math.min(subject.next - SECOND, launchOf(run, subject)));
        const stop = mark?.time ?? Math.min(restart, run.end);
        const hindrances = [...run.pausesOf(observer.member), ...cutsBetween(run, observer.member, subject.member)];
        if (observer.until < stop || hindrances.some((span) => touches(span, crash, stop - 1))) return [];
        return [(mark === undefined ? atLeast : exactly)((stop - crash) / MS)];
      });
      if (samples.length === 0) continue;
      for (const sample of samples) tally.add('detection_ms', [name], sample);
      const first = Math.min(...samples.map(({ high }) => high));
      tally.add('first_detection_ms', [name], first < Infinity ? exactly(first) : longest(samples));
      const isBack = subject.next < Infinity;
      undetected.push(exactly(0), ...samples.filter(isCensored).map(({ low }) => (isBack ? exactly : atLeast)(low)));
    }
    if (undetected.length > 0) tally.set(`${name}/unnoticed_death_ms`, longest(undetected));
    all.push(...undetected);
  }
  if (all.length > 0) tally.set('unnoticed_death_ms', longest(all));
}

export function recountPartitionDetection(run: Run, tally: Tally): void {
  for (const { name } of run.channels.filter(({ role }) => role === 'membership')) {
    const statuses = statusesOf(run, name);
    for (const partition of run.faults.filter(({ type }) => type === 'partition')) {
      const current = run.boots.filter(({ from, next }) => from <= partition.from && partition.from < next);
      for (const subject of current.filter(({ member }) => !run.isByzantine(member, name))) {
        const start = Math.min(partition.from, subject.until);
        for (const observer of observersAt(run, name, subject, start)) {
          const lines = statuses(observer, subject.member);
          const whileCut = lines.filter(({ time }) => time <= partition.until);
          const mark = lastMark(whileCut, partition.from, partition.until - SECOND);
          const stop = mark?.time ?? partition.until;
          const others = [...run.pausesOf(subject.member), ...cutsBetween(run, observer.member, subject.member)];
          const isSample =
            isCutOff(run, partition, subject.member, observer.member) &&
            isListed(latest(lines, partition.from)) &&
            observer.until >= stop &&
            !run.pausesOf(observer.member).some((pause) => touches(pause, start, stop - 1)) &&
            !others.some(({ from, until }) => from < partition.from && until > start);
          if (isSample) tally.add('partition_detection_ms', [name], (mark ? exactly : atLeast)((stop - start) / MS));
        }
      }
    }
  }
}

/** Returns, for each observer of a restart, when it listed the member as alive; Infinity if it never did. */
export function listingsOf(run: Run, channel: string, subject: Boot): { observer: Boot; time: number }[] {
  const statuses = statusesOf(run, channel);
  return observersAt(run, channel, subject, subject.from).flatMap((observer) => {
    const lines = statuses(observer, subject.member);
    if (lines.length === 0) return [];
    if (isAliveIn(latest(lines, subject.from), subject.life)) return [{ observer, time: subject.from }];
    const down = Math.min(observer.until, subject.until);
    const alive = lines.find((line) => line.time > subject.from && line.time <= down && isAliveIn(line, subject.life));
    return [{ observer, time: alive?.time ?? Infinity }];
  });
}

/**
 * Returns when, from `listedAt` on, the observer no longer had only entries of the member's earlier boots; Infinity if
 * never.
 */
function currentEntryAt(run: Run, channel: string, observer: Boot, subject: Boot, listedAt: number): number {
  const all = run.observed('entry').filter((line) => line.channel === channel && line.subject === subject.member);
  const own = all.filter(
    ({ member, status, time }) => member === subject.member && status === 'alive' && time < subject.next,
  );
  const isGivenUp = (lines: typeof own): boolean =>
    lines.length > 0 && lines.every(({ time }) => time < subject.from) && own.some(({ time }) => time >= subject.from);
  const isOld = ({ id, address }: (typeof all)[number]): boolean =>
    isGivenUp(own.filter((line) => line.id === id)) ||
    (address !== undefined && isGivenUp(own.filter((line) => (line.host ?? line.address) === address)));
  const lines = all.filter(
    ({ member, time }) => member === observer.member && time >= observer.from && time < observer.next,
  );
  const view = new Map(lines.filter(({ time }) => time <= listedAt).map((line) => [line.id, line]));
  const alive = [...view.values()].filter(({ status }) => status === 'alive');
  if (alive.length === 0 || !alive.every(isOld)) return listedAt;
  return lines.find((line) => line.time > listedAt && line.status === 'alive' && !isOld(line))?.time ?? Infinity;
}

export function recountRejoin(run: Run, tally: Tally): void {
  for (const { name } of run.channels.filter(({ role }) => role === 'membership')) {
    const waits: Wait[] = [];
    for (const subject of run.boots.filter(({ isRestart, member }) => isRestart && !run.isByzantine(member, name))) {
      for (const { observer, time: listedAt } of listingsOf(run, name, subject)) {
        const time = currentEntryAt(run, name, observer, subject, listedAt);
        const stop = Math.min(time, observer.until, subject.until, run.end);
        const outcome = stop === time ? 'alive' : stop === run.end ? 'end of run' : 'down';
        const earlier = separationsOf(run, observer.member, subject.member).filter(({ from }) => from < stop);
        const launch = run
          .lines('process')
          .findLast((line) => line.event === 'start' && line.member === subject.member && line.time <= subject.from);
        const cuts = cutsBetween(run, observer.member, subject.member).filter(({ from }) => from < stop);
        const ends = [...cuts, ...earlier.filter(({ until }) => until > subject.from)].map(({ until }) => until);
        const start = Math.max(launch?.time ?? subject.from, ...ends);
        if (start <= stop) waits.push({ ms: (stop - start) / MS, outcome });
      }
    }
    addWaits(tally, 'return_ms', name, waits);
  }
}
