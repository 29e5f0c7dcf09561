/** Recounts convergence. */
import { isAliveIn, isListed, latest, statusesOf } from './beliefs.testkit.ts';
import { acknowledgedWrites, appliesOf, broadcastsOf, readBacksOf, writesOf } from './dissemination.testkit.ts';
import { type Boot, contains, type Fault, MS, type Run } from './run.testkit.ts';
import { type Tally, unique } from './tally.testkit.ts';

/**
 * Given the start of the clock: the earliest and the latest time of its stop (Infinity: never), or undefined if there
 * is no sample.
 */
type Stop = (start: number) => readonly [earliest: number, latest: number] | undefined;

const isPermanent = ({ planned }: Fault): boolean =>
  (planned.type === 'kill' && planned.restart === 'never') || (planned.type === 'leave' && !planned.rejoin);

function membershipStop(run: Run, channel: string): Stop {
  const statuses = statusesOf(run, channel);
  const members = run.members.filter((member) => !run.isByzantine(member, channel));
  const boots = run.boots.filter(({ member }) => members.includes(member));
  const pairs = boots.flatMap((observer) =>
    members
      .filter((subject) => subject !== observer.member)
      .map((subject) => ({ observer, subject, lines: statuses(observer, subject) })),
  );
  const firstUpOf = (name: string): number => boots.find(({ member }) => member === name)?.from ?? 0;
  const isRight = (time: number): boolean =>
    !run.plan.members.some(({ name, startAtMs }) => startAtMs * MS <= time && time < firstUpOf(name)) &&
    !boots.some(({ until, next }) => until <= time && time < next && next < Infinity) &&
    pairs.every(({ observer, subject, lines }) => {
      if (!contains(observer, time)) return true;
      const boot = run.bootAt(subject, time);
      return boot === undefined ? !isListed(latest(lines, time)) : isAliveIn(latest(lines, time), boot.life);
    });
  const changes = [
    ...pairs.flatMap(({ lines }) => lines.map(({ time }) => time)),
    ...run.lines('member').map(({ time }) => time),
  ].sort((a, b) => a - b);
  const hasData = run.plan.operations.some((op) => op.channel === channel && op.f !== 'members');
  return (start) => {
    const stop = [start, ...changes.filter((time) => time > start)].find(isRight) ?? Infinity;
    const [earliest, latest] = hasData && start >= run.loadEnd ? pollStop(run, channel, start) : [stop, stop];
    const endsEqual = pollsOf(run, channel).at(-1)?.isEqual === true;
    const arrivals = (side: 0 | 1): number[] =>
      readBacksOf(run)
        .filter(([{ end }]) => end.time <= start)
        .map((write) => Math.max(...write[side].arrivals.concat(write[side].down).map(({ time }) => time)))
        .filter((time) => time < Infinity || !endsEqual);
    return [Math.max(stop, earliest, ...arrivals(0)), Math.max(stop, latest, ...arrivals(1))];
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
  const unequal: boolean[] = [];
  for (const { name, role } of run.channels.filter(({ converges }) => converges)) {
    const stopOf = (role === 'membership' ? membershipStop : dataStop)(run, name);
    for (const { type, until } of [...temporary, { type: 'load', until: run.loadEnd }]) {
      const start = unblocked(until);
      const stop = stopOf(start);
      if (stop === undefined) continue;
      const interrupted = Math.min(...blocking.map(({ from }) => from).filter((from) => from > start));
      const low = (Math.min(stop[0], stop[1] === Infinity ? run.end : interrupted) - start) / MS;
      tally.add('convergence_ms', [name, `after:${type}`], { low, high: (stop[1] - start) / MS });
      if (type === 'load') unequal.push(stop[1] === Infinity || pollsOf(run, name).at(-1)?.isEqual === false);
    }
  }
  if (unequal.length > 0) tally.set('channels_unequal', unequal.filter(Boolean).length);
}
