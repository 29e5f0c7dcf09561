/** Recounts bootstrap, bandwidth and adaptation. */
import type { TrafficLine } from '../../../domain/model/history.ts';
import { initialSize } from '../../../domain/model/plans/added-members.ts';
import { isListed, latest, statusesOf } from './beliefs.testkit.ts';
import { MS, type Run, SECOND, without } from './run.testkit.ts';
import { atLeast, exactly, type Range, sum, type Tally, unique } from './tally.testkit.ts';

type Direction = 'sent' | 'received';

/** `part` is a protocol, one kind of its messages, or '' for everything. */
function count(line: TrafficLine, direction: Direction, part: string) {
  const total = { messages: 0, bytes: 0, wire: 0 };
  for (const [kind, [messages, bytes]] of Object.entries(line[direction])) {
    if (part !== '' && kind !== part && !kind.startsWith(`${part}.`)) continue;
    const [streamed, segments] = line.streamed?.[direction][kind] ?? [0, 0];
    total.messages += messages;
    total.bytes += bytes;
    total.wire += bytes + 28 * (messages - streamed) + 52 * segments;
  }
  return total;
}

/** Returns the end of bootstrap; Infinity if it never ended, undefined if it is not due. */
function formedAt(run: Run): number | undefined {
  const times = run.channels
    .filter(({ role }) => role === 'membership')
    .map(({ name }) => {
      const statuses = statusesOf(run, name);
      const knowsAll = (member: string, time: number): boolean => {
        const boot = run.boots.find((each) => each.member === member && each.from <= time && time < each.exit);
        const others = run.members.filter((other) => other !== member);
        return boot !== undefined && others.every((other) => isListed(latest(statuses(boot, other), time)));
      };
      const moments = run.observed('status', 'recall').map(({ time }) => time);
      return moments.find((time) => run.members.every((member) => knowsAll(member, time))) ?? Infinity;
    });
  return times.length === 0 ? undefined : Math.max(...times);
}

function bytesBefore(line: TrafficLine, moment: number): Required<Range> {
  const { bytes } = count(line, 'sent', '');
  const known = (value: number) => ({ low: value, high: value, value });
  if (line.time <= moment) return known(bytes);
  if (line.since >= moment) return known(0);
  const sends = line.firstSends ?? [];
  const low = sum(sends.filter(([time]) => time < moment).map(([, size]) => size));
  if (sends.some(([time]) => time >= moment)) return known(low);
  const from = sends.at(-1)?.[0] ?? line.since;
  return { low, high: bytes, value: low + ((bytes - low) * (moment - from)) / (line.time - from) };
}

function recountBootstrap(run: Run, tally: Tally, formed: number): void {
  tally.set('forming_ms', formed < Infinity ? exactly(formed / MS) : atLeast(run.end / MS));
  const parts = run.lines('traffic').map((line) => bytesBefore(line, formed));
  const mean = (field: keyof Range) => sum(parts.map((part) => part[field])) / run.members.length;
  const high = formed < Infinity ? mean('high') : Infinity;
  tally.set('forming_bytes_per_member', { low: mean('low'), high, value: mean('value') });
}

const seconds = (lines: readonly TrafficLine[]): number => sum(lines.map(({ since, time }) => time - since)) / SECOND;

function recountRates(tally: Tally, prefix: string, lines: readonly TrafficLine[], part = ''): void {
  if (lines.length === 0) return;
  const total = (of: readonly TrafficLine[], direction: Direction, field: 'messages' | 'bytes' | 'wire') =>
    sum(of.map((line) => count(line, direction, part)[field]));
  tally.set(`${prefix}messages_per_member_second`, total(lines, 'sent', 'messages') / seconds(lines));
  tally.set(`${prefix}bytes_per_member_second`, total(lines, 'sent', 'bytes') / seconds(lines));
  if (part.includes('.')) return;
  const byMember = unique(lines.map(({ member }) => member)).map((name) =>
    lines.filter(({ member }) => member === name),
  );
  for (const [name, direction, field] of [
    ['bytes', 'sent', 'bytes'],
    ['wire_bytes', 'sent', 'wire'],
    ['received_bytes', 'received', 'bytes'],
    ['received_wire_bytes', 'received', 'wire'],
  ] as const) {
    const rate = (of: readonly TrafficLine[]) => total(of, direction, field) / Math.max(1, seconds(of));
    tally.set(`${prefix}${name}_per_member_second`, total(lines, direction, field) / seconds(lines));
    tally.set(`${prefix}busiest_${name}_per_second`, Math.max(...byMember.map(rate)));
    tally.set(`${prefix}peak_${name}_per_second`, {
      low: Math.max(...lines.map((line) => rate([line]))),
      high: Math.max(...lines.map((line) => (seconds([line]) > 1.5 ? total([line], direction, field) : rate([line])))),
    });
  }
}

function recountRatios(run: Run, tally: Tally): void {
  const taken = [
    ...run.observed('apply').filter(({ operation }) => operation === undefined),
    ...run.observed('deliver').filter(({ member, origin }) => member !== origin),
  ];
  const carriesData = (channel: string) =>
    run.channels.some(({ name, role }) => name === channel && role !== 'membership');
  const invoked = run.lines('invoke').filter(({ f, channel }) => f !== 'read' && carriesData(channel));
  if (invoked.length > 0) tally.due.add('redundancy');
  for (const [name, direction, events] of [
    ['messages_per_operation', 'sent', invoked],
    ['redundancy', 'received', taken],
  ] as const) {
    const channels = unique(events.map(({ channel }) => channel));
    const messages = (channel: string) =>
      sum(run.lines('traffic').map((line) => count(line, direction, channel).messages));
    for (const channel of channels)
      tally.set(`${channel}/${name}`, messages(channel) / events.filter((line) => line.channel === channel).length);
    if (events.length > 0) tally.set(name, sum(channels.map(messages)) / events.length);
  }
}

function recountSettledRate(run: Run, tally: Tally): void {
  const finalAt = run.lines('phase').find(({ phase }) => phase === 'final')?.time ?? Infinity;
  const { timeoutMs = 0, baseline } = run.plan.idle ?? {};
  const settledAt = Math.max(finalAt, run.loadEnd + (baseline?.retentionMs ?? 0) * MS);
  const faultsEnd = Math.min(run.loadEnd, Math.max(0, ...run.faults.map(({ until }) => until)));
  const first = Math.max(Math.round(faultsEnd / SECOND), Math.floor(settledAt / SECOND) - 3);
  const live = Math.max(1, run.boots.filter(({ until }) => until === Infinity).length);
  const rates: number[] = [];
  for (let second = first; second * SECOND <= Math.min(run.end, settledAt + timeoutMs * MS - SECOND); second++) {
    const lines = run.lines('traffic').filter(({ member, since, time }) => {
      const middle = (since + time) / 2;
      return Math.floor(middle / SECOND) === second && run.bootAt(member, middle) !== undefined;
    });
    const total = (direction: Direction, kind: string) => sum(lines.map((line) => line[direction][kind]?.[0] ?? 0));
    const kinds = unique(lines.flatMap(({ sent }) => Object.keys(sent)));
    const messages = sum(kinds.map((kind) => Math.min(total('sent', kind), total('received', kind))));
    if (seconds(lines) >= 0.9 * live) rates.push(messages / seconds(lines));
  }
  if (rates.length > 0) tally.set('settled_messages_per_member_second', Math.min(...rates));
}

/** Returns the lines of each fault and phase, by the prefix of its keys. */
export function byFaultAndPhase<Line extends { since: number; time: number }>(run: Run, lines: readonly Line[]) {
  const groups = new Map<string, Line[]>();
  for (const type of unique(run.faults.map((fault) => fault.type))) {
    const faults = run.faults.filter((fault) => fault.type === type);
    const isWithin = ({ since, time }: Line): boolean =>
      since === time
        ? faults.some(({ from, until }) => from < time && time < until)
        : without({ from: since, until: time }, faults).length === 0;
    groups.set(`during:${type}/`, lines.filter(isWithin));
  }
  const started = Math.max(...run.boots.filter(({ isRestart }) => !isRestart).map(({ from }) => from));
  const formed = formedAt(run) ?? started;
  const steadyLines = lines.filter(
    ({ since, time }) => since >= formed && !run.faults.some(({ from, until }) => from < time && since < until),
  );
  const firstData = run.lines('invoke').find(({ f }) => f !== 'members')?.time ?? Infinity;
  const [idle, loaded] = [
    steadyLines.filter(({ time }) => time <= firstData),
    steadyLines.filter(({ since, time }) => since + time > 2 * firstData),
  ];
  groups.set('load/', loaded);
  if (firstData >= 10 * SECOND) groups.set('idle/', idle);
  return groups;
}

export function recountBandwidth(run: Run, tally: Tally): void {
  recountSettledRate(run, tally);
  const formed = formedAt(run);
  if (formed !== undefined && initialSize(run.plan) === run.members.length) recountBootstrap(run, tally, formed);

  const { isCompared, hasLocalReads } = run.plan.systemData ?? {};
  const lines = run
    .lines('traffic')
    .filter(({ since, time }) => (isCompared && !hasLocalReads ? time : (since + time) / 2) < run.loadEnd);
  const kinds = unique(run.lines('traffic').flatMap(({ sent }) => Object.keys(sent)));
  recountRates(tally, '', lines);
  for (const part of [...run.channels.map(({ name }) => name), ...kinds]) recountRates(tally, `${part}/`, lines, part);
  for (const [prefix, within] of byFaultAndPhase(run, lines)) recountRates(tally, prefix, within);
  recountRatios(run, tally);

  for (const line of run.observed('adapt')) {
    tally.add('push_probability', [line.channel], exactly(line.pushProbability));
    tally.add('pull_probability', [line.channel], exactly(line.pullProbability));
    tally.add('adapted_fanout', [line.channel], exactly(line.fanout));
    tally.add('usefulness', [line.channel], exactly(line.usefulness));
  }
}
