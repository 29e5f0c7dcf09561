import { connect, environmentOf, installed, setting } from '../shared/adapter.mjs';

export default {
  name: 'serf-service',
  program: `${installed}/service`,
  command: (member) => ({ args: [], environment: environmentOf(member) }),
  connect,
  workloads: ['membership', 'broadcast', 'register'],
  hasKeyPerMember: true,
  hasLocalReads: true,
  // A change of tags waits for its gossip, which is too slow for ten probes a second.
  probing: false,
  leaveSignal: 'SIGTERM',
  settings: {
    probeIntervalMs: setting(1000, 200, 'time between probes'),
    probeTimeoutMs: setting(500, 100, 'wait for a direct acknowledgement'),
    gossipIntervalMs: setting(200, 40, 'time between rounds of gossip'),
    gossipToTheDeadMs: setting(30_000, 3000, 'how long a dead member still gets gossip'),
    pushPullIntervalMs: setting(30_000, 3000, 'time between full-state syncs'),
    tcpTimeoutMs: setting(10_000, 1000, 'timeout of a TCP exchange'),
    reconnectIntervalMs: setting(30_000, 1000, 'time between attempts to reach a failed member'),
    reapIntervalMs: setting(15_000, 1500, 'time between removals of expired entries'),
    broadcastTimeoutMs: setting(5000, 1000, 'wait for the gossip of a leave or of new tags'),
  },
  // A suspicion that nobody confirms lasts for 24 probe intervals.
  bounds: ({ probeIntervalMs, pushPullIntervalMs }) => ({
    detectionMs: 40 * probeIntervalMs,
    convergenceMs: 5 * pushPullIntervalMs,
  }),
  usualMembers: 3,
  usualTimeMs: 100_000,
};
