import { type MetricSpec, number } from '../declaration.ts';

/** What the three outages share. `requests` names the type of request. */
function outage(requests: string): Pick<MetricSpec, 'sample' | 'clock' | 'resolution'> {
  return {
    sample:
      `the longest streak of failed ${requests} on one path while its member runs; 0 if none failed. A path is one probed key at one ` +
      'member, in one protocol. Without probes it is the operations at one member, or those of one key; with probes of only some members or shards, these ' +
      "also count where they failed and no probe did (within 250 ms), within the probes' gap if there is one (a failed operation that was " +
      'sent in a streak of failed probes longer than 250 ms, or up to 250 ms before it, ends with that streak). A request fails if it gets an ' +
      'error, or if it gets a response or times out after it has waited more than 250 ms without a success on its path. A streak lasts from one success ' +
      'to the next, unless between two failed operations a fault or a `check` ended and a fault began. On the path of a key, and at a member with probes, more than ' +
      '250 ms between two failed operations end it too. Failures that a stall explains (see the resolution) join no others. Probes are watched until the last final reads begin. A path that has no success then, and ' +
      'began to fail more than 250 ms earlier, is watched until it recovers or the run ends; later failures do not count. Operations are watched until the end ' +
      'of the load or of the last one. During a fault: the part in the time that counts for it, as for `failed_share`; without probes, only ' +
      'if an operation counts for it',
    clock: {
      from: 'when the first failed request was sent, or the last success on the path if that is later',
      until: 'the next success if it follows within 250 ms, else the end of the last failed request',
      never:
        'if no success follows on the path and its member still runs at the end, the value is the lower bound and there is no upper bound',
    },
    resolution: {
      text:
        'The lower bound ends with the last failed request. The upper bound is the longest time without a success on a path, around a ' +
        'failed request. If no request failed, both are 0, so an outage that no request met is not seen. ' +
        'With probes every 100 ms the bounds are 200 ms apart, or more if a real system responds slowly or not at all; operations alone give much wider bounds. ' +
        'Of a real system without declared shards, only the first key of each member and the oldest failure are probed that often, the first keys only until there is a longer outage. Other keys are probed ' +
        'every 2 s and when a fault begins or a member exits, and count only around a failure. If their first failure falls in a time without a success of a first ' +
        'key that failed too, they count from the start of that time (of several, the first) at the earliest. ' +
        'After three faults in a row without a failed probe, first keys are probed when a step repeats its fault and then every 500 ms, until a probe fails. ' +
        'Probes that cause traffic between members begin 0.7 s before the first fault, or 2.2 s with declared shards; until then only failed operations count. ' +
        'Stalls of the host reduce the lower bound to the most that they leave of any part of a streak. A short stall takes its length. A long one (500 ms or more) takes three times its length, ' +
        'and at least the interval in which it was reported and the second after it. If they affect a streak and leave at most 250 ms of it, it counts only for the upper bound.',
      absolute: 200,
    },
  };
}

const ANY_OUTAGE = outage('requests of one type');

const DELIVERY_OUTAGE =
  'The deliveries of a workload count as one more type. Their path is the broadcasts that one member accepted, and a success is the first arrival of one at ' +
  'a receiver (see delivery_ms). It is watched until the final reads, while its member runs and has a link to a running receiver that no partition or loss ' +
  'above 50% blocks. A broadcast is overdue after 10 times the median wait of those that were sent after one success and were the next; at most after ' +
  "the subject's bound for delivery or else convergence, and at least after 1 s. It fails at its sending if the path is then watched for that long without a " +
  'success. The broadcast of the next success fails for as long as it waits in a watched time, if that is overdue and no later one has arrived before. Three ' +
  'or more failures without a success until the final reads last until then. A polled arrival ends a failure at its earliest time';

export const OUTAGES_METRICS: readonly MetricSpec[] = [
  number('failed_share', 'share', ['during'], {
    title: 'error rate',
    operations: 'any',
    doc: 'The fraction of client operations on running members that failed or timed out.',
    sample:
      'operations that ended as `fail` or `info`, of all that ended. Left out: probes, membership reads, no-ops, operations on Byzantine ' +
      'members, those whose member was paused before they ended, and failed ones whose member was down or leaving by then. During a ' +
      'fault: an operation counts for the active fault that targets its member, else the latest crash, leave, pause or partition that has ' +
      'begun, else the latest fault (all of them, if several began together); of several faults of one type, the highest rate. Not due if ' +
      'clients only read membership',
    resolution: { text: 'One operation.', absolute: 0.03 },
    compared: [{ least: 0.01, dependsOnPace: true }],
  }),
  number('write_outage_ms', 'ms', ['during'], {
    title: 'write outage',
    operations: ['write', 'delete', 'cas'],
    doc: 'The longest time in which a running member accepted no write to some shard.',
    ...outage('writes of keys'),
    compared: [{ least: 200 }],
  }),
  number('read_outage_ms', 'ms', ['during'], {
    title: 'read outage',
    operations: ['read'],
    doc: 'The longest time in which a running member served no read from some shard.',
    ...outage('reads of keys'),
    compared: [{ least: 200 }],
  }),
  number('outage_share', 'share', [], {
    title: 'keys in an outage',
    operations: ['write', 'delete', 'cas'],
    doc: 'The largest fraction of the probed keys whose reads, or whose writes, failed at the same time.',
    sample:
      'the paths (see write_outage_ms) of one type of probe at the members that are up and not paused when a path begins to fail. A path ' +
      'fails during each of its streaks of failed probes that lasts more than 250 ms. A streak of which stalls of the host leave at most 250 ms counts only for the upper bound',
    resolution: {
      text: 'One path. Unless the shards are declared, the keys are a sample: 4 per member of a real system, or 1 in a run with steps if every member stores every key.',
      absolute: 0.25,
    },
  }),
  number('outage_ms', 'ms', ['workload', 'during'], {
    title: 'longest outage',
    operations: 'any',
    doc: 'The longest time in which requests of one type failed, or no member received the broadcasts that another accepted.',
    ...ANY_OUTAGE,
    sample: `${ANY_OUTAGE.sample}. ${DELIVERY_OUTAGE}`,
  }),
];
