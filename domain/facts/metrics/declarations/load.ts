import { distribution, type MetricSpec, number } from '../declaration.ts';

/** The times that count from a client's request. A backlog makes them grow. */
export const LATENCY_METRICS: readonly string[] = [
  'operation_ms',
  'delivery_ms',
  'broadcast_all_ms',
  'write_p50_ms',
  'write_p95_ms',
  'write_all_ms',
];

/** A request that is sent within this time of its plan is on time, since Node's timers are no more exact. */
export const TIMER_RESOLUTION_MS = 3;

const CARRIED =
  'An operation is completed if it ended as ok or as a no-op and, if it is a sample of broadcast_all_ms or write_all_ms, reached all ' +
  'its receivers. For each name of operation, the fraction of such samples that did so stands for all that were responded to. If ' +
  'the operations of a name have a backlog, only those count that were planned in its part of the load, and they must be completed ' +
  'by the end of that part plus the shortest latency among them';
const RATE = {
  operations: 'any',
  resolution: { text: 'one operation', relative: 0.02 },
} as const;

export const LOAD_METRICS: readonly MetricSpec[] = [
  number('offered_per_second', 'messages/s', ['workload'], {
    ...RATE,
    title: 'offered rate',
    doc: 'Client operations per second that the plan asked for.',
    sample:
      'for a workload, one less than the number of its invoked operations, divided by the time from the first planned time to the ' +
      'last. Without a scope, the sum over the workloads that have two such times',
  }),
  number('carried_per_second', 'messages/s', ['workload'], {
    ...RATE,
    title: 'carried rate',
    doc: 'Client operations per second that got a response and, for a write or a broadcast, reached all members. A backlog does not count.',
    sample: `for a workload, its offered rate times the fraction of its operations that were completed. Without a scope, the sum. ${CARRIED}`,
  }),
  number('carried_share', 'share', ['workload'], {
    ...RATE,
    title: 'carried load',
    doc: 'The carried rate as a fraction of the offered rate.',
    sample: 'carried_per_second divided by offered_per_second',
  }),
  distribution('send_delay_ms', 'ms', [], {
    title: 'send delay',
    operations: 'any',
    doc: "Time that a request waited in hearsay after its planned time. It is no part of the service's latency.",
    sample: 'a client operation on a real cluster',
    clock: {
      from: "the operation's planned time",
      until: 'its request is sent, or it fails because its member is down',
      never: 'every invoked operation has this time',
    },
    resolution: { text: 'exact' },
  }),
];
