// Secure Scuttlebutt's epidemic broadcast trees with logs in memory, as lines of JSON over TCP.
import { randomBytes } from 'node:crypto';
import { connect, createServer } from 'node:net';
import { createInterface } from 'node:readline';
import createEbt from 'epidemic-broadcast-trees';
import { serveBroadcasts } from './broadcast-api.mjs';

const { HOST, PEERS } = process.env;
// A restart loses the log, so each process writes a new feed.
const author = `@${randomBytes(8).toString('hex')}`;
const logs = new Map();

const ebt = createEbt({
  id: HOST,
  getClock: (_peer, done) => done(null, {}),
  setClock() {},
  getAt: ({ id, sequence }, done) => done(null, logs.get(id)[sequence - 1]),
  append(message, done) {
    append(message);
    done();
  },
});
const deliver = serveBroadcasts(HOST, (content) => append({ author, sequence: logs.get(author).length + 1, content }));

function append(message) {
  const log = logs.get(message.author);
  if (message.sequence !== log.length + 1) return;
  log.push(message);
  deliver(message.content);
  ebt.onAppend(message);
}

function follow(feed) {
  if (logs.has(feed)) return;
  logs.set(feed, []);
  ebt.request(feed, true);
}

function replicate(socket, isClient) {
  const stream = ebt.createStream(socket.remoteAddress, 3, isClient);
  stream.pipe({
    paused: false,
    write: (data) => socket.write(`${JSON.stringify(data)}\n`),
    end: () => socket.destroy(),
  });
  socket.setNoDelay().on('close', () => stream.ended || stream.end());
  createInterface({ input: socket })
    .on('error', () => socket.destroy())
    .on('line', (line) => {
      if (stream.ended) return;
      const data = JSON.parse(line);
      // A member follows every feed that appears in a neighbour's vector clock.
      if (data.author === undefined) Object.keys(data).forEach(follow);
      stream.write(data);
    });
}

function dial(peer) {
  const socket = connect(4001, peer, () => replicate(socket, true));
  socket.on('error', (error) => console.error(error.message)).on('close', () => setTimeout(dial, 1000, peer));
}

follow(author);
createServer((socket) => replicate(socket, false)).listen(4001, HOST);
JSON.parse(PEERS).forEach(dial);
