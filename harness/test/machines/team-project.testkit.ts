/** A team's Node service, of two files and a dependency. It fits the adapter that `init` writes. */

const SERVER = `import { createServer } from 'node:http';
import { members } from './lib/heartbeats.mjs';

createServer((_, response) => response.end(JSON.stringify(members()))).listen(process.env.PORT, process.env.HOST);
`;

const HEARTBEATS = `import { createSocket } from 'node:dgram';
import { DEAD_AFTER_TICKS } from 'timeouts';

const { HOST, PORT, PEERS } = process.env;
const silence = new Map(PEERS.split(',').map((peer) => [peer.split(':')[0], Infinity]));
const socket = createSocket('udp4', (_, { address }) => silence.set(address, 0)).bind(PORT, HOST);
setInterval(() => {
  for (const [peer, ticks] of silence) {
    silence.set(peer, ticks + 1);
    socket.send('alive', PORT, peer, () => {});
  }
}, 100);

export const members = () => [...silence].map(([name, ticks]) => ({ name, status: ticks < DEAD_AFTER_TICKS ? 'alive' : 'dead' }));
`;

/** The dependency is an archive in the repository, because the test's engines reach no registry. */
export const DEPENDENCY = {
  'package/package.json': '{"name": "timeouts", "version": "1.0.0", "type": "module", "main": "index.js"}',
  'package/index.js': 'export const DEAD_AFTER_TICKS = 12;\n',
};

export const PROJECT = {
  'package.json': JSON.stringify({
    name: 'shop',
    version: '1.0.0',
    scripts: { start: 'node server.mjs' },
    dependencies: { timeouts: 'file:./timeouts.tgz' },
  }),
  'server.mjs': SERVER,
  'lib/heartbeats.mjs': HEARTBEATS,
  '.gitignore': 'node_modules\n.pnp.*\n.yarn\n',
};

/** Fills in the one part of the adapter that differs from the template. */
export const completed = (adapter: string): string => adapter.replace('DETECTION_MS = 8000', 'DETECTION_MS = 3000');
