/** Recounts the error rate and outages. */
import type { ProbesLine } from '../../../domain/model/history.ts';
import { cutsBetween } from './beliefs.testkit.ts';
import { broadcastsOf, isExcepted } from './dissemination.testkit.ts';
import { stayedUp, wasPaused } from './operations.testkit.ts';
import {
  contains,
  type Fault,
  fieldOf,
  MS,
  type Operation,
  pieces,
  type Run,
  type Span,
  without,
} from './run.testkit.ts';
import { longest, type Range, sum, type Tally, unique } from './tally.testkit.ts';

const RESPONSE_TIMEOUT = 250 * MS;

type Streak = { from: number; until: number; readonly served: boolean };

/** A time in which a path was watched and had no success; or, with `isServed`, a streak of successes. */
interface Silence extends Span {
  /** Undefined for the path of a key. */
  readonly member: string | undefined;
  readonly failures: readonly Span[];
  readonly endedBy: 'success' | 'down' | 'end';
  readonly isServed: boolean;
}

function groupBy<T>(items: readonly T[], nameOf: (item: T) => string): T[][] {
  return unique(items.map(nameOf)).map((name) => items.filter((item) => nameOf(item) === name));
}

/** Whether a moment at a member counts for this fault. */
function countsFor(run: Run, fault: Fault, member: string | undefined, time: number): boolean {
  const begun = run.faults.filter(({ from }) => from <= time);
  const disruptive = begun.filter(({ type }) => ['kill', 'host-failure', 'leave', 'pause', 'partition'].includes(type));
  const targeting = disruptive.findLast((each) => contains(each, time) && each.planned.targets?.includes(member ?? ''));
  const candidates = disruptive.length > 0 ? disruptive : begun;
  return candidates.includes(fault) && fault.from === (targeting ?? candidates.at(-1))?.from;
}

/** Puts the operations of one path into the form in which the history has its probes. */
function streaksOf(operations: readonly Operation[], probes: readonly ProbesLine[]): Streak[] {
  const streaks: Streak[] = [];
  const add = (served: boolean, from: number, until: number): void => {
    const last = streaks.at(-1);
    if (last?.served !== served || from - last.until > RESPONSE_TIMEOUT) streaks.push({ served, from, until });
    else Object.assign(last, { from: Math.min(last.from, from), until: Math.max(last.until, until) });
  };
  for (const { time: sent, end } of [...operations].sort((a, b) => a.end.time - b.end.time)) {
    const from = Math.max(sent, ...streaks.filter(({ served }) => served).map(({ until }) => until));
    const isError = end.type !== 'ok' && end.error !== 'no answer in time';
    const outages = probes.filter(
      (at) =>
        !at.served && at.until - at.from > RESPONSE_TIMEOUT && at.from - RESPONSE_TIMEOUT <= sent && sent <= at.until,
    );
    const until =
      end.type === 'ok' || outages.length === 0
        ? end.time
        : Math.min(end.time, Math.max(...outages.map((at) => at.until)));
    if (isError || until - from > RESPONSE_TIMEOUT) add(false, from, Math.max(from, until));
    if (end.type === 'ok') add(true, end.time, end.time);
  }
  return streaks;
}

const runningOf = (run: Run, member: string, end: number): Span[] =>
  run.boots
    .filter((boot) => boot.member === member)
    .flatMap(({ from, until }) => without({ from, until: Math.min(until, end) }, run.pausesOf(member)));

/** Adds each stretch from one failure to a later one in which the path cannot have recovered unasked. */
function withStretches(run: Run, silence: Silence): Silence {
  const certain = silence.failures
    .filter((one) => one.until >= silence.from && one.from < silence.until && !afterStalls(run, one).isExplained)
    .sort((a, b) => a.from - b.from);
  const stretches: Span[] = [];
  for (const { from, until } of certain) {
    const last = stretches.at(-1) ?? { from, until };
    const isBetween = (time: number): boolean => last.until < time && time <= from;
    const isApart = run.faults.some((one) => isBetween(one.until)) && run.faults.some((one) => isBetween(one.from));
    stretches.push(isApart ? { from, until } : { from: last.from, until: Math.max(last.until, until) });
  }
  const whole = stretches.filter(({ from }, index) => stretches[index + 1]?.from !== from);
  return { ...silence, failures: [...silence.failures.filter((one) => !certain.includes(one)), ...whole] };
}

/** Returns the silences in which the accepted broadcasts of one protocol failed to arrive. */
function silencesOfDelivery(run: Run, channel: string): Silence[] {
  const all = broadcastsOf(run)
    .filter((one) => one.channel === channel)
    .map(({ member, time, arrivals, down }) => ({
      member,
      sent: time,
      got: Math.min(...[...arrivals, ...down].map((arrival) => arrival.time)),
    }))
    .sort((a, b) => a.sent - b.sent);
  const ownOf = (member: string) => all.filter((one) => one.member === member);
  const waits = all
    .filter((one) => one.got < Infinity)
    .filter((one) => {
      const own = ownOf(one.member);
      const isFirst = own.find(({ got }) => got === one.got) === one;
      return isFirst && !own.some(({ got }) => one.sent < got && got < one.got);
    })
    .map(({ sent, got }) => got - sent)
    .sort((a, b) => a - b);
  const median = ((waits[(waits.length - 1) >> 1] ?? 0) + (waits[waits.length >> 1] ?? 0)) / 2;
  const { deliveryMs, boundMs = Infinity } = run.channels.find(({ name }) => name === channel) ?? {};
  const overdue = Math.max(1000 * MS, Math.min((deliveryMs ?? boundMs) * MS, 10 * median));
  const end = run.lines('phase').findLast(({ phase }) => phase === 'final')?.time ?? run.end;
  return unique(all.map(({ member }) => member)).flatMap((member) => {
    const own = ownOf(member);
    const links = run.members
      .filter((peer) => peer !== member && !isExcepted(run, channel, peer))
      .flatMap((peer) => runningOf(run, peer, end).flatMap((span) => without(span, cutsBetween(run, member, peer))));
    const alone = without({ from: 0, until: end }, links);
    const successes = own.map(({ got }) => ({ from: got, until: got }));
    return runningOf(run, member, end)
      .flatMap((span) => without(span, alone))
      .flatMap((span) => pieces(span, successes))
      .map(({ from, until }): Silence => {
        const nextAt = Math.min(...own.map(({ got }) => got).filter((got) => got >= until));
        const endedBy = nextAt === until ? 'success' : until === end ? 'end' : 'down';
        const lost = own.map(({ sent }) => sent).filter((sent) => from <= sent && until - sent > overdue);
        const held = own
          .filter(
            ({ sent, got }) => got === nextAt && got < Infinity && !own.some((it) => it.sent > sent && it.got < got),
          )
          .map(({ sent }) => Math.max(from, sent))
          .filter((since) => until - since > overdue);
        const lasting = [...held, ...(endedBy === 'end' && lost.length >= 3 ? lost.slice(-1) : [])];
        const failures = [
          ...lost.map((at) => ({ from: at, until: at })),
          ...lasting.map((at) => ({ from: at, until })),
        ];
        return withStretches(run, { member, from, until, endedBy, failures, isServed: false });
      })
      .filter(({ failures }) => failures.length > 0);
  });
}

function silencesOf(run: Run, member: string | undefined, streaks: readonly Streak[], end: number): Silence[] {
  const running = runningOf(run, member ?? '', end);
  const successes = streaks.filter(({ served }) => served);
  return (member === undefined ? [{ from: 0, until: end }] : running)
    .flatMap((watched) => pieces(watched, successes))
    .map(({ from, until }) => {
      const inStreak = successes.find((streak) => contains(streak, from));
      const [previous, next] = [successes.findLast((at) => at.until <= from), successes.find((at) => at.from >= until)];
      const between = streaks.slice(previous ? streaks.indexOf(previous) + 1 : 0, next && streaks.indexOf(next));
      const endedBy = next?.from === until ? 'success' : until === end ? 'end' : 'down';
      return { member, from, until, endedBy, failures: inStreak ? [] : between, isServed: inStreak !== undefined };
    });
}

const pathsOf = (probes: readonly ProbesLine[]) => groupBy(probes, ({ member, key }) => `${member} ${key}`);

/** Whether this is a real system's path, and not that of its member's first key. */
const isSparse = (run: Run, { channel, member, key }: ProbesLine): boolean =>
  run.plan.probes?.channels.some((planned) => planned.channel === channel && planned.isSparse) === true &&
  run.lines('probes').some((other) => other.member === member && other.key < key);

/** Returns the silences of all paths of one type of request. */
function silencesOfType(run: Run, operations: readonly Operation[], probes: readonly ProbesLine[]): Silence[] {
  const end = Math.max(run.loadEnd, ...operations.map((op) => op.end.time));
  const usable = probes.some(({ served }) => served) ? probes : [];
  const keyed = operations.filter(({ workload }) => workload === 'register');
  const ofOperations = [
    ...groupBy(operations, ({ member }) => member).flatMap((of) =>
      silencesOf(run, of[0]?.member, streaksOf(of, usable), end).map((silence) =>
        usable.some(({ member }) => member === silence.member) ? silence : withStretches(run, silence),
      ),
    ),
    ...groupBy(keyed, ({ value }) => fieldOf(value, 'key') ?? '')
      .flatMap((of) => silencesOf(run, undefined, streaksOf(of, usable), end))
      .filter(({ failures }) => failures.length > 0),
  ];
  const final = run.lines('phase').findLast(({ phase }) => phase === 'final')?.time ?? Infinity;
  const watched = (lines: readonly ProbesLine[]): Silence[] =>
    silencesOf(run, lines[0]?.member, lines, run.end).flatMap((silence) => {
      if (silence.until <= final || silence.failures.some(({ from }) => final - from > RESPONSE_TIMEOUT))
        return [silence];
      return silence.from < final ? [{ ...silence, until: final, failures: [] }] : [];
    });
  const dense = pathsOf(probes.filter((line) => !isSparse(run, line))).flatMap(watched);
  const sparse = pathsOf(probes.filter((line) => isSparse(run, line)))
    .flatMap(watched)
    .flatMap((silence) => {
      const [first] = silence.failures;
      if (first === undefined) return [];
      const around = dense.filter((each) => each.failures.length > 0 && contains(each, first.from));
      const onset = around.length === 0 ? 0 : Math.min(...around.map(({ from }) => from));
      return [{ ...silence, from: Math.max(silence.from, onset) }];
    });
  const ofProbes = [...dense, ...sparse];
  if (usable.length === 0) return [...ofProbes, ...ofOperations];

  const covers = (outer: Span, { from, until }: Span) =>
    outer.from - RESPONSE_TIMEOUT <= from && until <= outer.until + RESPONSE_TIMEOUT;
  const long = ofProbes.filter(({ from, until, isServed }) => !isServed && until - from > RESPONSE_TIMEOUT);
  const unseen = ofOperations.flatMap((silence) =>
    silence.failures
      .filter((failure) => !probes.some((line) => !line.served && covers(line, failure)))
      .map((failure) => {
        const around = long.find((probed) => covers(probed, failure)) ?? silence;
        return { ...around, member: silence.member, failures: [failure] };
      }),
  );
  return [...ofProbes, ...unseen];
}

const probeType = ({ f, channel }: ProbesLine): string => `register ${f} ${channel}`;

/** Returns what stalls leave of a span, and whether they explain it. Random runs have only stalls of the controller. */
function afterStalls(run: Run, span: Span): { readonly left: number; readonly isExplained: boolean } {
  const stalls = run.lines('lateness');
  const short = stalls.filter(({ lateMs }) => lateMs >= 100 && lateMs < 500);
  const long = stalls
    .filter(({ lateMs }) => lateMs >= 500)
    .map(({ since, time, lateMs }) => ({ from: since, until: time + Math.max(1000, lateMs) * MS }));
  const lostIn = ({ from, until }: Span, some = short): number =>
    sum(
      some.map(({ since, time, lateMs }) =>
        Math.max(0, Math.min(lateMs * MS, Math.min(until, time) - Math.max(from, since))),
      ),
    );
  const parts = without(span, long);
  const recoveryBefore = (index: number): number => {
    const gap = { from: parts[index - 1]?.until ?? 0, until: parts[index]?.from ?? 0 };
    return Math.max(
      0,
      3 *
        lostIn(
          gap,
          stalls.filter(({ lateMs }) => lateMs >= 100),
        ) -
        (gap.until - gap.from),
    );
  };
  const usable = (part: Span): number => part.until - part.from - lostIn(part);
  const stretch = (first: number, last: number): number =>
    sum(parts.slice(first, last + 1).map((part, at) => usable(part) - (at === 0 ? 0 : recoveryBefore(first + at))));
  const left = Math.max(0, ...parts.flatMap((_, first) => parts.map((_, last) => stretch(first, last))));
  const isAffected = lostIn(span) > 0 || long.some(({ from, until }) => from <= span.until && span.from <= until);
  return { left, isExplained: isAffected && left <= RESPONSE_TIMEOUT };
}

/** Returns the longest outage in a part of a silence. */
function outageIn(run: Run, silence: Silence, part: Span): Required<Range> {
  const failures = silence.failures.filter(({ from, until }) => from < part.until && part.from <= until);
  const certain = failures
    .filter((failure) => !afterStalls(run, failure).isExplained)
    .map(({ from, until }) => ({ from: Math.max(from, part.from), until: Math.min(until, part.until) }));
  const isEndless = failures.length > 0 && silence.endedBy === 'end' && part.until === silence.until;
  const stopOf = (until: number) =>
    silence.endedBy === 'success' && part.until - until <= RESPONSE_TIMEOUT ? part.until : until;
  return {
    low: Math.max(0, ...certain.map((failure) => afterStalls(run, failure).left)) / MS,
    value: Math.max(0, ...certain.map(({ from, until }) => stopOf(until) - from)) / MS,
    high: isEndless ? Infinity : silence.failures.length === 0 ? 0 : (part.until - part.from) / MS,
  };
}

function recountOutageShare(run: Run, tally: Tally): void {
  const isLong = ({ served, from, until }: ProbesLine): boolean => !served && until - from > RESPONSE_TIMEOUT;
  const runs = (member: string, time: number): boolean =>
    run.bootAt(member, time) !== undefined && !run.pausesOf(member).some((pause) => contains(pause, time));
  const all = run.lines('probes');
  const shareOf = (isOutage: (line: ProbesLine) => boolean): number => {
    const shares = groupBy(all, probeType).flatMap((probes) =>
      probes.filter(isOutage).map(({ from }) => {
        const paths = pathsOf(probes.filter(({ member }) => runs(member, from)));
        return (
          paths.filter((path) => path.some((line) => isOutage(line) && contains(line, from))).length / paths.length
        );
      }),
    );
    return Math.max(0, ...shares);
  };
  const low = shareOf((line) => isLong(line) && !afterStalls(run, line).isExplained);
  if (all.length > 0) tally.set('outage_share', { low, value: low, high: shareOf(isLong) });
}

export function recountOutages(run: Run, tally: Tally): void {
  recountOutageShare(run, tally);
  const sent = run.operations.filter(({ f }) => f !== 'members');
  if (sent.length > 0)
    for (const name of ['failed_share', 'outage_ms', 'read_outage_ms', 'write_outage_ms']) tally.due.add(name);
  const counted = sent.filter(
    (op) => !run.isByzantine(op.member) && !wasPaused(run, op) && (op.end.type === 'ok' || stayedUp(run, op)),
  );
  const countedFor = (fault: Fault) => counted.filter(({ member, time }) => countsFor(run, fault, member, time));
  const share = (of: Operation[]) => of.filter(({ end }) => end.type !== 'ok').length / of.length;
  if (counted.length > 0) tally.set('failed_share', share(counted));
  for (const fault of run.faults.filter((each) => countedFor(each).length > 0)) {
    const key = `during:${fault.type}/failed_share`;
    tally.set(key, Math.max(share(countedFor(fault)), tally.numbers.get(key)?.low ?? 0));
  }

  const raise = (key: string, outage: Required<Range>): void => {
    const before = tally.numbers.get(key) ?? outage;
    tally.set(key, { ...longest([before, outage]), value: Math.max(before.value ?? 0, outage.value) });
  };
  const typeOf = ({ workload, f, channel }: Operation) => `${workload} ${f === 'read' ? 'read' : 'write'} ${channel}`;
  const isProbed = run.lines('probes').length > 0;
  for (const type of unique([...counted.map(typeOf), ...run.lines('probes').map(probeType)])) {
    const [workload, f, channel = ''] = type.split(' ');
    const names = workload === 'register' ? ['outage_ms', `${f}_outage_ms`] : ['outage_ms'];
    const operations = counted.filter((op) => typeOf(op) === type);
    const probes = run.lines('probes').filter((line) => probeType(line) === type && !run.isByzantine(line.member));
    const ofDelivery = operations[0]?.f === 'broadcast' ? silencesOfDelivery(run, channel) : [];
    for (const silence of [...silencesOfType(run, operations, probes), ...ofDelivery]) {
      for (const key of [...names, `${workload}/outage_ms`]) raise(key, outageIn(run, silence, silence));
      for (const fault of run.faults.filter((each) => isProbed || countedFor(each).length > 0)) {
        const others = pieces(silence, run.faults).filter(({ from }) => !countsFor(run, fault, silence.member, from));
        for (const part of without(silence, others))
          for (const name of names) raise(`during:${fault.type}/${name}`, outageIn(run, silence, part));
      }
    }
  }
}
