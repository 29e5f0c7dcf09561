/** The true traffic: the datagrams that members logged. */
import type { TrafficLine } from '../../../../domain/model/history.ts';
import { type EventLog, MEMBERS, MS, sum, type Truths } from './event-log.testkit.ts';

const UDP_HEADERS = 28;

type Direction = 'sent' | 'received';

const datagrams = <Way extends Direction>(log: EventLog, direction: Way, { member, since, time }: TrafficLine) =>
  log.events(direction).filter((each) => each.member === member && each.at >= since / MS && each.at < time / MS);

const loadOf = (log: EventLog): TrafficLine[] =>
  log.lines('traffic').filter(({ since, time }) => (since + time) / 2 / MS < log.healedAt);

function rate(
  log: EventLog,
  direction: Direction,
  lines: readonly TrafficLine[],
  sizeOf: (bytes: number) => number,
): number {
  const total = sum(lines.flatMap((line) => datagrams(log, direction, line)).map(({ bytes }) => sizeOf(bytes)));
  return total / Math.max(1, sum(lines.map(({ since, time }) => (time - since) / 1e9)));
}

function ratesOf(count: string, direction: Direction, headers: number): Truths {
  const rateIn = (log: EventLog, lines: readonly TrafficLine[]) =>
    rate(log, direction, lines, (bytes) => bytes + headers);
  return {
    [`${count}_per_member_second`]: (log) => rateIn(log, loadOf(log)),
    [`busiest_${count}_per_second`]: (log) =>
      Math.max(
        ...MEMBERS.map((name) =>
          rateIn(
            log,
            loadOf(log).filter(({ member }) => member === name),
          ),
        ),
      ),
    [`peak_${count}_per_second`]: (log) => Math.max(...loadOf(log).map((line) => rateIn(log, [line]))),
  };
}

const countOf = (log: EventLog, direction: Direction): number =>
  log.lines('traffic').flatMap((line) => datagrams(log, direction, line)).length;

export const TRAFFIC: Truths = {
  ...ratesOf('bytes', 'sent', 0),
  ...ratesOf('wire_bytes', 'sent', UDP_HEADERS),
  ...ratesOf('received_bytes', 'received', 0),
  ...ratesOf('received_wire_bytes', 'received', UDP_HEADERS),
  messages_per_member_second: (log) => rate(log, 'sent', loadOf(log), () => 1),
  messages_per_operation: (log) =>
    countOf(log, 'sent') / log.operations.filter(({ response }) => response.f !== 'read').length,
};

/** n3 is alone in the second of two regions. */
function crossRegionRate(log: EventLog, headers: number): number {
  const sent = loadOf(log).flatMap((line) => datagrams(log, 'sent', line));
  const total = sum(sent.map(({ member, to, bytes }) => ([member, to].includes('n3') ? bytes + headers : 0)));
  return total / sum(loadOf(log).map(({ since, time }) => (time - since) / 1e9));
}

export const CROSS_REGION: Truths = {
  cross_region_bytes_per_member_second: (log) => crossRegionRate(log, 0),
  cross_region_wire_bytes_per_member_second: (log) => crossRegionRate(log, UDP_HEADERS),
  cross_region_fraction: (log) => crossRegionRate(log, 0) / rate(log, 'sent', loadOf(log), (bytes) => bytes),
};

/** The quietest second lies between the quietest of the run's last lines, of any member, and their mean. */
export const SETTLED: Truths = {
  settled_messages_per_member_second: (log) => {
    const finalAt = log.lines('phase').find(({ phase }) => phase === 'final')?.time ?? 0;
    const last = log.lines('traffic').filter(({ since, time }) => time > finalAt - 4e9 && time - since > 0.9e9);
    const rates = last.map((line) => rate(log, 'received', [line], () => 1));
    return [Math.min(...rates), sum(rates) / rates.length];
  },
};

export const REDUNDANCY: Truths = {
  redundancy(log) {
    const updates = log.events('apply').filter(({ origin, member }) => origin !== member).length;
    // The kernel also counts what reaches a restarted host before its process listens, which that process cannot log.
    const [backAt, listensAt] = [log.fault[1], log.events('listening').at(-1)?.at ?? 0];
    const unheard = log.events('sent').filter(({ at }) => backAt <= at && at < listensAt).length;
    return [countOf(log, 'received') / updates, (countOf(log, 'received') + unheard) / updates];
  },
};
