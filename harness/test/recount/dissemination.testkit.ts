/** Recounts the spread of broadcasts and writes. */
import { fieldOf, lengthMs, MS, type Operation, type Run, without } from './run.testkit.ts';
import { atLeast, byScope, exactly, isCensored, longest, type Range, sum, type Tally } from './tally.testkit.ts';

/** When a receiver got an update; Infinity if it never did. */
export interface Arrival {
  readonly member: string;
  readonly time: number;
}
/** `down` has the receivers that were down, and `arrivals` the others. */
export type Update = Operation & { readonly arrivals: readonly Arrival[]; readonly down: readonly Arrival[] };

const BROADCAST_METRICS = [
  'delivery_ms',
  'broadcast_all_ms',
  'broadcasts_missing',
  'broadcasts_missing_share',
  'broadcasts_complete_share',
];

export function isExcepted(run: Run, channel: string, member: string): boolean {
  const isReliable = run.channels.some(({ name, role }) => name === channel && role === 'reliable-broadcast');
  const losesState = run.plan.faults.some(
    (fault) =>
      fault.targets?.includes(member) &&
      (fault.type === 'leave' || ('restart' in fault && fault.restart !== 'with-state')),
  );
  return run.isByzantine(member, channel) || (isReliable && losesState);
}

function withArrivals(run: Run, operation: Operation, timeAt: (member: string) => number | undefined): Update {
  const arrivals = run.plan.members
    .filter(({ name, startAtMs }) => startAtMs * MS <= operation.planned && !isExcepted(run, operation.channel, name))
    .map(({ name }) => ({ member: name, time: timeAt(name) ?? Infinity }))
    .filter(({ member, time }) => time < Infinity || run.bootAt(member, run.end) !== undefined);
  return { ...operation, arrivals, down: [] };
}

/** Moves the receivers that were down apart. Read-backs decide that by their `latest` arrivals. */
function withDownApart(run: Run, updates: readonly Update[], latest?: readonly Update[]): Update[] {
  const hasStarted = (sentAt: number, { member, time }: Arrival): boolean =>
    run.boots.some((boot) => boot.member === member && sentAt < boot.from && boot.from <= time);
  const waits = (latest ?? updates).flatMap(({ channel, time: sentAt, arrivals }) =>
    arrivals
      .filter((arrival) => arrival.time < Infinity && !hasStarted(sentAt, arrival))
      .map(({ time }) => ({ channel, time, ns: time - sentAt })),
  );
  return updates.map((update, index) => {
    const down = update.arrivals.filter((own, at) => {
      const arrival = latest?.[index]?.arrivals[at] ?? own;
      if (!hasStarted(update.time, arrival)) return false;
      const known = waits.filter(({ channel, time }) => channel === update.channel && (latest || time < arrival.time));
      const inFlight = Math.max(500 * MS, (3 * sum(known.map(({ ns }) => ns))) / known.length || 0);
      return (run.bootAt(arrival.member, update.time)?.until ?? 0) <= update.time + inFlight;
    });
    return { ...update, down, arrivals: update.arrivals.filter((arrival) => !down.includes(arrival)) };
  });
}

export function broadcastsOf(run: Run): Update[] {
  const deliveries = run.observed('deliver');
  const broadcasts = run.observed('broadcast').flatMap(({ member: origin, life, sequence, channel, operation: id }) => {
    const operation = run.operations.find(({ op }) => op === id);
    if (operation === undefined || isExcepted(run, channel, origin)) return [];
    const own = deliveries.filter(
      (line) =>
        line.channel === channel && line.origin === origin && line.originLife === life && line.sequence === sequence,
    );
    const update = withArrivals(run, operation, (member) => own.find((line) => line.member === member)?.time);
    return [{ ...update, arrivals: update.arrivals.filter(({ member }) => member !== origin) }];
  });
  return withDownApart(run, broadcasts);
}

export const acknowledgedWrites = (run: Run): Operation[] =>
  run.operations.filter(
    ({ f, end, member, channel }) =>
      (f === 'write' || f === 'delete') && end.type === 'ok' && !run.isByzantine(member, channel),
  );

/** Returns the `apply` lines of this write, or of a newer version of its key. */
export function appliesOf(run: Run): (write: Operation) => { member: string; time: number; version: string }[] {
  const applies = run.observed('apply');
  return ({ channel, value, end }) =>
    applies.filter(
      (line) =>
        line.channel === channel &&
        line.key === fieldOf(value, 'key') &&
        line.version >= (fieldOf(end.value, 'version') ?? ''),
    );
}

/** Returns the writes of the protocols that report applies. */
export function writesOf(run: Run): Update[] {
  const applies = appliesOf(run);
  const reporting = new Set(run.observed('apply').map(({ channel }) => channel));
  const versions = new Map(run.observed('apply').map(({ operation, version }) => [operation, version]));
  const unacknowledged = run.operations
    .filter(
      ({ op, end, member, channel }) => end.type !== 'ok' && versions.has(op) && !run.isByzantine(member, channel),
    )
    .map((write) => ({ ...write, end: { ...write.end, time: Infinity, value: { version: versions.get(write.op) } } }));
  const writes = [...acknowledgedWrites(run), ...unacknowledged]
    .filter(({ channel }) => reporting.has(channel))
    .map((write) => {
      const lines = applies(write);
      const firstApply = lines.find(({ version }) => version === fieldOf(write.end.value, 'version'));
      const born = Math.min(write.end.time, firstApply?.time ?? Infinity);
      return withArrivals(run, write, (member) =>
        Math.max(born, lines.find((line) => line.member === member)?.time ?? Infinity),
      );
    });
  return withDownApart(run, writes).filter(({ end }) => end.type === 'ok');
}

/** Returns each write that was read back, with its earliest and with its latest possible arrivals. */
export function readBacksOf(run: Run): (readonly [Update, Update])[] {
  const all = run.observed('read-back');
  const by = (field: 'after' | 'time') =>
    acknowledgedWrites(run).map((write) => {
      const last = (member: string) => all.findLast((line) => line.operation === write.op && line.member === member);
      const update = withArrivals(run, write, (member) =>
        last(member)?.found ? (last(member)?.[field] ?? write.time) : undefined,
      );
      return { ...update, arrivals: update.arrivals.filter(({ member }) => last(member) !== undefined) };
    });
  const latest = by('time');
  const earliest = withDownApart(run, by('after'), latest);
  return withDownApart(run, latest, latest).map((write, index) => [earliest[index] ?? write, write]);
}

function clocksOf(run: Run, { time: sentAt, arrivals }: Update): Range[] {
  return arrivals.map(({ member, time }) => {
    const downs = run.boots
      .filter((boot) => boot.member === member)
      .map(({ exit, next }) => ({ from: exit, until: next }));
    const ms = lengthMs(without({ from: sentAt, until: Math.min(time, run.end) }, downs));
    return time < Infinity ? exactly(ms) : atLeast(ms);
  });
}

export function recountDissemination(run: Run, tally: Tally): void {
  const scopesOf = ({ workload, channel, time }: Update) => [workload, channel, ...run.during(time)];
  const broadcasts = broadcastsOf(run);
  if (run.operations.some(({ f }) => f === 'broadcast')) for (const name of BROADCAST_METRICS) tally.due.add(name);
  for (const broadcast of broadcasts) {
    const clocks = clocksOf(run, broadcast);
    for (const clock of clocks) tally.add('delivery_ms', scopesOf(broadcast), clock);
    const lacking = clocks.filter(isCensored);
    if (clocks.length > 0)
      tally.add('broadcast_all_ms', scopesOf(broadcast), longest(lacking.length > 0 ? lacking : clocks));
  }
  for (const [prefix, group] of byScope(broadcasts, ({ channel }) => [channel])) {
    const missing = group.filter(({ arrivals }) => arrivals.some(({ time }) => time === Infinity)).length;
    tally.set(`${prefix}broadcasts_missing`, missing);
    tally.set(`${prefix}broadcasts_missing_share`, missing / group.length);
    tally.set(`${prefix}broadcasts_complete_share`, 1 - missing / group.length);
  }

  const writes = [...writesOf(run).map((write) => [write, write] as const), ...readBacksOf(run)];
  for (const [name, percent] of Object.entries({ write_p50_ms: 50, write_p95_ms: 95, write_all_ms: 100 })) {
    if (run.operations.some(({ f }) => f === 'write' || f === 'delete')) tally.due.add(name);
    for (const bounds of writes) {
      const [early, late] = bounds.map((write) => {
        const ranked = clocksOf(run, write).sort((a, b) => +isCensored(a) - +isCensored(b) || a.low - b.low);
        return ranked[Math.ceil((ranked.length * percent) / 100) - 1];
      });
      if (early && late) tally.add(name, scopesOf(bounds[0]), { low: early.low, high: late.high });
    }
  }
}
