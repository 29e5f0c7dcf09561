/** Recounts the time in which views were wrong, by asking about every pair at every moment at which anything changed. */
import { isAliveIn, isCutOff, isListed, latest, launchOf, separationsOf, statusesOf } from './beliefs.testkit.ts';
import { type Boot, contains, type Fault, lengthMs, pieces, type Run, SECOND, type Span } from './run.testkit.ts';
import { atLeast, exactly, type Tally } from './tally.testkit.ts';

interface Wrong extends Span {
  readonly pair: readonly string[];
  readonly fault: Fault | undefined;
  /** The two were running and connected, and the view had been right. */
  readonly isMistake: boolean;
}

/** Returns the longest spans within `span` in which a test holds. It changes only at these times. */
function spansWhere(span: Span, times: readonly number[], holds: (time: number) => boolean): Span[] {
  const found: Span[] = [];
  const edges = times.map((time) => ({ from: time, until: time }));
  for (const { from, until } of pieces(span, edges).filter(({ from }) => holds(from)))
    found.push({ from: found.at(-1)?.until === from ? (found.pop() as Span).from : from, until });
  return found;
}

function lastFault(run: Run, time: number): Fault | undefined {
  const changedAt = ({ from, until }: Fault): number => (until <= time ? until : from);
  return run.faults
    .filter(({ from }) => from <= time)
    .sort((a, b) => changedAt(a) - changedAt(b))
    .at(-1);
}

type Statuses = ReturnType<typeof statusesOf>;

function wrongViews(run: Run, channel: Run['channels'][number], statuses: Statuses, observer: Boot, subject: Boot) {
  const { member, life } = subject;
  const [lines, pair] = [statuses(observer, member), [observer.member, member]];
  const times = lines.map(({ time }) => time);
  const whileUp = ({ from, until }: Span): Span => ({
    from: Math.max(from, observer.from),
    until: Math.min(until, observer.until),
  });
  const whileAbsent = (absence: Span, fault: Fault | undefined, returnsFrom: number, lives = Infinity): Wrong[] => {
    const span = whileUp(absence);
    const isWrong = (time: number) =>
      isListed(latest(lines, time)) && Number(latest(lines, time)?.subjectLife) <= lives;
    return spansWhere(span, times, isWrong)
      .filter(({ from, until }) => from === span.from || until < span.until || from < returnsFrom)
      .map((wrong) => ({ ...wrong, pair, fault, isMistake: false }));
  };
  // A life that has ended stays down while the next one runs.
  const next = run.bootAt(member, subject.next);
  const back = next === undefined || next.life === life ? subject.next : next.until;
  const returnsFrom = Math.min(back - SECOND, launchOf(run, subject));
  const down = whileAbsent({ from: subject.until, until: back }, lastFault(run, subject.until), returnsFrom, life);
  if (run.isByzantine(member, channel.name)) return down;
  const pauses = run.pausesOf(member).filter(({ from }) => subject.from <= from && from < subject.next);
  const partitions = run.faults.filter(
    (fault) =>
      fault.type === 'partition' &&
      contains({ from: subject.from, until: subject.next }, fault.from) &&
      isCutOff(run, fault, member, observer.member),
  );
  const apart = separationsOf(run, observer.member, member);
  const edges = apart.flatMap(({ from, until }) => [from, until]);
  const connected = spansWhere(whileUp(subject), edges, (time) => !apart.some((span) => contains(span, time)));
  return [
    ...down,
    ...pauses.flatMap((pause) => whileAbsent(pause, lastFault(run, pause.from), pause.until - SECOND)),
    ...partitions.flatMap((fault) => whileAbsent(fault, fault, fault.until - SECOND)),
    ...connected.flatMap((span) =>
      spansWhere(span, times, (time) => !isAliveIn(latest(lines, time), life))
        .filter(({ from }) => channel.converges || latest(lines, from) !== undefined)
        .map((wrong) => ({ ...wrong, pair, fault: lastFault(run, wrong.from), isMistake: wrong.from > span.from })),
    ),
  ];
}

function touchedBy(run: Run, { planned }: Fault): readonly string[] {
  const links = planned.cuts ?? planned.links;
  if (links === undefined) return planned.targets ?? [];
  if (links === 'all' || links[0] === undefined || links.length > 2) return run.members;
  return links[0].to.length < links[0].from.length ? links[0].to : links[0].from;
}

export function recountWrongViews(run: Run, tally: Tally): void {
  const final = run.lines('phase').findLast(({ phase }) => phase === 'final')?.time ?? run.end;
  for (const channel of run.channels.filter(({ role }) => role === 'membership')) {
    const [statuses, isCorrect] = [statusesOf(run, channel.name), (one: string) => !run.isByzantine(one, channel.name)];
    const all = run.boots
      .filter(({ member }) => isCorrect(member))
      .flatMap((observer) =>
        run.boots
          .filter(({ member }) => member !== observer.member)
          .flatMap((subject) => wrongViews(run, channel, statuses, observer, subject)),
      );
    for (const fault of run.faults) {
      const add = (name: string, spans: readonly Span[]): void => {
        const isWrong = (time: number): boolean => spans.some((span) => contains(span, time));
        const ms = lengthMs(pieces({ from: 0, until: final }, spans).filter(({ from }) => isWrong(from)));
        tally.add(name, [channel.name, `during:${fault.type}`], (isWrong(final) ? atLeast : exactly)(ms));
      };
      const following = all.filter((wrong) => wrong.fault === fault);
      add('wrong_views_ms', following);
      const bystanders = run.members.filter((one) => isCorrect(one) && !touchedBy(run, fault).includes(one));
      const theirs = following.filter(
        ({ pair, isMistake }) => isMistake && pair.every((one) => bystanders.includes(one)),
      );
      if (bystanders.length > 1) add('bystander_wrong_views_ms', theirs);
    }
  }
}
