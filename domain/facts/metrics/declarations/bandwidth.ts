import { BYTE_COUNTS, type ByteCount } from '../../bandwidth.ts';
import { LEAST_RECOVERY_MS, type MetricSpec, number, type ScopeKind } from '../declaration.ts';

/** A shorter wait for the first operation is a gap in the load, not an idle cluster. */
export const MIN_IDLE_SECONDS = 10;

export const meanKey = (count: ByteCount | 'messages'): string => `${count}_per_member_second`;
export const busiestKey = (count: ByteCount): string => `busiest_${count}_per_second`;
export const peakKey = (count: ByteCount): string => `peak_${count}_per_second`;
export const SETTLED_KEY = 'settled_messages_per_member_second';
export const RATE_KEYS = [
  meanKey('messages'),
  ...BYTE_COUNTS.flatMap((count) => [meanKey(count), busiestKey(count), peakKey(count)]),
];

const SCOPES: ScopeKind[] = ['channel', 'during', 'step', 'phase', 'group'];
const MEAN = meanKey('bytes');

const LINES =
  'Over the `traffic` lines whose midpoint is before the end of the load, or whose end is, if polls compare data by reads that may not be local. ' +
  '`during:FAULT/` takes those that lie entirely within ' +
  'faults of that type, and `after:STEP/` those that lie entirely between the end of a step with that name and the next start of one, if any. `idle/` and `load/` take those that overlap no fault and begin at or after the end of bootstrap (where ' +
  '`forming_ms` is not due or no member reports a status: once every member has started). Of these, `load/` has the lines whose midpoint is after the first data operation ' +
  `(any \`f\` but \`members\`) was invoked, and \`idle/\` those that end by then; \`idle/\` is not due if that operation came in the first ${MIN_IDLE_SECONDS} s`;
const SAME_LINES = `Over the same lines as \`${MEAN}\``;
const HEADERS =
  '28 bytes of IPv4 and UDP for each message, except that a message in `streamed` or of the kind `tcp` has 52 bytes of IPv4 and TCP ' +
  'for each of its segments (a `tcp` message is one segment)';
const WIRE_LIMITS =
  '. Ethernet is left out. For a real system this is the IP length as the kernel counts it, with TCP options, handshakes, ' +
  'acknowledgements and retransmissions; in containers, segmentation offload makes several segments count as one packet. ' +
  'Otherwise headers are modelled, without IP fragments: a stream has a segment for each 1,448 bytes and no handshake or acknowledgements (a simulated Go service sends those too), and the messages of Maelstrom ' +
  'programs, and all those in a history without `streamed`, count as datagrams';
const PAYLOAD_LIMITS =
  ". A real system's payload is the IP length minus 28 bytes for each UDP packet and 52 for each TCP packet. That includes " +
  'retransmissions, and is 8 bytes too much for a SYN and 12 too little for a reset from a closed port';
const ALL_PORTS =
  ". For a real system all TCP and UDP traffic between members counts, not only gossip: also Redis's replication, and Consul's Raft, " +
  "RPC and WAN pool. hearsay's own requests and their responses do not, nor does a member while it is down";
const INTERVAL = 'a traffic line covers one second, or one for each 1,000 members';
const PROBES = ". Traffic that outage probes and read-back cause between a real system's members counts as load";

const COUNTS: Readonly<Record<ByteCount, { title: string; doc: string; sample: string }>> = {
  bytes: {
    title: 'bandwidth',
    doc: 'Payload bytes sent',
    sample: 'the bytes in `sent`, which include messages that were then lost',
  },
  wire_bytes: {
    title: 'wire bandwidth',
    doc: 'Bytes sent, with IP, UDP and TCP headers,',
    sample: `the bytes in \`sent\` plus headers (${HEADERS})`,
  },
  received_bytes: { title: 'inbound bandwidth', doc: 'Payload bytes received', sample: 'the bytes in `received`' },
  received_wire_bytes: {
    title: 'inbound wire bandwidth',
    doc: 'Bytes received, with IP, UDP and TCP headers,',
    sample: `the bytes in \`received\` plus headers (${HEADERS})`,
  },
};

function variantsOf(count: ByteCount): MetricSpec[] {
  const { title, doc, sample } = COUNTS[count];
  const limits = ALL_PORTS + (count.includes('wire') ? WIRE_LIMITS : PAYLOAD_LIMITS);
  const isReleased = count === 'bytes';
  return [
    number(meanKey(count), 'bytes/s', isReleased ? [...SCOPES, 'kind'] : SCOPES, {
      title,
      doc: `${doc} per member and second during the load.`,
      sample: `${sample}, divided by the total duration of the lines. ${isReleased ? LINES : SAME_LINES}`,
      resolution: { text: `${INTERVAL}${limits}${PROBES}`, relative: 0.1 },
      ...(isReleased && {
        compared: [{ least: 10, dependsOnPace: true }],
      }),
    }),
    number(busiestKey(count), 'bytes/s', SCOPES, {
      title: `${title}, busiest member`,
      doc: `${doc} per second by the member with the highest mean.`,
      sample: `the maximum over members of ${sample}, divided by the duration of that member's lines or by 1 s if that is more. ${SAME_LINES}`,
      resolution: { text: `${INTERVAL}${limits}${PROBES}`, relative: 0.1 },
    }),
    number(peakKey(count), 'bytes/s', SCOPES, {
      title: `${title}, peak second`,
      doc: `${doc} by one member in its busiest second.`,
      sample:
        `the maximum over lines of ${sample}, divided by the line's duration or by 1 s if that is more. All the bytes of a line ` +
        `longer than 1.5 s may fall in one second, so they are an upper bound. ${SAME_LINES}`,
      ...(isReleased && { compared: [{ least: 100 }] }),
      resolution: {
        text:
          `${INTERVAL}, so a burst may be split between two, and a sliding second can hold up to twice as much. For real systems in containers a line can hold the counts of two ` +
          `seconds${limits}${PROBES}`,
        relative: 0.15,
      },
    }),
  ];
}

export const BANDWIDTH_METRICS: readonly MetricSpec[] = [
  number('forming_ms', 'ms', [], {
    title: 'bootstrap',
    doc: 'Time until every member knew every other one.',
    sample:
      'the run; not due without a membership protocol, with one member, if members are added later, or if the cluster starts already formed',
    clock: {
      from: 'the start of the run',
      until: 'the first moment at which every member of the plan lists every other one as alive or suspect',
      never: 'censored at the last line of the history',
    },
    resolution: {
      text: 'exact. Real systems are polled every 100 ms and start before the run, so only the rest of their bootstrap is seen',
      absolute: 500,
    },
    compared: [{ least: LEAST_RECOVERY_MS }],
  }),
  number('forming_bytes_per_member', 'bytes', [], {
    title: 'bootstrap traffic',
    doc: 'Payload bytes that a member sent, on average, until every member knew every other one.',
    sample:
      'the bytes sent before the end of `forming_ms`, divided by the members of the plan. Of a traffic line that spans that moment, ' +
      'the `firstSends` before it count; if none is at or after it, the rest of the line is spread evenly from the last of them (or ' +
      'from `since`) to its end, and bounded by none and all of it. If the cluster never formed, all bytes sent are a lower bound. ' +
      'Not due where `forming_ms` is not, nor for real systems',
    resolution: {
      text: "exact within a member's first second and first 100 messages; otherwise bounded by one traffic line",
      relative: 0.1,
    },
  }),
  ...BYTE_COUNTS.flatMap(variantsOf),
  number(meanKey('messages'), 'messages/s', [...SCOPES, 'kind'], {
    title: 'message rate',
    doc: 'Messages sent per member and second during the load; for a real system, packets.',
    sample: `the messages in \`sent\`, divided by the total duration of the lines. ${SAME_LINES}`,
    resolution: { text: INTERVAL + PROBES, relative: 0.1 },
    compared: [{ least: 0.1, dependsOnPace: true }],
  }),
  number(SETTLED_KEY, 'messages/s', [], {
    title: 'message rate after the heal',
    doc: 'Messages among live members per member and second, in the quietest second at the end of the run; for a real system, datagrams and TCP segments.',
    sample:
      'the minimum over windows of 1 s (doubled until the run has at most 1,024). A window has the `traffic` lines whose midpoint is in it, of members that are ' +
      'then up, not leaving and not permanently isolated. Its value is the lesser of their messages in `sent` and in `received`, less their `fragments`, summed over the kinds, divided by their total duration. ' +
      'Windows start with the third before that of the final read (or of the end of `idle.baseline.retentionMs` after the heal, if later), but not before the last fault ' +
      'or, if earlier, the load has ended, rounded to a window. They end by `idle.timeoutMs` after that read or retention. One counts if its lines cover 90% of it for ' +
      'as many members as are live at the end; not due if none does',
    resolution: {
      text: `${INTERVAL}. Timers with a longer period may not fire in the quietest one. TCP resets from the host of a member that is gone count as received`,
      relative: 0.25,
    },
    compared: [{ least: 3, mayLackBaseline: true }],
  }),
  number('messages_per_operation', 'ratio', ['channel'], {
    title: 'messages per operation',
    doc: 'Messages between members per client operation. Background messages count too, so it falls as the load rises.',
    sample:
      'all messages sent in the run, divided by the invoked operations other than reads, over the protocols that have such ' +
      'operations and are real systems or not membership protocols',
    resolution: {
      text: `exact, except that a killed process loses the counts of its last second${PROBES}`,
      relative: 0.1,
    },
  }),
  number('redundancy', 'ratio', ['channel'], {
    title: 'redundancy',
    operations: ['write', 'delete', 'broadcast'],
    doc: 'Messages received per update that a member took from another. Digests and acknowledgements count too, so it falls as the load rises.',
    sample:
      'all messages received in the run, divided by the writes applied and broadcasts delivered at members other than their ' +
      'origin, over the protocols that have any. It is due where `messages_per_operation` is, but for a real system only if clients write nothing but broadcasts',
    resolution: { text: 'exact, except that a killed process loses the counts of its last second', relative: 0.1 },
  }),
];
