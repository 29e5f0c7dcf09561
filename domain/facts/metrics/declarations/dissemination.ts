import { distribution, type MetricSpec, NEVER_SHARE, number } from '../declaration.ts';

/** The one population of all these metrics; see receivers.ts. */
const RECEIVERS =
  'Receivers are the members that the plan starts by the planned time, except those that are Byzantine in that protocol (in reliable ' +
  'broadcast, also except those that the plan makes lose their state, leave or crash permanently), and except those that never got it and ' +
  'are down, have left or are permanently isolated at the end of the run. A receiver is left out if it was down: it started a process between ' +
  'the sending and the arrival, if any, and it was not up at the sending, or was killed, crashed or began to leave within the time in flight. That ' +
  'is 500 ms or, if longer, three times the mean clock of the arrivals without such a start in that protocol, of writes (unacknowledged ones too, if their member applied them) or of broadcasts: ' +
  'those before its own, or all for read-backs. A real system is up once it responds and is subscribed. A crash of the origin excuses nothing. Once such an operation was sent, the metric is due';
const BROADCAST =
  'broadcast that a member accepted, unless that member is excepted as Byzantine or for losing its state';
const BROADCAST_RECEIVERS = `${RECEIVERS}. The origin is not a receiver`;

const FROM = 'the sending of the request; each receiver has its own clock, which is paused while that receiver is down';
const DELIVERY_RESOLUTION = {
  text: 'exact; includes scheduling delays on a real cluster. Maelstrom programs are read every 100 ms. A polled list of an adapter gives bounds, 25 ms or more apart',
  absolute: 100,
};
const COUNTED = { text: 'one broadcast' };
const COVERAGE_SAMPLE = `each ${BROADCAST}. ${BROADCAST_RECEIVERS}`;

function writePropagation(
  name: string,
  title: string,
  fraction: string,
  details: Partial<MetricSpec> = {},
): MetricSpec {
  return distribution(name, 'ms', ['workload', 'channel', 'during', 'step'], {
    title,
    operations: ['write', 'delete'],
    doc: `Time until ${fraction} of the members have an acknowledged write, or a newer version of its key.`,
    sample:
      `a write or delete that a non-Byzantine member acknowledged with a version. ${RECEIVERS}. The writer is a receiver. There are no ` +
      'samples for a protocol that reports no applies or whose final views hold a write that it did not report. For a real system: an ' +
      'acknowledged write, delete or addition to a set that was read back, which at most 30 / members are per second, and only every fifth with three or more checks. Its receivers are ' +
      'only those with a read-back line, so not those that fail every read of the key',
    clock: {
      from: FROM,
      until:
        `${fraction} of the receivers (rounded up) have applied that version or a newer one of the key, in any life. A receiver that ` +
        'had a newer one already gets it when the version is first applied or acknowledged. A member of a real system has it ' +
        'if its last read-back line found it: a read returned it, or a write that had not ended when it began',
      never:
        'receivers that lack it rank last, in order of their clocks when they are stopped; if the rank falls on one, the sample is ' +
        'censored at its clock',
    },
    resolution: {
      text:
        `exact${fraction === 'all' ? '' : ', or to 1% above 256 members'}; includes scheduling delays on a real cluster. For a real system, ` +
        "each arrival lies between that line's `after` (or else the sending of the request) and its time. Reads are a quarter of the write's age apart, " +
        'at least 5 ms, and at most 100 ms or a twentieth of that age, unless that takes more than 300 reads per second, or more CPU than is free. ' +
        'From an age of 1 s, they are 8 times as far apart at a member that has failed them all, or that last returned a concurrent write. ' +
        'With steps, they are at least a quarter of the median recent arrival apart (up to 50 ms), and 500 ms while a partition leaves no path from the writer',
      absolute: 100,
    },
    ...details,
  });
}

export const DISSEMINATION_METRICS: readonly MetricSpec[] = [
  writePropagation('write_p50_ms', 'write propagation to 50%', 'half'),
  writePropagation('write_p95_ms', 'write propagation to 95%', '95%'),
  writePropagation('write_all_ms', 'write propagation', 'all', {
    compared: [
      { statistic: 'p50', least: 5, mayLackBaseline: true },
      { statistic: 'p95', least: 5, mayLackBaseline: true },
      { statistic: 'p99', least: 5, mayLackBaseline: true },
      { statistic: NEVER_SHARE, least: 0.005, mayLackBaseline: true, dependsOnPace: true },
    ],
  }),
  number('broadcasts_complete_share', 'share', ['channel'], {
    title: 'broadcast coverage',
    operations: ['broadcast'],
    doc: 'Fraction of the accepted broadcasts that every required receiver delivered.',
    sample: `the fraction that all receivers delivered, in any life, of ${COVERAGE_SAMPLE}`,
    resolution: COUNTED,
    compared: [{ isBetterWhenHigher: true, least: 0.01, dependsOnPace: true }],
  }),
  number('broadcasts_missing', 'count', ['channel'], {
    title: 'incomplete broadcasts',
    operations: ['broadcast'],
    doc: 'Accepted broadcasts that some member never delivered, although it was up.',
    sample: `the number that some receiver delivered in none of its lives, of ${COVERAGE_SAMPLE}`,
    resolution: COUNTED,
  }),
  number('broadcasts_missing_share', 'share', ['channel'], {
    title: 'incomplete broadcasts',
    operations: ['broadcast'],
    doc: 'Incomplete broadcasts as a fraction of the accepted ones: 1 minus the broadcast coverage.',
    sample: `the fraction that some receiver delivered in none of its lives, of ${COVERAGE_SAMPLE}`,
    resolution: COUNTED,
  }),
  distribution('broadcast_all_ms', 'ms', ['workload', 'channel', 'during', 'step'], {
    title: 'dissemination',
    operations: ['broadcast'],
    doc: 'Time until every other member has delivered an accepted broadcast.',
    sample: `a ${BROADCAST}, if it has a receiver. ${BROADCAST_RECEIVERS}`,
    clock: {
      from: FROM,
      until: 'every receiver has delivered it, in any life: the longest of their clocks',
      never: 'censored at the longest clock among the receivers that lack it when they are stopped',
    },
    resolution: DELIVERY_RESOLUTION,
    compared: [
      { statistic: 'p50', least: 5 },
      { statistic: 'p95', least: 5 },
    ],
  }),
  distribution('delivery_ms', 'ms', ['workload', 'channel', 'during', 'step'], {
    title: 'delivery',
    operations: ['broadcast'],
    doc: 'Time until a member has delivered an accepted broadcast, for each member but the sender.',
    sample: `one receiver of a ${BROADCAST}. ${BROADCAST_RECEIVERS}`,
    clock: {
      from: FROM,
      until: 'the receiver first delivers it, in any life',
      never: 'censored when the receiver is stopped at the end of the run',
    },
    resolution: DELIVERY_RESOLUTION,
    compared: [
      { statistic: 'p95', least: 5 },
      { statistic: 'p99', least: 5 },
      { statistic: NEVER_SHARE, least: 0.005, dependsOnPace: true },
    ],
  }),
];
