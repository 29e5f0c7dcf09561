import { fileURLToPath } from 'node:url';
import { connect, environmentOf, installed, setting } from '../shared/adapter.mjs';

export default {
  name: 'zenoh-service',
  program: `${installed}/bin/python`,
  command: (member) => ({
    args: [fileURLToPath(new URL('member.py', import.meta.url))],
    environment: { ...environmentOf(member), VIRTUAL_ENV: installed },
  }),
  connect,
  workloads: ['membership', 'broadcast', 'register'],
  hasKeyPerMember: true,
  // Probes use keys of their own, which no member serves.
  probing: false,
  leaveSignal: 'SIGTERM',
  settings: {
    leaseMs: setting(10_000, 2000, 'silence until a link is closed'),
    retryMs: setting(1000, 250, 'first wait before a redial, which doubles twice'),
  },
  // An attempt to open a link times out after 10 s.
  bounds: ({ leaseMs, retryMs }) => ({ detectionMs: 2 * leaseMs, convergenceMs: 12_000 + leaseMs + 4 * retryMs }),
  usualMembers: 3,
  usualTimeMs: 50_000,
};
