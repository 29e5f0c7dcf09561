/** Recounts the failures of data and of members, each with its denominator. */
import { isDeepStrictEqual } from 'node:util';
import type { MemberLine } from '../../../domain/model/history.ts';
import type { StoredKeysReport } from '../../../domain/model/plans/stored-keys.ts';
import { isListed, latest, statusesOf } from './beliefs.testkit.ts';
import { acknowledgedWrites, broadcastsOf, isExcepted } from './dissemination.testkit.ts';
import { fieldOf, type Operation, type Run, touches } from './run.testkit.ts';
import { type Tally, unique } from './tally.testkit.ts';

/** What a member returned for a key. Real systems have no versions. */
interface Held {
  readonly value: unknown;
  readonly version?: string | undefined;
}

interface SystemView {
  readonly values?: Readonly<Record<string, unknown>>;
  readonly numbers?: readonly number[];
  readonly stored?: StoredKeysReport;
}

/** What the members that could read a key returned, and whether each of them is behind. */
interface FinalKey {
  readonly held: readonly Held[];
  readonly isLost: boolean;
}

const keyOf = ({ value }: Operation): string => fieldOf(value, 'key') ?? '';
const versionOf = ({ end }: Operation): string | undefined => fieldOf(end.value, 'version');

/** Whether a value is older than this acknowledged write. A key is empty before its first write. */
function isOlder(run: Run, held: Held, write: Operation, readUntil = Infinity): boolean {
  const version = versionOf(write);
  if (version !== undefined) return (held.version ?? '') < version;
  return run.operations
    .filter((other) => other.channel === write.channel && keyOf(other) === keyOf(write) && other.f !== 'read')
    .filter(({ value, end }) => end.type !== 'fail' && (fieldOf(value, 'value') ?? null) === held.value)
    .filter(({ time }) => held.value !== null || time <= readUntil)
    .every(({ end }) => end.type === 'ok' && end.time < write.time);
}

/** Returns the full views of the last final reads. */
function finalViews(run: Run, channel: string): unknown[] {
  const views = run.lines('view').filter((line) => line.channel === channel);
  const round = views.findLast(({ view }) => view !== undefined)?.round;
  return views
    .filter((line) => line.round === round && !run.isByzantine(line.member, channel))
    .filter(({ member }) => run.bootAt(member, run.end) !== undefined)
    .map(({ digest }) => views.findLast((line) => line.digest === digest && line.view !== undefined)?.view);
}

function writtenKeys(run: Run, channel: string): FinalKey[] {
  const writes = acknowledgedWrites(run).filter((write) => write.channel === channel);
  const views = finalViews(run, channel);
  return unique(writes.map(keyOf)).map((key) => {
    const held = views.flatMap((view): Held[] => {
      if (run.plan.systemData === undefined) {
        const [version, value] = (view as Record<string, [string, unknown] | undefined>)[key] ?? [];
        return [{ version, value }];
      }
      const value = (view as SystemView).values?.[key];
      return value === undefined ? [] : [{ value }];
    });
    const own = writes.filter((write) => keyOf(write) === key);
    return { held, isLost: held.every((each) => own.some((write) => isOlder(run, each, write))) };
  });
}

function storedKeys(run: Run, channel: string): FinalKey[] {
  if (run.plan.systemData === undefined) return [];
  const reports = finalViews(run, channel).flatMap((view) => (view as SystemView).stored ?? []);
  const names = (prefix: string, length = 0) => Array.from({ length }, (_, index) => `${prefix}${index}`);
  return [...names('once', reports[0]?.writeOnce), ...names('preload', reports[0]?.preload)].map((key) => {
    const readers = reports.filter(({ unread }) => !unread.includes(key));
    const held = readers.map(({ wrong }) => ({ value: key in wrong ? wrong[key] : 'as written' }));
    return { held, isLost: readers.every(({ wrong }) => key in wrong) };
  });
}

function setElements(run: Run, channel: string): FinalKey[] {
  const sets = finalViews(run, channel).map((view) => (view as SystemView).numbers);
  return run.operations
    .filter(({ f, end, member }) => f === 'add' && end.type === 'ok' && !run.isByzantine(member, channel))
    .map(({ value }) => {
      const held = sets.flatMap((set) => (set === undefined ? [] : { value: set.includes(value as number) }));
      return { held, isLost: held.every((each) => !each.value) };
    });
}

function recountKeys(run: Run, tally: Tally): void {
  const channels = run.plan.workloads.filter(({ name }) => name === 'register').map(({ channel }) => channel);
  const keys = channels.flatMap((channel) => [...writtenKeys(run, channel), ...storedKeys(run, channel)]);
  const elements = channels.flatMap((channel) => setElements(run, channel));
  const readBy = (members: number) => [...keys, ...elements].filter(({ held }) => held.length >= members);
  tally.count('lost_keys', readBy(1), ({ isLost }) => isLost);
  if (readBy(1).length === 0) tally.due.add('diverged_keys');
  tally.count('diverged_keys', readBy(2), ({ held }) => held.some((each) => !isDeepStrictEqual(each, held[0])));
  if (run.plan.systemData !== undefined) {
    tally.due.add('unreadable_keys');
    tally.count('unreadable_keys', keys, ({ held }) => held.length === 0);
  }

  const writes = acknowledgedWrites(run);
  const reads = run.operations.filter(
    ({ f, workload, member, channel, end }) =>
      f === 'read' && workload === 'register' && end.type === 'ok' && !run.isByzantine(member, channel),
  );
  tally.count('stale_reads', reads, (read) =>
    writes
      .filter((write) => write.channel === read.channel && keyOf(write) === keyOf(read) && write.end.time < read.time)
      .some((write) =>
        isOlder(run, { value: fieldOf(read.end.value, 'value'), version: versionOf(read) }, write, read.end.time),
      ),
  );
}

function recountDeliveries(run: Run, tally: Tally): void {
  const arrivals = broadcastsOf(run).flatMap((broadcast) => broadcast.arrivals);
  tally.count('missed_deliveries', arrivals, ({ time }) => time === Infinity);
  const down = broadcastsOf(run).flatMap((broadcast) => broadcast.down);
  tally.count('missed_while_down', down, ({ time }) => time === Infinity);
  const deliveries = run
    .observed('deliver')
    .filter(({ member, channel }) => !isExcepted(run, channel, member))
    .map(({ channel, member, life, origin, originLife, sequence }) =>
      [channel, member, life, origin, originLife, sequence].join(' '),
    );
  tally.count('duplicate_deliveries', deliveries, (delivery, index) => deliveries.indexOf(delivery) < index);
}

function recountProcesses(run: Run, tally: Tally): void {
  const events = run.lines('member');
  const isByItself = ({ event, reason }: MemberLine) => event === 'crash' && reason?.startsWith('unexpected') === true;
  const isEnd = ({ event }: MemberLine) => event === 'crash' || event === 'stop';
  const previous = (line: MemberLine) =>
    events.slice(0, events.indexOf(line)).findLast((each) => each.member === line.member);
  const exitAfter = (line: MemberLine) =>
    events.slice(events.indexOf(line)).find((each) => each.member === line.member && isEnd(each));

  const neverUp = events.filter((line) => isByItself(line) && isEnd(previous(line) ?? line));
  const isRefused = (action: string, line: MemberLine): boolean =>
    run
      .observed('refusal')
      .filter(
        ({ member, time }) =>
          member === line.member && line.time <= time && time <= (exitAfter(line)?.time ?? Infinity),
      )
      .some((refusal) => refusal.action === action);
  const starts = [...events.filter(({ event }) => event === 'up'), ...neverUp];
  tally.count('failed_starts', starts, (line) => isByItself(line) || isRefused('join', line));
  const stops = events.filter(({ event }) => event === 'leave' || event === 'terminate');
  tally.count('failed_stops', stops, (line) => exitAfter(line)?.event === 'crash' || isRefused('leave', line));

  const isRemoved = (member: string) =>
    run.plan.faults.some(
      (fault) =>
        fault.targets?.includes(member) &&
        (('restart' in fault && fault.restart === 'never') || ('rejoin' in fault && !fault.rejoin)),
    );
  const running = run.members.filter((member) => run.bootAt(member, run.end) !== undefined);
  const showsReadiness = running.length > 1 && run.observed('status').length > 0;
  const isReady = (member: string): boolean => {
    const last = events.findLast((line) => line.member === member && ['up', 'ready', 'unready'].includes(line.event));
    return running.includes(member) && !(showsReadiness && (last?.isDeployed || last?.event === 'unready'));
  };
  const staying = run.members.filter((member) => !isRemoved(member));
  tally.count('unready_members', staying, (member) => !isReady(member));
}

function recountLeaves(run: Run, tally: Tally): void {
  const leavers = run.boots.filter(({ member, until, exit }) => {
    const at = (time: number, event: string) =>
      run.lines('member').some((line) => line.member === member && line.time === time && line.event === event);
    const isDisturbed = run.faults.some(
      (fault) => ['loss', 'partition', 'pause'].includes(fault.type) && touches(fault, until, exit),
    );
    return at(until, 'leave') && at(exit, 'stop') && !isDisturbed;
  });
  const marks = run.channels
    .filter(({ role }) => role === 'membership')
    .flatMap(({ name }) => {
      const statuses = statusesOf(run, name);
      return leavers.flatMap((leaver) =>
        run.boots
          .filter((boot) => boot.member !== leaver.member && boot.from <= leaver.until && boot.until > leaver.exit)
          .flatMap((observer) => {
            const lines = statuses(observer, leaver.member).filter(({ subjectLife }) => subjectLife === leaver.life);
            if (!isListed(latest(lines, leaver.until - 1))) return [];
            return lines.find((line) => line.time >= leaver.until && !isListed(line)) ?? [];
          }),
      );
    });
  tally.count('failed_leaves', marks, ({ status }) => status === 'dead');
}

/** The metrics that a planned operation makes due, even if none succeeded. */
const DUE_BY_OPERATION: Readonly<Record<string, readonly string[]>> = {
  write: ['lost_keys'],
  read: ['stale_reads'],
  broadcast: ['missed_deliveries', 'duplicate_deliveries'],
};

export function recountAmounts(run: Run, tally: Tally): void {
  for (const name of run.plan.operations.flatMap(({ f }) => DUE_BY_OPERATION[f] ?? [])) tally.due.add(name);
  for (const family of [recountKeys, recountDeliveries, recountProcesses, recountLeaves]) family(run, tally);
}
