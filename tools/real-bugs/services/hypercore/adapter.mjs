import { fileURLToPath } from 'node:url';
import { connect, environmentOf, installed, setting } from '../shared/adapter.mjs';

export default {
  name: 'hypercore-service',
  program: 'node',
  command: (member) => ({
    args: [fileURLToPath(new URL('member.mjs', import.meta.url))],
    environment: { ...environmentOf(member), NODE_PATH: `${installed}/node_modules` },
  }),
  connect,
  workloads: ['membership', 'broadcast'],
  broadcast: 'reliable',
  leaveSignal: 'SIGTERM',
  settings: {
    keepAliveMs: setting(5000, 700, 'time between keep-alives; a connection is closed after three missing ones'),
    redialMs: setting(1000, 250, 'wait before a redial'),
  },
  bounds: ({ keepAliveMs, redialMs }) => ({ detectionMs: 6 * keepAliveMs, convergenceMs: 10 * keepAliveMs + redialMs }),
  usualMembers: 3,
  usualTimeMs: 75_000,
};
