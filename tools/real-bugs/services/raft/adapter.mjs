import { connect, environmentOf, installed, setting } from '../shared/adapter.mjs';

export default {
  name: 'raft-service',
  program: `${installed}/service`,
  command: (member) => ({ args: [], environment: { ...environmentOf(member), IS_FIRST: String(member.place === 0) } }),
  connect,
  workloads: ['membership', 'register'],
  isLinearizable: true,
  memberRoles: { leader: 'orders all writes', follower: 'copies them' },
  leaveSignal: 'SIGINT',
  settings: {
    electionTimeoutMs: setting(1000, 500, 'silence of the leader until an election'),
    tcpTimeoutMs: setting(10_000, 2000, 'timeout of a request between members'),
    snapshotIntervalMs: setting(120_000, 1000, 'time between checks whether a snapshot is due'),
    snapshotThreshold: setting(8192, 64, 'new log entries that make a snapshot due', 'count'),
    trailingLogs: setting(10_240, 80, 'log entries that are kept after a snapshot', 'count'),
  },
  // A view lists the voters, running or not. The leader backs off from a failed follower for up to 10.24 s.
  bounds: ({ tcpTimeoutMs }) => ({ convergenceMs: 15_000 + tcpTimeoutMs }),
  usualMembers: 3,
  usualTimeMs: 12_000,
};
