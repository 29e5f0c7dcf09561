/** Known truths for the metrics of bandwidth, bootstrap and adaptation. */
import type { Plan } from '../../../domain/model/plan.ts';
import type { Calibration, Truth } from './calibration.testkit.ts';

const [UDP, TCP] = [28, 52];
/** A simulated member starts after 5 ms, so its first traffic line covers 0.995 s. */
const BOOT_S = 0.005;

type Truths = Calibration['truths'];

/** Returns the mean, the busiest member and the peak, from bytes per second of a load of `seconds`. */
function rates(
  count: string,
  seconds: number,
  [mean, busiest, peak]: readonly [number, number, number],
  scope = '',
): Truths {
  const stretch = scope.startsWith('idle') || scope.startsWith('during') ? 1 : seconds / (seconds - BOOT_S);
  return {
    [`${scope}${count}_per_member_second`]: mean * stretch,
    [`${scope}busiest_${count}_per_second`]: busiest * stretch,
    [`${scope}peak_${count}_per_second`]: peak,
  };
}

const even = (bytes: number) => [bytes, bytes, bytes] as const;

/** `exact-traffic` sends 8 heartbeats and one stream a second, and receives as much. */
const PAYLOAD = 8 * 100 + 3000;
const WIRE = PAYLOAD + 8 * UDP + 3 * TCP;

/**
 * `exact-broadcast` for 6 s with 2 fill datagrams a second and a burst of 50 from n3. n1 receives the burst and the
 * fill of the 4 others. Returns bytes per second: the mean, n3 or n1, and the second of the burst.
 */
const fillSent = (size: number) => [(2 + 50 / 5 / 6) * size, (2 + 50 / 6) * size, (2 + 50) * size] as const;
const fillReceived = (size: number) => [(2 + 50 / 5 / 6) * size, (8 + 50 / 6) * size, (8 + 50) * size] as const;

const broadcasts = ({ operations }: Plan): number => operations.filter(({ f }) => f === 'broadcast').length;

/**
 * Each broadcast takes 4 messages. Each member also sends a fill datagram per second, from 0.5 s until the run ends 1
 * to 3 s after the load.
 */
const messagesPerBroadcast = (plan: Plan, per: number): Truth => {
  const seconds = plan.closing.healAtMs / 1000;
  const total = (fillSeconds: number): number => (4 + (5 * fillSeconds) / broadcasts(plan)) / per;
  return [total(seconds), total(seconds + 3)];
};

export const BANDWIDTH_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'the cluster forms with one round of heartbeats after 250 ms; streams have TCP headers',
    protocol: 'exact-traffic',
    flags: ['--time', '5s'],
    isAlsoReal: true,
    truths: {
      forming_ms: [255.5, 256],
      forming_bytes_per_member: 4 * 100,
      messages_per_member_second: (9 * 5) / (5 - BOOT_S),
      'idle/messages_per_member_second': 9,
      settled_messages_per_member_second: 9,
      ...rates('bytes', 5, even(PAYLOAD), 'idle/'),
      ...rates('wire_bytes', 5, even(WIRE), 'idle/'),
      ...rates('received_bytes', 5, even(PAYLOAD), 'idle/'),
      ...rates('received_wire_bytes', 5, even(WIRE), 'idle/'),
      ...rates('wire_bytes', 5, even(WIRE), 'exact-traffic/'),
      'exact-traffic.bulk/bytes_per_member_second': (3000 * 5) / (5 - BOOT_S),
      'load/bytes_per_member_second': 'not due',
      messages_per_operation: 'not due',
      cross_region_bytes_per_member_second: 'not due',
      redundancy: 'not due',
      'push_probability.count': 10,
      'push_probability.mean': 0.4,
      'pull_probability.max': 0.9,
      'adapted_fanout.min': 2,
      'exact-traffic/usefulness.mean': 0.45,
    },
  },
  {
    name: 'the first heartbeat is 2 s late: bootstrap traffic is bounded by one traffic line',
    protocol: 'exact-traffic',
    settings: { firstBeatMs: 2250 },
    flags: ['--time', '5s'],
    truths: {
      forming_ms: [2255.5, 2256],
      // The truth is two streams and a round of heartbeats. The third second may count in any part.
      forming_bytes_per_member: [2 * 3000, 2 * 3000 + PAYLOAD],
      'idle/bytes_per_member_second': PAYLOAD,
    },
  },
  {
    name: 'n1 never learns of the others',
    protocol: 'exact-traffic',
    settings: { deaf: 1 },
    flags: ['--time', '5s'],
    truths: {
      forming_ms: { neverWithin: [5000, 6000] },
      forming_bytes_per_member: { neverWithin: [5 * PAYLOAD, 6 * PAYLOAD] },
    },
  },
  {
    name: 'while n3 is down, the others receive 3 heartbeats of 4, and one stream is neither sent nor received',
    protocol: 'exact-traffic',
    flags: ['--kill', 'n3'],
    truths: {
      ...rates('bytes', 0, [800 + (3 * 3000) / 4, PAYLOAD, PAYLOAD], 'during:kill/'),
      ...rates('received_bytes', 0, [600 + (3 * 3000) / 4, 600 + 3000, 600 + 3000], 'during:kill/'),
      'idle/peak_bytes_per_second': PAYLOAD,
    },
  },
  {
    name: 'with regions of 3 and 2 members, 24 of 40 heartbeats and 2 of 5 streams cross them',
    protocol: 'exact-traffic',
    flags: ['--time', '5s', '--regions', 'a,b', '--rtt', '20ms'],
    isAlsoReal: true,
    // A name such as a-1 makes each message a byte longer.
    truths: {
      'idle/cross_region_bytes_per_member_second': (24 * 101 + 2 * 3001) / 5,
      'idle/cross_region_wire_bytes_per_member_second': (24 * (101 + UDP) + 2 * (3001 + 3 * TCP)) / 5,
      cross_region_fraction: (24 * 101 + 2 * 3001) / (40 * 101 + 5 * 3001),
      'load/cross_region_fraction': 'not due',
    },
  },
  {
    name: 'once n5 is gone, 6 of 8 heartbeats and 3 of 4 streams are among live members',
    protocol: 'exact-traffic',
    flags: ['--scale', '-1'],
    truths: { settled_messages_per_member_second: 6 + 3 / 4 },
  },
  {
    name: 'one round of heartbeats of 46 bytes forms the cluster; 40 follow in each second',
    protocol: 'exact-detector',
    truths: {
      forming_bytes_per_member: 4 * 46,
      'idle/messages_per_member_second': 40,
      'idle/bytes_per_member_second': 40 * 46,
      'idle/wire_bytes_per_member_second': 40 * (46 + UDP),
      push_probability: 'not due',
    },
  },
  {
    name: 'n3 sends a burst of 50 kB to n1, on top of 2 kB/s from each member',
    protocol: 'exact-broadcast',
    settings: { fillPerSecond: 2, burst: 50, loseEvery: 1 },
    flags: ['--time', '6s'],
    truths: {
      ...rates('bytes', 6, fillSent(1000)),
      ...rates('wire_bytes', 6, fillSent(1000 + UDP)),
      ...rates('received_bytes', 6, fillReceived(1000)),
      ...rates('received_wire_bytes', 6, fillReceived(1000 + UDP)),
      'load/peak_bytes_per_second': 52_000,
      'idle/bytes_per_member_second': 'not due',
      forming_ms: 'not due',
      forming_bytes_per_member: 'not due',
    },
  },
  {
    name: 'a broadcast takes one message for each other member',
    protocol: 'exact-broadcast',
    truths: { messages_per_operation: 4, redundancy: 1 },
  },
  {
    name: 'each member also sends one useless message a second',
    protocol: 'exact-broadcast',
    settings: { fillPerSecond: 1 },
    flags: ['--time', '5s'],
    isAlsoReal: true,
    truths: {
      messages_per_operation: (plan) => messagesPerBroadcast(plan, 1),
      'exact-broadcast/redundancy': (plan) => messagesPerBroadcast(plan, 4),
    },
  },
];
