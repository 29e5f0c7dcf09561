/** Recounts refutation, false positives and partition recovery. */
import { cutsBetween, isAliveIn, separationsOf, statusesOf } from './beliefs.testkit.ts';
import { addWaits, listingsOf, type Wait } from './detection.testkit.ts';
import { MS, type Run, SECOND, type Span, touches } from './run.testkit.ts';
import { byScope, sum, type Tally } from './tally.testkit.ts';

interface Mark {
  readonly time: number;
  readonly status: string;
  readonly causes: readonly Span[];
}

interface Suspicion extends Span {
  readonly observer: string;
  readonly subject: string;
  readonly outcome: Wait['outcome'];
  readonly separations: readonly Span[];
  /** Those that can cause its marks. */
  readonly excuses: readonly Span[];
  /** Its start and, if that is another line, its first "dead". */
  readonly marks: readonly Mark[];
}

function suspicionsOf(run: Run, channel: string): Suspicion[] {
  const statuses = statusesOf(run, channel);
  const correct = run.boots.filter(({ member }) => !run.isByzantine(member, channel));
  const found: Suspicion[] = [];
  for (const subject of correct) {
    const listed = listingsOf(run, channel, subject).map(({ observer, time }) => Math.min(time, observer.until));
    const ignoredUntil = subject.isRestart ? Math.max(subject.from, ...listed) + SECOND : 0;
    for (const observer of correct.filter(({ member }) => member !== subject.member)) {
      const down = Math.min(observer.until, subject.until);
      const lines = statuses(observer, subject.member).filter(
        ({ kind, time, subjectLife }) =>
          kind === 'status' && subject.from <= time && time < down && subjectLife >= subject.life,
      );
      let previousEnd = -1;
      for (const [index, first] of lines.entries()) {
        if (index < previousEnd || first.subjectLife > subject.life || !['suspect', 'dead'].includes(first.status))
          continue;
        const alive = lines.slice(index).find((line) => line.status === 'alive' || line.subjectLife > subject.life);
        previousEnd = alive === undefined ? lines.length : lines.indexOf(alive);
        const dead = lines.slice(index, previousEnd).find(({ status }) => status === 'dead');
        if (first.time < ignoredUntil) continue;
        const separations = separationsOf(run, observer.member, subject.member);
        const hadListed = statuses(observer, subject.member).some(
          (line) => line.time < first.time && isAliveIn(line, subject.life),
        );
        const startup = run.boots.filter(({ member, next }) => member === observer.member && next === observer.from);
        const excuses = [
          ...cutsBetween(run, observer.member, subject.member),
          ...run.pausesOf(subject.member),
          ...[...(hadListed ? [] : startup), ...run.boots.filter(({ member }) => member === subject.member)].map(
            ({ until, next }) => ({ from: until, until: next }),
          ),
        ].filter(({ from }) => from < Infinity);
        found.push({
          observer: observer.member,
          subject: subject.member,
          from: first.time,
          until: alive?.time ?? Math.min(down, run.end),
          outcome: alive !== undefined ? 'alive' : down < Infinity ? 'down' : 'end of run',
          separations,
          excuses,
          marks: [...new Set([first, dead ?? first])].map(({ time, status }) => ({
            time,
            status,
            causes: excuses.filter((span) => touches(span, first.time - SECOND, time)),
          })),
        });
      }
    }
  }
  return found;
}

function countMarks(
  run: Run,
  suspicions: readonly Suspicion[],
  counts: (mark: Mark, of: Suspicion) => boolean,
): number {
  const marks = suspicions
    .flatMap((of) =>
      of.marks.filter((mark) => mark.time < run.loadEnd && counts(mark, of)).map(({ time }) => ({ ...of, time })),
    )
    .sort((a, b) => a.time - b.time);
  return marks.filter(
    ({ subject, time }, index) =>
      !marks.slice(0, index).some((earlier) => earlier.subject === subject && time <= earlier.until),
  ).length;
}

const isFalseSuspicion = (mark: Mark, { marks }: Suspicion): boolean => mark === marks[0] && mark.causes.length === 0;

const isFalseDeath = ({ status, causes }: Mark): boolean => status === 'dead' && causes.length === 0;

const isFlap = ({ status }: Mark, { from, until, outcome, excuses }: Suspicion): boolean =>
  status === 'dead' &&
  outcome === 'alive' &&
  !excuses.some((span) => from - SECOND < span.until && span.until <= until + SECOND);

function refutationOf({ from, until, outcome, marks, separations }: Suspicion): Wait[] {
  const overlapping = separations.filter((span) => touches(span, from, until - 1));
  const start = Math.max(from, ...[...(marks[0]?.causes ?? []), ...overlapping].map((span) => span.until));
  return until < start ? [] : [{ ms: (until - start) / MS, outcome }];
}

export function recountSuspicions(run: Run, tally: Tally): void {
  const protocols = run.channels
    .filter(({ role }) => role === 'membership')
    .map(({ name }) => ({ name, suspicions: suspicionsOf(run, name) }));
  for (const { name, suspicions } of protocols) {
    addWaits(tally, 'refutation_ms', name, suspicions.filter(({ from }) => from < run.loadEnd).flatMap(refutationOf));
  }

  const upMs = sum(run.boots.map(({ from, until }) => Math.max(0, Math.min(until, run.loadEnd) - from))) / MS;
  for (const [prefix, group] of byScope(protocols, ({ name }) => [name])) {
    const rate = (counts: Parameters<typeof countMarks>[2]) =>
      sum(group.map(({ suspicions }) => countMarks(run, suspicions, counts))) / (upMs / 3_600_000);
    tally.set(`${prefix}false_suspicions_per_member_hour`, rate(isFalseSuspicion));
    tally.set(`${prefix}false_deaths_per_member_hour`, rate(isFalseDeath));
    tally.set(`${prefix}flaps_per_member_hour`, rate(isFlap));
  }
}
