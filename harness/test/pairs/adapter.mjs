// Runs regional.mjs, which has no membership: a member that accepts a connection lists all as alive.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';

const setting = (value, max, doc) => ({ default: value, min: 0, max, unit: '', doc, source: 'own' });

const command = ({ address, region, others, settings }) => ({
  args: ['regional.mjs', JSON.stringify({ address, region, others, settings })],
  files: { 'regional.mjs': readFileSync(new URL('./regional.mjs', import.meta.url), 'utf8') },
});

export default {
  name: 'regional',
  program: 'node',
  settings: {
    localPercent: setting(90, 100, 'the messages that stay in the region'),
    bytes: setting(1000, 60_000, 'the size of a message'),
    everyMs: { ...setting(20, 1000, 'the time between messages'), min: 1 },
    burst: setting(0, 1e9, 'if not 0: members wait for a signal, and a test finds them by this number'),
  },
  bounds: () => ({ convergenceMs: 1000 }),
  usualMembers: 4,
  usualTimeMs: 6000,
  command,
  inImage: { program: 'node', command },
  connect({ name, address, others }) {
    let socket;
    return {
      async view() {
        if (socket?.destroyed !== false) socket = connect(7000, address).on('error', () => {});
        if (socket.connecting) await once(socket, 'connect');
        return Object.fromEntries([{ name }, ...others].map((member) => [member.name, 'alive']));
      },
      // The error ends a read that waits for its connection.
      close: () => socket?.destroy(new Error('closed')),
    };
  },
};
