/** Recounts convergence. */
import { isAliveIn, isListed, latest, statusesOf } from './beliefs.testkit.ts';
import { acknowledgedWrites, appliesOf, broadcastsOf, readBacksOf, writesOf } from './dissemination.testkit.ts';
import { type Boot, type Channel, contains, type Fault, MS, type Run } from './run.testkit.ts';
import { type Tally, unique } from './tally.testkit.ts';

/**
 * Given the start of the clock: the earliest and the latest time of its stop (Infinity: never), or undefined if there
 * is no sample.
 */
type Stop = (start: number) => readonly [earliest: number, latest: number] | 'unobserved' | undefined;

const isPermanent = ({ planned }: Fault): boolean =>
  (planned.type === 'kill' && planned.restart === 'never') || (planned.type === 'leave' && !planned.rejoin);

/** Views that go wrong before then are part of the recovery that begins at `start`. */
function relapsesUntil(run: Run, start: number): number {
  const next = (times: number[]): number => Math.min(...times.filter((time) => time > start));
  const isDisturbed = run.faults.some((fault) => !isPermanent(fault) && contains(fault, start));
  const quietUntil = isDisturbed ? start : next(run.plan.members.map(({ startAtMs }) => startAtMs * MS));
  return Math.min(
    run.lines('phase').findLast(({ phase }) => phase === 'final')?.time ?? Infinity,
    next(run.faults.map(({ from }) => from)),
    Math.max(quietUntil, start + 750 * MS),
  );
}

function viewsStop(run: Run, channel: Channel): Stop {
  const statuses = statusesOf(run, channel.name);
  const members = run.members.filter((member) => !run.isByzantine(member, channel.name));
  const boots = run.boots.filter(({ member }) => members.includes(member));
  const pairs = boots.flatMap((observer) =>
    members
      .filter((subject) => subject !== observer.member)
      .map((subject) => ({ observer, subject, lines: statuses(observer, subject) })),
  );
  const raises = pairs.flatMap(({ subject, lines }) =>
    lines.flatMap((line, index) => {
      const before = lines[index - 1];
      const isRaise =
        before?.kind === 'status' &&
        line.status === 'alive' &&
        before.subjectLife === line.subjectLife &&
        before.incarnation < line.incarnation;
      return isRaise
        ? {
            key: `${subject} ${line.subjectLife} ${line.incarnation}`,
            time: line.time,
            wasAlive: before.status === 'alive',
          }
        : [];
    }),
  );
  const isSpreading = (time: number): boolean =>
    raises.some(
      (late) =>
        late.wasAlive &&
        late.time > time &&
        raises.some((one) => !one.wasAlive && one.key === late.key && one.time <= time),
    );
  const firstUpOf = (name: string): number => boots.find(({ member }) => member === name)?.from ?? 0;
  const isRight = (time: number): boolean =>
    !run.plan.members.some(({ name, startAtMs }) => startAtMs * MS <= time && time < firstUpOf(name)) &&
    !boots.some(({ until, next }) => until <= time && time < next && next < Infinity) &&
    !isSpreading(time) &&
    pairs.every(({ observer, subject, lines }) => {
      if (!contains(observer, time)) return true;
      const [boot, line] = [run.bootAt(subject, time), latest(lines, time)];
      if (line === undefined && !channel.converges) return true;
      return boot === undefined ? !isListed(line) : isAliveIn(line, boot.life);
    });
  const changes = unique([
    ...pairs.flatMap(({ lines }) => lines.map(({ time }) => time)),
    ...run.lines('member').map(({ time }) => time),
  ]).sort((a, b) => a - b);
  return (start) => {
    const [times, horizon] = [[start, ...changes.filter((time) => time > start)], relapsesUntil(run, start)];
    const wrongAt = times.findLast((time) => (time === start || time < horizon) && !isRight(time));
    const stop = wrongAt === undefined ? start : (times.find((time) => time > wrongAt && isRight(time)) ?? Infinity);
    return [stop, stop];
  };
}

/** The data of a protocol that also has views. */
function sharedDataStop(run: Run, channel: string, views: Stop): Stop {
  const changes = run.operations.filter((op) => op.channel === channel && op.f !== 'members' && op.f !== 'read');
  const endsEqual = pollsOf(run, channel).at(-1)?.isEqual === true;
  const isPlanned = run.plan.operations.some((op) => op.channel === channel && op.f !== 'members');
  return (start) => {
    const written = readBacksOf(run).filter(([write]) => write.channel === channel && write.end.time <= start);
    const arrivals = (side: 0 | 1): number[] =>
      written
        .map((write) => Math.max(...write[side].arrivals.concat(write[side].down).map(({ time }) => time)))
        .filter((time) => time < Infinity || !endsEqual);
    if (!isPlanned) return undefined;
    if (start < run.loadEnd && written.length === 0)
      return changes.some(({ end }) => end.type === 'ok' && end.time <= start) ? 'unobserved' : undefined;
    const [differedAt, equalAt] = start < run.loadEnd ? [start, start] : pollStop(run, channel, start);
    const earliest = differedAt > Number(views(start)?.[1]) ? differedAt : start;
    return [Math.max(earliest, ...arrivals(0)), Math.max(equalAt, ...arrivals(1))];
  };
}

function broadcastsStop(run: Run, channel: string): Stop {
  const isCorrect = (member: string): boolean => !run.isByzantine(member);
  const receivers = run.members.filter(
    (member) =>
      isCorrect(member) &&
      run.bootAt(member, run.end)?.life === 1 &&
      !run.pausesOf(member).some(({ until }) => until === Infinity),
  );
  const deliveries = run.observed('deliver').filter((line) => line.channel === channel);
  const accepted = run.observed('broadcast').filter((line) => line.channel === channel && isCorrect(line.member));
  const arrivals = accepted.map(({ member: origin, life, sequence, time }) => {
    const own = deliveries.filter(
      (line) => line.origin === origin && line.originLife === life && line.sequence === sequence,
    );
    const due = receivers.filter((member) => (run.boots.find((boot) => boot.member === member)?.from ?? 0) <= time);
    const times = due.map((member) => own.find((line) => line.member === member)?.time ?? Infinity);
    return { time, times: due.includes(origin) || times.some(Number.isFinite) ? times : [] };
  });
  return (start) => {
    const due = arrivals.filter(({ time }) => time <= start);
    const stop = Math.max(start, ...due.flatMap(({ times }) => times));
    return due.length === 0 ? undefined : [stop, stop];
  };
}

function dataStop(run: Run, channel: string): Stop {
  const updates = [...writesOf(run), ...broadcastsOf(run)].filter((update) => update.channel === channel);
  const writes = acknowledgedWrites(run).filter((write) => write.channel === channel);
  const applies = appliesOf(run);
  const emptied = run.boots.filter(
    (boot) =>
      boot.life > 1 &&
      boot === run.boots.find(({ member, life }) => member === boot.member && life === boot.life) &&
      run.bootAt(boot.member, run.end) !== undefined &&
      !run.isByzantine(boot.member, channel),
  );
  const refilledAt = ({ member, from }: Boot): number => {
    const times = writes
      .filter(({ end }) => end.time < from)
      .map((write) => applies(write).find((line) => line.member === member && line.time >= from)?.time ?? Infinity);
    const again = emptied.find((boot) => boot.member === member && boot.from > from);
    return again !== undefined && Math.max(...times) >= again.from ? refilledAt(again) : Math.max(...times);
  };
  const refills = emptied.map((boot) => ({
    lostAt: run.boots.find(({ member, next }) => member === boot.member && next === boot.from)?.exit ?? boot.from,
    time: refilledAt(boot),
  }));
  return (start) => {
    const due = updates.filter(({ end }) => end.type === 'ok' && end.time <= start);
    if (due.length === 0)
      return writes.some(({ end }) => end.time <= start) ? pollStop(run, channel, start) : undefined;
    const stop = Math.max(
      start,
      ...due.flatMap(({ arrivals, down }) => arrivals.concat(down).map(({ time }) => time)),
      ...refills.filter(({ lostAt }) => lostAt <= start).map(({ time }) => time),
    );
    return [stop, stop];
  };
}

function pollsOf(run: Run, channel: string): { time: number; isEqual: boolean }[] {
  const views = run
    .lines('view')
    .filter((line) => line.channel === channel && line.time >= run.loadEnd && !run.isByzantine(line.member, channel));
  const running = run.members.filter((member) => run.bootAt(member, run.end) && !run.isByzantine(member, channel));
  return unique(views.map(({ round }) => round)).flatMap((round) => {
    const answers = views.filter((line) => line.round === round && running.includes(line.member));
    const isEqual = unique(answers.map(({ digest }) => digest)).length <= 1;
    return isEqual && answers.length < running.length ? [] : [{ time: answers[0]?.time ?? NaN, isEqual }];
  });
}

function pollStop(run: Run, channel: string, start: number): [number, number] {
  const polls = pollsOf(run, channel);
  const unequal = polls.filter(({ isEqual }) => !isEqual).at(-1)?.time ?? -Infinity;
  const equal = polls.find(({ time }) => time > unequal)?.time ?? Infinity;
  if (start < run.loadEnd) return [start, equal];
  return equal === Infinity ? [equal, equal] : [Math.max(start, unequal), Math.max(start, equal)];
}

export function recountConvergence(run: Run, tally: Tally): void {
  const temporary = run.faults.filter((fault) => !isPermanent(fault) && fault.until < Infinity);
  const blocking = temporary.filter(({ type }) =>
    ['partition', 'kill', 'host-failure', 'leave', 'pause'].includes(type),
  );
  const unblocked = (time: number): number => {
    const active = blocking.find((fault) => contains(fault, time));
    return active === undefined ? time : unblocked(active.until);
  };
  const sampleOf = (start: number, [earliest, latest]: readonly [number, number]) => {
    const interrupted = Math.min(...blocking.map(({ from }) => from).filter((from) => from > start));
    return {
      low: (Math.min(earliest, latest === Infinity ? run.end : interrupted) - start) / MS,
      high: (latest - start) / MS,
    };
  };
  const [unequal, unmerged]: [boolean[], boolean[]] = [[], []];
  for (const channel of run.channels) {
    const { name, role, converges, isReliable } = channel;
    const views = role === 'membership' ? viewsStop(run, channel) : undefined;
    const stops = {
      views: converges ? views : undefined,
      data: converges ? (views ? sharedDataStop(run, name, views) : dataStop(run, name)) : undefined,
      broadcasts: isReliable ? broadcastsStop(run, name) : undefined,
    };
    for (const { type, until } of [...temporary, { type: 'load', until: run.loadEnd }]) {
      const [start, scopes] = [unblocked(until), [name, `after:${type}`]];
      const merged = type === 'partition' && until < run.end ? views?.(start) : undefined;
      if (typeof merged === 'object') {
        const cuts = blocking.filter(({ type }) => type === 'partition');
        const edges = [...new Set([start, ...cuts.flatMap((cut) => [cut.from, cut.until])])].sort((a, b) => a - b);
        const isCut = (time: number) => cuts.some((cut) => cut.from <= time && time < cut.until);
        // Only a partition that has ended by then counts.
        const last = edges.findLast((edge) => edge <= merged[1] && !isCut(edge)) ?? start;
        const cutNs = edges.reduce(
          (sum, edge, index) =>
            sum + (edge >= start && edge < last && isCut(edge) ? (edges[index + 1] ?? 0) - edge : 0),
          0,
        );
        tally.add('merge_ms', [name], sampleOf(start, [merged[0], merged[1] - cutNs]));
        unmerged.push(merged[1] === Infinity);
      }
      const parts = Object.entries(stops).flatMap(([part, stopOf]) => {
        const stop = stopOf?.(start);
        if (stop === 'unobserved') tally.due.add(`${part}_convergence_ms`);
        if (typeof stop !== 'object') return [];
        tally.add(`${part}_convergence_ms`, scopes, sampleOf(start, stop));
        return [stop];
      });
      if (parts.length === 0) continue;
      const slowest = (side: 0 | 1): number => Math.max(...parts.map((stop) => stop[side]));
      tally.add('convergence_ms', scopes, sampleOf(start, [slowest(0), slowest(1)]));
      if (type === 'load')
        unequal.push(slowest(1) === Infinity || (converges && pollsOf(run, name).at(-1)?.isEqual === false));
    }
  }
  if (unequal.length > 0) tally.set('channels_unequal', unequal.filter(Boolean).length);
  if (unmerged.length > 0) tally.set('partitions_unmerged', unmerged.filter(Boolean).length);
}
