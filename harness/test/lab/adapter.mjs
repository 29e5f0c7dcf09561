// A user's adapter for beacon.mjs.
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';

const commandWith =
  (...prefix) =>
  ({ name, address, others, isBack, settings }) => ({
    // QEMU emulates an interpreter faster than code that keeps changing.
    args: [...prefix, '--jitless', 'beacon.mjs', JSON.stringify({ name, address, others, isBack, settings })],
    files: { 'beacon.mjs': readFileSync(new URL('./beacon.mjs', import.meta.url), 'utf8') },
  });

/** @type {import('hearsay/system').Adapter} */
export default {
  name: 'beacon',
  // hearsay hashes the program, which for Node would take most of a minute in the lab.
  program: 'env',
  settings: {
    bytes: { default: 100, min: 1, max: 1e6, unit: '', doc: 'what a tick sends to each peer over TCP', source: 'own' },
    busyMs: { default: 0, min: 0, max: 200, unit: 'ms', doc: 'the CPU time that a tick wastes', source: 'own' },
  },
  bounds: () => ({ detectionMs: 4000, convergenceMs: 5000 }),
  maxByzantine: () => 1,
  startsTogether: true,
  usualMembers: 4,
  command: commandWith('node'),
  inImage: { program: 'node', command: commandWith() },
  connect({ address }) {
    let socket;
    let lines;
    return {
      async view() {
        if (socket?.destroyed !== false) {
          socket = connect(7001, address).on('error', () => {});
          lines = createInterface({ input: socket })[Symbol.asyncIterator]();
        }
        socket.write('?');
        return JSON.parse((await lines.next()).value);
      },
      // The error ends a read that waits for its response.
      close: () => socket?.destroy(new Error('closed')),
    };
  },
};
